/**
 * A fixture for the tests of the acceptance suite itself. Starts a simulated cluster that already has a user's guests
 * on it, and runs `quorum setup` for it in a temporary folder.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { clusterState } from '../proof/cluster-state.ts'
import { startTestSim } from '../simulator/test-sim.ts'
import { tag } from './marks.ts'
import { setUpQuorum } from './simulated.ts'

/**
 * Guests that the suite must leave alone. None is on pve2. Two resemble the suite's own VMs: `my-copy` has the tag, as
 * a clone of the suite's template would, and 103 also has a similar name.
 */
const usersGuests: Parameters<typeof addGuest>[1][] = [
  { vmid: 100, name: 'payroll', node: 'pve1', state: 'ha', keys: { scsi0: 'Storage:vm-100-disk-0' } },
  { vmid: 102, name: 'my-copy', node: 'pve1', state: 'running', keys: { tags: tag } },
  { vmid: 103, name: `${tag}-notes`, node: 'pve1', state: 'stopped', keys: { tags: tag } },
  { vmid: 104, name: 'intranet', node: 'pve3', state: 'stopped', keys: { rootfs: 'local-lvm:vm-104-disk-0' } },
]

export async function openTestCluster(onEnd: (close: () => Promise<void>) => void, options: SimOptions = {}) {
  const sim = await startTestSim({ port: 0, speed: 10, transport: 'tls', ...options })
  const folder = mkdtempSync(join(tmpdir(), 'quorum-site-'))
  onEnd(async () => {
    await sim.close()
    rmSync(folder, { recursive: true })
  })

  const isBare = options.scenario === 'empty'
  if (!options.scenario) for (const guest of usersGuests) addGuest(sim.cluster, guest)
  const shell = { cli: resolve('dist/src/cli.js'), cwd: folder, variables: {} }
  await setUpQuorum(shell, sim, isBare ? sim.endpoints.slice(0, 1) : sim.endpoints)

  const { config } = sim.cluster.nodes[0]!
  return {
    sim,
    folder,
    config,
    readState: () => clusterState(sim.cluster),
    /** Removes privileges from the Proxmox role that `quorum setup` has created. */
    withhold(...privileges: string[]): void {
      for (const privilege of privileges) config.access.roles.get('Quorum')!.delete(privilege)
    },
  }
}
