/**
 * Tracks which calls Slack is refusing, so that an operator learns of a broken installation.
 *
 * A revoked token, a missing scope or an archived channel makes the same call fail again and again, and the bot may be
 * unable to report that in Slack. So it is logged once with its remedy, and listed until the same call succeeds in that
 * channel.
 */

import type { Log } from '../../core/log.ts'
import { classifyFailure, type SlackFailure } from './failure.ts'
import { botScopes } from './manifest.ts'

/** The repair for every difference from the manifest. Adding only what is missing would leave out `/pve` and events. */
export const applyManifest =
  'paste the output of "quorum register slack --manifest" under App Manifest at api.slack.com/apps, ' +
  'save it and reinstall the app'

/** Refusals that concern one message or one dialog, so there is nothing to repair. */
const harmlessCodes = new Set([
  'message_not_found',
  'thread_not_found',
  'user_not_found',
  'user_not_visible',
  'user_not_in_channel',
  'expired_trigger_id',
  'exchanged_trigger_id',
])

/** What Slack refuses at the moment. Each refusal is logged once, with what to do, until the same call succeeds again. */
export class SlackHealth {
  readonly #log: Log
  readonly #troublesByCall = new Map<string, string>()
  #isRevoked = false

  constructor(log: Log) {
    this.#log = log
  }

  /** False while Slack refuses the bot token. */
  get isTrusted(): boolean {
    return !this.#isRevoked
  }

  /** Returns one line for each refused call: `chat.postMessage in C1: is_archived`. */
  troubles(): string[] {
    return [...this.#troublesByCall.values()]
  }

  /** Logs the scopes that the bot token lacks. An app without `/pve` receives nothing, so no call would ever fail. */
  reportMissingScopes(heldScopes: readonly string[]): void {
    const missing = botScopes.filter((scope) => !heldScopes.includes(scope))
    if (missing.length > 0) this.#log.error({ missing }, `the Slack app lacks scopes: ${applyManifest}`)
  }

  /** Runs a call and notes whether Slack refuses it. */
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
