/**
 * Creates the clients for Slack's Web API.
 *
 * We use three clients with the same token, so that different kinds of call don't wait for each other: final states of
 * messages, progress updates, and calls that must finish within Slack's 3 s for a click. Quorum handles retries and
 * rate limits itself, so we disable both in the SDK.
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
  /** Overrides Slack's API URL. Ends in `/api/`. */
  apiUrl?: string | undefined
  log: Log
}

/** The timeout for a call, so that one that hangs doesn't hold up the messages behind it. */
export const callTimeoutMs = 10_000
/** The timeout for interactive calls. A dialog must open within 3 s of the click. */
const interactiveTimeoutMs = 2500

/** Everything that calls Slack with the bot token. */
export interface SlackClients {
  /** For posts and final states. */
  main: webApi.WebClient
  /** For progress updates that will soon be replaced. When these have to wait, other calls aren't delayed. */
  progress: webApi.WebClient
  /** For calls that a user is waiting for. */
  interactive: webApi.WebClient
  health: SlackHealth
  membership: SlackMembership
  responses: ResponseUrls
}

/**
 * Returns SDK options that disable retries. A post whose response was lost may have succeeded, so card delivery
 * searches for the message before it tries again.
 */
export function sdkOptions(apiUrl: string | undefined, timeout: number) {
  const options = { retryConfig: { retries: 0 }, rejectRateLimitedCalls: true, timeout }
  return apiUrl === undefined ? options : { slackApiUrl: apiUrl, ...options }
}

/** Creates a client for setup and its checks, which run without a bot or a logger. */
export const createQuietClient = (token: Secret, apiUrl: string | undefined, timeoutMs = callTimeoutMs) =>
  new webApi.WebClient(token.reveal(), { ...sdkOptions(apiUrl, timeoutMs), logLevel: webApi.LogLevel.ERROR })

/**
 * Creates the clients. `names` says whether the configuration refers to workspace members or user groups. We don't
 * query Slack for what it doesn't use, so those OAuth scopes aren't needed.
 */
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

/** Forwards the warnings and errors of Slack's SDK to our logger. */
export const sdkLogger = (log: Log): Logger => ({
  debug: () => {},
  info: () => {},
  warn: (...parts) => log.warn({}, parts.join(' ')),
  error: (...parts) => log.error({}, parts.join(' ')),
  setLevel: () => {},
  getLevel: () => LogLevel.WARN,
  setName: () => {},
})
