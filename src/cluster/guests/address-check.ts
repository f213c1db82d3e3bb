/**
 * Checks whether the static IP addresses that a guest is about to get are already used by a node, another guest or a
 * guest that a job is still creating. Commands that create guests or edit network cards call this while planning.
 *
 * Proxmox accepts any address and keeps no list of them, so each guest costs extra requests. We therefore read at most
 * 20 guests, and tell the user how many we didn't compare.
 *
 * The user must confirm if the address is a node's, or if two guests would use it at the same time on the same bridge
 * and VLAN. Other matches are only listed, because they may be intentional, as with a replacement VM or an isolated
 * lab. We add the findings as fields instead of warnings, since the message with the job's result omits the plan's
 * warnings.
 */
import type { CommonPlanContext, Plan, RunPlan } from '../../core/command.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import type { Guest, GuestConfig, Node } from '../../proxmox/port.ts'
import { isInNetwork } from '../hosts/ipv4.ts'
import { parseOptions } from './config/grammar.ts'
import { type FixedAddress, parseFixedAddresses, parseNics } from './config/nics.ts'
import type { ConfigChange } from './config-change.ts'
import { type GuestFacts, guestTitle, hasAgent } from './guest.ts'
import { type Connection, defaultBridge } from './network.ts'

const texts = defineTexts({
  en: {
    inUse: 'Address in use',
    owner: '{address} is also the address of {owner}.',
    otherGuest: 'another guest',
    gateway: 'Gateway',
    ownGateway: 'its gateway',
    outside: '{gateway} is outside {cidr}, so the guest may reach no other network.',
    dropped: 'None: {gateway} is outside {cidr}, and is not kept. gateway: sets one.',
    notCompared: 'Addresses not compared',
    nodes: 'the interfaces of {nodes}',
    guests: '{count} of {total} guests',
    devices: 'devices outside the cluster',
  },
  es: {
    inUse: 'Dirección en uso',
    owner: '{address} también es la dirección de {owner}.',
    otherGuest: 'otro guest',
    gateway: 'Puerta de enlace',
    ownGateway: 'su puerta de enlace',
    outside: '{gateway} está fuera de {cidr}, así que el guest quizá no llegue a otras redes.',
    dropped: 'Ninguna: {gateway} está fuera de {cidr} y no se conserva. gateway: asigna una.',
    notCompared: 'Direcciones sin comparar',
    nodes: 'las interfaces de {nodes}',
    guests: '{count} de {total} guests',
    devices: 'equipos fuera del clúster',
  },
})

const maxGuestsToRead = 20

/** A node, a guest or a guest that is still being created, with the addresses that we know it uses. */
interface AddressOwner {
  name: string
  kind: 'node' | 'running' | 'stopped'
  /** If an address has no `bridge`, its network is unknown and we assume that it could conflict. */
  addresses: (Connection & { cidr: string })[]
  /** Whether `addresses` is known to be the full list. */
  isComplete: boolean
}

interface AddressChange {
  addresses: readonly FixedAddress[]
  isRunningAfter: boolean
  /** The guest's configuration before the change, or the template's if the guest is new. */
  before?: GuestConfig
  /** The guest's VMID, if it already exists. */
  vmid?: number
}

type CheckedPlan = Pick<RunPlan, 'fields' | 'risk'> & Partial<Pick<RunPlan, 'state'>>

const withoutPrefix = (cidr: string): string => cidr.split('/')[0]!.toLowerCase()

/**
 * Returns the plan with the findings added, and with a higher risk if there is a conflict, so that the user must
 * confirm. Makes no requests if there are no static addresses.
 */
