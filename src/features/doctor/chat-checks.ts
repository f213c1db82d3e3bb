import { formatDuration } from '../../core/time.ts'
import { type Found, reason, result, type Translate } from './say.ts'

/** Permissions that the bot has on a platform, and those that it uses. */
export interface ChatRights {
  held: readonly string[]
  wanted: readonly string[]
  /** Only the token of a Slack app with token rotation expires. */
  expiresInSeconds?: number | undefined
}

/** `off`: no token is configured. */
export type ChatInspector = 'off' | (() => Promise<ChatRights>)

export interface ChatInspectors {
  slack: ChatInspector
  discord: ChatInspector
}

type Platform = keyof ChatInspectors

export async function chatChecks(looks: ChatInspectors, translate: Translate): Promise<Found[]> {
  const platforms: Platform[] = ['slack', 'discord']
  const results = await Promise.all(platforms.map((platform) => platformChecks(platform, looks[platform], translate)))
  return results.flat()
}

async function platformChecks(platform: Platform, readRights: ChatInspector, translate: Translate): Promise<Found[]> {
  const what = translate(platform)
  if (readRights === 'off') return [result('pass', what, translate('chatOff'))]

  try {
    const rights = await readRights()
    const checks = [rightsCheck(platform, rights, translate)]
    if (rights.expiresInSeconds !== undefined) checks.push(rotationCheck(rights.expiresInSeconds, translate))
    return checks
  } catch (error) {
    const why = reason(error)
    const nextStep = why.includes('token_expired') ? translate('slackRotationFix') : translate(`${platform}See`)
    return [result('fail', what, translate('requestFailed', { why }), nextStep)]
  }
}

function rightsCheck(platform: Platform, { held, wanted }: ChatRights, translate: Translate): Found {
  const missing = wanted.filter((permission) => !held.includes(permission)).join(', ')
  if (missing === '') return result('pass', translate(platform), translate('chatPass', { count: wanted.length }))
  return result('fail', translate(platform), translate('chatMissing', { missing }), translate(`${platform}Fix`))
}

function rotationCheck(expiresInSeconds: number, translate: Translate): Found {
  const found = translate('slackRotation', { duration: formatDuration(expiresInSeconds) })
  return result('warn', translate('slackToken'), found, translate('slackRotationFix'))
}
