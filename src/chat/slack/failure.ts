/**
 * Sorts the errors of Slack's Web API by what to do about them. Slack reports a failure as a code such as
 * `channel_not_found`, and the kind of that code decides whether to wait, retry, post elsewhere or give up.
 */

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

/** By Slack's error code (docs.slack.dev/reference/methods); every other code is `refused`. */
const kindsByCode: Readonly<Record<string, FailureKind>> = {
  channel_not_found: 'gone',
  is_archived: 'gone',
  message_not_found: 'gone',
  thread_not_found: 'gone',
  not_in_channel: 'gone',
  cant_update_message: 'gone',
  edit_window_closed: 'gone',
  user_not_in_channel: 'gone',
  restricted_action: 'gone',
  restricted_action_read_only_channel: 'gone',
  restricted_action_thread_only_channel: 'gone',
  restricted_action_thread_locked: 'gone',
  restricted_action_non_threadable_channel: 'gone',
  cannot_reply_to_message: 'gone',
  is_inactive: 'gone',
  no_permission: 'gone',
  access_denied: 'gone',
  team_access_not_granted: 'gone',
  invalid_auth: 'revoked',
  token_revoked: 'revoked',
  token_expired: 'revoked',
  account_inactive: 'revoked',
  not_authed: 'revoked',
  missing_scope: 'missing-scope',
  internal_error: 'unavailable',
  fatal_error: 'unavailable',
  service_unavailable: 'unavailable',
  request_timeout: 'unavailable',
  rate_limited: 'unavailable',
  ratelimited: 'unavailable',
  message_limit_exceeded: 'unavailable',
  team_added_to_org: 'unavailable',
  accesslimited: 'unavailable',
  ekm_access_denied: 'unavailable',
  org_login_required: 'unavailable',
}

/** Slack refuses a reply in the thread, and may still take a message in its channel. */
const closedThreadCodes = [
  'thread_not_found',
  'message_not_found',
  'cannot_reply_to_message',
  'restricted_action_thread_locked',
  'restricted_action_non_threadable_channel',
]

export const isThreadClosed = (error: unknown): boolean => closedThreadCodes.includes(classifyFailure(error).code ?? '')

export interface Failure {
  kind: FailureKind
  /** Slack's error code; absent if Slack did not answer with one. */
  code?: string | undefined
  /** How long to wait after a `throttled` call. */
  retryAfterMs: number
  /** The scope that is missing. */
  scope?: string | undefined
}

/** Reads an error of Slack's SDK. */
export function classifyFailure(error: unknown): Failure {
  const { code, retryAfter, data } = error as {
    code?: string
    retryAfter?: number
    data?: { error?: string; needed?: string }
  }

  const retryAfterMs = (retryAfter ?? 1) * 1000
  if (code === 'slack_webapi_rate_limited_error') return { kind: 'throttled', retryAfterMs }

  const slackCode = data?.error
  const kind = slackCode === undefined ? 'unavailable' : (kindsByCode[slackCode] ?? 'refused')
  return { kind, code: slackCode, retryAfterMs, scope: data?.needed }
}
