/**
 * Defines `DrillOrder`, a user's request to make a node fail on purpose in order to test HA. Also formats the request
 * as chat command options, and as the shell commands that would cause the same fault by hand. We only display those
 * commands and never run them.
 *
 * Queued jobs and drill schedules store this payload, so renaming one of its keys requires a migration.
 */
import { z } from 'zod'
import { type DrillKind, drillKinds } from '../../cluster/ha/prediction/impact.ts'
import { shellLine } from '../../core/shell.ts'
import type { StorageConfig } from '../../proxmox/port.ts'

/** The payload of a drill job: which node should fail, and how. */
export const drillOrder = z.object({
  node: z.string(),
  kind: z.enum(drillKinds),
  /** The storage to disconnect from the node. Only set for the kind `storage`. */
  storage: z.string().optional(),
  /** The guests outside HA whose downtime the user has accepted, by name or VMID. */
  accept: z.array(z.string()),
  /** Set if the purpose of the drill is to confirm that HA doesn't move any guest. */
  expectsNothing: z.boolean(),
})
export type DrillOrder = z.output<typeof drillOrder>

/** Returns a label for what fails: `pve1`, or `nfs @ pve1` if the node loses the storage `nfs`. */
export const nameFaultTarget = ({ node, storage }: Pick<DrillOrder, 'node' | 'storage'>): string =>
  storage === undefined ? node : `${storage} @ ${node}`

/** Returns whether Proxmox shuts the node down or reboots it. In any other drill, a device cuts the node off. */
export const isCausedByProxmox = ({ kind }: DrillOrder): boolean =>
  kind === 'shutdown' || kind === 'migrate' || kind === 'reboot'

/** Formats the kind and its options as a user would type them after `kind:`, such as `shutdown accept:db`. */
export function formatOptions({ kind, storage, accept, expectsNothing }: DrillOrder): string {
  const options: string[] = [kind]
  if (storage !== undefined) options.push(`storage:${storage}`)
  if (accept.length > 0) options.push(`accept:${accept.join(',')}`)
  if (expectsNothing) options.push('expect:nothing')
  return options.join(' ')
}

/** Returns the request with `accept` set to the guests that the safety checks want the user to accept, if any. */
export function acceptAll(order: DrillOrder, checks: readonly { accept?: readonly string[] }[]): DrillOrder {
  const names = checks.flatMap(({ accept = [] }) => accept)
  return names.length === 0 ? order : { ...order, accept: names }
}

/** Returns the shell commands that do the same by hand, for `--explain`. */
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

/** Returns commands that block the storage's server in the node's firewall, show the effect, and unblock it again. */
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

  // LVM on iSCSI has no server of its own, so use the portal of the iSCSI storage that its `base` volume is on.
  const baseStorage = sections.find((section) => options?.base?.startsWith(`${section.storage}:`))
  const portal = options?.portal ?? baseStorage?.options.portal
  // Strip the port, as in `10.0.0.5:3260`.
  return portal?.replace(/:\d+$/, '')
}
