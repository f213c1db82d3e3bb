/**
 * The safety checks for commands that treat a node as dead, such as moving its guests to another node by hand.
 *
 * The cluster calls a node offline as soon as it cannot reach it. If that node is only cut off and still runs a guest,
 * a second copy of the guest would write to the same disk. So two more witnesses are asked: whether the node's API
 * answers Quorum directly, and whether its BMC (the management controller of a server) reports that it has power.
 */
import { UserError } from '../../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
import { type HaSnapshot, sidOf } from '../../guests/ha-state.ts'
import { type PowerReader, refuseAmbiguousDevice } from '../power-device.ts'

/** How long a job waits for a person to paste its lines, and how often it looks for their result. */
export const pastePolling = { intervalMs: 2000, timeoutMs: 15 * 60_000 }

/** The nodes that answer Quorum directly. A node without power takes the whole time limit. */
export const readAnsweringNodes = (proxmox: Proxmox, signal: AbortSignal): Promise<string[]> =>
  proxmox.reachableNodes({ signal, wait: 'urgent', awaitsSlowNodes: true })

/** The first of these nodes that answers Quorum directly. */
export async function findAnswering(
  proxmox: Proxmox,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const answering = await readAnsweringNodes(proxmox, signal)
  return nodes.find((name) => answering.includes(name))
}

/**
 * A node that its cluster calls offline may only be cut off from the others, and still run its guests.
 * @throws UserError `node-still-answers` if one of the nodes answers Quorum directly
 */
export async function refuseIfAnswering(
  proxmox: Proxmox,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const node = await findAnswering(proxmox, nodes, signal)
  if (node !== undefined) throw new UserError('node-still-answers', { node })
}

const unreadBmcTexts = defineTexts({
  en: 'The BMC of {node} could not be read, so it is unknown whether the node is off. Make sure of that first.',
  es: 'No se pudo leer el BMC de {node}, así que no se sabe si el nodo está apagado. Asegúrate de eso primero.',
})

/** @param nodes the result of `refuseIfPowered`, which a job of an earlier release has not stored */
export const warnOfUnreadBmcs = (nodes: readonly string[] | undefined, language: Language): string[] =>
  (nodes ?? []).map((node) => interpolate(unreadBmcTexts[language], { node }))

/**
 * @returns the nodes whose BMC could not be read. They are not refused, because a BMC loses its power with its node.
 * @throws UserError `node-still-powered` if the BMC of one of the nodes reports any state but off
 */
export async function refuseIfPowered(devices: PowerReader, nodes: readonly string[]): Promise<string[]> {
  for (const powerControl of nodes.map((node) => devices.powerControl(node))) {
    if (powerControl.ambiguity?.restore === 'redfish') refuseAmbiguousDevice(powerControl)
  }

  const unreadNodes: string[] = []
  for (const node of nodes.filter((name) => devices.powerControl(name).restore === 'redfish')) {
    const state = await devices.readPower(node)
    if (state === 'unknown') unreadNodes.push(node)
    else if (state !== 'off') throw new UserError('node-still-powered', { node })
  }
  return unreadNodes
}

/** The guests and templates of a failed node that HA does not manage, or is told to ignore. */
export function findStrandedGuests({ guests, managed }: HaSnapshot, node: string): Guest[] {
  const managedSids = managed.filter(({ state }) => state !== 'ignored').map(({ sid }) => sid)
  return guests.filter((guest) => guest.node === node && !managedSids.includes(sidOf(guest)))
}

/** The line that gives a guest to another node, as "Recovering/Moving Guests from Failed Nodes" in Proxmox's manual has it. */
export function moveConfigLine({ kind, vmid }: Pick<Guest, 'kind' | 'vmid'>, from: string, to: string): string {
  const folder = kind === 'qemu' ? 'qemu-server' : 'lxc'
  return `mv /etc/pve/nodes/${from}/${folder}/${vmid}.conf /etc/pve/nodes/${to}/${folder}/`
}
