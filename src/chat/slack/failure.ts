/**
 * Sorts the errors of Slack's Web API by what to do about them. Slack reports a failure as a code such as
 * `channel_not_found`, and the kind of that code decides whether to wait, retry, post elsewhere or give up.
 *
 * A code that is not listed may be temporary, like `update_failed`. The sender tries again a few times, and only then
 * takes it for `gone`. The card is then shown elsewhere, with its buttons.
 */
import { Gone, Throttled } from '../../core/cards/sending.ts'

/** What a failed call means for the message or the dialog that it is about. */
type FailureKind =
  /** Too many calls: Slack says when the next one may come. */
  | 'throttled'
  /** Slack does not answer, or not as it should: the same call can succeed later. */
  | 'unavailable'
  /** Slack does not accept the token any more. */
  | 'revoked'
  /** The app has to be installed again with this scope. */
  | 'missing-scope'
  /** The message, its thread or its channel cannot be reached any more. */
  | 'gone'
  /** Slack does not accept what was sent, however often it is sent. */
  | 'refused'

/**
 * Slack's error codes (docs.slack.dev/reference/methods). A code is listed only if a few more tries would be wrong: it is
 * sure to last, or it belongs to an outage, which the message must outlast.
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

/** Slack refuses a reply in the thread, and may still take a message in its channel. */
export const closedThreadCodes = [
  'thread_not_found',
  'message_not_found',
  'cannot_reply_to_message',
  'restricted_action_thread_locked',
  'restricted_action_non_threadable_channel',
] as const

export interface SlackFailure {
  kind: FailureKind
  /** Slack's error code; absent if Slack did not answer with one. */
  code?: string | undefined
  /** The code is not listed, so `kind` holds only if it comes again and again. */
  isUnfamiliar?: boolean
  /** How long to wait after a `throttled` call. */
  retryAfterMs: number
  scope?: string | undefined
}

/** Reads an error of Slack's SDK. */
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

/** Turns the failures that the caller can work around, given by kind or by code, into a result. Any other is thrown. */
export async function tryCall<T>(call: Promise<T>, expected: readonly Rejection[]): Promise<CallResult<T>> {
  try {
    return { kind: 'accepted', value: await call }
  } catch (error) {
    const { kind, code } = classifyFailure(error)
    if (expected.some((name) => name === kind || name === code)) return { kind: 'rejected', code: code! }
    throw error
  }
}

/** Translates an error for the delivery of cards. Refused content is given up, so that it does not block its thread. */
export function throwDeliveryError(error: unknown): never {
  const { kind, code, retryAfterMs } = classifyFailure(error)
  if (kind === 'throttled') throw new Throttled(retryAfterMs)
  throw kind === 'gone' || kind === 'refused' ? new Gone(code) : error
}
