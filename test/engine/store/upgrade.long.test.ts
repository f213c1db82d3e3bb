import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { until } from '../../until.ts'
import { dueInMinutes, queuedLines, setPower } from './releases/history.ts'
import { expectWholeAuditTrail, type Upgraded, upgradeFrom } from './releases/installation.ts'
import { recordedVersions } from './releases/versions.ts'

const newestVersion = recordedVersions.at(-1)!
/** The versions whose queues and restore tests are played. every-release.long.test.ts reads those of all versions. */
const playedVersions = [...inWholeRun(...recordedVersions.slice(0, -1)), newestVersion]

const offices = [
  'format-1',
  'format-2',
  'format-1-then-2',
  'format-3',
  ...recordedVersions.map((version) => `${version}-office`),
]

describe.each(offices)('after an upgrade from %s', (fixture) => {
  let quorum: Upgraded
  beforeAll(async () => {
    quorum = await upgradeFrom(fixture)
  })
  afterAll(() => quorum.close())

  const firstIncident = async () =>
    await quorum.chat.card(
      ({ incident, title }, { threadId }) => !!incident && !threadId && title.includes('pve3'),
      'the incident',
      'alerts',
    )

  test('the web chat has its history and channels', async () => {
    const [typed, answer] = await quorum.chat.messages('finished')
    expect(JSON.stringify(typed)).toContain('vm start web1')
    expect(answer).toMatchObject({ author: 'quorum', message: { state: 'ok' } })
    expect(await (await fetch(`${quorum.bot.web}/api/channels`)).text()).toContain('"schedule"')
  })

  test('a finished job is shown as finished', async () => {
    const [, card] = await quorum.chat.messages('finished')
    const answer = await quorum.ask(`job show ${card!.message.job}`)
    expect(answer).toContain('web1')
    expect(answer).toMatch(/"(ok|done)"/i)
    expect(answer).not.toMatch(/queued/i)
  })

  test('the drill schedule keeps its skipped run, and the maintenance window stays', async () => {
    const [[id, sealed] = []] = Object.entries(await quorum.redis.hgetall('quorum:drill-schedules:main'))
    expect(await quorum.ask('drill schedule')).toContain(id)
    expect(quorum.recordCrypto.unwrap('drill-schedule', `main/${id}`, sealed)).toMatchObject({
      approved: { predictions: [{ sid: 'vm:100' }] },
      runs: [{ outcome: { type: 'cancelled', by: 'web:admin' } }],
    })
    expect(await quorum.ask('oncall maintenance')).toContain('new memory')
  })

  test('a pending approval is given on its old card', async () => {
    const { id } = await quorum.chat.card(({ state }) => state === 'waiting', 'the question', 'pending')
    await quorum.chat.click('second', id, 'approve')
    expect((await quorum.endOf('pending')).error).toBeUndefined()
    expect(await quorum.ask('vm list')).not.toContain('db1')
    expect(await quorum.chat.messages('pending')).toHaveLength(2)
  })

  // Format 2 has already ended the jobs of format 1.
  if (fixture !== 'format-1-then-2') {
    test('a queued job runs', async () => {
      expect(await quorum.endOf('queued-create')).toMatchObject({ state: 'ok' })
    })

    test('a job whose request was unanswered finds its VM and creates no second one', async () => {
      expect(await quorum.endOf('running')).toMatchObject({ state: 'ok' })
      expect((await quorum.ask('vm list')).match(/unanswered/g)).toHaveLength(1)
    })
  }

  test('the open incident keeps its note and takes a click', async () => {
    const { id, message } = await firstIncident()
    expect(await quorum.ask(`incident show ${message.incident}`)).toContain('the power supply is ordered')
    await quorum.chat.click('second', id, 'ack')
    const acknowledged = await quorum.chat.card(
      (shown, card) => card.id === id && /\bsecond\b/.test(JSON.stringify(shown)),
      'the acknowledgement',
      'alerts',
    )
    expect(acknowledged.message.incidentState).toBe('acknowledged')
    expect(acknowledged.message.title).toMatch(/acknowledged by second$/)
  })

  // The end of an incident takes ten real seconds.
  const waitsForEnd = isWholeRun || fixture === 'format-1' || fixture === `${newestVersion}-office`
  test.runIf(waitsForEnd)('the incident ends when its node is back, and the next failure is announced', async () => {
    const { id } = await firstIncident()
    await setPower(quorum.sim, 'pve3', 'on')
    await quorum.chat.card(({ state }, card) => card.id === id && state === 'ok', 'its end', 'alerts', 40_000)

    await setPower(quorum.sim, 'pve2', 'off')
    await quorum.chat.card(
      ({ event }) => event?.kind === 'node.lost' && event.node === 'pve2',
      'the alert',
      'alerts',
      40_000,
    )
    expect((await fetch(`${quorum.bot.http}/readyz`)).status).toBe(200)
  })

  test('the audit trail is whole, and reports nothing as forged or lost', async () => {
    expect(JSON.parse(await quorum.ask('audit verify'))).toMatchObject({ state: 'ok' })
    const entries = (await quorum.redis.xrange('quorum:audit', '-', '+')).map(([, fields]) => JSON.parse(fields[1]!))
    const sinceUpgrade = entries.slice(entries.findIndex(({ kind }) => kind === 'migrated') + 1)
    expect(sinceUpgrade.filter(({ kind }) => ['forged', 'lost', 'migrated'].includes(kind))).toEqual([])
  })
})

