import { type Found, reason, result, type Say } from './say.ts'

/** Permissions that the bot has on a platform, and those that it uses. */
export interface ChatRights {
  held: readonly string[]
  wanted: readonly string[]
}

/** `off`: no token is configured. */
export type ChatLook = 'off' | (() => Promise<ChatRights>)

export interface ChatLooks {
  slack: ChatLook
  discord: ChatLook
}

export const chatChecks = (looks: ChatLooks, say: Say): Promise<Found[]> =>
  Promise.all((['slack', 'discord'] as const).map((platform) => chatCheck(platform, looks[platform], say)))

async function chatCheck(platform: 'slack' | 'discord', look: ChatLook, say: Say): Promise<Found> {
  const what = say(platform)
  if (look === 'off') return result('pass', what, say('chatOff'))
  try {
    const { held, wanted } = await look()
    const missing = wanted.filter((one) => !held.includes(one)).join(', ')
    if (missing === '') return result('pass', what, say('chatPass', { count: wanted.length }))
    return result('fail', what, say('chatMissing', { missing }), say(`${platform}Fix`))
  } catch (error) {
    return result('fail', what, say('requestFailed', { why: reason(error) }), say(`${platform}See`))
  }
}
