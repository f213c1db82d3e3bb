/**
 * The part of `doctor`, Quorum's self-test, that checks Slack and Discord: whether the bot's token works, and whether
 * it has every permission that the bot needs. A platform that isn't configured passes.
 *
 * Each `result(verdict, what, found, ...next)` is one row of the report, with the steps that fix the problem.
 */
import { formatDuration } from '../../core/time.ts'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

/** The permissions that the bot has (`held`) and needs (`wanted`) on a chat platform. */
export interface ChatRights {
  held: readonly string[]
  wanted: readonly string[]
  /** Only set for a Slack app with token rotation, since other tokens don't expire. */
  expiresInSeconds?: number | undefined
  /** Whether Slack accepts the app-level token but won't deliver any events, because Socket Mode is disabled. */
  isSocketModeOff?: boolean
}

/** Fetches the bot's permissions from the platform. `off` means that no token is configured. */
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
    if (rights.isSocketModeOff) {
      checks.push(result('fail', translate('slackSocketMode'), translate('slackSocketModeOff'), translate('slackFix')))
    }
    return checks
  } catch (error) {
    const why = summarizeError(error)
    const nextStep = why.includes('token_expired') ? translate('slackRotationFix') : translate(`${platform}See`)
    return [result('fail', what, translate('requestFailed', { why }), nextStep)]
  }
}

function checkRights(platform: Platform, { held, wanted }: ChatRights, translate: DoctorTexts): CheckResult {
  const what = translate(platform)
  const missing = wanted.filter((permission) => !held.includes(permission))
  if (missing.length === 0) return result('pass', what, translate('chatPass', { count: wanted.length }))

  // This scope belongs to Slack's app-level token. Updating the app manifest doesn't add it, so it needs its own fix.
  const appTokenScope = 'connections:write'
  const repairs: string[] = []
  if (missing.some((permission) => permission !== appTokenScope)) repairs.push(translate(`${platform}Fix`))
  if (missing.includes(appTokenScope)) repairs.push(translate('slackAppTokenFix'))
  return result('fail', what, translate('chatMissing', { missing: missing.join(', ') }), ...repairs)
}

function describeTokenRotation(expiresInSeconds: number, translate: DoctorTexts): CheckResult {
  const message = translate('slackRotation', { duration: formatDuration(expiresInSeconds) })
  return result('warn', translate('slackToken'), message, translate('slackRotationFix'))
}
