/**
 * Checks the static IP addresses that a guest is about to get. Commands that create guests or edit network cards call
 * this while planning.
 *
 * The guard for starting a guest (guards/start-guard.ts) compares them with the fixed addresses of all other guests.
 * Because the user has just typed these addresses, we also look for them on the nodes, in what guest agents report, and
 * in guests that a job is still creating.
 *
 * The user must confirm if the address is a node's, or if two guests would use it at the same time on the same bridge
 * and VLAN. Other matches are only listed, because they may be intentional, as with a replacement VM or an isolated
 * lab.
 */

import type { CommonPlanContext, JobPlan, Plan, Warning } from '../../core/command.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { steadyNow } from '../../core/time.ts'
import type { GuestConfig, Node } from '../../proxmox/port.ts'
import { isInNetwork } from '../hosts/ipv4.ts'
import { efforts, type GuestWithConfig } from './config/config-cache.ts'
import { parseOptions } from './config/grammar.ts'
import { type FixedAddress, type Nic, parseFixedAddresses, parseNics } from './config/nics.ts'
import type { ConfigChange } from './config-change.ts'
import { type Danger, type GuardContext, mayName, nameForUser, toGuardContext, withDangers } from './guards/dangers.ts'
import { getAddressKey, listNewAddresses, readAddressUsers, toBareAddress } from './guards/start-guard.ts'
import { guardTexts } from './guards/texts.ts'
import { type GuestFacts, hasAgent } from './guest.ts'
import { type Connection, defaultBridge } from './network.ts'

const texts = defineTexts({
  en: {
    inUse: 'Address in use',
    owner: '{address} is also the address of {owner}.',
    gateway: 'Gateway',
    ownGateway: 'its gateway',
    outside: '{gateway} is outside {cidr}, so the guest may reach no other network.',
    dropped: 'None: {gateway} is outside {cidr}, and is not kept. gateway: sets one.',
    notCompared: 'Addresses not compared',
    nodes: 'the interfaces of {nodes}',
    guests: 'addresses that {count} of {total} guests get from DHCP or set themselves',
    devices: 'devices outside the cluster',
  },
  es: {
    inUse: 'Dirección en uso',
    owner: '{address} también es la dirección de {owner}.',
    gateway: 'Puerta de enlace',
    ownGateway: 'su puerta de enlace',
    outside: '{gateway} está fuera de {cidr}, así que el guest quizá no llegue a otras redes.',
    dropped: 'Ninguna: {gateway} está fuera de {cidr} y no se conserva. gateway: asigna una.',
    notCompared: 'Direcciones sin comparar',
    nodes: 'las interfaces de {nodes}',
    guests: 'las direcciones que {count} de {total} guests reciben por DHCP o configuran por su cuenta',
    devices: 'equipos fuera del clúster',
  },
})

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

type CheckedPlan = Pick<JobPlan, 'fields' | 'risk' | 'dangers'> & { warnings?: Warning[] }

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
  const { owners, notCompared, unreadDangers } = await readOwners(context, change)

  // List every owner of the same IP address, and decide whether any of them is a real conflict.
  const matches: string[] = []
  const dangers: Danger[] = change.isRunningAfter ? [...unreadDangers] : []
  for (const { cidr, bridge, vlan, gateway = '' } of change.addresses) {
    const address = toBareAddress(cidr)
    // Treat the gateway as another owner, to catch a guest that is given its own gateway's address.
    const gatewayOwner: AddressOwner = {
      name: text.ownGateway,
      kind: 'running',
      addresses: [{ cidr: gateway }],
      isComplete: true,
    }

    for (const { name, kind, addresses } of [...owners, gatewayOwner]) {
      const matchingAddresses = addresses.filter((other) => toBareAddress(other.cidr) === address)
      if (matchingAddresses.length === 0) continue

      const sharesNetwork = matchingAddresses.some(
        (other) => !other.bridge || (other.bridge === bridge && other.vlan === vlan),
      )
      const isConflict = kind === 'node' || (kind === 'running' && change.isRunningAfter && sharesNetwork)
      // The danger needs no text of its own, because the field below names it.
      if (isConflict) dangers.push({ key: getAddressKey(cidr) })
      matches.push(interpolate(text.owner, { address, owner: name }))
    }
  }

  const fields = [...plan.fields]
  const gateways = describeGateways(context, change)
  if (matches.length > 0) fields.push({ name: text.inUse, value: [...new Set(matches)].join('\n'), tone: 'warning' })
  if (gateways.length > 0) fields.push({ name: text.gateway, value: gateways.join('\n'), tone: 'warning' })
  fields.push({ name: text.notCompared, value: notCompared.join('; ') })

  return withDangers({ ...plan, fields }, dangers, context.caller.language)
}

