/** Resource mappings: one name for a device or folder that some nodes have. */

import { parseProperties } from '../base/properties.ts'
import type { GuestConfig } from './guests.ts'
import type { ClusterConfig } from './model.ts'

export interface Mapping {
  type: 'usb' | 'pci' | 'dir'
  id: string
  /** An entry for each node, such as `id=10c4:ea60,node=pve1`. */
  map: string[]
}

export type MappedDevice = Pick<Mapping, 'type' | 'id'> & { key: string }

const TYPES: Record<string, Mapping['type']> = { usb: 'usb', hostpci: 'pci', virtiofs: 'dir' }

export const listMappedDevices = ({ keys }: GuestConfig): MappedDevice[] =>
  Object.entries(keys).flatMap(([key, value]) => {
    const type = TYPES[key.replace(/\d+$/, '')]
    if (type === undefined) return []
    const { dirid, mapping } = parseProperties(String(value), 'dirid')
    const id = type === 'dir' ? dirid : mapping
    return id === undefined ? [] : [{ key, type, id }]
  })

/** The guest's devices whose mapping has no entry for the node. */
export const unmappedDevicesOn = ({ mappings = [] }: ClusterConfig, guest: GuestConfig, node: string): MappedDevice[] =>
  listMappedDevices(guest).filter(({ type, id }) => {
    const entries = mappings.find((mapping) => mapping.type === type && mapping.id === id)?.map ?? []
    return !entries.some((entry) => parseProperties(entry, '').node === node)
  })
