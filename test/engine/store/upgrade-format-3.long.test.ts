/** The records and jobs that format 3 added. upgrade.long.test.ts has those that every release wrote. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { isAnswer } from '../../fixtures/web-chat.ts'
import { classSettings, dueInMinutes, maintenanceLines, scheduledLines } from './releases/history.ts'
import { expectWholeAuditTrail, type Upgraded, upgradeFrom } from './releases/installation.ts'
import { askAsStudent, isUnderWay } from './releases/student.ts'

const jobTimeoutMs = 120_000

/**
 * Confirms and approves a card until its job has ended. A card asks again if today's version plans its order
 * differently.
 */
async function carryOut({ chat }: Upgraded, channel: string) {
  for (let seenSeq = 0; ;) {
    const { id, seq, message } = await chat.card(
      (shown, card) => card.seq > seenSeq && isAnswer(card) && !isUnderWay(shown),
      'a question or the end',
      channel,
      jobTimeoutMs,
    )
    if (message.state !== 'waiting') return message

    seenSeq = seq
    const needsApproval = message.actions?.some((action) => action.id === 'approve')
    if (needsApproval) await chat.click('second', id, 'approve')
    else await chat.click('admin', id, 'confirm')
  }
}

describe('after an upgrade from format 3', () => {
  let quorum: Upgraded
  beforeAll(async () => {
    quorum = await upgradeFrom('format-3-records', { hasRootWorker: true, settings: classSettings })
  })
  afterAll(() => quorum.close())

  test('the drill is in the history, and its report has the measured downtime', async () => {
    expect(await quorum.ask('drill history')).toContain('pve3 power loss: 124 s')
    expect(JSON.parse(await quorum.ask('drill report'))).toMatchObject({
      state: 'ok',
      title: 'Drill passed: node pve3 lost power, ha1 started; downtime 2 min 4 s',
    })
  })

  test('a snoozed finding stays hidden, and the brief keeps its time', async () => {
    const findings = await quorum.ask('health backups')
    expect(findings).toContain('ha1 and db1 have no backup')
    expect(findings).not.toContain('web1')
    expect(findings).toContain('Snoozed')

    const [, set] = await quorum.chat.messages('brief')
    await quorum.chat.say('admin', 'brief', 'brief')
    const { message } = await quorum.chat.card(
      (shown, { id }) => id !== set!.id && !isUnderWay(shown),
      'the brief',
      'brief',
    )
    expect(JSON.stringify(message)).toContain('07:30')
  })

  test('a guest keeps its expiry, and an HA group without guests stays', async () => {
    expect(await quorum.ask('vm show db1')).toContain('"name":"Expires","value":"28 Dec')
    expect(await quorum.ask('ha group list')).toContain('["databases","pve1 pve3"')
  })

  test('a student has their lesson and their VM', async () => {
    expect(await quorum.ask('class progress')).toContain('["ana","1. Why converge"')
    expect(await askAsStudent(quorum, 'vm start homework')).toMatchObject({ state: 'ok' })
  })

  test.each(['status', 'health', 'ha status', 'storage list', 'node check pve1', 'node update', 'ceph setup'])(
    'the saved cluster of a student answers "%s"',
    async (line) => {
      const answer = await askAsStudent(quorum, line)
      expect(answer.error && answer.state === 'failed', JSON.stringify(answer)).toBeFalsy()
    },
  )

  test('the guests of a drained node go back', async () => {
    await quorum.chat.say('admin', 'node undrain pve2', 'undrain')
    expect(await carryOut(quorum, 'undrain')).toMatchObject({ state: 'ok' })
    expect(quorum.sim.cluster.nodes[1]!.processes.has(102)).toBe(true)
  })

  test.each(Object.keys(maintenanceLines))(
    'the pending order in #%s is carried out from its old card',
    { timeout: jobTimeoutMs },
    async (channel) => {
      const end = await carryOut(quorum, channel)
      expect(end.state, JSON.stringify(end)).toMatch(/^(ok|warning)$/)
    },
  )

  test('nothing is reported as forged, lost or unreadable', () => expectWholeAuditTrail(quorum))
})

test('a queued update, reboot and setup of Ceph all run', { timeout: 2 * jobTimeoutMs }, async () => {
  const quorum = await upgradeFrom('format-3-maintenance', { hasRootWorker: true })
  onTestFinished(quorum.close)
  const ends: Message[] = []
  for (const channel of Object.keys(maintenanceLines)) ends.push(await carryOut(quorum, channel))

  for (const end of ends) expect.soft(end.state, JSON.stringify(end)).toMatch(/^(ok|warning)$/)
  expect(ends.map(({ title }) => title)).toEqual([
    'Update finished. Nodes updated: 1',
    expect.stringContaining('pve2'),
    'Ceph storage ceph set up: 3 of 3 OSDs up',
  ])
  await expectWholeAuditTrail(quorum)
})

