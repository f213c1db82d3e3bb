import { parseOptions, printOptions } from '../guests/config-change.ts'
import { disksOf } from '../guests/disks.ts'
import { nicsOf } from '../guests/network.ts'
import type { GuestConfig, GuestRef, Params } from '../proxmox/port.ts'
import { discDrives } from '../storage/cdrom.ts'

/**
 * The changes after which a restored copy can start without reaching anything that the original uses: its network cards are
 * disconnected, and it has no disc and no folder of the node.
 */
export function isolationParams({ kind }: GuestRef, config: GuestConfig): Params {
  const params: Params = {}
  const removed = Object.keys(config).filter((key) => key.startsWith('virtiofs'))
  for (const key of nicsOf(config)) {
    const options = parseOptions(config[key])
    // Containers of Proxmox VE 7.2 have no `link_down`.
    if (kind === 'lxc') removed.push(key)
    else if (options.link_down !== '1') params[key] = printOptions({ ...options, link_down: 1 })
  }
  for (const { key, volid } of discDrives(config)) if (volid !== undefined) params[key] = 'none,media=cdrom'
  return removed.length > 0 ? { ...params, delete: removed.join(',') } : params
}

/** The settings through which a copy would still use something of the node or of another guest. With any, it must not start. */
export function findSharedDevices({ vmid }: GuestRef, config: GuestConfig): string[] {
  const own = new RegExp(`[:/](?:vm|subvol)-${vmid}-`)
  const foreignDisks = disksOf(config).filter(({ volid = '' }) => !own.test(volid))
  const devices = Object.entries(config).filter(
    ([key, value]) =>
      /^(?:(?:hostpci|usb|serial|parallel|dev)\d+|args|hookscript|lxc)$/.test(key) &&
      !/^(?:socket|spice)\b/.test(value),
  )
  return [...foreignDisks.map(({ key }) => key), ...devices.map(([key]) => key)]
}
