/**
 * Lists the possible values of a command argument, such as a cluster's guests, HA groups or ISO images. Forms and
 * autocompletion offer these values, and the natural-language resolver looks for them in sentences.
 *
 * They are only suggestions: a command's plan validates whatever value it receives.
 */

import type { Inventory, NamedGroup } from '../conversation.ts'
import { listUpNodes } from '../evidence/node-liveness.ts'
import { type Resources, readResources } from '../guests/find.ts'
import { bestEffort, observe } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import type { Services } from '../services.ts'
import type { ArgFacts } from '../values/args.ts'
import { holdsDiskImages, isDiskImage } from '../values/disk-images.ts'

/** A value that a form or autocompletion offers for an argument. */
export interface Choice {
  value: string
  label: string
  /** What a user would type for this choice, if it differs from `value`. */
  typed?: string
}

/**
 * The names that come from Quorum instead of Proxmox: configured hosts and draft HA groups. Omitted for users whose
 * role is limited to pools.
 */
export type OwnNames = Pick<Services, 'hosts' | 'drafts'>

const toChoice = (value: string): Choice => ({ value, label: value })

const toSortedChoices = (values: readonly string[]): Choice[] => [...new Set(values)].sort().map(toChoice)

/** Returns the values to offer for an argument, based on its kind. Most kinds, such as a size, have none. */
export async function choices(
  argFacts: ArgFacts,
  proxmox: ProxmoxPort | undefined,
  ownNames?: OwnNames,
): Promise<Choice[]> {
  if (argFacts.names === 'image') return [...(argFacts.options ?? []), ...(await listDiskImages(proxmox))].map(toChoice)
  if (argFacts.kind === 'boolean' || argFacts.kind === 'choice') return (argFacts.options ?? []).map(toChoice)
  if (!proxmox) return argFacts.names === 'host' ? (ownNames?.hosts ?? []).map(({ name }) => toChoice(name)) : []

  // `names` marks an argument that refers to an HA group or a host, and takes precedence over its kind.
  switch (argFacts.names ?? argFacts.kind) {
    case 'group':
      return ownNames ? toSortedChoices((await listHaGroups(proxmox, ownNames)).map(({ name }) => name)) : []
    case 'host': {
      const resources = await bestEffort(proxmox.resources(), 'members are then offered too')
      return listHostsToJoin(proxmox.cluster, resources?.nodes ?? [], ownNames).map(toChoice)
    }
    case 'guest':
      return listGuests(await proxmox.resources(), argFacts.only)
    case 'node':
      return listOnlineNodes(await proxmox.resources()).map(toChoice)
    case 'storage':
      return toSortedChoices(listStorages(await proxmox.resources(), argFacts.content ?? []))
    case 'pool':
      if (!argFacts.isTarget) return toSortedChoices(listPools(await proxmox.resources()))
      // A user who is limited to pools can't move a guest, and must not see the other pools.
      return ownNames ? [...toSortedChoices(await proxmox.pools()), toChoice('none')] : []
    case 'tag':
      return toSortedChoices(listTags(await proxmox.resources()))
    case 'template':
      return toSortedChoices(await listContainerTemplates(proxmox))
    case 'iso':
      return toSortedChoices((await listIsoImages(proxmox, await proxmox.resources())).names)
    default:
      return []
  }
}

/**
 * Reads the names in a cluster that can be listed without a request per guest or storage. `withIsoImages` adds the
 * rest.
 */
export async function readNames(proxmox: ProxmoxPort, ownNames: OwnNames | undefined): Promise<Inventory & Resources> {
  const [resources, groups] = await Promise.all([
    // Limit all of these reads together to the `urgent` timeout.
    proxmox.pace.within('urgent', (signal) => readResources(proxmox, signal)),
    ownNames && observe(listHaGroups(proxmox, ownNames)),
  ])
  const host = listHostsToJoin(proxmox.cluster, resources.nodes, ownNames)
  return {
    ...resources,
    groups: groups?.isKnown ? groups.value : [],
    listed: { host, pool: listPools(resources), tag: listTags(resources) },
    unread: groups?.isKnown === false ? ['group'] : [],
  }
}

/** Adds the names of the ISO images to an inventory, or marks them as `unread` if a storage couldn't be listed. */
export async function withIsoImages(inventory: Inventory & Resources, proxmox: ProxmoxPort): Promise<Inventory> {
  const { listed, unread = [] } = inventory
  const { names, isComplete } = await listIsoImages(proxmox, inventory)
  return isComplete ? { ...inventory, listed: { ...listed, iso: names } } : { ...inventory, unread: [...unread, 'iso'] }
}

const listPools = ({ guests }: Resources): string[] =>
  [...new Set(guests.map(({ pool }) => pool))].flatMap((pool) => pool ?? [])

const listTags = ({ guests }: Resources): string[] => [...new Set(guests.flatMap(({ tags }) => tags))]

/** Returns the configured hosts that aren't members yet and aren't assigned to another cluster. */
const listHostsToJoin = (cluster: string, members: Inventory['nodes'], ownNames: OwnNames | undefined): string[] =>
  (ownNames?.hosts ?? [])
    .filter((host) => (host.cluster ?? cluster) === cluster && !members.some(({ name }) => name === host.name))
    .map(({ name }) => name)

