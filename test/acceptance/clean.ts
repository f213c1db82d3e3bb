/**
 * Deletes the VMs, HA groups and ISO images that the acceptance test has created, which it recognizes by the run's name
 * prefix (the mark, see `marks.ts`). We call Proxmox directly, because Quorum may be the thing that has failed.
 *
 * A successful response doesn't prove that something is gone, so we search the cluster again after each round of
 * deletions.
 */
import { type Findings, findLeftovers, type Leftover, type Search } from './leftovers.ts'
import { isOwnGuest } from './marks.ts'
import { waitFor } from './verdict.ts'
import { type Guest, pathOfGuest, type Witness } from './witness.ts'

/** How many rounds of deletions we try. HA may start or move a VM once more after we have removed it from HA. */
const maxRounds = 3

/** Deletes everything that has the mark, and returns what remains. Failed deletions are passed to `onError`. */
export async function cleanCluster(
  witness: Witness,
  search: Search,
  onError: (error: unknown) => void,
): Promise<Findings> {
  // Disks have no mark, so remember the disks of the VMs that we delete in order to recognize any that remain.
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
      const remainingTestDisks = unmarked.filter(({ name }) => disks.has(name))
      return {
        marked: [...marked, ...remainingTestDisks],
        unmarked: unmarked.filter((other) => !remainingTestDisks.includes(other)),
      }
    }

    for (const leftover of marked) await remove(leftover).catch(onError)
  }
}

/**
 * Waits for the Proxmox tasks that affect the test's VMs or image to finish. A VM or image that is still being created
 * has no name yet, so we recognize those tasks by the user that our API token belongs to.
 */
export async function waitForOwnTasks(witness: Witness, mark: string): Promise<void> {
  // A token ID has the form `user@realm!token`.
  const userOf = (id: string) => id.split('!')[0]

  await waitFor('the running tasks', async () => {
    const vmids = (await witness.listVms()).filter((vm) => isOwnGuest(vm, mark)).map(({ vmid }) => String(vmid))
    const tasks = await witness.askOnlineNodes((node) => witness.listRunningTasksOn(node))
    return tasks.every(({ type, id, user }) => {
      const isCreating = ['qmcreate', 'imgcopy'].includes(type) && userOf(user) === userOf(witness.site.tokens.act.id)
      // Don't wait for an open console (`vncproxy`), because that task lasts until the VM stops.
      return !isCreating && (!vmids.includes(id) || type === 'vncproxy')
    })
  })
}

/** Deletes an HA group if it still exists. Proxmox VE 9 may have deleted it together with its last guest. */
async function removeGroup(witness: Witness, name: string): Promise<void> {
  const group = (await witness.listHaGroups()).find((candidate) => candidate.name === name)
  if (group) await witness.change('DELETE', group.path)
}

/**
 * Removes a VM from HA, stops it and deletes it, and adds its disk to `disks`. We don't send `purge`, because that
 * would also edit the user's backup jobs.
 */
async function removeVm(witness: Witness, { vmid, node }: Guest, mark: string, disks: Set<string>): Promise<void> {
  // Look the VM up again before changing it, because its VMID may belong to someone else by now. If it has moved to
  // another node, the next round will find it.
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
  // List the storage only so that we throw if it is down. Proxmox would otherwise delete the VM and merely warn that
  // the disk remains.
  if (scsi0) await witness.listVolumes(node, scsi0.split(':')[0]!)

  if (vm.status !== 'stopped') await witness.change('POST', `${path}/status/stop`)
  await witness.change('DELETE', path)
}
