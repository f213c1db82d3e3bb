/**
 * Classifies the errors of Slack's Web API by how to handle them. Slack reports a failure as a code such as
 * `channel_not_found`, and the kind of code decides whether we wait, retry, post elsewhere or give up.
 *
 * An unlisted code, such as `update_failed`, may be temporary. So the sender retries a few times before treating it as
 * `gone` and showing the card, with its buttons, somewhere else.
 */
import { Gone, Throttled } from '../../core/cards/sending.ts'

/** What a failed call means for the message or dialog that it concerned. */
type FailureKind =
  /** We hit a rate limit. Slack says when we may call again. */
  | 'throttled'
  /** Slack didn't respond, or not properly. The same call may succeed later. */
  | 'unavailable'
  /** Slack no longer accepts the token. */
  | 'revoked'
  /** The app has to be reinstalled with an additional scope. */
  | 'missing-scope'
  /** The message, its thread or its channel is no longer accessible. */
  | 'gone'
  /** Slack rejects the content, so retrying won't help. */
  | 'refused'

/**
 * Slack's error codes by kind (docs.slack.dev/reference/methods). We only list a code if the default of a few retries
 * would be wrong: either the error is permanent, or it indicates an outage that we have to wait out.
 */
const codesByKind: readonly [FailureKind, RegExp][] = [
  ['gone', /^(channel|message|thread)_not_found$|not_in_channel$|^restricted_action|^is_(archived|inactive)$/],
  ['gone', /^(cant_(update|delete)_message|edit_window_closed|cannot_reply_to_message|messages_tab_disabled)$/],
  ['refused', /blocks|too_(long|large)$|^invalid_arguments$/],
  ['revoked', /^(invalid_auth|not_authed|token_(revoked|expired)|account_inactive)$/],
  ['missing-scope', /^missing_scope$/],
  ['unavailable', /^((internal|fatal)_error|service_unavailable|request_timeout|message_limit_exceeded)$|limited$/],
  ['unavailable', /^(team_added_to_org|org_login_required|ekm_access_denied)$/],
]

/** The codes with which Slack rejects a reply in a thread, while it may still accept a message in the channel. */
export const closedThreadCodes = [
  'thread_not_found',
  'message_not_found',
  'cannot_reply_to_message',
  'restricted_action_thread_locked',
  'restricted_action_non_threadable_channel',
] as const

export interface SlackFailure {
  kind: FailureKind
  /** Slack's error code, or `undefined` if there was none. */
  code?: string | undefined
  /** True if the code isn't listed, so `kind` should only be trusted if the error keeps recurring. */
  isUnfamiliar?: boolean
  /** How long to wait after a `throttled` call. */
  retryAfterMs: number
  /** For `missing-scope`, the OAuth scope that the call needs. */
  scope?: string | undefined
}

/** Classifies an error thrown by Slack's SDK. */
export function classifyFailure(error: unknown): SlackFailure {
  const { code, retryAfter, data } = error as {
    code?: string
    retryAfter?: number
    data?: { error?: string; needed?: string }
  }

  const retryAfterMs = (retryAfter ?? 1) * 1000
  if (code === 'slack_webapi_rate_limited_error') return { kind: 'throttled', retryAfterMs }

  const slackCode = data?.error
  if (slackCode === undefined) return { kind: 'unavailable', retryAfterMs }

  const [kind] = codesByKind.find(([, codes]) => codes.test(slackCode)) ?? []
  return { kind: kind ?? 'gone', isUnfamiliar: kind === undefined, code: slackCode, retryAfterMs, scope: data?.needed }
}

export type CallResult<T> = { kind: 'accepted'; value: T } | { kind: 'rejected'; code: string }
type Rejection = 'gone' | 'refused' | 'missing-scope' | (typeof closedThreadCodes)[number]

/** Awaits a call, and turns the `expected` failures (given by kind or code) into a result. Rethrows any other. */
export async function tryCall<T>(call: Promise<T>, expected: readonly Rejection[]): Promise<CallResult<T>> {
  try {
    return { kind: 'accepted', value: await call }
  } catch (error) {
    const { kind, code } = classifyFailure(error)
    if (expected.some((name) => name === kind || name === code)) return { kind: 'rejected', code: code! }
    throw error
  }
}

/**
 * Rethrows an error for card delivery, as `Throttled` or `Gone` where they apply. Rejected content counts as `Gone`, so
 * that it doesn't block the rest of its thread.
 */
export function throwDeliveryError(error: unknown): never {
  const { kind, code, retryAfterMs } = classifyFailure(error)
  if (kind === 'throttled') throw new Throttled(retryAfterMs)
  throw kind === 'gone' || kind === 'refused' ? new Gone(code) : error
}
