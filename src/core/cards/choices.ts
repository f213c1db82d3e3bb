/**
 * Lists the values that forms and completion offer for an argument, such as the guests, nodes or ISO images of a
 * cluster.
 *
 * The argument's kind selects the list. These are only suggestions: a command's plan checks whatever value it gets.
 */
import { listUpNodes } from '../evidence/node-liveness.ts'
import { bestEffort } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import type { ArgFacts } from '../values/args.ts'

type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>

/** A value that a form or the completion offers for an argument. */
export interface Choice {
  value: string
  label: string
  /** What a person would type for it, where that is not `value`. */
  typed?: string
}

const toChoice = (value: string): Choice => ({ value, label: value })

const toSortedChoices = (values: readonly string[]): Choice[] => [...new Set(values)].sort().map(toChoice)

/** Lists what the cluster offers for an argument. For most kinds, such as a size, it offers nothing. */
export async function choices(facts: ArgFacts, proxmox: ProxmoxPort | undefined): Promise<Choice[]> {
  if (facts.kind === 'boolean' || facts.kind === 'choice') return (facts.options ?? []).map(toChoice)
  if (!proxmox) return []

  switch (facts.kind) {
    case 'guest':
      return listGuests(await proxmox.resources(), facts.only)
    case 'node':
      return listOnlineNodes(await proxmox.resources()).map(toChoice)
    case 'storage':
      return toSortedChoices(listStorages(await proxmox.resources(), facts.content ?? []))
    case 'pool':
      return toSortedChoices((await proxmox.resources()).guests.flatMap(({ pool }) => pool ?? []))
    case 'tag':
      return toSortedChoices((await proxmox.resources()).guests.flatMap(({ tags }) => tags))
    case 'template':
      return toSortedChoices(await listContainerTemplates(proxmox))
    case 'iso':
      return toSortedChoices(await listIsoImages(proxmox))
    default:
      return []
  }
}

function listGuests({ guests }: Resources, only: ArgFacts['only']): Choice[] {
  const countByName = new Map<string, number>()
  for (const { name } of guests) countByName.set(name.toLowerCase(), (countByName.get(name.toLowerCase()) ?? 0) + 1)

  const fitting = guests
    .filter(({ kind, template }) => only !== 'vm-templates' || (kind === 'qemu' && template))
    .filter(({ template }) => only !== 'no-templates' || !template)
    .toSorted((a, b) => a.vmid - b.vmid)

  return fitting.map(({ vmid, name, node, status }) => {
    // The value is the VMID, because several guests may have one name.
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

/** Lists names without their version: `debian-12-standard` for `debian-12-standard_12.7-1_amd64.tar.zst`. */
async function listContainerTemplates(proxmox: ProxmoxPort): Promise<string[]> {
  const [node] = listOnlineNodes(await proxmox.resources())
  if (node === undefined) return []

  const appliances = await proxmox.appliances(node)
  return appliances.filter(({ section }) => section === 'system').map(({ template }) => template.split('_')[0]!)
}

async function listIsoImages(proxmox: ProxmoxPort): Promise<string[]> {
  const { storages } = await proxmox.resources()
  const isoStorages = storages.filter(({ content, status }) => content.includes('iso') && status === 'available')

  // Every node lists a shared storage, so only the first is asked.
  const distinct = isoStorages.filter(
    (row) => !row.shared || row === isoStorages.find(({ storage }) => storage === row.storage),
  )
  const lists = await Promise.all(
    distinct.map(({ node, storage }) =>
      bestEffort(proxmox.storageContents(node, storage, 'iso'), 'these are only suggestions', []),
    ),
  )

  return lists.flat().map(({ volid }) => volid.slice(volid.lastIndexOf('/') + 1))
}
