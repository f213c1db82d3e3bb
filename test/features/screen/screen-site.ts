/**
 * Shared setup for the tests of the commands that show a guest's screen and send keys to it. The simulated cluster has
 * a guest for each state that a screen can be in, such as paused, asleep or without a display.
 */
import { afterAll, beforeAll, beforeEach } from 'vitest'
import { setScreenFault } from '../../../src/simulator/faults/guest-faults.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

export let harness: CommandHarness
/** The paths of the non-GET requests that the cluster has received during the current test. */
export let writes: string[]

export const web1 = { node: 'pve1', kind: 'qemu', vmid: 100 } as const
const processOf = (vmid: number) => harness.sim.cluster.nodes[0]!.processes.get(vmid)!
export const labelsOf = ({ actions = [] }: { actions?: { label: string }[] }) => actions.map(({ label }) => label)
export const keysSent = () => writes.filter((path) => path.endsWith('/sendkey'))

/** Registers the hooks that set `harness` and `writes` and clean up afterwards. Call it at the top of a test file. */
export function useScreenSite(): void {
  beforeAll(async () => {
    harness = await CommandHarness.open({ speed: 1, grant: 'setup-with-screens' })
    const { cluster } = harness.sim
    const guests = {
      web1: {},
      cloud: { vga: 'serial0', serial0: 'socket' },
      headless: { vga: 'none' },
      resting: {},
      asleep: {},
      huge: {},
      halted: {},
    }
    for (const [index, [name, keys]] of Object.entries(guests).entries()) {
      addGuest(cluster, { vmid: 100 + index, name, node: 'pve1', state: 'running', keys })
    }
    addGuest(cluster, { vmid: 110, name: 'off', node: 'pve1', state: 'stopped', keys: {} })
    addGuest(cluster, {
      vmid: 200,
      name: 'dns',
      node: 'pve1',
      state: 'running',
      keys: { rootfs: 'local-lvm:vm-200-disk-0' },
    })
    await cluster.clock.advance(30)

    processOf(103).qmpstatus = 'paused'
    processOf(106).qmpstatus = 'internal-error'
    setScreenFault(cluster, 104, 'asleep')
    setScreenFault(cluster, 105, 'huge')
    cluster.intercept = ({ method, path }, carryOut) => {
      if (method !== 'GET') writes.push(path)
      return carryOut()
    }
  })

  beforeEach(() => {
    writes = []
    harness.forgetLanguages()
    harness.conversations.forget()
  })
  afterAll(() => harness.close())
}
