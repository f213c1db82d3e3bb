/** Says for `health` how many guests have a proved backup, since "no findings" is also true where nothing was tested. */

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

/** The whole report mentions restore tests only where some have run. Their own card always does, and is green only if all guests are proved. */
export async function withProofCoverage(
  card: Message,
  scope: 'whole-report' | 'own-card',
  { proxmox, services, cluster, caller, signal }: CommonPlanContext,
): Promise<Message> {
  const histories = await services.restoreTests.store.histories(cluster)
  if (scope === 'whole-report' && histories.length === 0) return card

  const resources = await readResources(proxmox, signal)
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
