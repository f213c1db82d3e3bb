/**
 * Chooses the buttons that a chat shows on a card: one of them is highlighted, and a known reader only gets those that
 * they can use. The web chat knows every reader who has signed in. Slack and Discord only know the reader of a private
 * card.
 *
 * Hiding a button is only a courtesy. Each click is checked against the user's role, whatever they were shown.
 */
import type { Card } from '../../core/cards/outbox.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import type { Action, Message, Target } from '../../core/message.ts'
import { any, type Identity, type RequiredRole, roleToRequest } from '../../core/roles.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { readArguments } from '../../syntax/parse.ts'

export type ButtonServices = Pick<DispatchServices, 'access' | 'catalogue' | 'channels'>

/** A user who reads a card, where they read it, and the cluster that the card is about. */
export interface CardReader {
  identity: Identity
  target: Target
  cluster: string | undefined
}

/** The role that a button needs, and where. */
interface Need {
  role: RequiredRole
  cluster: string | undefined
  /** Whether a role that is limited to pools will do. */
  acceptsPools: boolean
}

/**
 * Returns the message with at most one `primary` button: the first, or none if a button is styled `danger`. We keep
 * `danger` because Slack also asks before it sends such a click.
 */
export function withOneHighlight(message: Message): Message {
  const { actions } = message
  if (!actions) return message

  const highlighted = actions.find(({ style }) => style === 'danger') ?? actions.find(({ style }) => style)
  const toPlain = ({ style: _style, ...plain }: Action): Action => plain
  const isExtra = (action: Action): boolean => action.style === 'primary' && action !== highlighted
  return { ...message, actions: actions.map((action) => (isExtra(action) ? toPlain(action) : action)) }
}

/** Returns the only user who sees a card in Slack or Discord, or `undefined` if it is posted for a whole channel. */
export function findOnlyReader(card: Card, { access }: ButtonServices): CardReader | undefined {
  const { target, onlyTo, cluster, student } = card
  // A student has every role in their own simulated cluster, whatever their role in the team.
  if (student !== undefined) return undefined
  if (onlyTo !== undefined) return { identity: onlyTo, target, cluster }

  // The target of a direct message is the ID of an account.
  const isAccount = access.person(target) !== undefined || access.grants.some(({ who }) => who.includes(target))
  return isAccount ? { identity: target, target, cluster } : undefined
}

/** Returns the message without the buttons that are meant for others, or that need a role which the reader lacks. */
export async function withUsableButtons(
  message: Message,
  reader: CardReader,
  services: ButtonServices,
): Promise<Message> {
  const { actions } = message
  if (!actions?.length) return message

  const verdicts = await Promise.all(actions.map((action) => canUse(action, reader, services)))
  return { ...message, actions: actions.filter((_, index) => verdicts[index]) }
}

async function canUse(action: Action, reader: CardReader, services: ButtonServices): Promise<boolean> {
  const { access } = services
  const { user, except, below } = action.offeredTo ?? {}
  if (user !== undefined) return access.samePerson(user, reader.identity)
  if (except !== undefined && access.samePerson(except, reader.identity)) return false

  const need = findNeed(action, reader, services)
  if (below !== undefined && (await meets(reader, { ...need, role: below }, services))) return false
  return meets(reader, need, services)
}

function findNeed({ line, offeredTo }: Action, reader: CardReader, { catalogue }: ButtonServices): Need {
  const found = line === undefined ? undefined : tryReadLine(line, catalogue)
  if (!found) return { role: offeredTo?.role ?? 'anyone', cluster: reader.cluster, acceptsPools: true }

  const { command } = found.entry
  return {
    role: offeredTo?.role ?? roleToRequest(command),
    cluster: readArguments(found.rest, command).given.cluster ?? reader.cluster,
    acceptsPools: command.pools !== undefined,
  }
}

async function meets(reader: CardReader, need: Need, { access, channels }: ButtonServices): Promise<boolean> {
  const { role, cluster, acceptsPools } = need
  if (role === 'anyone') return true

  // The buttons of an alert in a direct message also accept a role in one of the cluster's channels.
  const places = [reader.target]
  if (cluster !== undefined && isDirectMessage(reader)) places.push(...channels.posts(cluster))

  // If the chat doesn't answer, go by the groups that were last read, so that an alert keeps its buttons.
  const lastKnown = access.forAlerts()
  const scope = { cluster: cluster ?? any, pools: acceptsPools ? any : undefined } as const
  const verdicts = await Promise.all(
    places.map((channel) => lastKnown.may(reader.identity, role, { ...scope, channel })),
  )
  return verdicts.includes(true)
}
