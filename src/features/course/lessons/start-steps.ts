/**
 * Converts the `start` key of a lesson file into the steps that prepare a student's simulated cluster: Proxmox API
 * calls, hardware faults and waits. Waits are in simulated time, so the student doesn't have to sit through them.
 *
 * The steps are in dependency order: the base cluster, storages, downloads, guests, HA, and finally the faults. Each
 * step remembers where in the file it came from, so that if the simulator rejects a call, we can show the teacher the
 * line.
 */
import { detectContentType } from '../../../cluster/storage/download.ts'
import { storageParams } from '../../../cluster/storage/storage-params.ts'
import type { Path } from '../../../config/faults.ts'
import { parseSize } from '../../../core/values/args.ts'
import { type Blueprint, parseSeconds } from '../../blueprints/schema.ts'
import type { ApiCall, StartingState, StartingStep } from '../classroom/starting-state.ts'
import { call, createVm, startVm, waitForStatistics } from '../starting-steps.ts'
import { findGuestName, type Start, type StartingFault } from './start-schema.ts'

/** A step, with the path (relative to `start`) of the entry that it came from. */
export interface LocatedStep {
  step: StartingStep
  path: Path
}

/** The shared storages that the simulator's `cluster` scenario starts with. */
const sharedStorages = ['NASAccess', 'Storage']

/** Long enough for the HA manager to take over every guest and start it on its preferred node. */
const waitForHa: StartingStep = { kind: 'wait', seconds: 60 }

const locate = (path: Path, steps: readonly StartingStep[]): LocatedStep[] => steps.map((step) => ({ step, path }))

export function toStartingState(start: Start): StartingState {
  const scenario = start.cluster === 'separate-hosts' ? 'empty' : 'cluster'
  return { scenario, steps: listStartingSteps(start).map(({ step }) => step) }
}

export function listStartingSteps(start: Start): LocatedStep[] {
  const { blueprint, faults } = start
  const steps = [
    ...locate(['cluster'], prepareCluster(start)),
    ...blueprint.storage.flatMap((storage, i) => locate(['blueprint', 'storage', i], addStorage(storage, start))),
    ...blueprint.downloads.flatMap((file, i) => locate(['blueprint', 'downloads', i], [downloadFile(file)])),
    ...blueprint.guests.flatMap((guest, i) => locate(['blueprint', 'guests', i], addGuest(guest, faults))),
    ...addHa(blueprint.ha),
  ]

  // Let the cluster settle before the faults. Proxmox only lists a new guest's name after its node's next status
  // report.
  if (blueprint.ha.guests.length > 0) steps.push({ step: waitForHa, path: [] })
  else if (blueprint.guests.length > 0) steps.push({ step: waitForStatistics, path: [] })

  return [...steps, ...faults.flatMap((fault, i) => locate(['faults', i], causeFault(fault, blueprint)))]
}

function prepareCluster({ cluster }: Start): StartingStep[] {
  if (cluster === 'no-shared-storage') return sharedStorages.map((name) => call('DELETE', `/storage/${name}`))
  return cluster === 'ceph' ? [{ kind: 'add-ceph' }] : []
}

/** Returns the steps that add a storage. Skips the base cluster's storages, which an exported blueprint lists too. */
function addStorage(storage: Blueprint['storage'][number], { cluster }: Start): StartingStep[] {
  const { id, type } = storage
  if (type === 'ceph') return cluster === 'ceph' ? [] : [{ kind: 'add-ceph' }]

  const hasSharedStorages = cluster === 'ready' || cluster === 'ceph'
  const exists = ['local', 'local-lvm'].includes(id) || (hasSharedStorages && sharedStorages.includes(id))
  if (exists) return []

  const params: Record<string, string | number> = { storage: id, type }
  for (const [name, value] of Object.entries(storageParams(type, storage))) {
    params[name] = typeof value === 'boolean' ? Number(value) : value
  }
  return [call('POST', '/storage', params)]
}

function downloadFile({ to, url, name }: Blueprint['downloads'][number]): ApiCall {
  return call('POST', `/nodes/pve1/storage/${to}/download-url`, {
    url,
    filename: name,
    content: detectContentType(name)!,
  })
}

