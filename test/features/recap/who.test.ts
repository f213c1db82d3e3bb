import { describe, expect, test } from 'vitest'
import { ExamScenario, ownToken } from './sources.ts'

const byQuorum = { user: ownToken }

describe('a task of root@pam', () => {
  test('is not surely by HA, since the guest may have been added to HA after it', () => {
    const night = new ExamScenario()
    night.task('01:00', 'qmstart 101')
    expect(night.lines()).toEqual(['At 01:00 HA or root@pam started db on pve1.'])

    night.job('02:00', 'ha add db', 'Add VM 101 (db) to HA', [])
    night.task('03:00', 'qmstart 101', { node: 'pve2' })
    expect(night.lines().at(-1)).toBe('At 03:00 HA started db on pve2.')
  })

  test('is not by HA if HA ignores the guest', () => {
    const night = new ExamScenario()
    night.sources.resources.guests[1]!.haState = 'ignored'
    night.task('01:00', 'qmstop 101')
    expect(night.lines()).toEqual(['At 01:00 root@pam (outside Quorum) stopped db.'])
  })

  test('may be by a backup job that runs on its node, also if that is listed after it', () => {
    const night = new ExamScenario()
    night.task('01:00', 'qmshutdown 100')
    night.task('01:00', 'vzdump', { seconds: 600 })
    expect(night.lines(undefined, 'es')).toEqual(['A las 01:00 un trabajo de respaldo o root@pam apagó web1.'])
  })

  test('belongs to the reboot before it, which fails with it', () => {
    const night = new ExamScenario()
    night.task('01:00:00', 'qmreboot 101', { user: 'eva@pve' })
    night.task('01:00:04', 'hastart 101')
    night.task('01:00:20', 'qmstart 101')
    night.task('02:00:00', 'qmreboot 100', { user: 'eva@pve' })
    night.task('02:00:04', 'qmstart 100', { exit: 'no memory' })

    expect(night.lines()).toEqual([
      'At 01:00 eva@pve (outside Quorum) rebooted db.',
      'At 02:00 eva@pve (outside Quorum) tried to reboot web1, but it failed: no memory.',
    ])
  })
})

test('a task of Quorum’s token without a job has no known person', () => {
  const night = new ExamScenario()
  night.job('01:00', 'vm start web1', 'Start VM 100 (web1)', [night.task('01:00', 'qmstart 100', byQuorum)])
  night.task('02:00', 'qmstop 100', byQuorum)
  expect(night.lines()[1]).toBe('At 02:00 somebody unknown, with Quorum’s token, stopped web1.')
})

describe('a job of Quorum', () => {
  function addJob(night: ExamScenario, line: string, title: string) {
    const job = { job: 'j-1', path: line.split(' ', 2).join(' ') }
    night.record('01:00', { ...job, kind: 'ordered', line, plan: { title, hash: '', fields: [] } })
    return job
  }

  test('that reboots a node stands for the guests that stop and start with it, unless they fail to', () => {
    const night = new ExamScenario()
    const job = addJob(night, 'node reboot pve1', 'Reboot node pve1')
    night.record('01:00', { ...job, kind: 'effect' })
    night.task('01:00:05', 'qmshutdown 100')
    night.task('01:00:05', 'stopall', { seconds: 20 })
    night.record('01:03', { ...job, kind: 'ended', result: 'ok' })
    night.task('01:03:10', 'startall', { seconds: 20 })
    const start = night.task('01:03:11', 'qmstart 100')
    expect(night.lines('web1')).toEqual(['At 01:00 ana rebooted node pve1.'])

    start.exit = 'no memory'
    expect(night.lines()[1]).toMatch(/^At 01:03 node pve1 .* tried to start web1, but it failed: no memory\.$/)
  })

  test('that moves guests back includes those that HA migrates for it', () => {
    const night = new ExamScenario()
    const job = addJob(night, 'ha failback', 'Move 2 guests back to pve2')
    night.record('01:00', { ...job, kind: 'effect', effect: { step: 'move', node: '', types: [], id: 'vm:101' } })
    night.task('01:00:15', 'qmigrate 101', { seconds: 30 })
    night.task('01:00:17', 'qmstart 101', { node: 'pve2' })
    const { upid } = night.task('01:02', 'qmigrate 100', byQuorum)
    night.record('01:02', { ...job, kind: 'upid', upids: [upid] })
    night.record('01:03', { ...job, kind: 'ended', result: 'ok' })

    expect(night.lines()).toEqual(['At 01:00 ana migrated web1 and db to pve2.'])
  })

  test('on many guests that ends with warnings is not told as done for all', () => {
    const night = new ExamScenario()
    const tasks = [
      night.task('01:00', 'qmsnapshot 100', byQuorum),
      night.task('01:00', 'qmsnapshot 101', { ...byQuorum, exit: 'no space' }),
    ]
    night.job('01:00', 'vm snapshot tag:web', 'Take snapshot s of 2 guests (tag:web)', tasks, { result: 'warning' })
    expect(night.lines()).toEqual(['At 01:00 ana asked to take a snapshot of web1 and db; it ended with warnings.'])
  })
})

test('a maintenance window is told when it is opened, and not when it is ended', () => {
  const night = new ExamScenario()
  const entry = { kind: 'ended', path: 'oncall maintenance', result: 'ok' } as const
  night.record('01:00', { ...entry, card: 'c-1', line: 'oncall maintenance pve1 why:"end of life"' })
  night.record('02:00', { ...entry, card: 'c-2', line: 'oncall maintenance end:w-4f2a9c' })
  expect(night.lines()).toEqual(['At 01:00 ana opened a maintenance window for pve1.'])
})
