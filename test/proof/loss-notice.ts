/**
 * Helpers for the proof scenarios that check Quorum's notice about lost Redis data. It must be posted if data was lost,
 * and must not be posted otherwise.
 */
import { en } from '../../src/text/en.ts'
import { until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

/** Settings with a channel, `alerts`, in which data loss is reported. */
export const withAlerts = { channels: [{ cluster: 'main', post: ['web:alerts'] }] }

export const countLossNotices = async (chat: Chat): Promise<number> =>
  (await chat.messages('alerts')).filter(({ message }) => message.title === en.audit.lossTitle).length

/** Returns a failure for each notice of data loss. For scenarios in which Redis loses nothing. */
export const findFalseAlarms = async (chat: Chat): Promise<string[]> =>
  (await chat.messages('alerts'))
    .filter(({ message: { title } }) => title === en.audit.lossTitle || title === en.audit.lostRecords.title)
    .map(({ message }) => `false alarm: ${message.text}`)

export const untilLossNotice = (chat: Chat) =>
  until(async () => (await countLossNotices(chat)) > 0, 'the notice that Redis has lost data', 30_000)