export async function checkAddresses<T extends CheckedPlan>(
  context: CommonPlanContext,
  plan: T,
  change: AddressChange,
): Promise<T> {
  if (change.addresses.length === 0) return plan

  const text = texts[context.caller.language]
  const { owners, notCompared } = await readOwners(context, change.vmid)

  // List every owner of the same IP address, and decide whether any of them is a real conflict.
  const matches: string[] = []
  let hasConflict = false
  for (const { cidr, bridge, vlan, gateway = '' } of change.addresses) {
    const address = withoutPrefix(cidr)
    // Treat the gateway as another owner, to catch a guest that is given its own gateway's address.
    const gatewayOwner: AddressOwner = {
      name: text.ownGateway,
      kind: 'running',
      addresses: [{ cidr: gateway }],
      isComplete: true,
    }

    for (const { name, kind, addresses } of [...owners, gatewayOwner]) {
      const matchingAddresses = addresses.filter((other) => withoutPrefix(other.cidr) === address)
      if (matchingAddresses.length === 0) continue

      const sharesNetwork = matchingAddresses.some(
        (other) => !other.bridge || (other.bridge === bridge && other.vlan === vlan),
      )
      hasConflict ||= kind === 'node' || (kind === 'running' && change.isRunningAfter && sharesNetwork)
      matches.push(interpolate(text.owner, { address, owner: name }))
    }
  }

  const fields = [...plan.fields]
  const gateways = describeGateways(context, change)
  if (matches.length > 0) fields.push({ name: text.inUse, value: [...new Set(matches)].join('\n'), tone: 'warning' })
  if (gateways.length > 0) fields.push({ name: text.gateway, value: gateways.join('\n'), tone: 'warning' })
  fields.push({ name: text.notCompared, value: notCompared.join('; ') })

  if (!hasConflict) return { ...plan, fields }
  // Add the conflict to `state`, since a confirmation is only valid while the plan's state stays the same.
  return { ...plan, fields, risk: 'endangers', state: { state: plan.state ?? null, hasConflict } }
}

/** Runs `checkAddresses` on the addresses that these configuration changes add or move to another network. */
export async function checkChangedAddresses(
  context: CommonPlanContext,
  plan: Plan,
  { guest, config, state }: GuestFacts,
  changes: readonly ConfigChange[],
): Promise<Plan> {
  if (plan.kind !== 'run') return plan

  const after = { ...config, ...Object.fromEntries(changes.map(({ key, value = '' }) => [key, value])) }
  const existingAddresses = parseFixedAddresses(config).map((address) => JSON.stringify(address))
  const addresses = parseFixedAddresses(after).filter((address) => !existingAddresses.includes(JSON.stringify(address)))
  const isRunningAfter = state.status !== 'stopped'
  return checkAddresses(context, plan, { addresses, isRunningAfter, before: config, vmid: guest.vmid })
}

/**
 * Returns a warning for each address whose gateway is outside its subnet. If the change leaves an address without a
 * gateway, checks the previous gateway instead and reports that it was dropped.
 */
function describeGateways({ caller }: CommonPlanContext, { addresses, before = {} }: AddressChange): string[] {
  return addresses.flatMap(({ key, cidr, gateway: newGateway }) => {
    // The previous gateway is in `ipconfig0` for a VM, and in the card's own `net0` for a container.
    const gateway = newGateway ?? parseOptions(before[key.replace('net', 'ipconfig')] ?? before[key]).gw
    if (gateway === undefined || isInNetwork(gateway, cidr) !== false) return []
    return interpolate(texts[caller.language][newGateway ? 'outside' : 'dropped'], { gateway, cidr })
  })
}

/** Collects the addresses in use, along with descriptions of what couldn't be checked. */
async function readOwners(
  context: CommonPlanContext,
  ownVmid: number | undefined,
): Promise<{ owners: AddressOwner[]; notCompared: string[] }> {
  const text = texts[context.caller.language]
  const resources = await readResources(context.proxmox, context.signal)
  const otherGuests = resources.guests.filter(({ vmid, template }) => !template && vmid !== ownVmid)
  const online = new Set(resources.nodes.filter(isUp).map(({ name }) => name))
  // Prefer running guests, newest (highest VMID) first, because a repeated command is the likeliest cause of a
  // duplicate.
  const sample = otherGuests
    .filter(({ node }) => online.has(node))
    .sort((a, b) => Number(a.status === 'stopped') - Number(b.status === 'stopped') || b.vmid - a.vmid)
    .slice(0, maxGuestsToRead)

  const [nodes, guests, jobs] = await Promise.all([
    readNodeOwners(context, resources.nodes),
    Promise.all(sample.map((guest) => readGuestOwner(context, guest))),
    readJobOwners(context),
  ])

  const notCompared: string[] = []
  const unreadNodes = nodes.filter(({ isComplete }) => !isComplete).map(({ name }) => name)
  const count = otherGuests.length - guests.filter(({ isComplete }) => isComplete).length
  if (unreadNodes.length > 0) notCompared.push(interpolate(text.nodes, { nodes: unreadNodes.join(', ') }))
  if (count > 0) notCompared.push(interpolate(text.guests, { count, total: otherGuests.length }))
  return { owners: [...nodes, ...guests, ...jobs], notCompared: [...notCompared, text.devices] }
}

