/**
 * Compares the fixed IP addresses that a guest is to get with those of nodes, other guests and unfinished jobs.
 *
 * Proxmox accepts any address and has no list of them: each guest takes requests of its own. So only some guests are
 * read, and the card says how many were not.
 *
 * The address of a node needs a confirmation, and so does one that two guests would use at once on the same bridge and
 * VLAN. Other matches are only named, because a replacement or an isolated lab has them on purpose. The findings are
 * fields, since the card of a job's result drops the plan's warnings.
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

const maxReadGuests = 20

/** A node, guest or job with the addresses that it is known to have. */
interface Owner {
  name: string
  kind: 'node' | 'running' | 'stopped'
  /** Without a bridge, the network is unknown. */
  addresses: (Connection & { cidr: string })[]
  /** It has no other addresses. */
  isComplete: boolean
}

interface AddressChange {
  addresses: readonly FixedAddress[]
  isRunningAfter: boolean
  /** The configuration of the template, or of the guest before the change. */
  before?: GuestConfig
  /** The guest, if it exists already. */
  vmid?: number
}

type CheckedPlan = Pick<RunPlan, 'fields' | 'risk'> & Partial<Pick<RunPlan, 'state'>>

const withoutPrefix = (cidr: string): string => cidr.split('/')[0]!.toLowerCase()

