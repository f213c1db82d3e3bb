/**
 * The checks of `doctor`, Quorum's self-test, for Slack and Discord: whether the bot's token works and has every
 * permission that the bot uses. A platform that is not configured passes.
 */
import { formatDuration } from '../../core/time.ts'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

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

export async function chatChecks(inspectors: ChatInspectors, translate: DoctorTexts): Promise<CheckResult[]> {
  const platforms: Platform[] = ['slack', 'discord']
  const results = await Promise.all(
    platforms.map((platform) => checkPlatform(platform, inspectors[platform], translate)),
  )
  return results.flat()
}

async function checkPlatform(
  platform: Platform,
  readRights: ChatInspector,
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  const what = translate(platform)
  if (readRights === 'off') return [result('pass', what, translate('chatOff'))]

  try {
    const rights = await readRights()
    const checks = [checkRights(platform, rights, translate)]
    if (rights.expiresInSeconds !== undefined) checks.push(describeTokenRotation(rights.expiresInSeconds, translate))
    return checks
  } catch (error) {
    const why = summarizeError(error)
    const nextStep = why.includes('token_expired') ? translate('slackRotationFix') : translate(`${platform}See`)
    return [result('fail', what, translate('requestFailed', { why }), nextStep)]
  }
}

function checkRights(platform: Platform, { held, wanted }: ChatRights, translate: DoctorTexts): CheckResult {
  const missing = wanted.filter((permission) => !held.includes(permission)).join(', ')
  if (missing === '') return result('pass', translate(platform), translate('chatPass', { count: wanted.length }))
  return result('fail', translate(platform), translate('chatMissing', { missing }), translate(`${platform}Fix`))
}

function describeTokenRotation(expiresInSeconds: number, translate: DoctorTexts): CheckResult {
  const message = translate('slackRotation', { duration: formatDuration(expiresInSeconds) })
  return result('warn', translate('slackToken'), message, translate('slackRotationFix'))
}
