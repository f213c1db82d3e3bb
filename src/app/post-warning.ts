import { CardStage } from '../core/cards/outbox.ts'
import type { Language } from '../core/language.ts'
import type { Runtime } from './runtime.ts'

const labChannels = [{ post: ['web:general'], language: 'en' }] as const

/** Posts to all configured channels, each in its language. A lab without channels posts to its own chat. */
export async function postWarning(
  { config, outbox, labTime }: Runtime,
  key: string,
  textIn: (language: Language) => { title: string; text: string },
): Promise<void> {
  const channels = config.channels.length === 0 && labTime ? labChannels : config.channels
  for (const { post, language } of channels) {
    const message = { ...textIn(language ?? 'en'), state: 'warning' as const }
    for (const target of post) await outbox.put({ key: `${key}-${target}`, target, message, order: CardStage.final })
  }
}
