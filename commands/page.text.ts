/** The texts, phrases and examples of `page`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'
import { pageErrors } from '../src/features/incidents/oncall/pages/page-errors.ts'

export const text = defineTexts({
  en: {
    summary: 'Wake a colleague by direct message and push notification, also in quiet hours',
    act: 'Page [a colleague]',
    aliases: [],
    args: {
      person: 'A name, a mention, or oncall for the person on call',
      text: 'Why you need them, in at most 300 characters',
      incident: 'Id. Default: the incident in whose thread you write',
      handover: 'Ask them to take the incident over. It stays yours until they accept',
    },
    strings: {
      title: 'Page {person}',
      reason: 'Reason',
      whom: 'Whom do you want to page?',
      oncall: '{person} is on call.',
      noOncall: 'Nobody is on call.',
      how: 'To page somebody and say why, write `page NAME` and the reason.',
      handOver: 'Hand over to {person}',
      incident: 'Incident',
      whichIncident: 'Which incident do you want to hand over?',
      toWhom: 'Who should take over?',
      howHandover: 'They are paged, and the incident stays yours until they accept.',
      noOperators: 'Quorum knows no other operator by name. To name one, write `page NAME handover:true`.',
    },
    errors: pageErrors.en,
  },
  es: {
    summary: 'Despertar a un colega con un mensaje directo y una notificación push, aun en horas de silencio',
    act: 'Avisar a [un colega]',
    aliases: ['avisar'],
    args: {
      person: 'Un nombre, una mención, o guardia para quien está de guardia',
      text: 'Para qué lo necesitas, en 300 caracteres como máximo',
      incident: 'Id. Por defecto: el incidente en cuyo hilo escribes',
      handover: 'Pedirle que asuma el incidente. Sigue a tu cargo hasta que acepte',
    },
    strings: {
      title: 'Avisar a {person}',
      reason: 'Motivo',
      whom: '¿A quién quieres avisar?',
      oncall: '{person} está de guardia.',
      noOncall: 'Nadie está de guardia.',
      how: 'Para avisar a alguien y decirle por qué, escribe `page NAME` y el motivo.',
      handOver: 'Traspasar a {person}',
      incident: 'Incidente',
      whichIncident: '¿Qué incidente quieres traspasar?',
      toWhom: '¿Quién debe asumir el incidente?',
      howHandover: 'Recibirá un aviso, y el incidente sigue a tu cargo hasta que acepte.',
      noOperators: 'Quorum no conoce por nombre a otro operador. Para indicar uno, escribe `page NAME handover:true`.',
    },
    errors: pageErrors.es,
  },
})

/**
 * Builds the free-text phrases for a handover, such as "hand over to ana", paired with the arguments they produce. The
 * parser treats "admin" and "operator" as roles and never as names, so each needs its own phrase.
 */
const listHandoverPhrases = (beginning: string): [string, string][] => [
  [`${beginning} {colleague} (|{text})`, 'person:{colleague} text:{text} handover:true'],
  [`${beginning} admin (|{text})`, 'person:admin text:{text} handover:true'],
  [`${beginning} operator (|{text})`, 'person:operator text:{text} handover:true'],
]

export const phrases: Phrases = {
  en: [
    ['(notify|call|wake up|escalate to) {person}', 'person:{person}'],
    ['wake {colleague} up (|{text})', 'person:{colleague} text:{text}'],
    ['(ping|alert|I need|send an alert to) {colleague}', 'person:{colleague}'],
    ['(ping|alert) {colleague} {text}', 'person:{colleague} text:{text}'],
    ['get {person} out of bed', 'person:{person}'],
    ['(notify|alert) {colleague} that {text}', 'person:{colleague} text:{text}'],
    ['(notify|wake up|escalate to) the on call', 'person:oncall'],
    '(notify|wake up) (somebody|someone|a colleague)',
    ...listHandoverPhrases('(hand|pass) (|the incident) (|over|off) to'),
    ...listHandoverPhrases('(give|assign|transfer|reassign|delegate) the incident to'),
    ...listHandoverPhrases('(handover|handoff) to'),
    ['(hand over|hand off|reassign|delegate) the incident', 'handover:true'],
  ],
  es: [
    ['(avísale a|avisa a|despierta a|llama a|notifica a|escalar a) {person}', 'person:{person}'],
    ['(avísale a|avisa a) {person} que {text}', 'person:{person} text:{text}'],
    ['(avisa a|despierta a|notifica a) la guardia', 'person:oncall'],
    '(avisa a|despierta a) (alguien|un colega)',
    ...listHandoverPhrases('(pásale|pásaselo|entrégale|déjale) a'),
    ...listHandoverPhrases('(pásale|traspasa|entrégale|delega|asigna|transfiere) el incidente a'),
    ['(traspasa|delega) el incidente', 'handover:true'],
  ],
}

export const examples: Example[] = [
  { input: 'page ana the storage is full and I need help', answers: true },
  { input: 'page oncall incident:i-4f2a9c', answers: true },
  { input: 'page ana handover:true incident:i-4f2a9c', answers: true },
  { input: 'page', answers: true },
  { input: 'page anna', refuses: 'unknown-person-near' },
]
