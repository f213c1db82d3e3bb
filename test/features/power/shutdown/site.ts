/** Shared setup for the tests of `cluster shutdown`, which run the real job against a simulated cluster. */
import { expect, onTestFinished } from 'vitest'
import type { Message } from '../../../../src/core/message.ts'
import type { DrillServices } from '../../../../src/features/drills/drills.ts'
import type { UpsReading, UpsStatus } from '../../../../src/features/power/power.ts'
import type { PowerDeviceServices } from '../../../../src/features/power-devices/power-devices.ts'
import type { SchemaVersion } from '../../../../src/simulator/schema/load.ts'
import type { SimOptions } from '../../../../src/simulator/sim.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { simInstallation } from '../../../fixtures/sim-installation.ts'
import { until } from '../../../until.ts'
import { TwelveGuests } from '../twelve-guests.ts'

export const onBattery = (status: Partial<UpsStatus> = {}): UpsReading => ({
  state: 'read',
  source: 'battery',
  isBatteryLow: false,
  runtimeSeconds: 900,
  ...status,
})

export const onMains: UpsReading = { state: 'read', source: 'mains', isBatteryLow: false, runtimeSeconds: 900 }

/** Returns the title, text, fields and error of a chat message as one string. */
export const textOf = ({ title, text = '', fields = [], error }: Message): string =>
  [title, text, ...fields.map(({ name, value }) => `${name}: ${value}`), error?.says ?? ''].join('\n')

/** Opens a simulated cluster with a real job runner. Both are closed when the test finishes. */
export async function openSimulator(
  options: SimOptions,
  powerDevices: Partial<PowerDeviceServices> = {},
  drills: Partial<DrillServices> = {},
) {
  const harness = await CommandHarness.open({ ...options, speed: 100 })
  harness.grants.push({ role: 'admin', who: ['web:second-admin'] })
  const { cluster } = harness.sim
  cluster.secondsOnWithoutProxy = 8
  const installation = await simInstallation(harness, { powerDevices, drills })
  onTestFinished(async () => {
    await installation.close()
    await harness.close()
    expect(installation.faults).toEqual([])
  })

  /** Types, confirms and approves `cluster shutdown`. Returns the job without running it. */
  async function order(orderedBy: 'person' | 'ups' = 'person') {
    const plan = await harness.say('cluster shutdown', 'admin')
    await harness.click(plan.key, 'confirm', 'admin')
    await harness.click(plan.key, 'approve', 'second-admin')
    return { ...harness.enqueued.at(-1)!, payload: { orderedBy } }
  }

  /** Runs a cluster shutdown to the end. With `crashes`, the worker repeatedly crashes and is replaced. */
  async function shutDown(orderedBy: 'person' | 'ups' = 'person', { crashes = false } = {}) {
    return installation.runToEnd(await order(orderedBy), { crashes })
  }

  /** Calls `act` once, as soon as this guest has shut down. */
  function afterShutdownOf(vmid: number, act: () => void): void {
    let hasActed = false
    cluster.listeners.add((event) => {
      if (hasActed || event.kind !== 'guest' || event.vmid !== vmid || event.change !== 'shut-down') return
      hasActed = true
      act()
    })
  }

  const readRecord = async () => (await harness.power.readShutdown('main'))!

  return { harness, cluster, installation, order, shutDown, afterShutdownOf, readRecord }
}

/** Opens a three-node cluster with twelve guests and Ceph, on which an admin has set the flag `norebalance`. */
export async function openSite(pve: SchemaVersion = '9.2', powerDevices: Partial<PowerDeviceServices> = {}) {
  const simulator = await openSimulator({ pve }, powerDevices)
  const site = await TwelveGuests.addTo(simulator.cluster, { cephFlag: 'norebalance' })
  const waitUntilOff = () =>
    until(() => simulator.cluster.nodes.every(({ power }) => power === 'off'), 'all nodes to be off')
  return { ...simulator, site, waitUntilOff }
}
