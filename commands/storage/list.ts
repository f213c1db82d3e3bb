import { z } from 'zod'
import { readHa } from '../../src/cluster/guests/ha-state.ts'
import { describeRisk, storageRisks } from '../../src/cluster/storage/storage-risks.ts'
import { storageLabel } from '../../src/cluster/storage/volumes.ts'
import { arg } from '../../src/core/args.ts'
import { nearlyFullPercent, usageCell } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { findAnyNode, seenNow } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import type { StorageOnNode } from '../../src/proxmox/port.ts'

/** Lists the storages: a shared one in one row with all its nodes, a local one in a row for each node. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.storages, reads.nodes, reads.guests, reads.cluster],
  args: z.object({ node: arg.node().optional() }),
  text: {
    en: {
      summary: 'List the storages with their usage and nodes',
      args: { node: 'Only storages of this node' },
      words: {
        title: '{count} storages in {cluster}',
        full: '{storage} is {percent} % full',
        unknown: '{count} not available on every node',
        fine: 'the fullest is at {percent} %',
        shared: 'Shared',
        nodes: 'Nodes',
        cannotRead: '{node} (unknown)',
        text: '{storages}: some nodes cannot use it now, so their values are unknown.',
      },
    },
    es: {
      summary: 'Listar los almacenamientos con su uso y sus nodos',
      args: { node: 'Solo los almacenamientos de este nodo' },
      words: {
        title: '{count} almacenamientos en {cluster}',
        full: '{storage} está al {percent} %',
        unknown: '{count} sin acceso desde algún nodo',
        fine: 'el más lleno está al {percent} %',
        shared: 'Compartido',
        nodes: 'Nodos',
        cannotRead: '{node} (desconocido)',
        text: '{storages}: algunos nodos no pueden usarlo ahora, así que sus valores son desconocidos.',
      },
    },
  },
  phrases: {
    en: ['storage (|space|usage|pools|health)', '(disk|storage) (full|space|usage)', '(space|disks)'],
    es: ['(almacenamiento|disco lleno|cuánto espacio queda)'],
  },
  examples: [
    { say: 'storage list', answers: true },
    { say: 'storage list node:pve1', answers: true },
    { say: 'storage list node:pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { labels, say: shared } = services.words[asker.language]
    const [site, sections] = await Promise.all([readHa(proxmox, signal), proxmox.storageConfig({ signal })])
    const { storages: available, nodes } = site
    const storages = seenNow(available, nodes)
    const node = args.node === undefined ? undefined : findAnyNode(nodes, args.node, cluster).name
    const groups = grouped(storages.filter((storage) => node === undefined || storage.node === node))
    const unread = groups.filter((group) => group.some((storage) => !isRead(storage)))
    const names = [...new Set(unread.map(([first]) => first!.storage))]
    const risks = await storageRisks(proxmox, site, sections, signal)
    const warnings = [
      ...(names.length > 0 ? [say('text', { storages: names.join(', ') })] : []),
      ...risks.map((risk) => describeRisk(risk, services.words[asker.language])),
    ]
    const rows = groups.map((group) => {
      const [first] = group as [StorageOnNode, ...StorageOnNode[]]
      const read = group.find(isRead)
      const nodeNames = group.map((one) => (isRead(one) ? one.node : say('cannotRead', { node: one.node })))
      return [
        first.storage,
        first.type,
        first.content.join(', '),
        first.shared ? shared.yes : shared.no,
        read ? fullness(read) : ({ text: shared.unknown, tone: 'unknown' } satisfies Cell),
        nodeNames.join(', '),
      ]
    })

    const [fullest] = groups
      .flat()
      .filter(isRead)
      .map((storage) => ({ storage: storageLabel(storage), percent: fullness(storage).percent ?? 0 }))
      .sort((a, b) => b.percent - a.percent)
    const isNearlyFull = fullest !== undefined && fullest.percent >= nearlyFullPercent
    const verdicts: string[] = []
    if (isNearlyFull) verdicts.push(say('full', fullest))
    if (names.length > 0) verdicts.push(say('unknown', { count: names.length }))
    if (fullest && verdicts.length === 0) verdicts.push(say('fine', fullest))
    const title = say('title', { cluster, count: new Set(groups.map(([first]) => first!.storage)).size })

    return answer({
      title: verdicts.length === 0 ? title : `${title}: ${verdicts.join(', ')}`,
      state: warnings.length > 0 || isNearlyFull ? 'warning' : 'info',
      ...(warnings.length > 0 ? { text: warnings.join('\n') } : {}),
      table: tableOf([labels.storage, labels.type, labels.content, say('shared'), labels.used, say('nodes')], rows, [
        labels.storage,
        labels.used,
        say('nodes'),
      ]),
    })
  },
})

/** iSCSI targets report no size. */
const fullness = ({ used, total }: StorageOnNode): Cell => (total === 0 ? { text: '–' } : usageCell(used!, total!))

const isRead = ({ status, used, total }: StorageOnNode) =>
  status === 'available' && used !== undefined && total !== undefined

/** Groups the entries of a shared storage; a local storage is a separate one on each node. */
function grouped(storages: readonly StorageOnNode[]): StorageOnNode[][] {
  const groups = new Map<string, StorageOnNode[]>()
  const sorted = storages.toSorted((a, b) => a.storage.localeCompare(b.storage) || a.node.localeCompare(b.node))
  for (const storage of sorted) {
    const key = storageLabel(storage)
    groups.set(key, [...(groups.get(key) ?? []), storage])
  }
  return [...groups.values()]
}
