/** Part of the simulator's `odd` scenario: an HA guest that stays on pve2 although its configuration prefers pve1. */
import type { SimCluster } from '../model/model.ts'
import { addGuest } from './add-guest.ts'

/**
 * Adds an HA guest with failback turned off, in a restricted group that prefers another node. On Proxmox VE 9, the
 * upgrade has converted that group to a rule.
 */
export function addOddHaStates(sim: SimCluster): void {
  addGuest(sim, {
    vmid: 360,
    name: 'licensed',
    node: 'pve2',
    state: 'ha',
    keys: { scsi0: 'Storage:vm-360-disk-0,size=8G' },
  })
  const { ha } = sim.nodes[0]!.config
  const resource = ha.resources.get('vm:360')!
  const nodes = 'pve1:2,pve2:1'
  if (sim.pve.version === '9.2') {
    const rule = 'ha-group-licensed'
    ha.rules.set(rule, { rule, type: 'node-affinity', order: 2, keys: { resources: 'vm:360', nodes, strict: 1 } })
    resource.keys.failback = 0
  } else {
    ha.groups.set('licensed', { nodes, restricted: 1, nofailback: 1 })
    resource.keys.group = 'licensed'
  }
}
