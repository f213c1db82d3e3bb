/** The texts, phrases and examples of `cluster expect`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Restore quorum when most nodes stay dead: lower the expected votes',
    act: 'Restore quorum',
    aliases: [],
    args: {},
    strings: {
      title: 'Lower the expected votes from {expected} to {present}',
      remaining: 'Remaining nodes',
      how: 'How',
      howText: 'The API cannot do this. You get a line to run as root on {node}, and Quorum checks the result.',
      risk: 'Confirm only if you have seen that the power of {offline} is off. If only the network has failed, both sides get quorum (split brain): HA starts guests a second time, which destroys their data.',
      votesUnread: 'These numbers may be wrong, because the votes or the QDevice cannot be read: {reason}',
      qdevice: 'The QDevice is not connected. Try to bring it back first: its vote restores quorum without this risk.',
    },
    errors: {
      'has-quorum': { says: 'Cluster {cluster} has quorum, so its votes need no change.', hint: 'quorum' },
    },
  },
  es: {
    summary: 'Recuperar el quórum si la mayoría de los nodos no vuelve: bajar los votos esperados',
    act: 'Recuperar el quórum',
    aliases: ['votos'],
    args: {},
    strings: {
      title: 'Bajar los votos esperados de {expected} a {present}',
      remaining: 'Nodos que quedan',
      how: 'Cómo',
      howText:
        'La API no puede hacerlo. Recibes una línea para ejecutar como root en {node}, y Quorum revisa el resultado.',
      risk: 'Confirma solo si viste que no hay energía en {offline}. Si solo falla la red, ambos lados tendrán quórum (split brain): HA inicia los guests por segunda vez, lo que destruye sus datos.',
      votesUnread: 'Estos números pueden estar mal, porque no se pueden leer los votos o el QDevice: {reason}',
      qdevice: 'El QDevice no está conectado. Intenta recuperarlo primero: su voto devuelve el quórum sin este riesgo.',
    },
    errors: {
      'has-quorum': 'El clúster {cluster} tiene quórum, así que no hay que cambiar sus votos.',
    },
  },
})

export const phrases: Phrases = {
  en: ['pvecm expected', '(force|restore|fix|recover) quorum'],
  es: ['forzar el quórum'],
}

export const examples: Example[] = [{ input: 'cluster expect', refuses: 'has-quorum' }]
