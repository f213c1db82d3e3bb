/**
 * The acceptance test's HA steps. One user puts a VM from an earlier step into a new HA group that prefers the node
 * `home`. The other user then swaps the priorities, so that HA moves the VM to `away`, the node that the drill shuts
 * down.
 */
import { type Facts, judge, waitFor } from '../verdict.ts'
import { ejectLocalImage, readVm, runsOn, type Stage } from './stage.ts'

/** Returns the name of the VM that we put under HA, which `pasteLines` has created. */
export const nameHaVm = ({ mark }: Stage): string => `${mark}-pasted`

export async function createGroup(stage: Stage): Promise<void> {
  const { first, mark, home, away } = stage
  await ejectLocalImage(stage, nameHaVm(stage))

  const card = await first.carryOut(`ha group create ${mark} nodes:${home}:2,${away}:1 guests:${nameHaVm(stage)}`)
  judge(card, await readGroupFacts(stage, home, away), { 'the group': mark })
  await waitForManager(stage, nameHaVm(stage), home)
}

export async function changeGroup(stage: Stage): Promise<void> {
  const { second, mark, home, away } = stage
  const card = await second.carryOut(`ha group set ${mark} nodes:${away}:2,${home}:1`)
  judge(card, await readGroupFacts(stage, away, home), { 'the VM': nameHaVm(stage), 'its new node': away })
  await waitForManager(stage, nameHaVm(stage), away)
}

async function readGroupFacts(stage: Stage, preferred: string, other: string): Promise<Facts> {
  const group = (await stage.witness.listHaGroups()).find(({ name }) => name === stage.mark)
  const vm = await readVm(stage, nameHaVm(stage))
  return {
    'the group has its priorities': group?.nodes.sort().join() === [`${preferred}:2`, `${other}:1`].sort().join(),
    'the group has only the VM': group?.sids.join() === `vm:${vm?.vmid}`,
    'the VM runs on the preferred node': runsOn(vm, preferred),
  }
}

/** Waits until Proxmox's HA manager lists the VM as started on `node`. */
export async function waitForManager(stage: Stage, name: string, node: string): Promise<void> {
  const sid = `vm:${(await readVm(stage, name))?.vmid}`
  const isStarted = async () => {
    const service = (await stage.witness.readHaServices())[sid]
    return service?.state === 'started' && service.node === node
  }
  await waitFor('the HA manager to list the VM as started', isStarted, stage)
}
