import { formatDuration } from '../../core/time.ts'
import { type Found, reason, result, type Say } from './say.ts'

/** Permissions that the bot has on a platform, and those that it uses. */
export interface ChatRights {
  held: readonly string[]
  wanted: readonly string[]
  /** Only the token of a Slack app with token rotation expires. */
  expiresInSeconds?: number | undefined
}

/** `off`: no token is configured. */
export type ChatLook = 'off' | (() => Promise<ChatRights>)

export interface ChatLooks {
  slack: ChatLook
  discord: ChatLook
}

type Platform = keyof ChatLooks

export async function chatChecks(looks: ChatLooks, say: Say): Promise<Found[]> {
  const platforms: Platform[] = ['slack', 'discord']
  const results = await Promise.all(platforms.map((platform) => platformChecks(platform, looks[platform], say)))
  return results.flat()
}

async function platformChecks(platform: Platform, readRights: ChatLook, say: Say): Promise<Found[]> {
  const what = say(platform)
  if (readRights === 'off') return [result('pass', what, say('chatOff'))]

  try {
    const rights = await readRights()
    const checks = [rightsCheck(platform, rights, say)]
    if (rights.expiresInSeconds !== undefined) checks.push(rotationCheck(rights.expiresInSeconds, say))
    return checks
  } catch (error) {
    const why = reason(error)
    const nextStep = why.includes('token_expired') ? say('slackRotationFix') : say(`${platform}See`)
    return [result('fail', what, say('requestFailed', { why }), nextStep)]
  }
}

function rightsCheck(platform: Platform, { held, wanted }: ChatRights, say: Say): Found {
  const missing = wanted.filter((permission) => !held.includes(permission)).join(', ')
  if (missing === '') return result('pass', say(platform), say('chatPass', { count: wanted.length }))
  return result('fail', say(platform), say('chatMissing', { missing }), say(`${platform}Fix`))
}

function rotationCheck(expiresInSeconds: number, say: Say): Found {
  const found = say('slackRotation', { duration: formatDuration(expiresInSeconds) })
  return result('warn', say('slackToken'), found, say('slackRotationFix'))
}
