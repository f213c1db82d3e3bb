/**
 * Models Proxmox's resource mappings. A mapping is a cluster-wide name for a device or directory that some nodes have,
 * so a guest with `usb0: mapping=zigbee` can run on any node that the mapping `zigbee` lists.
 */

import { parseProperties } from '../base/properties.ts'
import type { GuestConfig } from './guests.ts'
import type { ClusterConfig } from './model.ts'

export interface Mapping {
  type: 'usb' | 'pci' | 'dir'
  id: string
  /** One entry per node, such as `id=10c4:ea60,node=pve1`. */
  map: string[]
}

export type MappedDevice = Pick<Mapping, 'type' | 'id'> & { key: string }

/** The mapping type for each kind of configuration key, such as `pci` for `hostpci0`. */
const TYPE_BY_KEY_PREFIX: Record<string, Mapping['type']> = { usb: 'usb', hostpci: 'pci', virtiofs: 'dir' }

export const listMappedDevices = ({ keys }: GuestConfig): MappedDevice[] =>
  Object.entries(keys).flatMap(([key, value]) => {
    const type = TYPE_BY_KEY_PREFIX[key.replace(/\d+$/, '')]
    if (type === undefined) return []
    const { dirid, mapping } = parseProperties(String(value), 'dirid')
    const id = type === 'dir' ? dirid : mapping
    return id === undefined ? [] : [{ key, type, id }]
  })

/** Returns the guest's mapped devices that aren't available on the node, because their mapping doesn't list it. */
export const unmappedDevicesOn = ({ mappings = [] }: ClusterConfig, guest: GuestConfig, node: string): MappedDevice[] =>
  listMappedDevices(guest).filter(({ type, id }) => {
    const entries = mappings.find((mapping) => mapping.type === type && mapping.id === id)?.map ?? []
    return !entries.some((entry) => parseProperties(entry, '').node === node)
  })
