/**
 * The user-facing errors of the `page` command, which sends a colleague an urgent notification, and of its buttons.
 * Each has a message (`says`) and a `hint`, which is either advice or a command to try.
 */
import { createErrorFactory } from '../../../../core/errors.ts'
import { defineTexts } from '../../../../core/language.ts'

export const pageErrors = defineTexts({
  en: {
    'unknown-person': { says: 'Nobody in the team is named {given}, so nobody was paged.', hint: 'page' },
    'unknown-person-near': {
      says: 'Nobody in the team is named {given}, so nobody was paged. Similar names: {names}.',
      hint: 'page',
    },
    'has-no-role': { says: '{person} is not in the team, and so cannot be paged.', hint: 'page' },
    'is-a-group': { says: '{given} is a group, and a page goes to one person.', hint: 'page' },
    'ambiguous-person': {
      says: 'Several accounts are named {given}: {accounts}.',
      hint: 'Write one of these accounts in place of the name.',
    },
    'nobody-on-call': {
      says: 'Nobody is on call: there is no rotation, or nobody can act on this cluster.',
      hint: 'Page somebody by name. `page` shows whom you can page.',
    },
    'cannot-be-paged': {
      says: '{person} has no account in a connected chat, and no ntfy or Pushover contact.',
      hint: 'Call {person} by phone. An admin adds contacts under people in quorum.yaml.',
    },
    'just-paged': {
      says: 'You sent {person} this same page less than a minute ago, so it was not sent again.',
      hint: 'Its card shows when it is acknowledged.',
    },
    'paged-too-often': {
      says: '{person} was paged {count} times in {minutes} minutes, which is the limit. The next page is possible in {wait}.',
      hint: 'Call by phone, or see who else is on call with `oncall who`.',
    },
    'not-your-page': {
      says: 'Only {person} can acknowledge this page.',
      hint: 'Wait for the answer, or call by phone.',
    },
    'cannot-take-over': {
      says: '{person} has no chat account with the role operator in {cluster}, and so cannot take the incident over.',
      hint: 'Choose another colleague. `oncall who` shows who can take it.',
    },
    'cannot-act': {
      says: '{person} cannot acknowledge the incidents of {cluster}, and so was not paged about this one.',
      hint: 'oncall who',
    },
    'handover-to-self': {
      says: 'You cannot hand an incident to yourself.',
      hint: 'Choose a colleague. `oncall who` shows who can take it.',
    },
    'nothing-to-hand-over': {
      says: 'No incident is open, so there is nothing to hand over.',
      hint: 'To pass on the shift, see `oncall who`.',
    },
    'no-colleagues': { says: 'Your practice cluster has no colleagues to page.', hint: 'status' },
  },
  es: {
    'unknown-person': 'Nadie del equipo se llama {given}, así que no se avisó a nadie.',
    'unknown-person-near':
      'Nadie del equipo se llama {given}, así que no se avisó a nadie. Nombres parecidos: {names}.',
    'has-no-role': '{person} no está en el equipo, así que no se le puede avisar.',
    'is-a-group': '{given} es un grupo, y un aviso es para una sola persona.',
    'ambiguous-person': {
      says: 'Varias cuentas se llaman {given}: {accounts}.',
      hint: 'Escribe una de estas cuentas en lugar del nombre.',
    },
    'nobody-on-call': {
      says: 'Nadie está de guardia: no hay rotación, o nadie puede actuar en este clúster.',
      hint: 'Avisa a alguien por su nombre. `page` muestra a quién puedes avisar.',
    },
    'cannot-be-paged': {
      says: '{person} no tiene cuenta en un chat conectado, ni contacto de ntfy o Pushover.',
      hint: 'Llama a {person} por teléfono. Un administrador agrega contactos bajo people en quorum.yaml.',
    },
    'just-paged': {
      says: 'Le enviaste a {person} este mismo aviso hace menos de un minuto, así que no se repitió.',
      hint: 'Su tarjeta muestra cuándo lo reconoce.',
    },
    'paged-too-often': {
      says: '{person} recibió {count} avisos en {minutes} minutos, que es el límite. Podrás enviar otro en {wait}.',
      hint: 'Llama por teléfono, o mira quién más está de guardia con `oncall who`.',
    },
    'not-your-page': {
      says: 'Solo {person} puede reconocer este aviso.',
      hint: 'Espera su respuesta, o llama por teléfono.',
    },
    'cannot-take-over': {
      says: '{person} no tiene una cuenta de chat con el rol operator en {cluster}, así que no puede asumir el incidente.',
      hint: 'Elige a otra persona. `oncall who` muestra quién puede asumirlo.',
    },
    'handover-to-self': {
      says: 'No puedes traspasarte un incidente.',
      hint: 'Elige a un colega. `oncall who` muestra quién puede asumirlo.',
    },
    'cannot-act': '{person} no puede reconocer los incidentes de {cluster}, así que no se le avisó de este.',
    'nothing-to-hand-over': {
      says: 'No hay incidentes abiertos, así que no hay nada que traspasar.',
      hint: 'Para pasar el turno, mira `oncall who`.',
    },
    'no-colleagues': 'Tu clúster de práctica no tiene colegas a quienes avisar.',
  },
})

export const pageError = createErrorFactory(pageErrors.en)
