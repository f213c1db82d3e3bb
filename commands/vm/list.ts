import { z } from 'zod'
import { arg, formatSize } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { findAnyNode, readResources } from '../../src/core/find.ts'
import { reads } from '../../src/core/needs.ts'
import { formatDuration } from '../../src/core/time.ts'
import { filterText, matchesFilters } from '../../src/guests/selection.ts'

const mostRows = 500

/** All VMs of a cluster, or all containers as `ct list`, in one request. */
export default defineCommand({
  also: ['ct'],
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  needs: [reads.guests, reads.nodes],
  args: z.object({
    node: arg.node().optional(),
    tag: arg.tag().optional(),
    pool: arg.pool().optional(),
    running: arg.boolean().optional(),
  }),
  text: {
    en: {
      summary: 'List VMs or containers with their node and state',
      args: {
        node: 'Only those on this node',
        tag: 'Only those with this tag',
        pool: 'Only those in this pool',
        running: 'true: only running ones; false: only stopped ones',
      },
      words: {
        vms: 'VMs in {cluster}: {count}',
        containers: 'Containers in {cluster}: {count}',
        noVms: 'There are none. To create one: `vm create NAME`',
        noContainers: 'There are none. To create one: `ct create NAME`',
        more: 'Showing the first {count}. To see fewer, add node:, tag: or pool:.',
        noMatch: 'None match. To list all: `{path}`',
      },
    },
    es: {
      summary: 'Listar las VM o los contenedores con su nodo y su estado',
      args: {
        node: 'Solo lo que está en este nodo',
        tag: 'Solo lo que tiene esta etiqueta',
        pool: 'Solo lo que está en este pool',
        running: 'true: solo lo que está en ejecución; false: solo lo detenido',
      },
      words: {
        vms: 'VM en {cluster}: {count}',
        containers: 'Contenedores en {cluster}: {count}',
        noVms: 'No hay ninguna. Para crear una: `vm create NAME`',
        noContainers: 'No hay ninguno. Para crear uno: `ct create NAME`',
        more: 'Se muestran las primeras {count} filas. Para ver menos, agrega node:, tag: o pool:.',
        noMatch: 'Nada coincide. Para ver todo: `{path}`',
      },
    },
  },
  examples: [
    { say: 'vm list', answers: true },
    { say: 'vm list node:pve1 running:true', answers: true },
    { say: 'ct list', answers: true },
    { say: 'vm list node:pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, path, signal }) {
    const { labels, guestStates } = services.words[asker.language]
    const { guests, nodes } = await readResources(proxmox, signal)
    const node = args.node === undefined ? undefined : findAnyNode(nodes, args.node, cluster).name
    // Proxmox keeps the last known state of the guests of an offline node.
    const online = new Set(nodes.filter(({ status }) => status === 'online').map(({ name }) => name))
    const kind = path.startsWith('ct') ? 'lxc' : 'qemu'
    const listed = guests
      .map((guest) => (online.has(guest.node) ? guest : { ...guest, status: 'unknown' as const }))
      .filter((guest) => guest.kind === kind)
      .filter((guest) => matchesFilters(guest, { ...args, node }))
      .filter(({ status }) => args.running !== true || !['stopped', 'unknown'].includes(status))
      .filter(({ status }) => args.running !== false || status === 'stopped')
    const title = say(kind === 'qemu' ? 'vms' : 'containers', { cluster, count: listed.length })
    const filtered = filterText(args) !== '' || args.running !== undefined
    if (listed.length === 0) {
      const text = filtered ? say('noMatch', { path }) : say(kind === 'qemu' ? 'noVms' : 'noContainers')
      return answer({ title, text })
    }
    return answer({
      title,
      ...(listed.length > mostRows && { text: say('more', { count: mostRows }) }),
      table: {
        columns: ['VMID', labels.name, labels.node, labels.status, labels.cpu, labels.memory, labels.uptime, 'HA'],
        rows: listed.slice(0, mostRows).map((guest) => [
          String(guest.vmid),
          guest.name,
          guest.node,
          guest.template ? guestStates.template : guestStates[guest.status],
          // Proxmox has no sizes yet for a guest that was created seconds ago.
          guest.cpus === 0 ? '' : String(guest.cpus),
          guest.maxMemory === 0 ? '' : formatSize(guest.maxMemory),
          ['stopped', 'unknown'].includes(guest.status) ? '' : formatDuration(guest.uptime),
          guest.haState ?? '',
        ]),
      },
    })
  },
})
