import { z } from 'zod'
import { type DrillKind, drillKinds } from '../../cluster/ha/prediction/impact.ts'
import { shellLine } from '../../core/shell.ts'
import type { StorageConfig } from '../../proxmox/port.ts'

/** A drill as it is ordered: the node that fails, and how. */
export const drillOrder = z.object({
  node: z.string(),
  kind: z.enum(drillKinds),
  /** The storage that the node loses; only for the kind `storage`. */
  storage: z.string().optional(),
  /** Guests not managed by HA that may go down too, by name or VMID. */
  accept: z.array(z.string()),
  /** The drill tests that HA moves nothing. */
  expectsNothing: z.boolean(),
})
export type DrillOrder = z.output<typeof drillOrder>

/** What fails, as cards name it: `pve1`, or `Storage @ pve1` where the node loses a storage. */
export const nameFaultTarget = ({ node, storage }: Pick<DrillOrder, 'node' | 'storage'>): string =>
  storage === undefined ? node : `${storage} @ ${node}`

/** The kind and its options as they are typed after `kind:`, such as `shutdown accept:db`. */
export const formatOptions = ({ kind, storage, accept, expectsNothing }: DrillOrder): string =>
  [
    kind,
    ...(storage === undefined ? [] : [`storage:${storage}`]),
    ...(accept.length === 0 ? [] : [`accept:${accept.join(',')}`]),
    ...(expectsNothing ? ['expect:nothing'] : []),
  ].join(' ')

/** The same order with every guest accepted that a check asks to accept. */
export function acceptAll(order: DrillOrder, checks: readonly { accept?: readonly string[] }[]): DrillOrder {
  const names = checks.flatMap(({ accept = [] }) => accept)
  return names.length === 0 ? order : { ...order, accept: names }
}

/** How to do the same at a shell, for `--explain`. */
export function shellCommands({ node, kind, storage }: DrillOrder, sections: readonly StorageConfig[]): string[] {
  if (storage !== undefined) return storageShellCommands(node, storage, sections)
  const byKind: Partial<Record<DrillKind, string>> = {
    power: `ipmitool -I lanplus -H BMC -U USER -a chassis power off   # the controller of ${node}`,
    network: `ip link set NIC down   # at the console of ${node}, each link of corosync`,
    reboot: `pvesh create /nodes/${node}/status --command reboot`,
  }
  return [byKind[kind] ?? `pvesh create /nodes/${node}/status --command shutdown`, 'ha-manager status']
}

/** Blocks the storage server in the firewall of the node; for LVM on iSCSI that is the server of the array below it. */
function storageShellCommands(node: string, storage: string, sections: readonly StorageConfig[]): string[] {
  const section = sections.find((one) => one.storage === storage)
  const array = sections.find((one) => section?.options.base?.startsWith(`${one.storage}:`))
  const server = section?.options.server ?? (section?.options.portal ?? array?.options.portal)?.replace(/:\d+$/, '')
  const rule = (what: '-I' | '-D') =>
    server ? [shellLine`iptables ${what} OUTPUT -d ${server} -j DROP   # on ${node}`] : []
  return [...rule('-I'), `pvesm status --storage ${storage}   # on ${node}`, 'ha-manager status', ...rule('-D')]
}
