/** The things of a cluster that a person can name in a sentence, as far as they may see them. */
import type { RankedNode } from '../../proxmox/port.ts'

export interface NamedGuest {
  vmid: number
  name: string
  kind: 'qemu' | 'lxc'
  node: string
  template: boolean
  maxMemory: number
  cpus: number
  status?: string
  /** Set if HA manages it. */
  haState?: string | undefined
}

/** An HA group. */
export interface NamedGroup {
  name: string
  nodes: readonly RankedNode[]
  /** Its guests, such as `vm:100`. */
  sids: readonly string[]
}

export interface Inventory {
  guests: readonly NamedGuest[]
  nodes: readonly { name: string }[]
  storages: readonly { storage: string }[]
  groups?: readonly NamedGroup[]
  /** The other values that forms and completion offer. A `host` has yet to join. */
  listed?: Partial<Record<'host' | 'iso' | 'pool' | 'tag', readonly string[]>>
  /** These lists could not be read, so a word that is not in them may still be such a name. */
  unread?: readonly ('group' | 'iso')[]
}
