/**
 * Texts and card fields that the `access` commands share. They describe a Proxmox permission change by its effect: the
 * roles on a path before and after, where each role comes from, and the privileges that are gained or lost.
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Difference, EntryChange, HeldRole } from './granting.ts'
import type { GroupMembers } from './realm-members.ts'

/** Help texts for the arguments that several `access` commands have in common. */
export const accessArgs = {
  en: {
    who: 'User (ana@pve), group or token (ana@pve!x)',
    path: '/, /pool/NAME, /vms/100, /nodes/NAME, /storage/NAME',
    ours: "Yes: confirm a change of Quorum's own permissions",
  },
  es: {
    who: 'Usuario (ana@pve), grupo o token (ana@pve!x)',
    path: '/, /pool/NOMBRE, /vms/100, /nodes/NOMBRE, /storage/NOMBRE',
    ours: 'Sí: confirma un cambio de los permisos del propio Quorum',
  },
} as const

const en = {
  who: 'Who',
  members: 'Members',
  path: 'Path',
  below: '{path} and everything below it',
  roles: 'Roles on this path',
  gains: 'Gains',
  loses: 'Loses',
  own: '{role} (from {from})',
  throughGroup: '{role} (from {from}, through group {group})',
  none: 'none',
  noToken: 'No worker has reported a token for access management (tokens.access) recently.',
} as const

const texts = defineTexts({
  en,
  es: {
    who: 'Quién',
    members: 'Miembros',
    path: 'Ruta',
    below: '{path} y todo lo que está debajo',
    roles: 'Roles en esta ruta',
    gains: 'Gana',
    loses: 'Pierde',
    own: '{role} (de {from})',
    throughGroup: '{role} (de {from}, por el grupo {group})',
    none: 'ninguno',
    noToken:
      'Ningún worker ha informado en los últimos minutos que tiene un token para administrar accesos (tokens.access).',
  },
})

/**
 * Formats roles, for example as `PVEVMUser (from /pool/web), PVEAuditor (from /, through group staff)`.
 * @param path A role that is granted directly on this path is shown without its origin.
 */
export function describeRoles(roles: readonly HeldRole[], language: Language, path?: string): string {
  const strings = texts[language]
  const describe = ({ role, from, group }: HeldRole) => {
    if (group !== undefined) return interpolate(strings.throughGroup, { role, from, group })
    return from === path ? role : interpolate(strings.own, { role, from })
  }
  return roles.map(describe).join(', ') || strings.none
}

/** Builds the card fields that show whom a permission change affects, and what they gain or lose. */
export function changeFields(
  { type, who, path, propagate, remove }: EntryChange,
  { before, after, gains, loses }: Difference,
  groups: readonly GroupMembers[],
  language: Language,
): Field[] {
  const strings = texts[language]
  const fields: Field[] = [
    { name: strings.who, value: who },
    { name: strings.path, value: propagate && !remove ? interpolate(strings.below, { path }) : path },
    { name: strings.roles, value: `${describeRoles(before, language)} → ${describeRoles(after, language)}` },
  ]

  if (type === 'group') {
    const members = groups.find(({ group }) => group === who)?.members ?? []
    fields.push({ name: strings.members, value: joinFirstNames(members.toSorted(), language) || strings.none })
  }
  if (gains.length > 0) fields.push({ name: strings.gains, value: gains.join(', ') })
  if (loses.length > 0) fields.push({ name: strings.loses, value: loses.join(', ') })
  return fields
}

/** Returns a warning if no worker has a token for access management, since the job would then fail. */
export const tokenWarnings = (token: string | undefined, language: Language): string[] =>
  token === undefined ? [texts[language].noToken] : []
