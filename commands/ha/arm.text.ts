/** The texts, phrases and examples of `ha arm`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Arm HA again after ha disarm',
    act: 'Arm HA',
    aliases: [],
    args: {},
    strings: {
      title: 'Arm HA',
      running: 'Arming HA',
      returned: 'Out of HA since the shutdown',
      starts: '{count} guests: ignored → started',
      means: 'HA fences failed nodes and recovers their guests again, also those that failed while it was disarmed.',
    },
    errors: {
      'cannot-disarm': {
        says: 'HA is always armed in this version. It can be disarmed from pve-ha-manager 5.1.3.',
        hint: 'ha status',
      },
      'is-armed': { says: 'HA is already armed.', hint: 'ha status' },
    },
  },
  es: {
    summary: 'Volver a armar HA después de ha disarm',
    act: 'Armar HA',
    aliases: ['activar'],
    args: {},
    strings: {
      title: 'Armar HA',
      running: 'Armando HA',
      returned: 'Fuera de HA desde el apagado',
      starts: '{count} guests: ignored → started',
      means:
        'HA vuelve a aislar (fencing) los nodos que fallan y a recuperar sus guests, también los que fallaron mientras estaba desarmada.',
    },
    errors: {
      'cannot-disarm': 'En esta versión HA siempre está armada. Se puede desarmar desde pve-ha-manager 5.1.3.',
      'is-armed': 'HA ya está armada.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(arm|rearm|resume|turn on) ha'],
  es: ['activar ha'],
}

export const examples: Example[] = [{ input: 'ha arm', refuses: 'is-armed' }]
