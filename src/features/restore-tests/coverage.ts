/**
 * Adds to the `health` command's output how many guests have a backup that a restore test has booted (a "proof").
 * Without that, "no findings" could also mean that nothing was ever tested.
 */

import { amendButtons, amendText } from '../../core/cards/amend.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import { readResources } from '../../core/guests/find.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { commandButton, type Message } from '../../core/message.ts'
import { formatDay } from '../../core/time.ts'
import { findLastProof, isCovered, readOwnTests } from './history.ts'

const texts = defineTexts({
  en: {
    none: 'No backup has been proved to boot.',
    some: 'Guests with a backup that was proved to boot: {count} of {guestCount}. Last proof: {day}.',
    results: 'Restore tests',
  },
  es: {
    none: 'No se ha comprobado que algún respaldo arranque.',
    some: 'Guests con un respaldo cuyo arranque se comprobó: {count} de {guestCount}. Última comprobación: {day}.',
    results: 'Pruebas de restauración',
  },
})

/**
 * Appends the coverage sentence to a health message. The full report (`whole-report`) only gets it if there are stored
 * restore tests. The message that is only about restore tests (`own-card`) always gets it, and stays green only if
 * every guest has a proof.
 */
export async function withProofCoverage(
  card: Message,
  scope: 'whole-report' | 'own-card',
  { proxmox, services, cluster, caller, signal }: CommonPlanContext,
): Promise<Message> {
  const histories = await services.restoreTests.store.histories(cluster)
  if (scope === 'whole-report' && histories.length === 0) return card

  const resources = await readResources(proxmox, signal)
  // An empty filter matches every guest except templates and the temporary copies made by tests.
  const guestCount = resources.guests.filter((guest) => isCovered(guest, { filter: {} })).length
  const testsByVmid = await readOwnTests(proxmox, resources, histories)
  const proofs = [...testsByVmid.values()].flatMap((tests) => findLastProof(tests) ?? [])

  const strings = texts[caller.language]
  const lastAtMs = Math.max(0, ...proofs.map(({ atSeconds }) => atSeconds * 1000))
  const values = { count: proofs.length, guestCount, day: formatDay(lastAtMs, caller) }
  const sentence = proofs.length === 0 ? strings.none : interpolate(strings.some, values)
  const amended = amendText(card, (text) => `${text} ${sentence}`)
  if (scope === 'whole-report') return amended

  const state = card.state === 'ok' && proofs.length < guestCount ? 'info' : card.state
  return amendButtons({ ...amended, state }, (actions) => [
    ...actions,
    commandButton('backup test list', strings.results),
  ])
}
