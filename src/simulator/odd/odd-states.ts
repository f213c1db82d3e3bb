/**
 * Builds the simulator's `odd` scenario, which has states that are common on real clusters but easy for a client to get
 * wrong. The other files in this folder each add one group of cases.
 */
import type { SimCluster } from '../model/model.ts'
import { addOddBackups } from './backups.ts'
import { addGuestsOnFiles, addOddDisks } from './disks.ts'
import { addOddHaStates } from './ha.ts'
import { addGuestsWithNodeResources, addReplicatedGuests } from './placement.ts'

/** Adds the unusual cases to a simulator that has been set up with the `cluster` scenario. */
export function addOddStates(sim: SimCluster): void {
  addReplicatedGuests(sim)
  addGuestsWithNodeResources(sim)
  addOddDisks(sim)
  addGuestsOnFiles(sim)
  addOddBackups(sim)
  addOddHaStates(sim)
}
