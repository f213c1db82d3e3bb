/**
 * Tracks which calls Slack is rejecting, so that an operator finds out about a broken installation.
 *
 * A revoked token, a missing scope or an archived channel makes the same call fail over and over, and the bot may be
 * unable to report that in Slack. So we log the problem once, with the fix, and list it until the same call succeeds in
 * that channel.
 */

import type { Log } from '../../core/log.ts'
import { classifyFailure, type SlackFailure } from './failure.ts'
import { botScopes } from './manifest.ts'

/** The fix for any deviation from the manifest. Adding only the missing part would leave out `/pve` and events. */
export const applyManifest =
  'paste the output of "quorum register slack --manifest" under App Manifest at api.slack.com/apps, ' +
  'save it and reinstall the app'

/** Errors that only concern one message or dialog, so there is nothing to fix. */
const harmlessCodes = new Set([
  'message_not_found',
  'thread_not_found',
  'user_not_found',
  'user_not_visible',
  'user_not_in_channel',
  'expired_trigger_id',
  'exchanged_trigger_id',
])

/** Tracks the calls that are currently failing. Logs each problem once, until the same call succeeds again. */
export class SlackHealth {
  readonly #log: Log
  readonly #troublesByCall = new Map<string, string>()
  #isRevoked = false

  constructor(log: Log) {
    this.#log = log
  }

  /** False while Slack rejects the bot token. */
  get isTrusted(): boolean {
    return !this.#isRevoked
  }

  /** Returns one line per failing call, such as `chat.postMessage in C1: is_archived`. */
  troubles(): string[] {
    return [...this.#troublesByCall.values()]
  }

  /**
   * Logs any scopes that the bot token is missing. We check them up front, because an app without `/pve` receives
   * nothing, so no call would ever fail.
   */
  reportMissingScopes(heldScopes: readonly string[]): void {
    const missing = botScopes.filter((scope) => !heldScopes.includes(scope))
    if (missing.length > 0) this.#log.error({ missing }, `the Slack app lacks scopes: ${applyManifest}`)
  }

  /** Runs a call and records whether Slack rejects it. Rethrows its error. */
  async watch<T>(method: string, channel: string | undefined, call: () => Promise<T>): Promise<T> {
    const key = `${method} ${channel ?? ''}`
    try {
      const answer = await call()
      this.#isRevoked = false
      if (this.#troublesByCall.delete(key)) this.#log.info({ method, channel }, 'Slack accepts this call again')
      return answer
    } catch (error) {
      this.#recordFailure(key, method, channel, classifyFailure(error))
      throw error
    }
  }

  #recordFailure(key: string, method: string, channel: string | undefined, failure: SlackFailure): void {
    const { kind, code, scope } = failure
    if (kind === 'revoked') this.#isRevoked = true
    if (code === undefined || harmlessCodes.has(code)) return

    const where = channel === undefined ? '' : ` in ${channel}`
    const trouble = `${method}${where}: ${code}${scope === undefined ? '' : ` (${scope})`}`
    if (this.#troublesByCall.get(key) === trouble) return

    this.#troublesByCall.set(key, trouble)
    this.#log.error({ method, channel, code, scope }, describeRemedy(failure))
  }
}

function describeRemedy({ kind, code, scope = '' }: SlackFailure): string {
  if (kind === 'revoked') return 'Slack refuses the bot token: install the app again and configure the new token'
  if (kind === 'missing-scope') return `the Slack app lacks the scope ${scope}: ${applyManifest}`
  if (code === 'messages_tab_disabled') return `the Slack app has no Messages tab: ${applyManifest}`
  if (code === 'not_enabled') return `the Slack app has no Home tab: ${applyManifest}`
  if (code === 'is_archived') return 'the Slack channel is archived: configure another one'
  if (code === 'not_in_channel' || code === 'channel_not_found') {
    return 'the bot is not in the Slack channel: /invite it'
  }
  return 'Slack refuses this call'
}
