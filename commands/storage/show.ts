/**
 * The `storage show` command, which shows a storage's settings, the nodes that can use it now, the guests that use it,
 * and risks such as missing redundancy.
 */
import { z } from 'zod'
import { readHa } from '../../src/cluster/guests/ha-state.ts'
import { describeUsers, listByNode, readUsers } from '../../src/cluster/guests/storage-users.ts'
import { describeRisk, readStorageRisks } from '../../src/cluster/ha/storage-risks.ts'
import { listSpareFields, readSpareNodes, withoutSpares } from '../../src/cluster/hosts/spare-nodes.ts'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { readStorageAvailability, withQuickRefusal } from '../../src/cluster/storage/storage-reach.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { examples, phrases, text } from './show.text.ts'

/** Storage options that are of no interest to users. */
const hiddenOptions = new Set(['priority', 'encryption-key', 'master-pubkey'])

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.storages, readPermissions.nodes, readPermissions.guests, readPermissions.cluster],
  args: z.object({ storage: arg.storage() }),
  positionals: ['storage'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, signal }) {
    const [snapshot, sections, spares] = await Promise.all([
      readHa(proxmox, signal),
      proxmox.storageConfig({ signal }),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])
    const section = findStorage(sections, args.storage, cluster)
    const { storage, type } = section

    const [availability, { users, unread }, risks] = await Promise.all([
      // `withQuickRefusal` makes the check fail fast for a dead storage, since the user is waiting.
      readStorageAvailability(withQuickRefusal(proxmox, section, snapshot), section, {
        nodes: withoutSpares(snapshot.nodes, spares),
        strings,
      }),
      readUsers(proxmox, section, signal),
      readStorageRisks(proxmox, snapshot, section, signal),
    ])

    const warnings = section.disabled ? [translate('offText', { storage })] : [...availability.warnings]
    // Skip `unreached` (a node can't use the storage now), because the availability check already covers that.
    for (const risk of risks) {
      if (risk.code !== 'unreached') warnings.push(describeRisk(risk, strings))
    }
    if (unread.length > 0) warnings.push(translate('unread', { guests: listByNode(unread) }))

    const optionFields = Object.entries(section.options)
      .filter(([name]) => !hiddenOptions.has(name))
      .map(([name, value]) => asDetail({ name, value }))

    const card: Answer = {
      title: translate('title', { storage, type, nodes: availability.summary }),
      state: warnings.length > 0 ? 'warning' : 'info',
    }
    if (warnings.length > 0) card.text = warnings.join('\n')
    card.fields = [
      ...availability.fields,
      ...listSpareFields(spares, strings),
      asDetail({ name: strings.labels.content, value: section.content.join(', ') }),
      asDetail({ name: translate('shared'), value: section.shared ? strings.common.yes : strings.common.no }),
      ...optionFields,
      {
        name: translate('users'),
        value: describeUsers(users) || translate(unread.length > 0 ? 'nobodyKnown' : 'nobody'),
      },
    ]
    return answer(card)
  },
})
