/** When a drill powers its node on again, both as part of its job and while Redis fails. */
import { afterEach, expect, test, vi } from 'vitest'
import type { PowerControl } from '../../../src/cluster/nodes/power-device.ts'
import { UserError } from '../../../src/core/errors.ts'
import type { Message } from '../../../src/core/message.ts'
import { restoreWhileRedisFails } from '../../../src/features/drills/job/dead-man-switch.ts'
import type { Measurements } from '../../../src/features/drills/job/measure.ts'
import type { Snapshot } from '../../../src/features/drills/job/observe.ts'
import type { Drill } from '../../../src/features/drills/job/prepare.ts'
import { restore } from '../../../src/features/drills/job/restore.ts'
import { choosePowerOn } from '../../../src/features/drills/job/undo-fault.ts'
import { fakeSteps } from '../../commands/fixtures/fake-steps.ts'

afterEach(() => vi.useRealTimers())

const fault = { from: 1000, to: 1000, isCertain: true, isResumed: false }
const aborted: Measurements = { guests: {}, timeline: [], stop: { code: 'aborted', about: 'web:ana' } }

/**
 * Restores pve1 after a drill, of which each look at the cluster is given, and fails if it has no `online`. Returns
 * how it ended and what people were asked.
 */
async function restoreAfter(
  kind: string,
  means: PowerControl['restore'],
  looks: Partial<Snapshot>[],
  injected = fault,
) {
  const asked: string[] = []
  const poweredOnAt: number[] = []
  let now = 0
  const context = {
    payload: { node: 'pve1', kind },
    job: { id: `j-${kind}-${means}` },
    step: fakeSteps({ change: (_: string, { send }: { send: () => Promise<unknown> }) => send() }),
    pollUntil: async (look: () => Promise<unknown>) => {
      for (;;) {
        const found = await look()
        if (found !== undefined) return found
      }
    },
    translate: (key: string) => key,
    userError: UserError.unchecked,
    postInThread: async (_: string, { title, text }: Message) => void asked.push(`${title}: ${text}`),
    endExpectation: async () => {},
    powerDevices: {
      powerControl: () => ({ restore: means }),
      switchPower: async () => void poweredOnAt.push(now),
      switchNetwork: async () => {},
      testPower: async () => {},
    },
    drills: {
      handledBy: async () => undefined,
      noteHelpAsked: async () => {},
    },
  }
  vi.useFakeTimers()
  const takeSnapshot = async () => {
    const look = looks.shift()!
    vi.advanceTimersByTime((look.now! - now) * 1000)
    now = look.now!
    if (!look.online) throw new Error('no answer')
    return look
  }
  const observer = { takeSnapshot, clock: { now: () => 0 } }
  const drill = {
    context,
    observer,
    guard: { release: async () => {} },
    baseline: { managed: [] },
    guests: [],
  } as unknown as Drill
  return { restored: await restore(drill, injected, aborted), asked, poweredOnAt }
}

const online = { online: ['pve1', 'pve2'], bootedAt: 10 }
const offline = { online: ['pve2'] }

test('an aborted reboot ends when the node has rebooted, not while it is still shutting down', async () => {
  const looks = [
    { ...online, now: 1001 },
    { ...online, now: 1020 },
    { ...offline, now: 1040 },
    { ...online, now: 1090 },
  ]
  const { restored } = await restoreAfter('reboot', 'lab', looks)
  expect(restored).toEqual({ at: 1090, node: 'back' })
})

test.each([
  [true, 1200, 'back'],
  [true, 1201, 'never-down'],
  [false, 60, 'back'],
  [false, 61, 'never-down'],
])('if the shutdown was surely sent (%s) and the node is up after %i s, it ends as %s', async (isCertain, up, end) => {
  const looks = [
    { ...online, now: 1000 },
    { ...online, now: 1000 + up },
    { ...offline, now: 2300 },
    { ...online, now: 2310 },
  ]
  const { restored } = await restoreAfter('shutdown', 'lab', looks, { ...fault, isCertain })
  expect(restored.node).toBe(end)
})

test('a node is powered on after a minute in which the cluster could not be read, and again after 30 s', async () => {
  const blind = [1030, 1060, 1061, 1091, 1092, 1122, 1123].map((now) => ({ now }))
  const looks = [{ ...online, now: 1000 }, ...blind, { ...online, now: 1130 }]
  expect((await restoreAfter('shutdown', 'redfish', looks)).poweredOnAt).toEqual([1061, 1092, 1123])
})

test('a reboot between two looks at the cluster is noticed by the time of the boot', async () => {
  const looks = [1040, 1041].map((now) => ({ ...online, now, bootedAt: 1030 }))
  expect((await restoreAfter('reboot', 'lab', looks)).restored).toEqual({ at: 1041, node: 'back' })
})

