import { randomBytes } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { timestampsAsText } from '../../../src/core/time.ts'
import { Chain } from '../../../src/engine/audit/chain.ts'
import { Trail } from '../../../src/engine/audit/trail.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import type { Guest } from '../../../src/proxmox/port.ts'
import { MemoryLog } from '../../fixtures/memory-log.ts'
import { ExamScenario, ownToken, timeMs } from './sources.ts'

const byQuorum = { user: ownToken }

describe('changes', () => {
  test('a job is told once, with the person behind the token and who approved', () => {
    const night = new ExamScenario()
    const task = night.task('02:14', 'qmshutdown 100', byQuorum)
    const approvals = [{ identity: 'slack:U2', person: 'luis' }]
    night.job('02:14', 'vm shutdown web1', 'Shut down VM 100 (web1)', [task], { approvals })

    expect(night.lines()).toEqual(['At 02:14 ana shut down web1. Approved by luis.'])
    expect(night.lines('web1', 'es')).toEqual(['A las 02:14 ana apagó web1. Con la aprobación de luis.'])
    expect(night.lines('pve1')).toHaveLength(1)
    expect([...night.lines('db'), ...night.lines('pve2')]).toEqual([])
  })

  test.each(['dropped', 'rejected', 'expired', 'confirmed'] as const)(
    'a question that was only %s is no change',
    (kind) => {
      const night = new ExamScenario()
      const who = { identity: 'slack:U1', person: 'ana' }
      night.record('01:00', { kind: 'asked', job: 'j-stop', path: 'vm stop', who })
      night.record('01:01', { kind, job: 'j-stop', path: 'vm stop', who })

      expect(night.lines()).toEqual([])
    },
  )

  test('a job belongs to the guests that its entry stores, whatever its title says', () => {
    const night = new ExamScenario()
    const guests = [{ vmid: 101, name: 'db' }]
    night.job('02:14', 'ha add db', 'Protect the database of VM 100 (web1)', [], { guests })

    expect(night.lines('db')).toHaveLength(1)
    expect(night.lines('web1')).toEqual([])
  })

  test('a VM made from a template is not reported as the creation of the template', () => {
    const night = new ExamScenario()
    const task = night.task('02:14', 'qmclone 101', byQuorum)
    const guests = [{ vmid: 100, name: 'web1' }]
    night.job('02:14', 'vm create web1 template:db', 'Create VM web1 on pve1', [task], { guests })

    expect(night.lines('web1')).toEqual([expect.stringContaining('Create VM web1 on pve1')])
  })

  test('an abort of the countdown is told, unless it came too late', () => {
    const night = new ExamScenario()
    const abort = { path: 'cluster shutdown', line: 'abort cluster shutdown' }
    night.record('01:00', { ...abort, kind: 'rejected' })
    night.record('03:00', { ...abort, kind: 'rejected' })
    night.record('03:00', { ...abort, kind: 'refused', result: 'too-late' })

    expect(night.lines()).toEqual(['At 01:00 ana aborted the automatic shutdown.'])
  })

  test('a failure is told as an attempt, with one line of the reason', () => {
    const night = new ExamScenario()
    const task = night.task('02:14', 'qmstart 100', { ...byQuorum, exit: 'no `space`\n\u001b left' })
    night.job('02:14', 'vm start web1', 'Start VM 100 (web1)', [task], { result: 'task-failed' })

    expect(night.lines()).toEqual(["At 02:14 ana tried to start web1, but it failed: no 'space' left."])
  })

  test('a job without a task keeps its time when the clock of the cluster has run ahead since', () => {
    const night = new ExamScenario()
    const { upid } = night.task('01:00', 'qmstart 100', byQuorum)
    night.record('01:00', { kind: 'upid', job: 'j-start', path: 'vm start', upids: [upid] })
    night.job('01:01', 'ha add web1', 'Add VM 100 (web1) to HA', [])
    night.sources.clockOffsetMs = 3600_000

    expect(night.lines()[1]).toBe('At 01:01 ana ran "Add VM 100 (web1) to HA".')
  })

  test('a rare command is told by the title that `job list` shows, and never by its typed line', () => {
    const night = new ExamScenario()
    night.job('01:00', 'ha apart web1,db', 'Keep web1, db apart', [])
    night.job('02:00', 'storage add nas server:10.0.0.9', 'Add storage nas', [], { target: 'slack:D1' })

    expect(night.lines()).toEqual(['At 01:00 ana ran "Keep web1, db apart".', 'At 02:00 ana ran "Add storage nas".'])
    expect(night.lines('db')).toHaveLength(1)
  })

  test('refused lines, other clusters, pages and changes of access are not shown', () => {
    const night = new ExamScenario()
    night.record('01:00', { kind: 'refused', path: 'vm stop', line: 'vm stop web1' })
    night.record('01:01', { kind: 'asked', path: 'vm delete', line: 'vm delete web1' })
    night.job('01:02', 'vm stop other', 'Stop VM 100 (other)', [], { cluster: 'second' })
    night.job('01:03', 'access grant eva', 'Grant eva a role', [])
    night.record('01:04', { kind: 'ended', card: 'c-1', path: 'page', line: 'page luis call me', result: 'ok' })

    expect(night.card().title).toMatch(/all quiet$/)
    expect(JSON.stringify(night.card())).not.toMatch(/eva|luis|web1/)
  })

  test('a migration outside Quorum is one change, and routine tasks are none', () => {
    const night = new ExamScenario()
    night.task('03:00:00', 'qmigrate 100', { user: 'eva@pve', seconds: 30 })
    night.task('03:00:02', 'qmstart 100', { node: 'pve2' })
    night.task('03:00:25', 'qmresume 100', { node: 'pve2' })
    for (const title of ['vncproxy 100', 'aptupdate', 'vzdump']) night.task('04:00', title)

    expect(night.lines()).toEqual(['At 03:00 eva@pve (outside Quorum) migrated web1 to pve2.'])
    expect(night.card().fields?.[0]?.value).toBe('1 backup task that succeeded.')
  })

  test('what HA does on request belongs to who asked, and what it does by itself to HA', () => {
    const night = new ExamScenario()
    night.job('01:00', 'vm stop db', 'Stop VM 101 (db)', [night.task('01:00:00', 'hastop 101', byQuorum)])
    night.task('01:00:15', 'qmstop 101')
    night.task('02:00:00', 'hastart 101')
    night.task('02:00:15', 'qmstart 101')
    night.task('02:03:00', 'qmstart 101', { node: 'pve2' })
    night.task('05:00:00', 'hastop 101')

    expect(night.lines()).toEqual([
      'At 01:00 ana stopped db.',
      'At 02:00 root@pam (outside Quorum) started db.',
      'At 02:03 HA started db on pve2.',
      'At 05:00 root@pam (outside Quorum) asked to stop db; no result is recorded.',
    ])
  })

  test('repetitions are summed up unless something else happened to the guest in between', () => {
    const night = new ExamScenario()
    for (const time of ['01:00', '01:01', '01:02']) night.task(time, 'qmreset 100')
    night.task('01:03', 'qmstop 100')
    night.task('01:04', 'qmreset 100')

    expect(night.lines().map((line) => line.split(') ')[1])).toEqual([
      'reset web1 (3 times).',
      'stopped web1.',
      'reset web1.',
    ])
  })

  test('10,000 guests take one line', () => {
    const night = new ExamScenario()
    night.task('01:00', 'startall', { seconds: 60 })
    for (let vmid = 1000; vmid < 11_000; vmid++) {
      night.sources.resources.guests.push({ vmid, name: `g${vmid}` } as Guest)
      night.task('01:00', `qmstart ${vmid}`)
    }

    expect(night.lines()).toEqual([expect.stringMatching(/^At 01:00 node pve1 .* started g1000, .* and 9994 more\.$/)])
  })

  test('a long list keeps its newest lines, and offers the rest as a file', () => {
    const night = new ExamScenario()
    for (let minute = 10; minute < 50; minute++) night.task(`01:${minute}`, minute % 2 ? 'qmstart 100' : 'qmstop 100')

    expect(night.lines().at(-1)).toMatch(/^At 01:49/)
    expect(night.card().text).toContain('… and 30 earlier')
    expect(night.card().actions?.[0]?.line).toBe('recap since:2026-12-26T00:00Z all:true')
    expect(night.card(undefined, 'en', { hasFile: true }).files?.[0]?.text.match(/•/g)).toHaveLength(40)
  })
})

