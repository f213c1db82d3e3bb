/**
 * Describes a role request, in which a user asks those who have a role to run a command (see ask-for-role.ts).
 *
 * The request is stored on its card in the channel. That card, the asker's reply, the page and the note in the
 * incident's thread are all built from it here, so they say the same.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { type Action, type Message, runAction, type State } from '../../core/message.ts'
import type { Identity, Role } from '../../core/roles.ts'

export interface RoleRequest {
  /** The key of the request's card in the channel. */
  card: string
  line: string
  role: Role
  asker: Identity
  askerName: string
  /** The names of those who were asked, joined for display. */
  who: string
  askedAtMs: number
  /** The keys of the cards that answered the asker. */
  replies: string[]
  /** The incident that the request is about, if it paged somebody or came from the incident's thread. */
  incident?: string | undefined
  /** The ID of the page that the request sent. */
  page?: string | undefined
  /** Who runs the command, and the key of their order's card. */
  taker?: { name: string; card: string }
  end?: RoleRequestEnd
}

/** How a request ended. The first five are results of the taker's order, and the others mean that nobody took it. */
export type RoleRequestEnd = 'ok' | 'warning' | 'answered' | 'failed' | 'cancelled' | 'expired' | 'resolved' | 'removed'

declare module '../../core/cards/outbox.ts' {
  interface Card {
    /** Set on the card of a role request, and on the page that carries its button. */
    roleRequest?: RoleRequest | undefined
  }
}

/** How long a request waits for somebody to take it. */
export const roleRequestLifetimeMs = 3600_000

/** The action ID of the "Run this command" button. */
export const takeAction = runAction('ask take')

const texts = defineTexts({
  en: {
    open: '{asker} asks {who} to run a command',
    openText: 'It runs in your name, and a risky change asks you first. Expires in 1 h.',
    toYou: '{asker} asks you to run a command',
    run: 'Run this command',
    taken: '{who} has taken the request of {asker}',
    askAgain: 'If it is still needed, ask again.',
    ends: {
      ok: 'Done: {who} ran the command for {asker}',
      warning: 'Done, with warnings: {who} ran the command for {asker}',
      answered: '{who} ran the command for {asker}',
      failed: 'Failed: the command that {who} ran for {asker}',
      cancelled: 'Not done: {who} took the request of {asker}, but it was cancelled or expired',
      expired: 'Request expired: nobody ran the command for {asker}',
      resolved: 'Request of {asker} ended: the incident is resolved',
      removed: 'Request ended: {asker} was removed from the team',
    },
  },
  es: {
    open: '{asker} pide a {who} que ejecute un comando',
    openText: 'Se ejecuta a tu nombre, y un cambio riesgoso te pregunta antes. Vence en 1 h.',
    toYou: '{asker} te pide que ejecutes un comando',
    run: 'Ejecutar este comando',
    taken: '{who} tomó la solicitud de {asker}',
    askAgain: 'Si todavía hace falta, pídelo otra vez.',
    ends: {
      ok: 'Hecho: {who} ejecutó el comando para {asker}',
      warning: 'Hecho, con advertencias: {who} ejecutó el comando para {asker}',
      answered: '{who} ejecutó el comando para {asker}',
      failed: 'Falló el comando que {who} ejecutó para {asker}',
      cancelled: 'No se hizo: {who} tomó la solicitud de {asker}, pero se canceló o venció',
      expired: 'La solicitud venció: nadie ejecutó el comando para {asker}',
      resolved: 'La solicitud de {asker} terminó: el incidente está resuelto',
      removed: 'Solicitud terminada: se quitó a {asker} del equipo',
    },
  },
})

const endStates: Record<RoleRequestEnd, State> = {
  ok: 'ok',
  warning: 'warning',
  answered: 'info',
  failed: 'failed',
  cancelled: 'warning',
  expired: 'warning',
  resolved: 'info',
  removed: 'warning',
}

/** Returns whether the request still waits for somebody to take it. */
export const awaitsTaker = ({ taker, end }: RoleRequest): boolean => taker === undefined && end === undefined

/** Builds the request's card. It doesn't repeat the result of the command, which may be private to the taker. */
export function describeRoleRequest(request: RoleRequest, language: Language): Message {
  const { line, role, askerName: asker, taker, end } = request
  const labels = texts[language]
  const values = { asker, who: taker?.name ?? request.who }

  if (end) {
    const ending: Message = { title: interpolate(labels.ends[end], values), state: endStates[end], quote: line }
    if (end === 'cancelled' || end === 'expired') ending.text = labels.askAgain
    return ending
  }
  if (taker) return { title: interpolate(labels.taken, values), state: 'info', quote: line }

  const run: Action = { id: takeAction, label: labels.run, line, style: 'primary', offeredTo: { role } }
  const title = interpolate(labels.open, values)
  return { title, state: 'waiting', text: labels.openText, quote: line, actions: [run] }
}

/** Like `describeRoleRequest`, but addresses the person who was paged. */
export function describePagedRequest(request: RoleRequest, language: Language): Message {
  const message = describeRoleRequest(request, language)
  if (!awaitsTaker(request)) return message
  return { ...message, title: interpolate(texts[language].toYou, { asker: request.askerName }) }
}