test('a person is asked at once to power on a node that nothing else can, but not one that reboots', async () => {
  const looks = () => [
    { ...offline, now: 1040 },
    { ...offline, now: 1041 },
    { ...offline, now: 1050 },
    { ...online, now: 1090 },
  ]
  expect((await restoreAfter('shutdown', 'person', looks())).asked).toEqual(['person: how-person personText'])
  expect((await restoreAfter('reboot', 'person', looks())).asked).toEqual([])
})

test.each([
  ['power', [1000]],
  ['shutdown', [1120]],
  ['reboot', []],
])('a %s drill calls a webhook at most once, when the node must be off', async (kind, expected) => {
  const looks = [1000, 1040, 1080, 1120, 1160, 1200].map((now) => ({ ...offline, now }))
  const { poweredOnAt } = await restoreAfter(kind, 'webhook', [...looks, { ...online, now: 1240 }])
  expect(poweredOnAt).toEqual(expected)
})

test.each([
  ['shutdown', 'lab', 'lab'],
  ['migrate', 'webhook', 'webhook'],
  ['network', 'webhook', 'person'],
] as const)('five minutes after a %s with %s, people get the advice for %s', async (kind, means, advice) => {
  const looks = (last: number) => [1000, 1000, 1200, last].map((now) => ({ ...offline, now }))
  const askedAt = async (now: number) => (await restoreAfter(kind, means, [...looks(now), { ...online, now }])).asked

  expect(await askedAt(1300)).toEqual([])
  expect(await askedAt(1301)).toEqual([`person: how-${advice} personText`])
})

test('while Redis fails the node is restored without it, also if the drill waits for another attempt, until it has ended', async () => {
  vi.useFakeTimers()
  let answer = async (): Promise<'running' | 'ended'> => 'running'
  let restored = 0
  const log = { warn: () => {} }
  const restoreNode = async () => {
    restored += 1
    return 'restored' as const
  }
  const redis = { status: 'ready' } as const
  const done = restoreWhileRedisFails({ redis, readJobState: () => answer(), about: {}, restore: restoreNode, log })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(restored).toBe(0)
  answer = () => Promise.reject(new Error('Connection is closed.'))
  await vi.advanceTimersByTimeAsync(30_000)
  expect(restored).toBe(2)
  answer = async () => 'ended'
  await vi.advanceTimersByTimeAsync(2000)
  await done
})

test.each([
  ['is disconnected', 'reconnecting'],
  ['hangs', 'ready'],
] as const)('while Redis %s, the node is restored after 8 s and then every 15 s', async (_, status) => {
  vi.useFakeTimers()
  const restoredAt: number[] = []
  const restoreNode = async () => {
    restoredAt.push(performance.now() / 1000)
    throw new Error('the cluster does not answer')
  }
  const readJobState = () => new Promise<never>(() => {})

  void restoreWhileRedisFails({ redis: { status }, readJobState, about: {}, restore: restoreNode, log: { warn() {} } })
  await vi.advanceTimersByTimeAsync(40_000)

  expect(restoredAt).toEqual([8, 23, 38])
})

test('the node of a drill that Redis has lost is given up after 15 minutes', async () => {
  vi.useFakeTimers()
  const restoring = restoreWhileRedisFails({
    redis: { status: 'ready' },
    readJobState: async () => 'lost',
    about: {},
    restore: async () => 'unfinished',
    log: { warn: () => {} },
  })
  let endedAtMs = 0
  void restoring.then(() => (endedAtMs = performance.now()))

  await vi.advanceTimersByTimeAsync(20 * 60_000)

  expect(Math.floor(endedAtMs / 60_000)).toBe(15)
})

test('a drill that Redis has lost is restored until its node has booted, and then left alone', async () => {
  vi.useFakeTimers()
  let tries = 0
  const done = restoreWhileRedisFails({
    redis: { status: 'ready' },
    readJobState: async () => 'lost',
    about: {},
    restore: async () => (++tries < 10 ? 'unfinished' : 'restored'),
    log: { warn: () => {} },
  })

  await vi.advanceTimersByTimeAsync(600_000)
  await done

  expect(tries).toBe(10)
})

test.each([
  ['migrate', 'webhook', 'webhook'],
  ['reboot', 'webhook', 'not-needed'],
  ['network', 'webhook', 'not-needed'],
  ['network', 'redfish', 'redfish'],
  ['shutdown', 'wake', 'wake'],
  ['storage', 'person', 'not-needed'],
])('after a %s drill on a node with %s, the way to power on is %s', (kind, method, expected) => {
  const payload = { node: 'pve1', kind, storage: kind === 'storage' ? 'nas' : undefined }
  const powerDevices = { powerControl: () => ({ restore: method }) }
  expect(choosePowerOn({ payload, powerDevices } as never)).toBe(expected)
})
