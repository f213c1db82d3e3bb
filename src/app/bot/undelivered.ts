/**
 * Notifies other users when Slack or Discord rejects an alert.
 *
 * For example, if the bot was never invited to `#ops`, every alert for that channel is rejected, and its members take
 * the silence for good news. So we send admins a direct message that explains the fix, and post a warning in the other
 * channels.
 */

import { isAnswer } from '../../core/cards/card-keys.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Message, Target } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { platformOf } from '../../engine/messaging/card-store.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import { describeChannels } from '../channels.ts'
import type { Runtime } from '../runtime.ts'

const keyPrefix = 'undelivered-'

const en = {
  title: 'Messages to {target} are not delivered',
  forwarded: 'Not delivered to {target}: {title}',
  reason: 'Reason',
  slack:
    'Type `/invite @Quorum` in that channel. If it is archived or its id is wrong, correct `channels` in quorum.yaml.',
  discord:
    'Allow Quorum View Channel and Send Messages in that channel. If it is a forum or its id is wrong, correct `channels` in quorum.yaml.',
  person:
    'This person misses their alerts. They must allow direct messages from Quorum; also check their id in quorum.yaml.',
} as const

const strings = defineTexts({
  en,
  es: {
    title: 'Los mensajes para {target} no se entregan',
    forwarded: 'No se entregó a {target}: {title}',
    reason: 'Motivo',
    slack:
      'Escribe `/invite @Quorum` en ese canal. Si está archivado o su id es incorrecto, corrige `channels` en quorum.yaml.',
    discord:
      'Dale a Quorum los permisos Ver canal y Enviar mensajes en ese canal. Si es un foro o su id es incorrecto, corrige `channels` en quorum.yaml.',
    person:
      'Esta persona no recibe sus alertas. Debe permitir los mensajes directos de Quorum; revisa también su id en quorum.yaml.',
  },
})

/** Adds a hook to a sender that reports alerts which their channel or recipient rejected. */
export const withUndeliveredReports = (sender: ChatSender, runtime: Runtime): ChatSender =>
  Object.assign(sender, { onRefused: (card: Card, reason: string) => reportUndelivered(card, reason, runtime) })

/**
 * Reports a rejected alert. Admins get the title of each alert. Other channels get one warning a day, without the title
 * because they have different readers.
 */
async function reportUndelivered(card: Card, reason: string, runtime: Runtime): Promise<void> {
  // Only report alerts. Skip replies to a user, messages in threads, and these warnings themselves.
  const isAlert = !isAnswer(card) && !card.thread && !card.onlyTo && !card.origin && !card.key.startsWith(keyPrefix)
  if (!isAlert || card.student) return

  const { config, access, outbox, recordCrypto, log } = runtime
  const { taken, languageOf } = describeChannels(config)
  log.error({ target: card.target, reason }, 'an alert was not delivered')

  const values = { target: access.nameOf(card.target), title: card.message.title }
  // Choose the text that explains the fix: one for a user's direct messages, or one for the platform's channels.
  const remedy = access.person(card.target) ? 'person' : (platformOf(card.target) as 'slack' | 'discord')
  // Warnings with the same `cause` and `target` get the same key, so they share one chat message.
  const warn = async (
    target: Target,
    language: Language,
    title: 'title' | 'forwarded',
    cause: string,
  ): Promise<void> => {
    const texts = strings[language]
    const message: Message = {
      title: interpolate(texts[title], values),
      state: 'warning',
      text: texts[remedy],
      fields: [{ name: texts.reason, value: reason }],
    }
    await outbox.put({
      key: keyPrefix + recordCrypto.name([cause, target]),
      target,
      language,
      message,
      stage: CardStage.final,
    })
  }

  const isOther = (target: Target): boolean => target !== card.target
  for (const admin of listReachableAdmins(card, runtime).filter(isOther)) {
    await warn(admin, access.person(admin)?.language ?? card.language ?? 'en', 'forwarded', card.key)
  }

  const today = new Date().toISOString().slice(0, 10)
  // `taken` returns all configured channels.
  for (const channel of (taken() ?? []).filter(isOther)) {
    await warn(channel, languageOf(channel) ?? 'en', 'title', `${card.target} ${today}`)
  }
}

/**
 * Returns the admins who can receive a direct message and may see every cluster. Admins who have their role through a
 * group are left out, because we don't know a group's members.
 */
function listReachableAdmins({ target }: Card, { config, access }: Runtime): Identity[] {
  return access
    .whoMay('admin', { channel: target, everything: true })
    .flatMap((who) => config.people.find(({ name }) => name === who)?.ids ?? [who])
    .filter((identity) => /^(?:slack|discord):\w+$/.test(identity))
}
