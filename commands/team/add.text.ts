/** The texts, phrases and examples of `team add`. */
import { memberErrors, nameErrors } from '../../src/cluster/access/team-errors.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Give a colleague a role, or change it',
    act: 'Give [a colleague] a role',
    aliases: [],
    args: {
      person: 'A mention, a name, or an identity such as web:luis',
      role: 'Above viewer it needs an approval. Default: viewer for somebody new',
      name: 'Name on cards. With the name of a team member, this becomes their second account',
    },
    strings: {
      giveRole: 'Give {name} the role {role}',
      addAccount: 'Add the account {account} to {name}',
      giveName: 'Name the account {account} {name}',
      hasRole: '{name} now has the role {role}',
      hasAccount: '{account} now belongs to {name}',
      unchanged: '{name} already has the role {role}',
      unchangedLimited: '{name} already has a limited role in quorum.yaml',
      accounts: 'Accounts',
      roleBefore: 'Role until now',
      approver: '{name} can change things on every cluster and approve the requests of others.',
      sharesRole: 'Anybody who uses {account} acts as {name}, with the same role.',
      signIn: 'For a link to the web chat, run this where Quorum runs: `quorum web-login {login}`',
    },
    errors: { ...memberErrors.en, ...nameErrors.en },
  },
  es: {
    summary: 'Dar un rol a una persona, o cambiarlo',
    act: 'Dar un rol a [un colega]',
    aliases: ['agregar', 'añadir'],
    args: {
      person: 'Una mención, un nombre o una identidad como web:luis',
      role: 'Por encima de viewer necesita aprobación. Por defecto: viewer para alguien nuevo',
      name: 'Nombre en las tarjetas. Con el de alguien del equipo, esta será su segunda cuenta',
    },
    strings: {
      giveRole: 'Dar a {name} el rol {role}',
      addAccount: 'Agregar la cuenta {account} a {name}',
      giveName: 'Poner el nombre {name} a la cuenta {account}',
      hasRole: '{name} ahora tiene el rol {role}',
      hasAccount: '{account} ahora es de {name}',
      unchanged: '{name} ya tiene el rol {role}',
      unchangedLimited: '{name} ya tiene un rol limitado en quorum.yaml',
      accounts: 'Cuentas',
      roleBefore: 'Rol hasta ahora',
      approver: '{name} podrá hacer cambios en todos los clústeres y aprobar solicitudes de otras personas.',
      sharesRole: 'Quien use {account} actúa como {name}, con el mismo rol.',
      signIn: 'Para obtener un enlace al chat web, ejecuta esto donde corre Quorum: `quorum web-login {login}`',
    },
    errors: { ...memberErrors.es, ...nameErrors.es },
  },
})

export const phrases: Phrases = {
  en: [
    ['(add|invite) {person} to the team', 'person:{person}'],
    '(add|invite) a (|new) colleague',
    '(give|add) (|a colleague) (access|permissions)',
    ['give {person} (access|permissions)', 'person:{person}'],
    ['(make|add|give) {person} (admin|administrator)', 'person:{person} role:admin'],
    ['(make|add|give) {person} operator', 'person:{person} role:operator'],
    ['(make|add|give) {person} (viewer|read only)', 'person:{person} role:viewer'],
  ],
  es: [
    ['agregar a {person} al equipo', 'person:{person}'],
    'dar permisos a un compañero',
    ['(hacer|agregar) a {person} administrador', 'person:{person} role:admin'],
    ['(hacer|agregar) a {person} operador', 'person:{person} role:operator'],
  ],
}

export const examples: Example[] = [
  { input: 'team add web:rosa', answers: true },
  { input: 'team add web:marta operator', answers: true },
  { input: 'team add web:admin viewer', refuses: 'granted-in-file' },
]
