/** Delivers the bot's cards to the web chat, by writing them to the channel's message log. */
import type { Message } from '../../core/message.ts'
import type { ShownCard } from '../cards.ts'

/**
 * Creates the web chat's sender. It uses the card's key as the message ID, so posting and editing are the same
 * operation, and sending a card twice doesn't create a duplicate.
 */
export function webSender(channels: {
  write(
    channel: string,
    entry: { id: string; author: string; threadId?: string; onlyTo?: string; message: Message },
  ): Promise<void>
}) {
  const writeCard = async ({ key, target, thread, onlyTo, message }: ShownCard) => {
    const threadField = thread === undefined ? {} : { threadId: thread }
    const recipientField = onlyTo === undefined ? {} : { onlyTo }
    await channels.write(target.slice('web:'.length), {
      id: key,
      author: 'quorum',
      ...threadField,
      ...recipientField,
      message,
    })
    return key
  }
  return { platform: 'web', post: (card: ShownCard) => writeCard(card), edit: (card: ShownCard) => writeCard(card) }
}