/**
 * Lists the HA groups. Since Proxmox VE 9, a group is a node affinity rule, or a draft stored in Quorum while it has no
 * guests. A rule that avoids nodes is listed without nodes, so that they aren't mistaken for the group's members.
 */
export async function listHaGroups(proxmox: ProxmoxPort, { drafts }: OwnNames): Promise<NamedGroup[]> {
  const options = { wait: 'urgent' } as const
  const { rules, groups = [] } = await proxmox.haAffinities(options)
  // Before Proxmox VE 9 there are no rules, and each HA resource names its group.
  if (!rules) {
    const haResources = await proxmox.haResources(options)
    const listGuestIds = (name: string): string[] =>
      haResources.filter(({ group }) => group === name).map(({ sid }) => sid)
    return groups.map(({ group, nodes }) => ({ name: group, nodes, sids: listGuestIds(group) }))
  }

  const allDrafts = await drafts.list(proxmox.cluster)
  const draftsWithoutRule = allDrafts.filter(({ name }) => !rules.some(({ rule }) => rule === name))
  return [
    ...rules
      .filter(({ type }) => type === 'node-affinity')
      .map(({ rule, nodes, affinity, resources }) => ({
        name: rule,
        nodes: affinity === 'negative' ? [] : nodes,
        sids: resources,
      })),
    ...draftsWithoutRule.map(({ name, nodes, avoidsNodes }) => ({ name, nodes: avoidsNodes ? [] : nodes, sids: [] })),
  ]
}

function listGuests({ guests }: Resources, only: ArgFacts['only']): Choice[] {
  const countByName = new Map<string, number>()
  for (const { name } of guests) countByName.set(name.toLowerCase(), (countByName.get(name.toLowerCase()) ?? 0) + 1)

  const matchingGuests = guests
    .filter(({ kind, template }) => only !== 'vm-templates' || (kind === 'qemu' && template))
    .filter(({ template }) => only !== 'no-templates' || !template)
    .toSorted((a, b) => a.vmid - b.vmid)

  return matchingGuests.map(({ vmid, name, node, status }) => {
    // Use the VMID as the value, because several guests can have the same name.
    const choice: Choice = { value: String(vmid), label: `${name || vmid} (${vmid}, ${node}, ${status})` }
    const isUniqueWord = countByName.get(name.toLowerCase()) === 1 && /^\S+$/.test(name)
    if (isUniqueWord) choice.typed = name
    return choice
  })
}

const listOnlineNodes = ({ nodes }: Resources): string[] => listUpNodes(nodes)

const listStorages = ({ storages }: Resources, wantedContent: readonly string[]): string[] =>
  storages
    .filter(({ content }) => wantedContent.length === 0 || wantedContent.some((type) => content.includes(type)))
    .map(({ storage }) => storage)

/**
 * Lists container templates without their version, such as `debian-12-standard` for
 * `debian-12-standard_12.7-1_amd64.tar.zst`.
 */
async function listContainerTemplates(proxmox: ProxmoxPort): Promise<string[]> {
  const [node] = listOnlineNodes(await proxmox.resources())
  if (node === undefined) return []

  const appliances = await proxmox.appliances(node)
  return appliances.filter(({ section }) => section === 'system').map(({ template }) => template.split('_')[0]!)
}

const toFileName = (volid: string): string => volid.slice(volid.lastIndexOf('/') + 1)

async function listIsoImages(
  proxmox: ProxmoxPort,
  { storages }: Resources,
): Promise<{ names: string[]; isComplete: boolean }> {
  const { volids, isComplete } = await listFiles(proxmox, storages, 'iso')
  return { names: [...new Set(volids.map(toFileName))], isComplete }
}

/** Lists disk images by file name, or by volume ID if several storages have a file with that name. */
async function listDiskImages(proxmox: ProxmoxPort | undefined): Promise<string[]> {
  if (!proxmox) return []
  const resources = await bestEffort(proxmox.resources(), 'the official cloud images are still offered')
  const { volids } = await listFiles(proxmox, resources?.storages.filter(holdsDiskImages) ?? [], 'import')

  const images = volids.filter(isDiskImage)
  const hasDuplicateName = (volid: string): boolean =>
    images.some((other) => other !== volid && toFileName(other) === toFileName(volid))
  return images.map((volid) => (hasDuplicateName(volid) ? volid : toFileName(volid))).sort()
}

/** Lists the volumes of one content type on the available storages. `isComplete` is false if any request failed. */
async function listFiles(
  proxmox: ProxmoxPort,
  storages: Resources['storages'],
  contentType: 'iso' | 'import',
): Promise<{ volids: string[]; isComplete: boolean }> {
  const usable = storages.filter(({ content, status }) => content.includes(contentType) && status === 'available')

  // A shared storage appears once for every node, so only query its first entry.
  const distinct = usable.filter((row) => !row.shared || row === usable.find(({ storage }) => storage === row.storage))
  const lists = await Promise.all(
    distinct.map(({ node, storage }) => observe(proxmox.storageContents(node, storage, contentType))),
  )

  const volids = lists.flatMap((list) => (list.isKnown ? list.value : [])).map(({ volid }) => volid)
  return { volids: [...new Set(volids)], isComplete: lists.every(({ isKnown }) => isKnown) }
}