describe('incidents', () => {
  const at = (time: string): string => new Date(timeMs(time)).toISOString()

  function withIncident(kind: string, problem: object, more: object): ExamScenario {
    const night = new ExamScenario()
    const event = { kind, at: at('03:00'), node: 'pve2' }
    const incident = {
      id: 'i-1',
      ...event,
      state: 'resolved',
      openedAt: at('03:00'),
      lastAt: at('03:09'),
      resolved: { at: at('03:30') },
      problems: [{ ...event, over: at('03:09'), ...problem }],
      affected: [],
      timeline: [{ event }],
      ...more,
    }
    night.sources.incidents.push(incident as unknown as Incident)
    return night
  }

  test('of a node say how long, why, and who acknowledged', () => {
    const details = {
      affected: [{ guest: 'vm:101', name: 'db', state: 'running', downSeconds: 176 }],
      verdicts: [{ node: 'pve2', cause: 'out-of-memory' }],
      ack: { by: 'web:luis' },
    }
    const night = withIncident('node.lost', { key: 'node pve2' }, details)

    const [line] = night.lines('db')
    expect(line).toMatch(/^At 03:00 node pve2 went offline for 9 min\. db was down for 2 min 56 s\. /)
    expect(line).toMatch(/pve2 .*memory.*\. luis acknowledged it\.$/)
    expect([...night.lines('web1'), ...night.lines('pve1')]).toEqual([])
  })

  test('of a guest that died name the cause', () => {
    const fault = { guest: 'vm:100', name: 'web1', diagnosis: { cause: { code: 'segfault' } } }
    const night = withIncident('guest.died', { key: 'guest vm:100', fault }, {})
    expect(night.lines()).toEqual(['At 03:00: VM 100 (web1) stopped: QEMU crashed. It lasted 9 min.'])
  })
})