function addGuest(guest: Blueprint['guests'][number], faults: readonly StartingFault[]): StartingStep[] {
  const { id: vmid, name, node, cores, memory, disk, iso } = guest
  const settings: Record<string, string | number> = {
    cores,
    // Proxmox takes memory in MiB, and creates a disk from `storage:GiB`. `'M'` and `'G'` are the units of a bare
    // number.
    memory: Math.floor(parseSize(memory, 'M')! / 1024 ** 2),
    scsi0: `${disk.storage}:${Math.ceil(parseSize(disk.size, 'G')! / 1024 ** 3)}`,
  }
  if (iso !== undefined) settings.ide2 = `${iso},media=cdrom`

  const create = createVm({ vmid, name }, node, settings)
  const staysStopped = faults.some((fault) => fault.kind === 'stopped' && fault.stopped === name)
  return staysStopped ? [create] : [create, startVm({ vmid, name }, node)]
}

/**
 * Puts the guests under HA, then creates a node affinity rule for each entry of `prefer` that a guest uses. An entry
 * maps nodes to priorities, such as `{ pve1: 2, pve2: 1 }`.
 */
function addHa({ prefer, guests }: Blueprint['ha']): LocatedStep[] {
  const resources = guests.flatMap(({ guest, state, maxRestart, maxRelocate }, i) => {
    const params = { sid: `vm:${guest}`, state, max_restart: maxRestart, max_relocate: maxRelocate }
    return locate(['blueprint', 'ha', 'guests', i], [call('POST', '/cluster/ha/resources', params)])
  })

  const rules = Object.entries(prefer).flatMap(([rule, priorities]) => {
    const haIds = guests.filter((member) => member.prefer === rule).map(({ guest }) => `vm:${guest}`)
    if (haIds.length === 0) return []

    const nodes = Object.entries(priorities).map(([node, priority]) => `${node}:${priority}`)
    const params = { rule, type: 'node-affinity', resources: haIds.join(','), nodes: nodes.join(',') }
    return locate(['blueprint', 'ha', 'prefer', rule], [call('POST', '/cluster/ha/rules', params)])
  })
  return [...resources, ...rules]
}

function causeFault(fault: StartingFault, { guests }: Blueprint): StartingStep[] {
  const guest = guests.find(({ name }) => name === findGuestName(fault))
  // `guest` is defined for every fault that is about a guest, because the schema has checked its name.
  const configure = (settings: ApiCall['params']): StartingStep[] => [
    call('PUT', `/nodes/${guest!.node}/qemu/${guest!.id}/config`, settings),
    waitForStatistics,
  ]

  switch (fault.kind) {
    case 'power-cut':
      return [{ kind: 'cut-power', node: fault['power-cut'] }]
    case 'network-cut':
      return [{ kind: 'cut-network', node: fault['network-cut'] }]
    case 'pulled-disk':
      return [{ kind: 'cut-disk', node: fault['pulled-disk'] }]
    case 'usb-boot':
      return [{ kind: 'boot-from-usb', node: fault['usb-boot'] }]
    case 'full-storage':
      return [{ kind: 'fill-storage', node: fault.node, storage: fault['full-storage'] }]
    case 'disabled-storage':
      return [call('PUT', `/storage/${fault['disabled-storage']}`, { disable: 1 }), waitForStatistics]
    case 'crashed':
      return [{ kind: 'crash-guest', vmid: guest!.id }, waitForStatistics]
    case 'frozen':
      return [{ kind: 'freeze-guest', vmid: guest!.id }, waitForStatistics]
    case 'locked':
      return configure({ lock: 'backup' })
    case 'unplugged':
      return configure({ net0: 'virtio,bridge=vmbr0,link_down=1' })
    case 'strict-rule':
      return [call('PUT', `/cluster/ha/rules/${fault['strict-rule']}`, { type: 'node-affinity', strict: 1 })]
    case 'wait':
      return [{ kind: 'wait', seconds: parseSeconds(fault.wait) }]
    case 'stopped':
      // Nothing to do, because `addGuest` didn't start this guest.
      return []
  }
}
