/** Error texts and error factories for the commands that manage the team and the on-call rotation. */
import { createErrorFactory } from '../../core/errors.ts'
import { defineTexts } from '../../core/language.ts'

const personEn = {
  'is-a-group': {
    says: '{given} is a group, and this command takes people. A group gets its role under `roles:` in quorum.yaml.',
    hint: 'team list',
  },
  'unknown-person': {
    says: 'Nobody named {given} was found in the team or in this chat.',
    hint: 'Mention the person, or write the identity that `whoami` shows them.',
  },
  'ambiguous-person': {
    says: 'Several accounts are named {given}: {accounts}.',
    hint: 'Write the identity that `whoami` shows the person.',
  },
} as const

/** Errors for the commands that call `findColleague`. */
export const personErrors = defineTexts({
  en: personEn,
  es: {
    'is-a-group':
      '{given} es un grupo, y este comando recibe personas. Un grupo obtiene su rol en `roles:` de quorum.yaml.',
    'unknown-person': {
      says: 'No se encontró a nadie con el nombre {given} en el equipo ni en este chat.',
      hint: 'Menciona a la persona, o escribe la identidad que le muestra `whoami`.',
    },
    'ambiguous-person': {
      says: 'Varias cuentas se llaman {given}: {accounts}.',
      hint: 'Escribe la identidad que `whoami` le muestra a la persona.',
    },
  },
})

const memberEn = {
  ...personEn,
  'granted-in-file': {
    says: '{name} has the role {role} from quorum.yaml, and the chat cannot remove or lower it.',
    hint: 'Change the entry with {who} under `roles:` in quorum.yaml, and restart Quorum.',
  },
  'last-admin': {
    says: '{name} is the last admin. Without one, nobody could manage the team.',
    hint: 'First make somebody else an admin: `team add NAME admin`',
  },
  'team-changed': { says: 'Somebody changed the team at the same moment, so nothing was done.', hint: 'team list' },
} as const

/** Errors for `team add` and `team remove`. */
export const memberErrors = defineTexts({
  en: memberEn,
  es: {
    ...personErrors.es,
    'granted-in-file': {
      says: '{name} tiene el rol {role} por quorum.yaml, y el chat no puede quitarlo ni bajarlo.',
      hint: 'Cambia la entrada con {who} en `roles:` de quorum.yaml y reinicia Quorum.',
    },
    'last-admin': {
      says: 'Solo {name} tiene el rol admin. Sin ese rol, nadie podría administrar el equipo.',
      hint: 'Primero dale ese rol a otra persona: `team add NOMBRE admin`',
    },
    'team-changed': 'Alguien cambió el equipo al mismo tiempo, así que no se hizo nada.',
  },
})

/** Errors about a person's name, which only `team add` sets. */
export const nameErrors = defineTexts({
  en: {
    'bad-name': {
      says: 'A name has only letters, digits, spaces, dots, apostrophes, hyphens and underscores.',
      hint: 'help team add',
    },
    'has-name': { says: '{account} already belongs to {name}.', hint: 'Leave out the name, or see `team list`.' },
    'name-taken': {
      says: 'The team already has somebody named {name}, and {account} is not one of their accounts.',
      hint: 'For the same person: `{add} name:{quoted}`. For somebody else: `{add} name:NAME`',
    },
  },
  es: {
    'bad-name': 'Un nombre solo lleva letras, dígitos, espacios, puntos, apóstrofos, guiones y guiones bajos.',
    'has-name': { says: '{account} ya es de {name}.', hint: 'Omite el nombre, o revisa `team list`.' },
    'name-taken': {
      says: 'En el equipo ya hay alguien con el nombre {name}, y {account} no es una de sus cuentas.',
      hint: 'Si es la misma persona: `{add} name:{quoted}`. Si es otra: `{add} name:NOMBRE`',
    },
  },
})

export const personError = createErrorFactory(personErrors.en)
export const memberError = createErrorFactory(memberErrors.en)
export const nameError = createErrorFactory(nameErrors.en)