/** Reads the nodes' addresses. Also uses the cluster status, which has one address even for an offline node. */
async function readNodeOwners({ proxmox, signal }: CommonPlanContext, nodes: readonly Node[]): Promise<AddressOwner[]> {
  const readInterfaces = async (node: Node) =>
    isUp(node) ? observe(proxmox.addresses(node.name, { signal, wait: 'urgent' })) : undefined
  const [status, readings] = await Promise.all([
    observe(proxmox.clusterStatus({ signal })),
    Promise.all(nodes.map(readInterfaces)),
  ])

  return nodes.map(({ name }, i) => {
    const interfaces = readings[i]
    const addresses = interfaces?.isKnown ? interfaces.value.map(({ address }) => ({ cidr: address })) : []
    const isComplete = addresses.length > 0
    const ip = status.isKnown ? status.value.members.find((member) => member.name === name)?.ip : undefined
    if (ip) addresses.push({ cidr: ip })
    return { name, kind: 'node', addresses, isComplete }
  })
}

async function readGuestOwner(context: CommonPlanContext, guest: Guest): Promise<AddressOwner> {
  const { proxmox, signal } = context
  const name = nameForCaller(context, guestTitle(guest), guest.pool)
  const kind = guest.status === 'stopped' ? 'stopped' : 'running'
  const config = await observe(proxmox.guestConfig(guest, { signal, wait: 'urgent' }))
  if (!config.isKnown) return { name, kind, addresses: [], isComplete: false }

  const fixed = parseFixedAddresses(config.value)
  const nicsWithoutFixedAddress = parseNics(config.value).filter(
    ({ key }) => !fixed.some((address) => address.key === key),
  )
  const owner: AddressOwner = { name, kind, addresses: fixed, isComplete: nicsWithoutFixedAddress.length === 0 }
  if (owner.isComplete || kind === 'stopped' || !hasAgent({ guest, config: config.value })) return owner

  // Ask the guest agent, since only the guest knows an address that came from DHCP or was set inside it.
  const reported = await observe(proxmox.guestAddresses(guest, { signal, wait: 'urgent' }))
  if (!reported.isKnown) return owner

  // We don't know which card has which address, so pair each address with every card that has no static one.
  const reportedAddresses = reported.value.flatMap((cidr) =>
    nicsWithoutFixedAddress.map(({ bridge, vlan }) => ({ cidr, bridge, vlan })),
  )
  return { ...owner, addresses: [...fixed, ...reportedAddresses], isComplete: true }
}

/** Returns the addresses of the guests that earlier jobs are still creating. */
async function readJobOwners(context: CommonPlanContext): Promise<AddressOwner[]> {
  const jobs = await context.services.work.listCurrent(context.cluster)
  // A job has a `placement` if it puts a guest on a node. `values` holds the arguments of its command, as strings.
  return jobs.flatMap(({ placement, endedAt, payload, values: { ip, bridge, vlan, pool } }): AddressOwner[] => {
    if (!placement || endedAt !== undefined || ip === undefined) return []

    const kind = (payload as { start?: boolean }).start ? 'running' : 'stopped'
    // A VLAN without a bridge is taken to be on the default bridge. With neither, the network is unknown.
    const addresses = [{ cidr: ip, bridge: bridge ?? (vlan && defaultBridge), vlan: Number(vlan) || undefined }]
    return [{ name: nameForCaller(context, placement.name, pool), kind, addresses, isComplete: true }]
  })
}

/** Returns the guest's name, or "another guest" if the user's role is limited to pools that the guest isn't in. */
const nameForCaller = ({ caller }: CommonPlanContext, name: string, pool = ''): string =>
  caller.pools === undefined || caller.pools.includes(pool) ? name : texts[caller.language].otherGuest
