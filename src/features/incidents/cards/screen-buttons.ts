/** The buttons that show the screens of VMs. A screen often tells at once why a VM with a process does not work. */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { AffectedGuest } from '../incidents.ts'
import { getGuestName } from './guest-sentences.ts'

const texts = defineTexts({
  en: { screen: 'Screen', screenOf: 'Screen of {guest}' },
  es: { screen: 'Pantalla', screenOf: 'Pantalla de {guest}' },
})

const maxScreens = 3

/**
 * Containers have no screen, and are left out.
 * @param guestsOnCard with several, each button names its VM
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
