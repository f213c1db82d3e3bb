/**
 * Finds the guest (VM or container) or the node that a person has named, or explains why there is none.
 *
 * A guest is named by its VMID, as `vm:100`, or by its name, which Proxmox does not keep unique. Proxmox's list can
 * also lack names: for a guest that is seconds old, and for the guests of a node that has been offline for minutes. So
 * new guests are looked up on their node, and a name that may be among the missing ones is not called unknown.
 */
import { closestMatches } from '../closest-matches.ts'
import { UserError } from '../errors.ts'
import { isUp, listUpNodes } from '../evidence/node-liveness.ts'
import { observe } from '../observed.ts'
import { requestEach } from '../parallel.ts'
import type { ProxmoxPort } from '../ports.ts'

export type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>
export type Guest = Resources['guests'][number]

/** Lists whose new guests have been asked for their names: plans that share a list share the answers too. */
const namedLists = new WeakMap<Resources, Promise<Resources>>()

/**
 * Guests, nodes and storages of a cluster. For up to 10 s Proxmox lists a new guest without name, size and power state
 * (status `unknown`); name and state of those are read from the list of their node, so that a guest is found by name at once.
 */
export async function readResources(proxmox: ProxmoxPort, signal?: AbortSignal): Promise<Resources> {
  const resources = await proxmox.resources(signal === undefined ? {} : { signal })
  const result = namedLists.get(resources) ?? nameNewGuests(proxmox, resources)
  namedLists.set(resources, result)
  return result
}

const hasNoStatistics = ({ status, maxMemory }: Guest): boolean => status === 'unknown' && maxMemory === 0

const statisticsIntervalSeconds = 10

/** Statistics that were taken during the creation of a guest carry Proxmox's default name until the next ones. */
const mayBeJustCreated = ({ name, uptime }: Guest): boolean =>
  uptime <= statisticsIntervalSeconds && /^(?:VM |CT ?)\d+$/.test(name)

async function nameNewGuests(proxmox: ProxmoxPort, resources: Resources): Promise<Resources> {
  const online = new Set(listUpNodes(resources.nodes))
  const isNew = (guest: Guest): boolean => online.has(guest.node) && (hasNoStatistics(guest) || mayBeJustCreated(guest))
  const byVmid = await readFromNodes(proxmox, resources.guests.filter(isNew))

  const guests = resources.guests.map((guest) => {
    const current = isNew(guest) && byVmid.get(guest.vmid)
    return current ? { ...guest, name: current.name || guest.name, status: current.status } : guest
  })
  return { ...resources, guests }
}

/** The current name and state of guests by VMID, in at most two requests for each node. Nodes that do not answer are left out. */
export async function readFromNodes(
  proxmox: ProxmoxPort,
  guests: readonly Guest[],
  onTimeout?: (node: string) => void,
): Promise<Map<number, Pick<Guest, 'name' | 'status' | 'uptime'>>> {
  const lists = new Map(guests.map(({ node, kind }) => [`${node}/${kind}`, { node, kind }]))
  const answers = await requestEach([...lists.values()], async ({ node, kind }) => {
    const list = await observe(proxmox.nodeGuests(node, kind, { wait: 'probe' }))
    if (list.isKnown) return list.value

    if (list.reason.isTimeout) onTimeout?.(node)
    return []
  })
  return new Map(answers.flat().map((guest) => [guest.vmid, guest]))
}

interface Named {
  vmid: number
  name: string
  node?: string
  status?: string
}

/** Five minutes after the last report of a node, Proxmox lists its guests without name and state. */
const isNameUnknown = ({ name, status }: Named): boolean => status === 'unknown' && /^(?:VM|CT) \d+$/.test(name)

const maxListedVmids = 20