/** Adds the findings to a plan. Without a fixed address it sends no request. */
export async function checkAddresses<T extends CheckedPlan>(
  context: CommonPlanContext,
  plan: T,
  change: AddressChange,
): Promise<T> {
  if (change.addresses.length === 0) return plan

  const text = texts[context.caller.language]
  const { owners, notCompared } = await readOwners(context, change.vmid)

  const matches: string[] = []
  let hasConflict = false
  for (const { cidr, bridge, vlan, gateway = '' } of change.addresses) {
    const address = withoutPrefix(cidr)
    const router: Owner = { name: text.ownGateway, kind: 'running', addresses: [{ cidr: gateway }], isComplete: true }

    for (const { name, kind, addresses } of [...owners, router]) {
      const same = addresses.filter((other) => withoutPrefix(other.cidr) === address)
      if (same.length === 0) continue

      const sharesNetwork = same.some((other) => !other.bridge || (other.bridge === bridge && other.vlan === vlan))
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
  return { ...plan, fields, risk: 'endangers', state: { state: plan.state ?? null, hasConflict } }
}

/** The same for the addresses that changes of a guest's cards add, or move to another network. */
export async function checkChangedAddresses(
  context: CommonPlanContext,
  plan: Plan,
  { guest, config, state }: GuestFacts,
  changes: readonly ConfigChange[],
): Promise<Plan> {
  if (plan.kind !== 'run') return plan

  const after = { ...config, ...Object.fromEntries(changes.map(({ key, value = '' }) => [key, value])) }
  const present = parseFixedAddresses(config).map((address) => JSON.stringify(address))
  const addresses = parseFixedAddresses(after).filter((address) => !present.includes(JSON.stringify(address)))
  const isRunningAfter = state.status !== 'stopped'
  return checkAddresses(context, plan, { addresses, isRunningAfter, before: config, vmid: guest.vmid })
}

function describeGateways({ caller }: CommonPlanContext, { addresses, before = {} }: AddressChange): string[] {
  return addresses.flatMap(({ key, cidr, gateway: kept }) => {
    const gateway = kept ?? parseOptions(before[key.replace('net', 'ipconfig')] ?? before[key]).gw
    if (gateway === undefined || isInNetwork(gateway, cidr) !== false) return []
    return interpolate(texts[caller.language][kept ? 'outside' : 'dropped'], { gateway, cidr })
  })
}

async function readOwners(
  context: CommonPlanContext,
  ownVmid: number | undefined,
): Promise<{ owners: Owner[]; notCompared: string[] }> {
  const text = texts[context.caller.language]
  const resources = await readResources(context.proxmox, context.signal)
  const others = resources.guests.filter(({ vmid, template }) => !template && vmid !== ownVmid)
  const online = new Set(resources.nodes.filter(isUp).map(({ name }) => name))
  // A repeated line is the likeliest cause, so the newest of the running guests come first.
  const sample = others
    .filter(({ node }) => online.has(node))
    .sort((a, b) => Number(a.status === 'stopped') - Number(b.status === 'stopped') || b.vmid - a.vmid)
    .slice(0, maxReadGuests)

  const [nodes, guests, jobs] = await Promise.all([
    readNodeOwners(context, resources.nodes),
    Promise.all(sample.map((guest) => readGuestOwner(context, guest))),
    readJobOwners(context),
  ])

  const notCompared: string[] = []
  const unreadNodes = nodes.filter(({ isComplete }) => !isComplete).map(({ name }) => name)
  const count = others.length - guests.filter(({ isComplete }) => isComplete).length
  if (unreadNodes.length > 0) notCompared.push(interpolate(text.nodes, { nodes: unreadNodes.join(', ') }))
  if (count > 0) notCompared.push(interpolate(text.guests, { count, total: others.length }))
  return { owners: [...nodes, ...guests, ...jobs], notCompared: [...notCompared, text.devices] }
}

/** The cluster's status has one address of each node, also of one that is offline. */
async function readNodeOwners({ proxmox, signal }: CommonPlanContext, nodes: readonly Node[]): Promise<Owner[]> {
  const readInterfaces = async (node: Node) =>
    isUp(node) ? observe(proxmox.addresses(node.name, { signal, wait: 'urgent' })) : undefined
  const [status, readings] = await Promise.all([
    observe(proxmox.clusterStatus({ signal })),
    Promise.all(nodes.map(readInterfaces)),
  ])

  return nodes.map(({ name }, i) => {
    const reading = readings[i]
    const addresses = reading?.isKnown ? reading.value.map(({ address }) => ({ cidr: address })) : []
    const isComplete = addresses.length > 0
    const ip = status.isKnown ? status.value.members.find((member) => member.name === name)?.ip : undefined
    if (ip) addresses.push({ cidr: ip })
    return { name, kind: 'node', addresses, isComplete }
  })
}

async function readGuestOwner(context: CommonPlanContext, guest: Guest): Promise<Owner> {
  const { proxmox, signal } = context
  const name = nameForCaller(context, guestTitle(guest), guest.pool)
  const kind = guest.status === 'stopped' ? 'stopped' : 'running'
  const config = await observe(proxmox.guestConfig(guest, { signal, wait: 'urgent' }))
  if (!config.isKnown) return { name, kind, addresses: [], isComplete: false }

  const fixed = parseFixedAddresses(config.value)
  const otherCards = parseNics(config.value).filter(({ key }) => !fixed.some((address) => address.key === key))
  const owner: Owner = { name, kind, addresses: fixed, isComplete: otherCards.length === 0 }
  if (owner.isComplete || kind === 'stopped' || !hasAgent({ guest, config: config.value })) return owner

  // Only the guest knows an address from DHCP, or one that was set inside it.
  const reported = await observe(proxmox.guestAddresses(guest, { signal, wait: 'urgent' }))
  if (!reported.isKnown) return owner

  const current = reported.value.flatMap((cidr) => otherCards.map(({ bridge, vlan }) => ({ cidr, bridge, vlan })))
  return { ...owner, addresses: [...fixed, ...current], isComplete: true }
}

/** The guests that earlier jobs are still creating. */
async function readJobOwners(context: CommonPlanContext): Promise<Owner[]> {
  const jobs = await context.services.work.listCurrent(context.cluster)
  return jobs.flatMap(({ placement, endedAt, payload, values: { ip, bridge, vlan, pool } }): Owner[] => {
    if (!placement || endedAt !== undefined || ip === undefined) return []

    const kind = (payload as { start?: boolean }).start ? 'running' : 'stopped'
    const addresses = [{ cidr: ip, bridge: bridge ?? (vlan && defaultBridge), vlan: Number(vlan) || undefined }]
    return [{ name: nameForCaller(context, placement.name, pool), kind, addresses, isComplete: true }]
  })
}

/** A role that is limited to pools does not learn the names of other guests. */
const nameForCaller = ({ caller }: CommonPlanContext, name: string, pool = ''): string =>
  caller.pools === undefined || caller.pools.includes(pool) ? name : texts[caller.language].otherGuest
