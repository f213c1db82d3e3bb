import type { SimCluster } from '../model/model.ts'
import { addOddBackups } from './backups.ts'
import { addGuestsOnFiles, addOddDisks } from './disks.ts'
import { addOddHaStates } from './ha.ts'
import { addGuestsWithNodeResources, addReplicatedGuests } from './placement.ts'

/** Turns the scenario `cluster` into `odd`: states that are common on real clusters and easy to get wrong. */
export function addOddStates(sim: SimCluster): void {
  addReplicatedGuests(sim)
  addGuestsWithNodeResources(sim)
  addOddDisks(sim)
  addGuestsOnFiles(sim)
  addOddBackups(sim)
  addOddHaStates(sim)
}
