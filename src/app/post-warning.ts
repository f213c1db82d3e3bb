/** Posts a warning about Quorum itself, such as lost data in Redis, to the chat channels. */
import { CardStage } from '../core/cards/outbox.ts'
import type { Language } from '../core/language.ts'
import type { Runtime } from './runtime.ts'

const labChannels = [{ post: ['web:general'], language: 'en' }] as const

/**
 * Posts to every configured channel in that channel's language. A lab without channels uses its web chat.
 * @param key identifies the warning, so that posting it again doesn't create a second message
 */
export async function postWarning(
  { config, outbox, labTime }: Runtime,
  key: string,
  getText: (language: Language) => { title: string; text: string },
): Promise<void> {
  const channels = config.channels.length === 0 && labTime ? labChannels : config.channels
  for (const { post, language } of channels) {
    const message = { ...getText(language ?? 'en'), state: 'warning' as const }
    for (const target of post) await outbox.put({ key: `${key}-${target}`, target, message, stage: CardStage.final })
  }
}
