import type { ArgFacts } from '../args.ts'
import type { ProxmoxPort } from '../ports.ts'

export interface Choice {
  value: string
  label: string
  /** As one would type it, where that is not `value`. */
  typed?: string
}

const listed: ReadonlySet<string> = new Set(['guest', 'node', 'storage', 'pool', 'tag', 'template'])

/** What the cluster offers for an argument of this kind; empty where it offers nothing. */
export async function choices(facts: ArgFacts, proxmox: ProxmoxPort | undefined): Promise<Choice[]> {
  if (facts.kind === 'boolean' || facts.kind === 'choice')
    return (facts.options ?? []).map((value) => ({ value, label: value }))
  if (!proxmox) return []
  if (facts.kind === 'iso') return isoChoices(proxmox)
  if (!listed.has(facts.kind)) return []
  const { guests, nodes, storages } = await proxmox.resources()
  if (facts.kind === 'node')
    return nodes.filter(({ status }) => status === 'online').map(({ name }) => ({ value: name, label: name }))
  if (facts.kind === 'template') {
    const node = nodes.find(({ status }) => status === 'online')
    const systems = (node ? await proxmox.appliances(node.name) : []).filter(({ section }) => section === 'system')
    return [...new Set(systems.map(({ template }) => template.split('_')[0]!))]
      .sort()
      .map((value) => ({ value, label: value }))
  }
  if (facts.kind === 'pool' || facts.kind === 'tag') {
    const names = new Set(guests.flatMap(({ pool, tags }) => (facts.kind === 'tag' ? tags : (pool ?? []))))
    return [...names].sort().map((value) => ({ value, label: value }))
  }
  if (facts.kind === 'storage') {
    const wanted = facts.content ?? []
    const fitting = storages.filter(({ content }) => wanted.length === 0 || wanted.some((one) => content.includes(one)))
    return [...new Set(fitting.map(({ storage }) => storage))].sort().map((value) => ({ value, label: value }))
  }
  // The VMID, because several guests may have one name.
  const uses = new Map<string, number>()
  for (const { name } of guests) uses.set(name.toLowerCase(), (uses.get(name.toLowerCase()) ?? 0) + 1)
  return guests
    .filter(({ kind, template }) => facts.only !== 'vm-templates' || (kind === 'qemu' && template))
    .filter(({ template }) => facts.only !== 'no-templates' || !template)
    .toSorted((a, b) => a.vmid - b.vmid)
    .map(({ vmid, name, node, status }) => ({
      value: String(vmid),
      label: `${name || vmid} (${vmid}, ${node}, ${status})`,
      ...(uses.get(name.toLowerCase()) === 1 && /^\S+$/.test(name) ? { typed: name } : {}),
    }))
}

/** ISO images of every storage that holds some, each once. */
async function isoChoices(proxmox: ProxmoxPort): Promise<Choice[]> {
  const { storages } = await proxmox.resources()
  const holding = storages.filter(({ content, status }) => content.includes('iso') && status === 'available')
  const once = holding.filter((s, i) => !s.shared || holding.findIndex((other) => other.storage === s.storage) === i)
  const lists = await Promise.all(
    once.map(({ node, storage }) => proxmox.storageContents(node, storage, 'iso').catch(() => [])),
  )
  const names = lists.flat().map(({ volid }) => volid.slice(volid.lastIndexOf('/') + 1))
  return [...new Set(names)].sort().map((value) => ({ value, label: value }))
}
