import { z } from 'zod'
import { formatSize } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readResources } from '../../src/core/find.ts'
import { reads } from '../../src/core/needs.ts'
import { formatDuration } from '../../src/core/time.ts'
import { describeNodeState, hasStatistics } from '../../src/hosts/describe-node.ts'

/** Lists the nodes with their load. Values of offline nodes are outdated, so they are shown as unknown. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.nodes, reads.guests],
  args: z.object({}),
  text: {
    en: {
      summary: 'List the nodes with their load',
      args: {},
      words: { title: 'Nodes of {cluster}: {online} of {count} online', cores: '{percent} % of {cores}' },
    },
    es: {
      summary: 'Listar los nodos con su carga',
      args: {},
      words: { title: 'Nodos de {cluster}: {online} de {count} en línea', cores: '{percent} % de {cores}' },
    },
  },
  examples: [{ say: 'node list', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const words = services.words[asker.language]
    const { labels, say: shared } = words
    const [{ nodes, guests }, drains] = await Promise.all([
      readResources(proxmox, signal),
      services.drains.list(cluster),
    ])
    const online = nodes.filter(({ status }) => status === 'online').length
    return answer({
      title: say('title', { cluster, online, count: nodes.length }),
      table: {
        columns: [labels.node, labels.status, labels.cpu, labels.memory, labels.uptime, labels.guests],
        rows: nodes.map((node) => {
          const its = guests.filter((guest) => guest.node === node.name && !guest.template)
          const state = describeNodeState(node, drains, words)
          if (!hasStatistics(node)) {
            return [node.name, state, shared.unknown, shared.unknown, '', String(its.length)]
          }
          const running = its.filter(({ status }) => status === 'running').length
          return [
            node.name,
            state,
            say('cores', { percent: Math.round(node.cpu * 100), cores: node.cpus }),
            `${formatSize(node.memory)} / ${formatSize(node.maxMemory)}`,
            formatDuration(node.uptime),
            `${running} / ${its.length}`,
          ]
        }),
      },
    })
  },
})
