/**
 * Makes a restored copy of a guest safe to start while the original runs, as `backup verify` does to test a backup.
 *
 * The copy has the original's IP address and may refer to the same devices and folders, so it could disturb the
 * original or write to its data. What can be disconnected is disconnected first. If anything shared remains, the copy
 * is not started.
 */
import { requestEach } from '../../core/parallel.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef, Proxmox } from '../../proxmox/port.ts'
import { printOptions } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'

/**
 * The changes after which a restored copy can start without reaching anything that the original uses: its network cards are
 * disconnected, and it has no disc and no shared folder.
 */
export function isolationParams({ kind }: GuestRef, config: GuestConfig): Params {
  const { nics, cdroms, devices } = parseConfig(config)
  // Containers of Proxmox VE 7.2 have no `link_down`.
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

/** The settings through which a copy would still use something of the node or of another guest. With any, it must not start. */
export async function findSharedDevices(
  proxmox: Proxmox,
  { node, vmid }: GuestRef,
  config: GuestConfig,
): Promise<string[]> {
  const { disks, hostPaths, devices } = parseConfig(config)

  // Storage plugins name volumes as they like, so only the list of a storage says whose they are.
  const storages = [...new Set(disks.map(({ storage }) => storage))]
  const volumes = (await requestEach(storages, (storage) => proxmox.storageContents(node, storage))).flat()
  const foreignDisks = disks.filter(({ volid }) => volumes.find((volume) => volume.volid === volid)?.vmid !== vmid)

  const shared = [...foreignDisks, ...hostPaths, ...devices.filter(({ kind }) => kind !== 'virtual')]
  const rootOnlyKeys = ['args', 'hookscript', 'lxc'].filter((key) => key in config)
  return [...shared.map(({ key }) => key), ...rootOnlyKeys]
}
