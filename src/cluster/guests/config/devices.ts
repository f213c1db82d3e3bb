/** Parses the devices that are passed through to a guest: PCI, USB, serial and parallel ports, and shared folders. */

import type { GuestConfig } from '../../../proxmox/port.ts'
import { entriesMatching, parseOptions } from './grammar.ts'

/** A device or directory that is passed through via a resource mapping, which specifies its path on each node. */
export interface MappedDevice {
  kind: 'mapped'
  key: string
  mappingType: 'usb' | 'pci' | 'dir'
  mapping: string
}

/** `host` is hardware of one specific node. `virtual` needs no hardware: SPICE USB redirection or a serial socket. */
export type Device = MappedDevice | { kind: 'host' | 'virtual'; key: string }

export const parseDevices = (config: GuestConfig): Device[] =>
  entriesMatching(config, /^(?:hostpci|usb|serial|parallel|dev|virtiofs)\d+$/).map(([key, value]) =>
    parseDevice(key, value),
  )

function parseDevice(key: string, value: string): Device {
  if (key.startsWith('virtiofs')) {
    return { kind: 'mapped', key, mappingType: 'dir', mapping: parseOptions(value, 'dirid').dirid ?? '' }
  }

  // The unnamed option is the host's device, as in `hostpci0: 0000:01:00`, `usb0: spice` or `serial0: socket`.
  const { host = '', mapping } = parseOptions(value, 'host')
  if (mapping !== undefined) return { kind: 'mapped', key, mappingType: key.startsWith('usb') ? 'usb' : 'pci', mapping }

  const isVirtual = /^(?:spice|socket)$/i.test(host)
  return { kind: isVirtual ? 'virtual' : 'host', key }
}
