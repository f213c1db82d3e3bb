import { Refused } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { quoteForShell, shellOptions } from '../../../core/shell.ts'
import {
  describeInterface,
  hasChange,
  type InterfaceChange,
  interfacesCarrying,
  isChangeable,
  noInterface,
  toApiParams,
  withChange,
} from './network.ts'

interface Order {
  /** `ports`: those of a bond too. */
  wanted: Omit<InterfaceChange, 'type' | 'slaves'>
  /** Needed only for a new interface. */
  type?: InterfaceChange['type'] | undefined
  remove: boolean
  /** Somebody is at the console and can revert the change. */
  isAtConsole: boolean
}

/**
 * Plans the change of one interface on one node.
 * @param addresses the node's management address and those of its corosync links
 * @throws Refused if the change is not possible there, or could disconnect the node
 */
export function planInterface(
  { node, interfaces, changes }: { node: string } & Awaited<ReturnType<ProxmoxPort['hostNetwork']>>,
  { wanted, remove, isAtConsole, ...order }: Order,
  addresses: readonly string[],
) {
  const { iface, ports = [], rawDevice } = wanted
  const current = interfaces.find((one) => one.iface === iface)
  const values = { node, iface }
  if (changes !== undefined) throw new Refused('network-pending', values)
  const known = interfaces.map((one) => one.iface)
  const needed = [...(remove ? [iface] : []), ...ports, ...(rawDevice === undefined ? [] : [rawDevice])]
  const missing = needed.find((name) => !known.includes(name))
  if (missing !== undefined) {
    throw new Refused('network-no-port', { ...values, port: missing, known: known.join(', ') })
  }
  const type = order.type ?? current?.type
  if (type === undefined) throw new Refused('network-type', values)
  if (current && current.type !== type) throw new Refused('network-other-type', { ...values, type: current.type })
  if (!isChangeable(type)) throw new Refused('network-other-type', { ...values, type })

  const carrying = interfacesCarrying(interfaces, addresses)
  const critical = [iface, ...ports].filter((name) => carrying.has(name))
  if (critical.length > 0 && !isAtConsole) {
    throw new Refused('network-carries', { ...values, carries: critical.join(', ') })
  }
  for (const port of ports) {
    const owner = interfaces.find((one) => one.iface !== iface && [...one.ports, ...one.slaves].includes(port))
    if (owner) throw new Refused('network-port-taken', { ...values, port, owner: owner.iface })
  }
  const change = type === 'bond' ? { ...wanted, type, ports: undefined, slaves: wanted.ports } : { ...wanted, type }
  const options = shellOptions(toApiParams(current, change))
  const quotedName = quoteForShell(iface)
  const path = `/nodes/${node}/network`
  return {
    node,
    change,
    was: describeInterface(current),
    after: remove ? noInterface : describeInterface(withChange(current, change)),
    isDone: !remove && hasChange(current, change),
    isCritical: critical.length > 0,
    shell: remove
      ? `pvesh delete ${path}/${quotedName}`
      : `pvesh ${current ? `set ${path}/${quotedName}` : `create ${path} --iface ${quotedName}`} ${options}`,
  }
}

export const splitList = (text: string): string[] => text.split(/[\s,;]+/).filter(Boolean)

/** Node → its management address and the addresses of its corosync links. */
export async function readAddresses(proxmox: ProxmoxPort, signal: AbortSignal): Promise<Map<string, string[]>> {
  const [{ members }, corosync] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    proxmox.corosyncNodes({ signal }),
  ])
  const linksOf = (node: string) => corosync.find(({ name }) => name === node)?.links ?? []
  return new Map(members.map(({ name, ip }) => [name, [...(ip === undefined ? [] : [ip]), ...linksOf(name)]]))
}
