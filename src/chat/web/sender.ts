/** Delivers the bot's cards to the web chat, by writing each to a log of messages together with its audience. */
import { isAnswer } from '../../core/cards/card-keys.ts'
import { webRecipientOf } from '../../core/direct-messages.ts'
import type { MessageEntry, Target } from '../../core/message.ts'
import { any } from '../../core/roles.ts'
import type { ShownCard } from '../cards.ts'
import { directLogOf, type ReaderPorts } from './readers.ts'
import { type SessionPorts, withoutWeb } from './session.ts'

/**
 * Returns the name of the log for a target. Without sign-in nothing is private, so direct messages appear in the
 * channel that has the recipient's name.
 */
export function logOfTarget(target: Target, signIn: SessionPorts['signIn']): string {
  return withoutWeb(signIn === 'none' ? (webRecipientOf(target) ?? target) : target)
}

/**
 * Creates the web chat's sender. It uses the card's key as the message ID, so posting and editing are the same
 * operation, and sending a card twice doesn't create a duplicate.
 */
export function webSender(channels: { write(log: string, entry: MessageEntry): Promise<void> }, ports: ReaderPorts) {
  const writeCard = async (card: ShownCard): Promise<string> => {
    const log = logOfTarget(card.target, ports.signIn)
    const entry = toEntry(card)

    // An outsider reads our replies in their own log. The channel only gets what isn't private, such as a job's card.
    const outsider = await findOutsider(card, log, ports)
    if (outsider !== undefined) await channels.write(directLogOf(outsider), { ...entry, typedIn: log })
    if (outsider === undefined || entry.onlyTo === undefined) await channels.write(log, entry)
    return card.key
  }
  return { platform: 'web', post: (card: ShownCard) => writeCard(card), edit: (card: ShownCard) => writeCard(card) }
}

function toEntry({ key, target, thread, onlyTo, audience, cluster, message }: ShownCard): MessageEntry {
  const inThread = thread === undefined ? {} : { threadId: thread }
  const entry: MessageEntry = { id: key, author: 'quorum', ...inThread, audience: audience ?? { cluster }, message }

  const onlyReader = webRecipientOf(target) ?? onlyTo
  if (onlyReader !== undefined) entry.onlyTo = onlyReader
  return entry
}

/** Returns the user whom the card answers, if they can't open its channel. */
async function findOutsider(card: ShownCard, channel: string, ports: ReaderPorts): Promise<string | undefined> {
  const { target, onlyTo, audience } = card
  const asker = onlyTo ?? (isAnswer(card) ? audience?.asker : undefined)
  if (ports.signIn === 'none' || asker === undefined) return undefined
  if ((await ports.standingIn(asker, channel)) !== 'outsider') return undefined
  if (onlyTo !== undefined) return asker

  // An outsider can order a job in another cluster than the channel's. They follow it only while they have that role.
  const scope = { channel: target, cluster: audience?.cluster ?? any, pools: any } as const
  return (await ports.access.may(asker, 'viewer', scope)) ? asker : undefined
}
