import { z } from 'zod'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { volumeTypes } from '../../src/cluster/storage/storage-params.ts'
import { readVolumes } from '../../src/cluster/storage/volumes.ts'
import { arg, formatSize } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { findNode, seenNow } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import type { Volume } from '../../src/proxmox/port.ts'

const mostRows = 60

/** Lists the volumes of one or all storages. */
export default defineCommand({
  aliases: { es: ['contenido'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.storages, reads.nodes],
  args: z.object({
    storage: arg.storage().optional(),
    node: arg.node().optional(),
    content: arg.choice(volumeTypes).optional(),
  }),
  positionals: ['storage'],
  text: {
    en: {
      summary: 'List the files and disks on a storage',
      args: {
        storage: 'Storage. Default: all',
        node: 'Node that reads the storage',
        content: 'Only this content type',
      },
      words: {
        title: '{storage}: {count} volumes',
        all: 'All storages',
        volume: 'Volume',
        empty: 'This storage is empty.',
        more: 'Showing {shown} of {count}. To see fewer, add storage: or content:.',
        unread: 'Cannot be read now: {storages}',
      },
    },
    es: {
      summary: 'Listar los archivos y discos de un almacenamiento',
      args: {
        storage: 'Almacenamiento. Por defecto: todos',
        node: 'Nodo que lee el almacenamiento',
        content: 'Solo este tipo de contenido',
      },
      words: {
        title: '{storage}: {count} volúmenes',
        all: 'Todos los almacenamientos',
        volume: 'Volumen',
        empty: 'Está vacío.',
        more: 'Se muestran {shown} de {count}. Para ver menos, agrega storage: o content:.',
        unread: 'No se puede leer ahora: {storages}',
      },
    },
  },
  phrases: {
    en: [
      ['(isos|which isos do we have|isos on {storage})', 'content:iso'],
      '(contents of|list|what is on|what is stored on|what is in) {storage}',
      'storage (contents|list {storage})',
    ],
    es: [['qué isos hay', 'content:iso'], 'qué hay en {storage}'],
  },
  examples: [
    { say: 'storage contents', answers: true },
    { say: 'storage contents NASAccess content:iso', answers: true },
    { say: 'storage contents local node:pve2', answers: true },
    { say: 'storage contents NASAcess', refuses: 'no-storage-near' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { labels } = services.words[asker.language]
    const { storages, nodes } = await proxmox.resources({ signal })
    const node = args.node === undefined ? undefined : findNode(nodes, args.node, cluster).name
    const here = seenNow(storages, nodes).filter((storage) => node === undefined || storage.node === node)
    const name = args.storage === undefined ? undefined : findStorage(here, args.storage, cluster).storage
    const { content } = args
    const wanted = here
      .filter(({ storage }) => name === undefined || storage === name)
      .filter((storage) => content === undefined || storage.content.includes(content))
    const { volumes, unread } = await readVolumes(services.volumes(cluster), wanted, { content, signal })
    const [error] = unread.values()
    if (name !== undefined && volumes.length === 0 && error !== undefined) throw error
    const found = volumes.sort(
      (a, b) => rank(a.volume) - rank(b.volume) || a.volume.volid.localeCompare(b.volume.volid),
    )
    const shown = found.slice(0, mostRows)
    const text = [
      ...(found.length === 0 && unread.size === 0 ? [say('empty')] : []),
      ...(found.length > shown.length ? [say('more', { shown: shown.length, count: found.length })] : []),
      ...(unread.size > 0 ? [say('unread', { storages: [...unread.keys()].join(', ') })] : []),
    ].join('\n')
    const columns = [say('volume'), labels.content, labels.size, 'VMID', labels.node]
    const rows = shown.map(({ storage, volume: { volid, content, size, vmid } }) => [
      ...[volid, content, formatSize(size), vmid === undefined ? '' : String(vmid)],
      storage.shared ? '' : storage.node,
    ])
    return answer({
      title: say('title', { storage: name ?? say('all'), count: found.length }),
      state: unread.size > 0 ? 'warning' : 'info',
      ...(text === '' ? {} : { text }),
      ...(rows.length === 0 ? {} : { table: { columns, rows } }),
    })
  },
})

/** Sorts by content type: what people look for most comes first. */
function rank({ content }: Volume): number {
  const i = (volumeTypes as readonly string[]).indexOf(content)
  return i < 0 ? volumeTypes.length : i
}
