/** The texts, phrases and examples of `access realm list`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the authentication realms',
    act: 'List realms',
    aliases: [],
    args: {},
    strings: {
      title: 'Realms: {count}',
      realm: 'Realm',
      server: 'Server',
      way: 'Connection',
      users: 'Users',
      comment: 'Comment',
      standard: '{realm} (default)',
      open: '{way}: passwords are not encrypted',
      unverified: '{way}, certificate not verified',
    },
  },
  es: {
    summary: 'Listar los dominios de autenticación',
    act: 'Ver los dominios',
    aliases: ['listar'],
    args: {},
    strings: {
      title: 'Dominios de autenticación: {count}',
      realm: 'Dominio',
      server: 'Servidor',
      way: 'Conexión',
      users: 'Usuarios',
      comment: 'Comentario',
      standard: '{realm} (por defecto)',
      open: '{way}: las contraseñas van sin cifrar',
      unverified: '{way}, certificado sin verificar',
    },
  },
})

export const phrases: Phrases = {
  en: ['realms', 'ldap'],
  es: ['dominios de autenticación'],
}

export const examples: Example[] = [{ input: 'access realm list', answers: true }]
