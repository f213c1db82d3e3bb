/**
 * Creates the clients of Slack's Web API.
 *
 * There are three with the same token, so that the kinds of call do not wait for each other: final states of messages,
 * progress that is soon replaced, and calls that must finish within Slack's 3 s for a click. Quorum does its own
 * retries and rate limiting, so the SDK's are switched off.
 */
import { type Logger, LogLevel, webApi } from '@slack/bolt'
import type { Log } from '../../core/log.ts'
import type { Secret } from '../../core/secret.ts'
import { steadyNow } from '../../core/time.ts'
import { SlackHealth } from './health.ts'
import { SlackMembership } from './membership.ts'
import { ResponseUrls } from './response-urls.ts'

export interface SlackAccess {
  botToken: Secret
  /** Ends in `/api/`; absent: Slack's own. */
  apiUrl?: string | undefined
  log: Log
}

/** A call that gets no answer must not hold up the messages behind it. */
export const callTimeoutMs = 10_000
/** A dialog must open within 3 s of the click. */
const interactiveTimeoutMs = 2500

/** Everything that calls Slack with the bot token. */
export interface SlackClients {
  /** For posts and final states. */
  main: webApi.WebClient
  /** For states that are soon replaced. What these have to wait does not delay the others. */
  progress: webApi.WebClient
  /** For what a person waits for. */
  interactive: webApi.WebClient
  health: SlackHealth
  membership: SlackMembership
  responses: ResponseUrls
}

/** The clients retry nothing: a post whose answer is lost may have succeeded, and the delivery of cards looks for it. */
export function sdkOptions(apiUrl: string | undefined, timeout: number) {
  const options = { retryConfig: { retries: 0 }, rejectRateLimitedCalls: true, timeout }
  return apiUrl === undefined ? options : { slackApiUrl: apiUrl, ...options }
}

/** A client for the setup and its checks, which have no running bot and no log. */
export const createQuietClient = (token: Secret, apiUrl: string | undefined, timeoutMs = callTimeoutMs) =>
  new webApi.WebClient(token.reveal(), { ...sdkOptions(apiUrl, timeoutMs), logLevel: webApi.LogLevel.ERROR })

/** @param names which groups the configuration names: for the others Slack is not asked, so their scope is not needed */
export function openClients(options: SlackAccess & { names: { members: boolean; groups: boolean } }): SlackClients {
  const { botToken, apiUrl, log, names } = options
  const createClient = (timeout: number) =>
    new webApi.WebClient(botToken.reveal(), { ...sdkOptions(apiUrl, timeout), logger: sdkLogger(log) })
  const health = new SlackHealth(log)
  const interactive = createClient(interactiveTimeoutMs)
  return {
    main: createClient(callTimeoutMs),
    progress: createClient(callTimeoutMs),
    interactive,
    health,
    responses: new ResponseUrls(steadyNow),
    membership: new SlackMembership({ client: interactive, health, names, now: steadyNow, log }),
  }
}

/** Passes the warnings and errors of Slack's SDK on to our log. */
export const sdkLogger = (log: Log): Logger => ({
  debug: () => {},
  info: () => {},
  warn: (...parts) => log.warn({}, parts.join(' ')),
  error: (...parts) => log.error({}, parts.join(' ')),
  setLevel: () => {},
  getLevel: () => LogLevel.WARN,
  setName: () => {},
})