describe('a VMID that was used again', () => {
  const night = new ExamScenario()
  night.task('01:00', 'qmstop 100')
  night.job('02:00', 'vm delete old', 'Delete VM 100 (old)', [night.task('02:00', 'qmdestroy 100', byQuorum)])
  night.task('03:00', 'qmcreate 100')

  test('means the guest that has it now', () => {
    expect(night.lines('100')).toEqual(['At 03:00 root@pam (outside Quorum) created web1.'])
    expect(timestampsAsText(night.card('100').fields![0]!.value)).toContain('until it was deleted at 02:00')
  })

  test('leaves the deleted guest to be found by its name', () => {
    expect(night.lines('old')).toEqual(['At 01:00 root@pam (outside Quorum) stopped old.', 'At 02:00 ana deleted old.'])
    expect(() => night.card('never')).toThrow('unknown-guest')
  })
})

describe('failed backups', () => {
  function failBackups(): ExamScenario {
    const night = new ExamScenario()
    const { upid } = night.task('01:00', 'vzdump', { exit: 'job errors' })
    const failures = ['100', '101'].map((vmid) => ({ vmid, outcome: 'failed', error: 'no space' }) as const)
    night.sources.backupLogs = new Map([[upid, failures]])
    return night
  }

  test('say for each guest whether a later one succeeded', () => {
    const night = failBackups()
    expect(night.lines()).toEqual(['At 01:00 the backups of web1 and db failed: no space. None has succeeded since.'])

    night.task('05:00', 'vzdump 100')
    expect(night.lines(undefined, 'es')).toEqual([
      'A las 01:00 falló el respaldo de web1: no space. Otro terminó bien a las 05:00.',
      'A las 01:00 falló el respaldo de db: no space. Desde entonces ninguno terminó bien.',
    ])
  })

  test('leave that unknown if the log of a later job was not read', () => {
    const night = failBackups()
    night.task('05:00', 'vzdump')
    expect(night.lines('db')[0]).toMatch(/Whether a later one succeeded is unknown\.$/)
  })
})

describe('what could not be read', () => {
  test('keeps a period from being called quiet', () => {
    const night = new ExamScenario()
    night.sources.gaps.push({ kind: 'nodes', nodes: ['pve2'] })

    expect(night.card()).toMatchObject({ state: 'stale', title: expect.stringMatching(/some of it is unknown$/) })
    expect(night.card('web1').fields?.[0]?.value).toContain('on pve2 are unknown')
    expect(night.card('pve1').title).toMatch(/all quiet$/)
  })

  test('includes the entries of the audit trail beyond the limit', async () => {
    const chain = new Chain(randomBytes(32), 'test')
    const log = new MemoryLog(chain)
    for (const time of ['01:00', '02:00', '03:00']) {
      log.now = timeMs(time)
      await log.append({ kind: 'asked' })
    }

    const trail = new Trail(chain, log, () => [])
    expect(await trail.since(0, 2)).toMatchObject({
      records: [{ seq: 2 }, { seq: 3 }],
      completeSinceMs: timeMs('02:00'),
    })
    expect(await trail.since(0, 3)).toMatchObject({ completeSinceMs: 0 })
    expect(await trail.since(timeMs('02:30'), 9)).toMatchObject({
      records: [{ seq: 3 }],
      completeSinceMs: timeMs('02:30'),
    })
  })
})

test('a guest that still does not answer is named, although it has no incident', () => {
  const night = new ExamScenario()
  const { sources } = night
  const { nowMs } = sources
  Object.assign(sources.resources.guests[0]!, { kind: 'qemu', node: 'pve1', status: 'running', uptime: 86_400 })
  const probe = { readAtMs: nowMs, answeredAtMs: 1, misses: { count: 3, sinceMs: nowMs - 180_000 } }
  sources.signals = { nowMs, guests: { 'vm:100': { name: 'web1', firstSeenAtMs: 0, probe } } } as never

  expect(night.card()).toMatchObject({ state: 'warning', text: expect.stringContaining('Still no answer from: web1.') })
  expect(night.card('web1', 'es').text).toContain('Sigue sin haber respuesta de: web1.')
  expect(night.card('db').text).not.toContain('Still no answer')
})
