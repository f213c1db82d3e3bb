import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { ups } from '../../../../src/config/ups-kinds.ts'
import { findNeededTime, type ShutdownSources } from '../../../../src/features/power/needed-time.ts'
import { describeUpsRisk, findUpsRisks } from '../../../../src/features/power/nut/risks.ts'
import type { UpsRule, UpsStatus, UpsThresholds } from '../../../../src/features/power/power.ts'
import { Pace } from '../../../../src/proxmox/http/pace.ts'
import type { Guest, GuestRef } from '../../../../src/proxmox/port.ts'
import { listGuideBlocks, readGuideFile } from '../../../fixtures/nut-guide.ts'
import { makeShutdownRecord } from '../shutdown-records.ts'

const onMains: UpsStatus = { source: 'mains', isBatteryLow: false, chargePercent: 100, runtimeSeconds: 1800 }

const makeRule = (minutes: number): UpsRule => ({
  runtimeLeftMs: minutes * 60_000,
  countdownMs: 60_000,
  forceAfterMs: 120_000,
  stableForMs: 300_000,
})

/** One node with running HA guests. */
function makeCluster({ guestCount = 10, orderCount = 3 } = {}) {
  const guests = Array.from(
    { length: guestCount },
    (_, i) => ({ vmid: 100 + i, node: 'pve1', status: 'running', haState: 'started' }) as Guest,
  )
  const readVmids: number[] = []
  return {
    readVmids,
    pace: new Pace(),
    resources: async () => ({ guests, nodes: [], storages: [] }),
    async guestConfig({ vmid }: GuestRef) {
      readVmids.push(vmid)
      return { startup: `order=${vmid % orderCount}` }
    },
  }
}

async function listWarnings(
  measures: Partial<UpsStatus> & UpsThresholds,
  sources: Partial<ShutdownSources> = {},
): Promise<string[]> {
  const usual = { proxmox: makeCluster(), rule: makeRule(10), record: undefined }
  const risks = await findUpsRisks({ ...usual, ...sources, status: { ...onMains, ...measures, thresholds: measures } })
  return risks.map((risk) => describeUpsRisk(risk, 'en'))
}

test.each([
  [{ lowRuntimeSeconds: 900 }, /15 min left \(battery.runtime.low is 900\), before the rule begins/, 21],
  [{ lowRuntimeSeconds: 600 }, /before the rule begins/, 16],
  [{ lowRuntimeSeconds: 300 }, /before the shutdown would end/, 11],
  [{ lowRuntimeSeconds: 120, lowChargePercent: 50 }, /15 min left \(battery.charge.low is 50\)/, 21],
  [{ lowChargePercent: 20, chargePercent: 50, runtimeSeconds: 900 }, /6 min left/, 12],
])('the threshold %o is a warning, until its line is in quorum.yaml', async (status, says, minutes) => {
  const warnings = await listWarnings(status)

  expect(warnings).toEqual([expect.stringMatching(says)])
  expect(warnings[0]).toContain(`\`runtimeLeft: ${minutes}m\``)
  expect(await listWarnings(status, { rule: makeRule(minutes) })).toEqual([])
})

test('if the battery is too small for an earlier rule, lower thresholds are suggested', async () => {
  expect(await listWarnings({ lowChargePercent: 90, lowRuntimeSeconds: 300 })).toEqual([
    expect.stringContaining('`ignorelb`, `override.battery.charge.low = 14`, `override.battery.runtime.low = 260`'),
  ])
  expect(await listWarnings({ lowChargePercent: 14, lowRuntimeSeconds: 260 })).toEqual([])
})

test('the long runtime of a UPS whose cluster is off causes no warning', async () => {
  const record = makeShutdownRecord(0)
  expect(await listWarnings({ lowChargePercent: 10, runtimeSeconds: 18_000 }, { record })).toEqual([])
})

test.each([{ guestCount: 300 }, { guestCount: 12, orderCount: 12 }])(
  'a cluster with %o is warned of before its first shutdown',
  async (size) => {
    const proxmox = makeCluster(size)

    expect(await listWarnings({}, { proxmox })).toEqual([expect.stringMatching(/an estimate.*`runtimeLeft: 11m`/)])
    expect(proxmox.readVmids).toHaveLength(12)
  },
)

test('a measured shutdown counts until the cluster has grown', async () => {
  const lastMeasured = { durationMs: 90_000, guestCount: 10, endedAtMs: 0 }
  const sources = { rule: makeRule(5), record: makeShutdownRecord(0, { phase: 'started', lastMeasured }) }

  expect(await listWarnings({}, sources)).toEqual([])
  expect(await listWarnings({}, { ...sources, proxmox: makeCluster({ guestCount: 70 }) })).toEqual([
    expect.stringMatching(/6 min 40 s.*an estimate/),
  ])
})

test('guests that cannot be read are not taken for an empty cluster', async () => {
  const proxmox = { ...makeCluster(), resources: () => Promise.reject(new Error('no answer')) }
  expect(await listWarnings({}, { proxmox })).toEqual([expect.stringContaining('could not be read')])
})

test("the guide's times fit 70 HA guests on one node, and give no warning", async () => {
  const readNumber = (file: string, key: string) => Number(new RegExp(`${key}\\D+(\\d+)`).exec(readGuideFile(file))![1])
  const lowRuntimeSeconds = readNumber('ups.conf', 'runtime.low')
  const lowChargePercent = readNumber('ups.conf', 'charge.low')
  const finalDelaySeconds = readNumber('upsmon.conf', 'FINALDELAY')
  const { runtimeLeft, countdown, forceAfter, stableFor } = ups.parse(
    parse(readGuideFile('quorum.yaml')).clusters[0].ups,
  ).shutdown!
  const rule = { runtimeLeftMs: runtimeLeft, countdownMs: countdown, forceAfterMs: forceAfter, stableForMs: stableFor }

  const proxmox = makeCluster({ guestCount: 70 })
  expect(await listWarnings({ lowRuntimeSeconds, lowChargePercent }, { rule, proxmox })).toEqual([])

  // After FSD all guests shut down together.
  const hurried = await findNeededTime({
    rule,
    record: undefined,
    proxmox: makeCluster({ guestCount: 70, orderCount: 1 }),
  })
  expect(countdown / 1000 + hurried!.seconds).toBeLessThan(finalDelaySeconds)
  expect(finalDelaySeconds).toBeLessThan(lowRuntimeSeconds)
})

test('the Spanish guide has the same configuration', () => {
  expect(listGuideBlocks('docs/es/power.md')).toEqual(listGuideBlocks('docs/guide/power.md'))
})
