/**
 * Finds the guests whose configuration file lies under the name of a node that is no longer a member.
 *
 * Proxmox assigns a guest to a node by the folder that holds its file, `/etc/pve/nodes/NODE`. That folder stays when
 * the node is removed or renamed, and Proxmox keeps listing its guests with an unknown status. They look like the
 * guests of an offline node, but there is no node to wait for or to power on. Their files have to be moved.
 */
import { UserError } from '../../core/errors.ts'
import { pickClockNode } from '../../core/evidence/node-liveness.ts'
import { requireNodeOfGuest } from '../../core/guests/find.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { interpolateHint } from '../../core/shell.ts'
import type { Guest, Resources } from '../../proxmox/port.ts'

type Nodes = Resources['nodes']

export const isOnRemovedNode = (nodes: Nodes, { node }: Pick<Guest, 'node'>): boolean =>
  nodes.length > 0 && !nodes.some(({ name }) => name === node)

/** Returns the error text for such a guest, and its values. HA recovers its own guests as if their node had failed. */
function chooseText(nodes: Nodes, { kind, vmid, node, haState }: Guest) {
  const isManaged = haState !== undefined && haState !== 'ignored'
  const code = isManaged ? 'ha-guest-on-removed-node' : 'guest-on-removed-node'
  const folder = kind === 'qemu' ? 'qemu-server' : 'lxc'
  return { code, values: { vmid, node, folder, target: pickClockNode({ nodes }) } } as const
}

/**
 * Throws unless the guest's node is an online member of the cluster.
 * @throws UserError `guest-on-removed-node`, `ha-guest-on-removed-node`, `guest-node-offline`
 */
export function requireReachableGuest(nodes: Nodes, guest: Guest, cluster: string): void {
  if (isOnRemovedNode(nodes, guest)) {
    const { code, values } = chooseText(nodes, guest)
    throw new UserError(code, values)
  }
  requireNodeOfGuest(nodes, guest, cluster)
}

/** Says where the guest's file lies (`cause`), and how to move it (`action`). */
export function describeRemovedNode(nodes: Nodes, guest: Guest, strings: Strings) {
  const { code, values } = chooseText(nodes, guest)
  const { says, hint } = strings.errors[code]
  return { cause: interpolate(says, values), action: interpolateHint(hint, values) }
}

const maxDescribedGuests = 3

/** Describes all such guests for a card about the whole cluster, or returns `undefined` if there are none. */
export function summarizeRemovedNodes({ nodes, guests }: Pick<Resources, 'nodes' | 'guests'>, strings: Strings) {
  const affected = guests.filter((guest) => isOnRemovedNode(nodes, guest))
  if (affected.length === 0) return undefined

  const texts = strings.guests.removedNode
  const lines = affected.slice(0, maxDescribedGuests).map((guest) => {
    const { cause, action } = describeRemovedNode(nodes, guest, strings)
    return `${cause} ${action}`
  })
  const otherVmids = affected.slice(maxDescribedGuests).map(({ vmid }) => vmid)
  if (otherVmids.length > 0) lines.push(interpolate(texts.others, { count: otherVmids.length, vmid: otherVmids[0]! }))
  return { name: texts.label, value: lines.join('\n'), problem: interpolate(texts.problem, { count: affected.length }) }
}
