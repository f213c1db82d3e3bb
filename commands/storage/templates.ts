import { z } from 'zod'
import { readVolumes, storageLabel } from '../../src/cluster/storage/volumes.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findNode, seenNow } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'

const maxRows = 60

/** Lists the container templates that Proxmox offers, and the storages that already have them. */
export default defineCommand({
  aliases: { es: ['plantillas'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.storages, reads.nodes],
  args: z.object({ search: arg.text().optional(), node: arg.node().optional() }),
  positionals: ['search'],
  text: {
    en: {
      summary: 'List the container templates that Proxmox offers for download',
      args: { search: 'Text in the name', node: 'Node that reads the list' },
      words: {
        title: 'Container templates: {count}',
        template: 'Template',
        about: 'Description',
        here: 'Downloaded to',
        text: 'To download one: storage download {first}',
        none: 'No template contains "{search}".',
        more: 'Showing {shown} of {count}. To see fewer, search for a name.',
        partly: 'Some storages cannot be read now, so some downloaded templates may be missing here.',
      },
    },
    es: {
      summary: 'Listar las plantillas de contenedor que Proxmox ofrece para descargar',
      args: { search: 'Texto en el nombre', node: 'Nodo que lee la lista' },
      words: {
        title: 'Plantillas de contenedor: {count}',
        template: 'Plantilla',
        about: 'Descripción',
        here: 'Descargada en',
        text: 'Para descargar una: storage download {first}',
        none: 'Ninguna plantilla contiene «{search}».',
        more: 'Se muestran {shown} de {count}. Para ver menos, busca un nombre.',
        partly: 'Algunos almacenamientos no se pueden leer ahora, así que aquí pueden faltar plantillas descargadas.',
      },
    },
  },
  phrases: {
    en: ['(container templates|pveam|pveam available)'],
    es: ['plantillas de contenedor'],
  },
  examples: [
    { say: 'storage templates', answers: true },
    { say: 'storage templates debian node:pve1', answers: true },
    { say: 'storage templates node:pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, say, signal }) {
    const { nodes, storages } = await proxmox.resources({ signal })
    const node = args.node === undefined ? nodes.find(isUp)?.name : findNode(nodes, args.node, cluster).name
    if (node === undefined) throw new Refused('no-online-node', { cluster })

    const templateStorages = seenNow(storages, nodes).filter(({ content }) => content.includes('vztmpl'))
    const [offered, { volumes, unread }] = await Promise.all([
      proxmox.appliances(node, { signal }),
      readVolumes(proxmox, templateStorages, { content: 'vztmpl', signal }),
    ])

    const search = args.search?.toLowerCase() ?? ''
    const matches = offered
      .filter(({ template, headline }) => `${template} ${headline}`.toLowerCase().includes(search))
      .sort((a, b) => a.template.localeCompare(b.template))
    const shown = matches.slice(0, maxRows)

    const rows = shown.map(({ template, headline }) => {
      const copies = volumes.filter(({ volume }) => volume.volid.endsWith(`/${template}`))
      const downloadedTo = copies.map(({ storage }) => storageLabel(storage)).sort()
      return [template, headline, downloadedTo.join(', ')]
    })

    const [first] = shown
    const notes = [first ? say('text', { first: first.template }) : say('none', { search: args.search ?? '' })]
    if (matches.length > shown.length) notes.push(say('more', { shown: shown.length, count: matches.length }))
    if (unread.size > 0) notes.push(say('partly'))

    const card: Answer = { title: say('title', { count: matches.length }), text: notes.join('\n') }
    if (rows.length > 0) card.table = { columns: [say('template'), say('about'), say('here')], rows }
    return answer(card)
  },
})
