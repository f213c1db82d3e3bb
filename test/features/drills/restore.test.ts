import { afterEach, expect, test, vi } from 'vitest'
import type { PowerControl } from '../../../src/cluster/nodes/power-device.ts'
import { UserError } from '../../../src/core/errors.ts'
import { restoreWhileRedisFails } from '../../../src/features/drills/job/dead-man-switch.ts'
import type { Measurements } from '../../../src/features/drills/job/measure.ts'
import type { Snapshot } from '../../../src/features/drills/job/observe.ts'
import type { Drill } from '../../../src/features/drills/job/prepare.ts'
import { restore } from '../../../src/features/drills/job/restore.ts'
import { choosePowerOn } from '../../../src/features/drills/job/undo-fault.ts'

afterEach(() => vi.useRealTimers())

const fault = { from: 1000, to: 1000, isCertain: true, isResumed: false }
const aborted: Measurements = { guests: {}, timeline: [], stop: { code: 'aborted', about: 'web:ana' } }

/**
 * Restores pve1 after a drill, of which each look at the cluster is given. Returns how it ended and what people were
 * asked.
 */
async function restoreAfter(kind: string, means: PowerControl['restore'], looks: Partial<Snapshot>[]) {
  const asked: string[] = []
  const poweredOnAt: number[] = []
  let now = 0
  const context = {
    payload: { node: 'pve1', kind },
    job: { id: `j-${kind}-${means}` },
    runStep: (_: string, work: () => Promise<unknown>) => work(),
    applyOnce: (_: string, { send }: { send: () => Promise<unknown> }) => send(),
    pollUntil: async (look: () => Promise<unknown>) => {
      for (;;) {
        const found = await look()
        if (found !== undefined) return found
      }
    },
    translate: (key: string) => key,
    userError: UserError.unchecked,
    postInThread: async (_: string, { title }: { title: string }) => void asked.push(title),
    endExpectation: async () => {},
    powerDevices: {
      powerControl: () => ({ restore: means }),
      switchPower: async () => void poweredOnAt.push(now),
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
    return look
  }
  const observer = { takeSnapshot, clock: { now: () => 0 } }
  const drill = { context, observer, baseline: { managed: [] }, guests: [] } as unknown as Drill
  return { restored: await restore(drill, fault, aborted), asked, poweredOnAt }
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

test('a person is asked at once to power on a node that nothing else can, but not one that reboots', async () => {
  const looks = () => [
    { ...offline, now: 1040 },
    { ...offline, now: 1041 },
    { ...offline, now: 1050 },
    { ...online, now: 1090 },
  ]
  expect((await restoreAfter('shutdown', 'person', looks())).asked).toEqual(['person'])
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
  ['network', 'webhook', 'not-needed'],
  ['network', 'redfish', 'redfish'],
  ['shutdown', 'wake', 'wake'],
  ['storage', 'person', 'not-needed'],
])('after a %s drill on a node with %s, the way to power on is %s', (kind, method, expected) => {
  const payload = { node: 'pve1', kind, storage: kind === 'storage' ? 'nas' : undefined }
  const powerDevices = { powerControl: () => ({ restore: method }) }
  expect(choosePowerOn({ payload, powerDevices } as never)).toBe(expected)
})
