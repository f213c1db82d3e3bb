/** The texts, phrases and examples of `team list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show who has which role',
    act: 'Show the team',
    aliases: [],
    args: {},
    strings: {
      title: 'Team',
      howToAdd: 'To add a colleague or change a role: `team add NAME operator`',
      person: 'Person',
      accounts: 'Accounts',
      source: 'Set by',
      limited: '{role}, only in {places}',
      group: 'a group',
      noRole: 'none of their own',
    },
  },
  es: {
    summary: 'Mostrar quién tiene cada rol',
    act: 'Ver el equipo',
    aliases: ['listar', 'lista'],
    args: {},
    strings: {
      title: 'Equipo',
      howToAdd: 'Para agregar a alguien o cambiar un rol: `team add NOMBRE operator`',
      person: 'Persona',
      accounts: 'Cuentas',
      source: 'Definido por',
      limited: '{role}, solo en {places}',
      group: 'un grupo',
      noRole: 'ninguno propio',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(team|admins|operators|team roles)',
    'who (is on the team|is admin|can approve|has access to this bot|can use this bot)',
  ],
  es: ['quién está en el equipo', 'quiénes pueden usar el bot'],
}

export const examples: Example[] = [{ input: 'team list', answers: true }]
