/** The texts, phrases and examples of `access list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List who has which role on which path',
    act: 'List permissions',
    aliases: [],
    args: { who: 'User, group or token', path: 'Only this path' },
    strings: {
      title: 'Permissions: {count}',
      titleOf: 'Permissions of {who}: {count}',
      none: 'No entries. The token `read` may lack the privilege to see them.',
      noneOf: '{who} has no entry.',
      path: 'Path',
      who: 'Who',
      below: 'Below it too',
      ours: '{who} (Quorum itself)',
      more: '{count} more. To see those of one person: access list NAME',
      holds: 'Roles on {path}',
    },
  },
  es: {
    summary: 'Listar quién tiene qué rol en qué ruta',
    act: 'Ver los permisos',
    aliases: ['listar'],
    args: { who: 'Usuario, grupo o token', path: 'Solo esta ruta' },
    strings: {
      title: 'Permisos: {count}',
      titleOf: 'Permisos de {who}: {count}',
      none: 'No hay entradas. Quizá al token `read` le falta el privilegio para verlas.',
      noneOf: '{who} no tiene ninguna entrada.',
      path: 'Ruta',
      who: 'Quién',
      below: 'También debajo',
      ours: '{who} (el propio Quorum)',
      more: '{count} más. Para ver las de una persona: access list NOMBRE',
      holds: 'Roles en {path}',
    },
  },
})

export const phrases: Phrases = {
  en: ['who has access', 'proxmox (permissions|users)', 'pveum', 'acl'],
  es: ['quién tiene acceso'],
}

export const examples: Example[] = [
  { input: 'access list', answers: true },
  { input: 'access list ana@pve path:/pool/web', answers: true },
  { input: 'access list nobody@pve', refuses: 'access-who' },
  { input: 'access list path:/nowhere', refuses: 'access-path' },
]
