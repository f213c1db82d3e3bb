import { en } from '../../src/text/en.ts'
import { until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

/** Settings with a channel in which a loss of data is reported. */
export const withAlerts = { channels: [{ cluster: 'main', post: ['web:alerts'] }] }

export const countLossNotices = async (chat: Chat): Promise<number> =>
  (await chat.messages('alerts')).filter(({ message }) => message.title === en.audit.lossTitle).length

/** For a scenario in which Redis loses nothing. */
export const findFalseAlarms = async (chat: Chat): Promise<string[]> =>
  (await chat.messages('alerts'))
    .filter(({ message: { title } }) => title === en.audit.lossTitle || title === en.audit.lostRecords.title)
    .map(({ message }) => `false alarm: ${message.text}`)

export const untilLossNotice = (chat: Chat) =>
  until(async () => (await countLossNotices(chat)) > 0, 'the notice that Redis has lost data', 30_000)
