import type { Message } from '../../core/message.ts'
import type { ShownCard } from '../cards.ts'

/** Shows cards in the web chat. The key of a card is the id of its message, so that showing it twice changes nothing. */
export function webSender(channels: {
  write(
    channel: string,
    entry: { id: string; author: string; threadId?: string; onlyTo?: string; message: Message },
  ): Promise<void>
}) {
  const show = async ({ key, target, thread, onlyTo, message }: ShownCard) => {
    const place = thread === undefined ? {} : { threadId: thread }
    const reader = onlyTo === undefined ? {} : { onlyTo }
    await channels.write(target.slice('web:'.length), { id: key, author: 'quorum', ...place, ...reader, message })
    return key
  }
  return { platform: 'web', post: (card: ShownCard) => show(card), edit: (card: ShownCard) => show(card) }
}