describe('after an upgrade from 4f82937db', () => {
  let quorum: Upgraded
  beforeAll(async () => {
    quorum = await upgradeFrom('format-4-unfinished', { downtimeMs: dueInMinutes * 60_000 })
  })
  afterAll(() => quorum.close())

  const findQuestion = (channel: string) => quorum.chat.card(({ state }) => state === 'waiting', 'a question', channel)
  const listRunning = (...vmids: number[]) => vmids.filter((vmid) => quorum.sim.cluster.nodes[0]!.processes.has(vmid))

  /** Presses a button on the channel's old card, and returns the result. A second question would time out. */
  async function answer(channel: string, user: string, action: string) {
    const { id } = await findQuestion(channel)
    expect(await quorum.chat.click(user, id, action)).toBe(202)
    const isEnd = ({ job, state }: Message) => job !== undefined && !['queued', 'running'].includes(state)
    return (await quorum.chat.card(isEnd, 'the end', channel)).message
  }

  test('an open offer runs with one click', async () => {
    const { message } = await findQuestion('offer')
    expect(message).toMatchObject({ kind: 'offer', text: expect.stringContaining('vm set web1 cores:3') })
    expect(message.actions?.map(({ label }) => label)).toEqual(['Run', 'Cancel', 'Edit'])

    expect(await answer('offer', 'admin', 'confirm')).toMatchObject({ state: 'ok' })
    expect(String(quorum.sim.cluster.nodes[0]!.config.guests.get(102)?.keys.cores)).toBe('3')
  })

  test('a pending approval needs no new confirmation', async () => {
    expect(await answer('approval', 'second', 'approve')).toMatchObject({ state: 'ok' })
    expect(quorum.sim.cluster.nodes[0]!.config.guests.has(101)).toBe(false)
  })

  test('a pending confirmation with limit: runs', async () => {
    expect(listRunning(110, 111)).toEqual([110, 111])
    const end = await answer('confirmation', 'admin', 'confirm')
    expect(end).toMatchObject({ state: 'ok', request: { line: 'vm stop tag:busy parallel:1' } })
    expect(listRunning(110, 111)).toEqual([])
  })

  test('a scheduled job with limit: runs without a new question, one guest at a time', async () => {
    const { job } = await quorum.endOf('scheduled')
    expect(listRunning(112, 113)).toEqual([112, 113])
    const plan = await quorum.redis.hget(`quorum:run:${job}`, 'plan')
    expect(quorum.recordCrypto.unwrap('run plan', job!, plan)).toMatchObject({ value: { payload: { limit: 1 } } })
  })

  test('a running job finds its VM and creates no second one', async () => {
    expect(await quorum.endOf('running')).toMatchObject({ state: 'ok' })
    expect((await quorum.ask('vm list')).match(/unanswered/g)).toHaveLength(1)
  })

  test('a line with limit: that was still in the inbox runs', async () => {
    expect(await quorum.endOf('unread')).toMatchObject({ state: 'ok' })
    expect(listRunning(114, 115)).toEqual([114, 115])
  })

  test('nothing is reported as forged, lost or unreadable', () => expectWholeAuditTrail(quorum))
})