/** Runs `checkAddresses` on the addresses that these configuration changes add or move to another network. */
export async function checkChangedAddresses(
  context: CommonPlanContext,
  plan: Plan,
  { guest, config, state }: GuestFacts,
  changes: readonly ConfigChange[],
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const after = { ...config, ...Object.fromEntries(changes.map(({ key, value = '' }) => [key, value])) }
  const existingAddresses = parseFixedAddresses(config).map((address) => JSON.stringify(address))
  // Also check an unchanged address if its card is being connected.
  const connectedAddresses = listNewAddresses(config, after).map((address) => JSON.stringify(address))
  const isNew = (address: string): boolean =>
    !existingAddresses.includes(address) || connectedAddresses.includes(address)
  const addresses = parseFixedAddresses(after).filter((address) => isNew(JSON.stringify(address)))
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

interface Owners {
  owners: AddressOwner[]
  /** Descriptions of the addresses that we can't know. */
  notCompared: string[]
  /** The dangers of the guests whose configuration couldn't be read. */
  unreadDangers: Danger[]
}

/** Collects the addresses in use, along with descriptions of what couldn't be checked. */
async function readOwners(context: CommonPlanContext, { addresses, vmid }: AddressChange): Promise<Owners> {
  const text = texts[context.caller.language]
  const guardContext = toGuardContext(context)
  const resources = await readResources(context.proxmox, context.signal)

  const [nodes, { users, configs, dangers }, jobs] = await Promise.all([
    readNodeOwners(context, resources.nodes),
    readAddressUsers(guardContext, resources, addresses, vmid === undefined ? [] : [vmid]),
    readJobOwners(context, guardContext),
  ])
  const guests = users.map(
    ({ guest, address, isActive }): AddressOwner => ({
      name: nameForUser(guardContext, guest),
      kind: isActive ? 'running' : 'stopped',
      addresses: [address],
      isComplete: true,
    }),
  )
  const reported = await readReportedOwners(guardContext, configs, resources.nodes)

  const notCompared: string[] = []
  const unreadNodes = nodes.filter(({ isComplete }) => !isComplete).map(({ name }) => name)
  const count = reported.filter(({ isComplete }) => !isComplete).length
  if (unreadNodes.length > 0) notCompared.push(interpolate(text.nodes, { nodes: unreadNodes.join(', ') }))
  if (count > 0) notCompared.push(interpolate(text.guests, { count, total: configs.length }))
  notCompared.push(text.devices)
  return { owners: [...nodes, ...guests, ...reported, ...jobs], notCompared, unreadDangers: dangers }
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

/**
 * Asks the guest agents for the addresses of the cards that have no static one, since only the guest knows an address
 * that came from DHCP or was set inside it. A guest without an agent, or one that there was no time for, is incomplete.
 */
function readReportedOwners(
  context: GuardContext,
  configs: readonly GuestWithConfig[],
  nodes: readonly Node[],
): Promise<AddressOwner[]> {
  const { proxmox, signal } = context
  const onlineNodes = listUpNodes(nodes)
  const beganAtMs = steadyNow()
  const guests = configs.filter(({ config }) => listNicsWithoutAddress(config).length > 0)

  return requestEach(guests, async ({ guest, config }): Promise<AddressOwner> => {
    const owner: AddressOwner = { name: nameForUser(context, guest), kind: 'running', addresses: [], isComplete: false }
    const canAnswer = !isSwitchedOff(guest) && onlineNodes.includes(guest.node) && hasAgent({ guest, config })
    const isLate = steadyNow() - beganAtMs >= efforts.plan.missingMs / 2
    if (!canAnswer || isLate) return owner

    const reported = await observe(proxmox.guestAddresses(guest, { signal, wait: 'urgent' }))
    if (!reported.isKnown) return owner

    // We don't know which card has which address, so pair each address with every card that has no static one.
    const nics = listNicsWithoutAddress(config)
    const addresses = reported.value.flatMap((cidr) => nics.map(({ bridge, vlan }) => ({ cidr, bridge, vlan })))
    return { ...owner, addresses, isComplete: true }
  })
}

function listNicsWithoutAddress(config: GuestConfig): Nic[] {
  const fixedKeys = parseFixedAddresses(config).map(({ key }) => key)
  return parseNics(config).filter(({ key }) => !fixedKeys.includes(key))
}

/** Returns the addresses of the guests that earlier jobs are still creating. */
async function readJobOwners(context: CommonPlanContext, guardContext: GuardContext): Promise<AddressOwner[]> {
  const jobs = await context.services.work.listCurrent(context.cluster)
  // A job has a `placement` if it puts a guest on a node. `values` holds the arguments of its command, as strings.
  return jobs.flatMap(({ placement, endedAt, payload, values: { ip, bridge, vlan, pool } }): AddressOwner[] => {
    if (!placement || endedAt !== undefined || ip === undefined) return []

    const kind = (payload as { start?: boolean }).start ? 'running' : 'stopped'
    // A VLAN without a bridge is taken to be on the default bridge. With neither, the network is unknown.
    const addresses = [{ cidr: ip, bridge: bridge ?? (vlan && defaultBridge), vlan: Number(vlan) || undefined }]
    const name = mayName(guardContext, pool) ? placement.name : guardTexts[guardContext.language].otherGuest
    return [{ name, kind, addresses, isComplete: true }]
  })
}
