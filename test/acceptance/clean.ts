/**
 * Removes what carries a mark (marks.ts), without Quorum, which may be what has failed. An answer of Proxmox proves no
 * removal, so the cluster is read again, and whatever is still there is returned.
 */
import { hasMark, isOwnGuest } from './marks.ts'
import { listActiveStorages } from './survey.ts'
import { waitFor } from './verdict.ts'
import { type Guest, pathOfGuest, type Witness } from './witness.ts'

export interface Leftover {
  kind: 'group' | 'vm' | 'image' | 'disk' | 'offlineNode'
  name: string
  /** Absent for what the suite only reports, because it cannot be sure that it is its own. */
  remove?(): Promise<void>
}

/** HA may start or move a VM once more after it was told to let go. */
const maxRounds = 3

export async function cleanCluster(
  witness: Witness,
  mark: string,
  onError: (error: unknown) => void,
): Promise<Leftover[]> {
  // A disk has no mark, so it is known only while its VM exists.
  const disks = new Set<string>()

  for (let round = 0; ; round++) {
    await waitForOwnTasks(witness, mark).catch(onError)
    const leftovers = await findLeftovers(witness, mark, disks)
    if (round === maxRounds || leftovers.every(({ remove }) => !remove)) return leftovers

    for (const { remove } of leftovers) await remove?.().catch(onError)
  }
}

/** In an order in which Proxmox can remove them. @param disks gets the disks of the VMs that are removed */
export async function findLeftovers(witness: Witness, mark: string, disks = new Set<string>()): Promise<Leftover[]> {
  const leftovers: Leftover[] = []

  // A linked clone must go before its template.
  const vms = (await witness.listVms()).sort((a, b) => Number(a.template ?? 0) - Number(b.template ?? 0))
  for (const vm of vms) {
    const leftover: Leftover = { kind: 'vm', name: `${vm.vmid} (${vm.name})` }
    if (isOwnGuest(vm, mark)) leftover.remove = () => removeVm(witness, vm, mark, disks)
    if (hasMark(vm.name ?? '', mark)) leftovers.push(leftover)
  }

  for (const { name } of await witness.listHaGroups()) {
    if (hasMark(name, mark)) leftovers.push({ kind: 'group', name, remove: () => removeGroup(witness, name) })
  }

  for (const { volid, vmid, path } of await listAllVolumes(witness)) {
    const isOwnImage = hasMark(volid.split(':iso/')[1] ?? '', mark)
    const isOrphan = disks.has(volid) && vms.every((vm) => vm.vmid !== Number(vmid))
    if (isOwnImage) leftovers.push({ kind: 'image', name: volid, remove: () => witness.change('DELETE', path) })
    if (isOrphan) leftovers.push({ kind: 'disk', name: volid })
  }

  for (const name of (await witness.readMembers()).offline) leftovers.push({ kind: 'offlineNode', name })
  return leftovers
}

/** A shared storage is listed once. */
async function listAllVolumes(witness: Witness) {
  const listedShared = new Set<string>()
  return witness.askOnlineNodes(async (node) => {
    const volumes = []
    for (const { storage, content, shared } of await listActiveStorages(witness, node)) {
      if (!/iso|images/.test(content) || listedShared.has(storage)) continue
      if (shared) listedShared.add(storage)

      for (const volume of await witness.listVolumes(node, storage)) {
        volumes.push({
          ...volume,
          path: `/nodes/${node}/storage/${storage}/content/${encodeURIComponent(volume.volid)}`,
        })
      }
    }
    return volumes
  })
}

/** A VM or an image that is still being made has no name yet, so its task is recognized by the token's user. */
async function waitForOwnTasks(witness: Witness, mark: string): Promise<void> {
  const userOf = (id: string) => id.split('!')[0]

  await waitFor('the running tasks', async () => {
    const vmids = (await witness.listVms()).filter((vm) => isOwnGuest(vm, mark)).map(({ vmid }) => String(vmid))
    return (await witness.listRunningTasks()).every(({ type, id, user }) => {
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
async function removeVm(witness: Witness, { vmid }: Guest, mark: string, disks: Set<string>): Promise<void> {
  // Time has passed since the list was read: the VM may have moved, or its VMID may be somebody else's by now.
  const findVm = async () => (await witness.listVms()).find((vm) => vm.vmid === vmid && isOwnGuest(vm, mark))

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
  if (vm.status !== 'stopped') await witness.change('POST', `${path}/status/stop`)
  await witness.change('DELETE', path)
}
