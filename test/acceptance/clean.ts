/**
 * Removes what carries a mark (marks.ts), without Quorum, which may be what has failed. An answer of Proxmox proves no
 * removal, so the cluster is read again, and whatever is still there is returned.
 */
import { type Findings, findLeftovers, type Leftover, type Search } from './leftovers.ts'
import { isOwnGuest } from './marks.ts'
import { waitFor } from './verdict.ts'
import { type Guest, pathOfGuest, type Witness } from './witness.ts'

/** HA may start or move a VM once more after it was told to let go. */
const maxRounds = 3

export async function cleanCluster(
  witness: Witness,
  search: Search,
  onError: (error: unknown) => void,
): Promise<Findings> {
  // A disk has no mark, so it is known as the suite's only from its VM.
  const disks = new Set<string>()

  async function remove(leftover: Leftover): Promise<void> {
    if (leftover.kind === 'vm') await removeVm(witness, leftover.vm, search.mark, disks)
    if (leftover.kind === 'group') await removeGroup(witness, leftover.name)
    if (leftover.kind === 'image') await witness.change('DELETE', leftover.path)
  }

  for (let round = 0; ; round++) {
    await waitForOwnTasks(witness, search.mark).catch(onError)
    const { marked, unmarked } = await findLeftovers(witness, search)
    if (marked.length === 0 || round === maxRounds) {
      const ownDisks = unmarked.filter(({ name }) => disks.has(name))
      return { marked: [...marked, ...ownDisks], unmarked: unmarked.filter((other) => !ownDisks.includes(other)) }
    }

    for (const leftover of marked) await remove(leftover).catch(onError)
  }
}

/** A VM or an image that is still being made has no name yet, so its task is recognized by the token's user. */
export async function waitForOwnTasks(witness: Witness, mark: string): Promise<void> {
  const userOf = (id: string) => id.split('!')[0]

  await waitFor('the running tasks', async () => {
    const vmids = (await witness.listVms()).filter((vm) => isOwnGuest(vm, mark)).map(({ vmid }) => String(vmid))
    const tasks = await witness.askOnlineNodes((node) => witness.listRunningTasksOn(node))
    return tasks.every(({ type, id, user }) => {
      const isMaking = ['qmcreate', 'imgcopy'].includes(type) && userOf(user) === userOf(witness.site.tokens.act.id)
      // An open console is a task too, and ends only with its VM.
      return !isMaking && (!vmids.includes(id) || type === 'vncproxy')
    })
  })
}

/** Proxmox VE 9 may have deleted the group together with its last guest. */
async function removeGroup(witness: Witness, name: string): Promise<void> {
  const group = (await witness.listHaGroups()).find((candidate) => candidate.name === name)
  if (group) await witness.change('DELETE', group.path)
}

/** It sends no `purge`, which would also edit the user's backup jobs. */
async function removeVm(witness: Witness, { vmid, node }: Guest, mark: string, disks: Set<string>): Promise<void> {
  // Time has passed since the list was read: the VMID may be somebody else's by now. A VM that has moved waits for the next round.
  const findVm = async () =>
    (await witness.listGuestsOn(node, 'qemu')).find((vm) => vm.vmid === vmid && isOwnGuest(vm, mark))

  const sid = `vm:${vmid}`
  if ((await witness.listHaResources()).some((resource) => resource.sid === sid) && (await findVm())) {
    await witness.change('DELETE', `/cluster/ha/resources/${sid}`)
    await waitFor('HA to let go of a VM', async () => !(sid in (await witness.readHaServices())), { minutes: 3 })
    await waitForOwnTasks(witness, mark)
  }

  const vm = await findVm()
  if (!vm) return

  const path = pathOfGuest(vm)
  const { scsi0 = '' } = await witness.get<{ scsi0?: string }>(`${path}/config`)
  disks.add(scsi0.split(',')[0]!)
  // This throws while the storage is down. Proxmox would then delete the VM and only warn that its disk stays.
  if (scsi0) await witness.listVolumes(node, scsi0.split(':')[0]!)

  if (vm.status !== 'stopped') await witness.change('POST', `${path}/status/stop`)
  await witness.change('DELETE', path)
}
