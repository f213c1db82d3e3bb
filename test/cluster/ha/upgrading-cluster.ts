/** A simulated cluster that is partway through its upgrade from Proxmox VE 8 to 9. Quorum queries pve1. */
import { onTestFinished } from 'vitest'
import type { HaConfig } from '../../../src/simulator/model/ha.ts'
import { RELEASES } from '../../../src/simulator/model/model.ts'
import { openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

/**
 * Replaces the HA configuration with version 8 groups: `web` is in `prod`, `db` is in `calm`, and `mail` isn't in HA.
 */
export function setGroups(ha: HaConfig): void {
  ha.rules.clear()
  ha.groups.clear()
  ha.resources.clear()
  ha.groups.set('prod', { nodes: 'pve1:2,pve2:1', restricted: 1 })
  ha.groups.set('calm', { nodes: 'pve1', nofailback: 1 })
  ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { group: 'prod' } })
  ha.resources.set('vm:101', { sid: 'vm:101', type: 'vm', keys: { group: 'calm' } })
}

/** Opens a cluster in which `oldNode` runs version 8.4 until `finishUpgrade` is called. */
export async function openUpgradingCluster(
  oldNode: string,
): Promise<{ harness: CommandHarness; ha: HaConfig; finishUpgrade(): Promise<void> }> {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())

  const { nodes, clock } = harness.sim.cluster
  const node = nodes.find(({ name }) => name === oldNode)!
  node.olderRelease = RELEASES['8.4']
  setGroups(node.config.ha)
  await clock.advance(120)

  async function finishUpgrade(): Promise<void> {
    delete node.olderRelease
    await clock.advance(70)
  }
  return { harness, ha: node.config.ha, finishUpgrade }
}
