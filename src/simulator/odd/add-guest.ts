/**
 * A helper for simulator scenarios that adds a ready-made guest, with its volumes, directly to the cluster's state
 * rather than through the API.
 */
import { GIB } from '../base/sizes.ts'
import { launch } from '../endpoints/qemu/qemu-process.ts'
import { activate, requireEnabledStorage, splitVolid } from '../endpoints/storage/storage-access.ts'
import { listDisks, listUnusedDisks, sizeOfDrive } from '../model/drives.ts'
import { type ConfigKeys, formatSid, type GuestConfig } from '../model/guests.ts'
import { type NodeContext, nodeByName, type SimCluster } from '../model/model.ts'

interface NewGuest {
  vmid: number
  name: string
  node: string
  /** `ha` means that the guest is running and managed by HA. */
  state: 'stopped' | 'running' | 'ha' | 'template'
  /** The guest's configuration. If it has a `rootfs`, the guest is a container, and otherwise a VM. */
  keys: ConfigKeys
}

/**
 * Adds a guest, and creates each volume that its configuration mentions unless it exists. The default size is 8 GiB.
 */
export function addGuest(sim: SimCluster, { vmid, name, node, state, keys }: NewGuest): GuestConfig {
  const place = { sim, node: nodeByName(sim, node)! }
  const { guests, ha } = place.node.config

  const type = keys.rootfs === undefined ? 'qemu' : 'lxc'
  const defaults: ConfigKeys =
    type === 'qemu'
      ? { name, memory: '512', ostype: 'l26', smbios1: `uuid=${sim.random.uuid()}` }
      : { hostname: name, memory: 512, arch: 'amd64', ostype: 'debian', unprivileged: 1 }
  const guest: GuestConfig = {
    vmid,
    type,
    node,
    template: state === 'template',
    pending: {},
    snapshots: [],
    keys: { ...defaults, ...keys },
  }

  guests.set(vmid, guest)
  addVolumes(place, guest)

  if (state === 'running' || state === 'ha') launch(place, guest)
  // A scenario's guests were started long ago, so drop the outdated statistics that follow a start.
  delete guest.reported

  const sid = formatSid(guest)
  if (state === 'ha') ha.resources.set(sid, { sid, type: type === 'qemu' ? 'vm' : 'ct', keys: { state: 'started' } })
  return guest
}

function addVolumes(place: NodeContext, { vmid, type, keys }: GuestConfig): void {
  for (const { drive } of [...listDisks(keys), ...listUnusedDisks(keys)]) {
    const [storage, name] = splitVolid(drive.file)
    const { volumes } = activate(place, requireEnabledStorage(place, storage))
    if (volumes.some((volume) => volume.name === name)) continue

    volumes.push({
      name,
      vmid,
      content: type === 'qemu' ? 'images' : 'rootdir',
      format: /qcow2$|^subvol/.exec(name)?.[0] ?? 'raw',
      size: sizeOfDrive(drive) || 8 * GIB,
      ctime: Math.floor(place.sim.clock.now()),
    })
  }
}
