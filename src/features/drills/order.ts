/**
 * The request for a drill, which breaks a node on purpose to test HA, and its spellings: as options of the chat
 * command, and as the shell commands that would cause the same fault by hand. Those are only shown, never run.
 *
 * Queued jobs and drill schedules store this payload, so renaming one of its keys needs a migration.
 */
import { z } from 'zod'
import { type DrillKind, drillKinds } from '../../cluster/ha/prediction/impact.ts'
import { shellLine } from '../../core/shell.ts'
import type { StorageConfig } from '../../proxmox/port.ts'

/** The payload of a drill's job: which node is broken on purpose, and how. */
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
export function formatOptions({ kind, storage, accept, expectsNothing }: DrillOrder): string {
  const options: string[] = [kind]
  if (storage !== undefined) options.push(`storage:${storage}`)
  if (accept.length > 0) options.push(`accept:${accept.join(',')}`)
  if (expectsNothing) options.push('expect:nothing')
  return options.join(' ')
}

/** Returns the drill with `accept:` set to the guests that its checks ask for. */
export function acceptAll(order: DrillOrder, checks: readonly { accept?: readonly string[] }[]): DrillOrder {
  const names = checks.flatMap(({ accept = [] }) => accept)
  return names.length === 0 ? order : { ...order, accept: names }
}

/** How to do the same at a shell, for `--explain`. */
export function shellCommands({ node, kind, storage }: DrillOrder, sections: readonly StorageConfig[]): string[] {
  if (storage !== undefined) return buildStorageFaultShellCommands(node, storage, sections)
  return [buildFaultShellCommand(node, kind), 'ha-manager status']
}

function buildFaultShellCommand(node: string, kind: DrillKind): string {
  switch (kind) {
    case 'power':
      return `ipmitool -I lanplus -H BMC -U USER -a chassis power off   # the controller of ${node}`
    case 'network':
      return `ip link set NIC down   # at the console of ${node}, each link of corosync`
    case 'reboot':
      return `pvesh create /nodes/${node}/status --command reboot`
    default:
      return `pvesh create /nodes/${node}/status --command shutdown`
  }
}

/** Blocks the storage's server in the firewall of the node, looks at the result, and unblocks it. */
function buildStorageFaultShellCommands(node: string, storage: string, sections: readonly StorageConfig[]): string[] {
  const statusCommands = [`pvesm status --storage ${storage}   # on ${node}`, 'ha-manager status']
  const server = findStorageServer(storage, sections)
  if (!server) return statusCommands

  return [
    shellLine`iptables -I OUTPUT -d ${server} -j DROP   # on ${node}`,
    ...statusCommands,
    shellLine`iptables -D OUTPUT -d ${server} -j DROP   # on ${node}`,
  ]
}

function findStorageServer(storage: string, sections: readonly StorageConfig[]): string | undefined {
  const options = sections.find((section) => section.storage === storage)?.options
  if (options?.server !== undefined) return options.server

  // LVM on iSCSI has no server of its own: its `base` volume names the iSCSI storage below it.
  const baseStorage = sections.find((section) => options?.base?.startsWith(`${section.storage}:`))
  const portal = options?.portal ?? baseStorage?.options.portal
  return portal?.replace(/:\d+$/, '')
}
