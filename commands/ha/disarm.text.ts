/** The texts, phrases and examples of `ha disarm`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Disarm HA until ha arm, so that work on the network does not reset nodes',
    act: 'Disarm HA',
    aliases: [],
    args: { mode: 'freeze: HA guests cannot be started or stopped; ignore: manage them by hand' },
    strings: {
      title: 'Disarm HA ({mode})',
      running: 'Disarming HA ({mode})',
      means: 'If a node fails meanwhile, its guests stay down until `ha arm`.',
      freeze: 'freeze: HA guests can be neither started nor stopped meanwhile.',
      ignore: 'ignore: HA guests can be started, stopped and migrated by hand meanwhile.',
      what: 'Affected guests',
    },
    errors: {
      'cannot-disarm': {
        says: 'HA cannot be disarmed in this version. It can from pve-ha-manager 5.1.3.',
        hint: 'ha set GUEST state:ignored   # for each guest',
      },
      'is-disarmed': { says: 'HA is already disarmed ({mode}).', hint: 'ha arm' },
    },
  },
  es: {
    summary: 'Desarmar HA hasta ha arm, para que un trabajo en la red no reinicie nodos',
    act: 'Desarmar HA',
    aliases: ['desactivar'],
    args: { mode: 'freeze: los guests con HA no se inician ni detienen; ignore: se administran a mano' },
    strings: {
      title: 'Desarmar HA ({mode})',
      running: 'Desarmando HA ({mode})',
      means: 'Si un nodo falla entretanto, sus guests no funcionan hasta `ha arm`.',
      freeze: 'freeze: entretanto los guests con HA no se pueden iniciar ni detener.',
      ignore: 'ignore: entretanto los guests con HA se pueden iniciar, detener y migrar a mano.',
      what: 'Guests afectados',
    },
    errors: {
      'cannot-disarm': {
        says: 'En esta versión HA no se puede desarmar. Se puede desde pve-ha-manager 5.1.3.',
        hint: 'ha set GUEST state:ignored   # para cada guest',
      },
      'is-disarmed': 'HA ya está desarmada ({mode}).',
    },
  },
})

export const phrases: Phrases = {
  en: ['(disarm|pause|turn off|stop) ha', 'disable fencing'],
  es: ['desactivar ha'],
}

export const examples: Example[] = [
  { input: 'ha disarm', plans: 'ha-arm' },
  { input: 'ha disarm mode:ignore', plans: 'ha-arm' },
]