/** @throws UserError `guest-names-unknown` if `given` may be the name of a guest whose name Proxmox does not report */
function refuseUnknownNames(guests: readonly Named[], given: string, similarNames: readonly string[]): void {
  const unnamed = guests.filter(isNameUnknown)
  const [first] = unnamed
  if (first?.node === undefined) return

  const vmids = unnamed.slice(0, maxListedVmids).map(({ vmid }) => String(vmid))
  if (unnamed.length > maxListedVmids) vmids.push('…')

  const nodes = [...new Set(unnamed.map(({ node }) => node))].join(', ')
  const values = { given, nodes, node: first.node, vmids: vmids.join(', ') }
  if (similarNames.length > 0)
    throw new UserError('guest-names-unknown-near', { ...values, near: similarNames.join(', ') })
  throw new UserError('guest-names-unknown', values)
}

/**
 * The guest that a person means by its VMID, `vm:100`, or its name.
 * @throws UserError `unknown-guest`, `unknown-guest-near`, `ambiguous-guest`, `guest-names-unknown`
 */
export function findGuest<G extends Named>(guests: readonly G[], given: string, cluster: string): G {
  const typedVmid = /^(?:(?:vm|ct):)?(\d+)$/i.exec(given.trim())?.[1]
  const matches =
    typedVmid === undefined
      ? guests.filter(({ name }) => name.toLowerCase() === given.trim().toLowerCase())
      : guests.filter(({ vmid }) => vmid === Number(typedVmid))

  if (matches.length === 1) return matches[0]!
  if (matches.length > 1) {
    throw new UserError('ambiguous-guest', {
      given,
      vmids: matches.map(({ vmid }) => vmid).join(', '),
      first: matches[0]!.vmid,
    })
  }

  const similarNames = closestMatches(given, guests.map(({ name }) => name).filter(Boolean))
  if (typedVmid === undefined) refuseUnknownNames(guests, given, similarNames)
  if (similarNames.length > 0)
    throw new UserError('unknown-guest-near', { given, cluster, near: similarNames.join(', ') })
  throw new UserError('unknown-guest', { given, cluster })
}

/** The VMIDs that have this name; Proxmox lets several guests have the same one. */
export const findVmidsByName = (guests: readonly Named[], given: string): number[] =>
  guests.filter(({ name }) => name.toLowerCase() === given.toLowerCase()).map(({ vmid }) => vmid)

/**
 * The node of that name, whether it is online or not.
 * @throws UserError `unknown-node`
 */
export function findAnyNode<N extends { name: string }>(nodes: readonly N[], given: string, cluster: string): N {
  const node = nodes.find(({ name }) => name.toLowerCase() === given.trim().toLowerCase())
  if (!node) throw new UserError('unknown-node', { given, cluster, nodes: nodes.map(({ name }) => name).join(', ') })
  return node
}

/**
 * The node of that name, to do something on it.
 * @throws UserError `unknown-node`, `node-offline`
 */
export function findNode<N extends { name: string; status: string }>(
  nodes: readonly N[],
  given: string,
  cluster: string,
): N {
  const node = findAnyNode(nodes, given, cluster)
  if (!isUp(node)) throw new UserError('node-offline', { node: node.name })
  return node
}

/** @throws UserError `node-offline`, with the way to get the guest back */
export function requireNodeOfGuest(
  nodes: readonly { name: string; status: string }[],
  { name, node }: Pick<Guest, 'name' | 'node'>,
  cluster: string,
): void {
  if (isUp(findAnyNode(nodes, node, cluster))) return
  throw new UserError('guest-node-offline', { name, node }).withCode('node-offline')
}

/** Storages as their nodes see them now: what a node last said before it went offline is not believed. */
export function markOfflineStorages<S extends { node: string; status: 'available' | 'unknown' }>(
  storages: readonly S[],
  nodes: readonly { name: string; status: string }[],
): S[] {
  const online = new Set(listUpNodes(nodes))
  return storages.map((storage) => (online.has(storage.node) ? storage : { ...storage, status: 'unknown' }))
}

/** A typed node name as the cluster spells it. An unknown one is returned as typed, for the caller to refuse in its own words. */
export const spellNodeName = (nodes: readonly { name: string }[], given: string): string =>
  nodes.find(({ name }) => name.toLowerCase() === given.toLowerCase())?.name ?? given
