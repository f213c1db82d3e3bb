/**
 * Makes a restored copy of a guest safe to start while the original is running. `backup verify` uses this to test a
 * backup.
 *
 * The copy has the original's IP address and may refer to the same devices and folders, so it could disrupt the
 * original or write to its data. We first disconnect everything that we can. If anything is still shared, the copy
 * isn't started.
 */
import { requestEach } from '../../core/parallel.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef, Proxmox } from '../../proxmox/port.ts'
import { printOptions } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'

/**
 * Returns the configuration changes that isolate the copy. For a VM they disconnect the network cards, eject CD-ROMs
 * and remove shared folders. For a container they remove the network interfaces.
 */
export function isolationParams({ kind }: GuestRef, config: GuestConfig): Params {
  const { nics, cdroms, devices } = parseConfig(config)
  // Remove a container's interfaces instead, because containers in Proxmox VE 7.2 don't support `link_down`.
  if (kind === 'lxc') return nics.length === 0 ? {} : { delete: nics.map(({ key }) => key).join(',') }

  const params: Params = {}
  for (const { key, options, isConnected } of nics) {
    if (isConnected) params[key] = printOptions({ ...options, link_down: 1 })
  }
  for (const { key, disc } of cdroms) {
    if (disc !== 'none') params[key] = 'none,media=cdrom'
  }

  const folders = devices.filter(({ key }) => key.startsWith('virtiofs'))
  if (folders.length > 0) params.delete = folders.map(({ key }) => key).join(',')
  return params
}

/**
 * Returns the configuration keys through which the copy would still use something that belongs to the node or to
 * another guest. The copy must not be started unless the list is empty.
 */
export async function findSharedDevices(
  proxmox: Proxmox,
  { node, vmid }: GuestRef,
  config: GuestConfig,
): Promise<string[]> {
  const { disks, hostPaths, devices } = parseConfig(config)

  // Storage plugins can name volumes however they like, so get each volume's owner from the storage's content list.
  const storages = [...new Set(disks.map(({ storage }) => storage))]
  const volumes = (await requestEach(storages, (storage) => proxmox.storageContents(node, storage))).flat()
  const foreignDisks = disks.filter(({ volid }) => volumes.find((volume) => volume.volid === volid)?.vmid !== vmid)

  const shared = [...foreignDisks, ...hostPaths, ...devices.filter(({ kind }) => kind !== 'virtual')]
  // Raw QEMU arguments, a hook script and raw LXC settings can refer to anything on the node, so they count as shared.
  const rootOnlyKeys = ['args', 'hookscript', 'lxc'].filter((key) => key in config)
  return [...shared.map(({ key }) => key), ...rootOnlyKeys]
}