test.each(['format-1', 'format-2', 'format-3', ...playedVersions])(
  'jobs of many kinds that %s queued all run',
  async (format) => {
    const quorum = await upgradeFrom(`${format}-queue`)
    onTestFinished(quorum.close)
    for (const [channel, line] of Object.entries(queuedLines)) {
      const waitForPause = (seenSeq = 0) =>
        quorum.chat.card(
          ({ state }, { threadId, seq }) => !threadId && seq > seenSeq && !['queued', 'running'].includes(state),
          line,
          channel,
        )

      let card = await waitForPause()
      // A line that was typed ahead asks only when its turn comes. A job that was confirmed must not ask again.
      const wasTypedAhead = quorum.storedKeys.includes(`quorum:pending:${card.id}`)
      while (wasTypedAhead && card.message.state === 'waiting') {
        if (card.message.actions?.some(({ id }) => id === 'approve'))
          await quorum.chat.click('second', card.id, 'approve')
        else await quorum.chat.click('admin', card.id, 'confirm')
        card = await waitForPause(card.seq)
      }
      expect.soft(card.message.state, JSON.stringify(card.message)).toMatch(/^(ok|warning)$/)
    }
  },
)

test.each(playedVersions)('the restore test and the schedule that %s stored are shown', async (version) => {
  const quorum = await upgradeFrom(`${version}-proofs`)
  onTestFinished(quorum.close)
  const list = await quorum.ask('backup test list')
  expect(list).toMatch(/ha1.*started/)
  expect(list).toContain('03:00')
})

test('a drill that format 1 began brings its node back', async () => {
  const quorum = await upgradeFrom('format-1-drill')
  onTestFinished(quorum.close)
  expect((await quorum.endOf('drill')).error).toBeUndefined()
  expect(quorum.sim.cluster.nodes.map(({ power }) => power)).toEqual(['on', 'on', 'on'])
  expect(await quorum.ask('drill history')).toContain('pve3')
})

describe('with damaged data', () => {
  let quorum: Upgraded
  beforeAll(async () => {
    quorum = await upgradeFrom('format-2')
  })
  afterAll(() => quorum.close())

  test('one unreadable incident is reported, and the others go on', async () => {
    await quorum.redis.hset(
      'quorum:incidents:one:i-odd',
      'sealed',
      quorum.recordCrypto.wrap('incident', 'i-odd', { id: 'i-odd' }),
    )
    await quorum.redis.sadd('quorum:incidents:live:main', 'i-odd')
    await quorum.redis.zadd('quorum:incidents:all', 1, 'i-odd')
    await quorum.chat.card(({ title }) => title === 'A stored record cannot be read', 'the notice', 'alerts')
    expect(await quorum.ask('incident list')).toContain('pve3')
    await setPower(quorum.sim, 'pve3', 'on')
    await quorum.chat.card(({ event }) => event?.kind === 'node.back', 'the next event', 'alerts')
  })

  // test/app/loops.proof.test.ts has the same for every loop.
  test.runIf(isWholeRun)('a failing watcher and incident loop show in /readyz and the channel', async () => {
    await quorum.redis.set('quorum:incidents:live:main', 'not a set')
    await quorum.redis.multi().del('quorum:watch:main:lease').sadd('quorum:watch:main:lease', 'not a string').exec()
    for (const wanted of ['Quorum is not watching main', 'Quorum cannot update the incidents of main']) {
      await quorum.chat.card(({ title }) => title === wanted, wanted, 'alerts', 25_000)
    }
    const askReadiness = () => fetch(`${quorum.bot.monitoring}/readyz`)
    await expect.poll(async () => (await askReadiness()).status).toBe(503)
    await expect
      .poll(async () => (await askReadiness()).json())
      .toEqual({
        ok: false,
        parts: { redis: true, 'watcher:main': false, 'incidents:main': false },
      })

    await quorum.redis.del('quorum:incidents:live:main', 'quorum:watch:main:lease')
    await quorum.chat.card(({ title }) => title === 'Quorum is watching main again', 'the recovery', 'alerts')
    await until(async () => (await fetch(`${quorum.bot.monitoring}/readyz`)).ok, 'readiness')
  })
})
