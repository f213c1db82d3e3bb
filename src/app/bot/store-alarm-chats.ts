/**
 * Delivers the alarm that Redis isn't accepting writes to the chat channels and the user on call.
 *
 * Messages normally go through a queue in Redis, so we post these directly, with clients that need neither Redis nor a
 * socket connection to the platform. The web chat also keeps its messages in Redis, so its alarms are held in memory
 * until they can be stored.
 */

import type { ShownCard } from '../../chat/cards.ts'
import { getShortPicker } from '../../chat/discord/layout.ts'
import { logOfTarget } from '../../chat/web/sender.ts'
import { Gone } from '../../core/cards/sending.ts'
import { directTargetOf } from '../../core/direct-messages.ts'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import { steadyNow } from '../../core/time.ts'
import { platformOf } from '../../engine/messaging/card-store.ts'
import type { HeldMessages } from '../../engine/messaging/held-messages.ts'
import { createCardStyleGetter, describeChannels } from '../channels.ts'
import { listClusterChannels } from '../cluster-channels.ts'
import type { Runtime } from '../runtime.ts'
import type { Announcement, Delivery, ListDeliveries } from '../store-alarm/announcer.ts'
import { openSlackClients } from './slack.ts'

/**
 * A standby bot waits between one and two times this long before posting, so that it finds a faster bot's message
 * instead of posting a duplicate.
 */
const standbyDelayMs = 8000

interface Poster {
  post(card: ShownCard, mayBePosted: boolean, threadRoot: undefined): Promise<string>
}

/** Returns a function that lists an announcement's deliveries, one for each channel or account. */
export function deliverToChats(runtime: Runtime, held: HeldMessages): ListDeliveries {
  const randomDelayMs = standbyDelayMs * (1 + Math.random())
  const posters = new Map<string, Promise<Poster>>()

  return (announcement) =>
    [...listRecipients(runtime, announcement)].map(([target, language]): Delivery => {
      const key = `store-${runtime.recordCrypto.name([announcement.id, target])}`
      const message = announcement.messageIn(language)
      const platform = platformOf(target)

      // Don't delay the web chat's message, because every bot serves its own web chat.
      if (platform === 'web') {
        const log = logOfTarget(target, runtime.config.chat.web?.signIn ?? 'link')
        return { to: target, send: async () => held.add(log, key, message, runtime.now()) }
      }

      return {
        to: target,
        delayMs: announcement.turn === 'first' ? 0 : randomDelayMs,
        async send(): Promise<string> {
          const poster = posters.get(platform) ?? openPoster(platform, runtime)
          posters.set(platform, poster)

          // Make the sender search for an existing message first, since another bot may have posted it.
          const mayBePosted = true
          return (await poster).post({ key, target, message, language }, mayBePosted, undefined)
        },
      }
    })
}

function listRecipients({ config }: Runtime, { cluster, contacts }: Announcement): Map<Target, Language> {
  const { languageOf } = describeChannels(config)
  const channels = config.channels.length === 0 ? ['web:general'] : listClusterChannels(config, cluster)

  const recipients = new Map<Target, Language>(channels.map((target) => [target, languageOf(target) ?? 'en']))
  for (const { accounts, language } of contacts) {
    for (const account of accounts) recipients.set(directTargetOf(account), language)
  }
  return recipients
}

/** Creates a sender for the platform. Its SDK is slow to load, so we only import it if the platform is configured. */
async function openPoster(platform: string, runtime: Runtime): Promise<Poster> {
  const { config, catalogue, labTime } = runtime
  const getStyle = createCardStyleGetter(config, labTime !== undefined)

  const { token, apiUrl } = config.chat.discord ?? {}
  if (platform === 'discord' && token) {
    const { openSenderWithoutGateway } = await import('../../chat/discord/discord.ts')
    return openSenderWithoutGateway({ getStyle, token, apiUrl, catalogue, shortPicker: getShortPicker(config) })
  }

  const clients = platform === 'slack' ? await openSlackClients(config, runtime) : undefined
  if (!clients) throw new Gone(`${platform} has no token`)

  const { SlackSender } = await import('../../chat/slack/sender.ts')
  const { RateLimiter } = await import('../../chat/slack/pace.ts')
  return new SlackSender({ getStyle, clients, pace: new RateLimiter(steadyNow) })
}