test('an update whose node was rebooting ends without a second reboot, and its guest goes back', {
  timeout: jobTimeoutMs,
}, async () => {
  const quorum = await upgradeFrom('format-3-update', { hasRootWorker: true })
  onTestFinished(quorum.close)
  const { cluster } = quorum.sim
  const stoppedNodes: string[] = []
  cluster.listeners.add((event) => {
    if (event.kind === 'power' && event.node.power === 'stopping') stoppedNodes.push(event.node.name)
  })

  const end = await carryOut(quorum, 'update')
  expect(end, JSON.stringify(end)).toMatchObject({ state: 'ok', title: 'Update finished. Nodes updated: 1' })
  expect(stoppedNodes).toEqual([])
  expect(cluster.nodes[2]!.processes.has(100)).toBe(true)
  await expectWholeAuditTrail(quorum)
})

describe('after an upgrade from da049b8a', () => {
  let quorum: Upgraded
  beforeAll(async () => {
    quorum = await upgradeFrom('format-3-team', { settings: classSettings, downtimeMs: dueInMinutes * 60_000 })
  })
  afterAll(() => quorum.close())

  test.each(Object.entries(scheduledLines))(
    'the job with at: in #%s runs without a new question',
    async (channel, line) => {
      // The old card only points to a new one, which has the job or its question.
      const { message } = await quorum.chat.card(
        (shown, { threadId }) => !threadId && !isUnderWay(shown) && shown.state !== 'info',
        line,
        channel,
      )
      expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
    },
  )

  test('a member of the team has their role and is on call', async () => {
    expect(await quorum.ask('team list')).toMatch(/marta[^\]]*operator/)
    expect(await quorum.ask('oncall who')).toContain('marta')
    expect(await quorum.ask('oncall rotation')).toContain('17:00')
  })

  test('a page is acknowledged on its old card', async () => {
    const { id, message } = await quorum.chat.card(({ title }) => title.includes('paging'), 'the page', 'marta')
    await quorum.chat.click('marta', id, message.actions![0]!.id)
    await quorum.chat.card(({ title }) => /acknowledged/i.test(title), 'the acknowledgement', 'page')
  })

  test('the incident of a dead guest ends when the new member starts it', async () => {
    const { id, message } = await quorum.chat.card(
      ({ event }, { threadId }) => !threadId && event?.kind === 'guest.died',
      'the incident',
      'alerts',
    )
    expect(message.state).toBe('warning')

    await quorum.chat.say('marta', 'vm start mail', 'repair')
    await quorum.chat.card(({ state }, card) => card.id === id && state === 'ok', 'its end', 'alerts')
  })

  test('a student has their grades and their cluster', async () => {
    const recorded = await quorum.chat.card(({ table }) => table !== undefined, 'the earlier grades', 'grades')
    // That release didn't mark a failing grade, and had only the final mean, which was 0 without any grade.
    const grades = (await quorum.ask('class grades')).replaceAll('✗', '')
    const rows: string[][] = JSON.parse(grades).table.rows
    const earlierColumns = rows.map(([name, , final, , ...others]) => [name, final!.replace('–', '0.0'), ...others])
    expect(earlierColumns).toEqual(recorded.message.table!.rows)

    const { table } = await askAsStudent(quorum, 'vm list')
    expect(table?.rows.filter((row) => row.includes('running'))).toHaveLength(3)
  })

  test('nothing is reported as forged, lost or unreadable', () => expectWholeAuditTrail(quorum))
})

test('a cluster that da049b8a shut down on battery is started with its guests when the mains return', async () => {
  const quorum = await upgradeFrom('format-3-outage', { hasUps: true })
  onTestFinished(quorum.close)

  const isEndOfStart = (shown: Message): boolean =>
    shown.request?.line === 'cluster start' && !isUnderWay(shown) && shown.state !== 'waiting'
  const { message } = await quorum.chat.card(isEndOfStart, 'the start', 'alerts', jobTimeoutMs)
  expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok', request: { by: 'UPS' } })
  expect(quorum.sim.cluster.nodes.flatMap(({ processes }) => [...processes.keys()]).sort()).toEqual([100, 102])
  await expectWholeAuditTrail(quorum)
})
