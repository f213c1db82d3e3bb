/** The texts, phrases and examples of `whoami`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show your identity and role in this channel',
    act: 'Show my role',
    aliases: [],
    args: {},
    strings: {
      title: 'You are {identity}',
      titleKnown: 'You are {person} ({identity})',
      identity: 'Identity',
      person: 'Person',
      nobody: 'not listed under `people:` in quorum.yaml',
      noRole: 'none: you can use `help`, `whoami` and `language`',
      onlyInPools: 'only in some pools',
      inPools: 'Roles in pools',
      language: 'Language',
      languageValue: '{language}. To change it: `language es`',
      tz: 'Time zone',
      noCluster: 'none for this channel. Add `cluster:NAME` to a command ({clusters})',
      gives: 'To get a role',
      givesValue: 'Ask an admin: {admins}. They can type `team add {identity} ROLE`',
      givesNobody: 'Add this line under `roles:` in quorum.yaml: - { role: viewer, who: ["{identity}"] }',
    },
  },
  es: {
    summary: 'Mostrar tu identidad y tu rol en este canal',
    act: 'Ver mi rol',
    aliases: ['quiénsoy'],
    args: {},
    strings: {
      title: 'Eres {identity}',
      titleKnown: 'Eres {person} ({identity})',
      identity: 'Identidad',
      person: 'Persona',
      nobody: 'no está bajo `people:` en quorum.yaml',
      noRole: 'ninguno: puedes usar `help`, `whoami` y `language`',
      onlyInPools: 'solo en algunos pools',
      inPools: 'Roles en pools',
      language: 'Idioma',
      languageValue: '{language}. Para cambiarlo: `language en`',
      tz: 'Zona horaria',
      noCluster: 'ninguno para este canal. Agrega `cluster:NAME` a un comando ({clusters})',
      gives: 'Para obtener un rol',
      givesValue: 'Pídeselo a un administrador: {admins}. Puede escribir `team add {identity} ROL`',
      givesNobody: 'Agrega esta línea bajo `roles:` en quorum.yaml: - { role: viewer, who: ["{identity}"] }',
    },
  },
})

export const phrases: Phrases = {
  en: ['(who am I|permissions|what are my permissions|what role do I have|am I admin)'],
  es: ['(quién soy|qué rol tengo)'],
}

export const examples: Example[] = [{ input: 'whoami', answers: true }]
