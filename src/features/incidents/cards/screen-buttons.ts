/** Builds the buttons that show a VM's screen. The screen often reveals immediately why a running VM isn't working. */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { AffectedGuest } from '../incidents.ts'
import { getGuestName } from './guest-sentences.ts'

const texts = defineTexts({
  en: { screen: 'Screen', screenOf: 'Screen of {guest}' },
  es: { screen: 'Pantalla', screenOf: 'Pantalla de {guest}' },
})

const maxScreens = 3

export const isScreenStep = ({ line }: { line: string }): boolean => line.startsWith('vm screen ')

/**
 * Returns a `vm screen` button for each of the first few VMs. Containers have no screen, so they are skipped.
 *
 * @param guestsOnCard How many guests the chat message is about. If there are several, each button names its VM.
 */
export function listScreenCommands(
  guests: readonly Pick<AffectedGuest, 'guest' | 'name'>[],
  language: Language,
  guestsOnCard = guests.length,
): { line: string; label: string }[] {
  const { screen, screenOf } = texts[language]
  const vms = guests.filter(({ guest }) => guest.startsWith('vm:'))
  return vms.slice(0, maxScreens).map((vm) => ({
    line: `vm screen ${vmidOfSid(vm.guest)}`,
    label: guestsOnCard === 1 ? screen : interpolate(screenOf, { guest: getGuestName(vm) }),
  }))
}
