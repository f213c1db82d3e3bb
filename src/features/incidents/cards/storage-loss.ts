/**
 * Builds the title and text for the incident of a lost NAS or disk array, such as "Storage nas is unavailable on pve1
 * and pve2".
 *
 * Such an incident has one problem for each storage on each node. We list the ones that are still lost or, once none
 * is, all that were.
 */

import { joinInSentence } from '../../../core/cards/name-list.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import { getLostStorage } from '../effects.ts'
import { type Incident, isActive, type Problem } from '../incidents.ts'
import { joinSentences } from './guest-sentences.ts'
import type { RenderContext } from './incident-lines.ts'

const texts = defineTexts({
  en: {
    oneStorage: 'Storage {storages} is unavailable on {nodes}',
    manyStorages: 'Storages {storages} are unavailable on {nodes}',
    counted: 'Unavailable: {storageCount} storages on {nodeCount} nodes',
    oneGuest: '{guests} has a disk there and may hang.',
    manyGuests: '{guests} have disks there and may hang.',
    assumed: 'Assumed to be on the array: {storages}.',
    unread: 'Not all guests were checked: `impact {storage}`',
  },
  es: {
    oneStorage: 'El almacenamiento {storages} no está disponible en {nodes}',
    manyStorages: 'Los almacenamientos {storages} no están disponibles en {nodes}',
    counted: 'Sin acceso a {storageCount} almacenamientos en {nodeCount} nodos',
    oneGuest: '{guests} tiene un disco ahí y puede colgarse.',
    manyGuests: '{guests} tienen discos ahí y pueden colgarse.',
    assumed: 'Se supone que el arreglo contiene: {storages}.',
    unread: 'No se revisaron todos los guests: `impact {storage}`',
  },
})

/** Slack allows 150 characters in a title, and we need room for the prefix of a resolved incident. */
const maxTitleLength = 130

/** Returns the distinct values that `select` extracts from the storage losses to be shown, in sorted order. */
function collectFromLosses(
  { problems }: Incident,
  select: (loss: Problem) => string | readonly string[] | undefined,
): string[] {
  const losses = problems.filter(({ kind }) => kind === 'storage.lost')
  const shown = losses.some(isActive) ? losses.filter(isActive) : losses
  return [...new Set(shown.flatMap((loss) => select(loss) ?? []))].sort((a, b) => a.localeCompare(b))
}

/**
 * Returns the title and text, or `undefined` if the incident isn't about lost storage. If the names don't fit in the
 * title, it shows counts instead and the names move to the start of the text.
 */
export function describeStorageLoss(
  incident: Incident,
  context: RenderContext,
): { title: string; text: string } | undefined {
  const storages = collectFromLosses(incident, getLostStorage)
  if (incident.kind !== 'storage.lost' || storages.length === 0) return undefined

  const nodes = collectFromLosses(incident, ({ node }) => node)
  const guests = collectFromLosses(incident, ({ dependents }) => dependents?.guests)
  const groups = collectFromLosses(incident, ({ dependents }) => dependents?.assumedGroups).filter((name) =>
    storages.includes(name),
  )
  const [unreadStorage] = collectFromLosses(incident, (loss) =>
    loss.dependents?.hasUnreadGuests ? getLostStorage(loss) : undefined,
  )

  const { oneStorage, manyStorages, counted, oneGuest, manyGuests, assumed, unread } = texts[context.language]
  const names = { storages: joinInSentence(storages, context.language), nodes: joinInSentence(nodes, context.language) }
  const headline = interpolate(storages.length === 1 ? oneStorage : manyStorages, names)
  const isTooLong = headline.length > maxTitleLength
  return {
    title: isTooLong ? interpolate(counted, { storageCount: storages.length, nodeCount: nodes.length }) : headline,
    text: joinSentences([
      isTooLong && `${headline}.`,
      guests.length > 0 &&
        interpolate(guests.length === 1 ? oneGuest : manyGuests, { guests: joinInSentence(guests, context.language) }),
      groups.length > 0 && interpolate(assumed, { storages: joinInSentence(groups, context.language) }),
      unreadStorage && interpolate(unread, { storage: unreadStorage }),
    ]),
  }
}
