/** The texts and examples of `page`. */

import type { Example } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'
import { pageErrors } from '../src/features/incidents/oncall/pages/page-errors.ts'

export const text = defineTexts({
  en: {
    summary: 'Wake a colleague by direct message and push notification, also in quiet hours',
    act: 'Page [a colleague]',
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

export const examples: Example[] = [
  { input: 'page ana the storage is full and I need help', answers: true },
  { input: 'page oncall incident:i-4f2a9c', answers: true },
  { input: 'page ana handover:true incident:i-4f2a9c', answers: true },
  { input: 'page', answers: true },
  { input: 'page anna', refuses: 'unknown-person-near' },
]
