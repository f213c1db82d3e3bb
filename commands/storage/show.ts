import { z } from 'zod'
import { readHa } from '../../src/cluster/guests/ha-state.ts'
import { describeUsers, listByNode, readUsers } from '../../src/cluster/guests/storage-users.ts'
import { describeRisk, readStorageRisks } from '../../src/cluster/ha/storage-risks.ts'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { readReach } from '../../src/cluster/storage/storage-reach.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'

/** Options that are of no interest to people. */
const hiddenOptions = new Set(['priority', 'encryption-key', 'master-pubkey'])

/** Shows the settings of a storage, which nodes can use it now, its guests, and risks such as missing redundancy. */
export default defineCommand({
  aliases: { es: ['ver', 'mostrar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.storages, reads.nodes, reads.guests, reads.cluster],
  args: z.object({ storage: arg.storage() }),
  positionals: ['storage'],
  text: {
    en: {
      summary: 'Show a storage: its settings, the nodes that can use it, and its guests',
      args: { storage: 'Name of the storage' },
      words: {
        title: 'Storage {storage} ({type}): {nodes}',
        offText: 'No guest can use it. To enable it: storage update {storage} disabled:false',
        shared: 'Shared',
        users: 'Used by',
        nobody: 'no guest',
        nobodyKnown: 'none of the guests that could be read',
        unread: 'These guests could not be read, because their node does not answer, and may use it too. {guests}.',
      },
    },
    es: {
      summary: 'Mostrar un almacenamiento: sus ajustes, los nodos que pueden usarlo y sus guests',
      args: { storage: 'Nombre del almacenamiento' },
      words: {
        title: 'Almacenamiento {storage} ({type}): {nodes}',
        offText: 'Ningún guest puede usarlo. Para activarlo: storage update {storage} disabled:false',
        shared: 'Compartido',
        users: 'Usado por',
        nobody: 'ningún guest',
        nobodyKnown: 'ninguno de los guests que se pudieron leer',
        unread: 'Estos guests no se pudieron leer porque su nodo no responde, y también podrían usarlo. {guests}.',
      },
    },
  },
  phrases: {
    en: ['{storage}', '(how full is|space on|usage of) {storage}'],
    es: ['cuánto espacio queda en {storage}'],
  },
  examples: [
    { say: 'storage show NASAccess', answers: true },
    { say: 'storage show local-lvm', answers: true },
    { say: 'storage show NASAcess', refuses: 'no-storage-near' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const words = services.words[asker.language]
    const [site, sections] = await Promise.all([readHa(proxmox, signal), proxmox.storageConfig({ signal })])
    const section = findStorage(sections, args.storage, cluster)
    const { storage, type } = section

    const [reach, { users, unread }, risks] = await Promise.all([
      readReach(proxmox, section, { nodes: site.nodes, words }),
      readUsers(proxmox, section, signal),
      readStorageRisks(proxmox, site, section, signal),
    ])

    const warnings = section.disabled ? [say('offText', { storage })] : [...reach.warnings]
    for (const risk of risks) {
      if (risk.code !== 'unreached') warnings.push(describeRisk(risk, words))
    }
    if (unread.length > 0) warnings.push(say('unread', { guests: listByNode(unread) }))

    const optionFields = Object.entries(section.options)
      .filter(([name]) => !hiddenOptions.has(name))
      .map(([name, value]) => asDetail({ name, value }))

    const card: Answer = {
      title: say('title', { storage, type, nodes: reach.summary }),
      state: warnings.length > 0 ? 'warning' : 'info',
    }
    if (warnings.length > 0) card.text = warnings.join('\n')
    card.fields = [
      ...reach.fields,
      asDetail({ name: words.labels.content, value: section.content.join(', ') }),
      asDetail({ name: say('shared'), value: section.shared ? words.say.yes : words.say.no }),
      ...optionFields,
      { name: say('users'), value: describeUsers(users) || say(unread.length > 0 ? 'nobodyKnown' : 'nobody') },
    ]
    return answer(card)
  },
})
