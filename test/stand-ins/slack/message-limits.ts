/** Validates a whole message (its text, blocks and attachments) against Slack's limits, for the fake Slack server. */
import { blockProblems } from './block-limits.ts'
import { type Fields, fields, list, string } from './fields.ts'

/**
 * A problem with a message. `says` describes it, and `refusal` is the error code that Slack would return. Without a
 * `refusal`, Slack accepts the message, but a user would notice the problem.
 */
export interface MessageProblem {
  says: string
  refusal?: string
}

const MAX_TEXT_LENGTH = 40_000
const MAX_UPDATE_BYTES = 4000
const MAX_ATTACHMENTS = 100

/**
 * Returns the text's size in bytes after escaping `&`, `<` and `>`, which is what `chat.update` counts
 * (gitlab.com/gitlab-org/gitlab, merge request 258898).
 */
function escapedBytes(text: string): number {
  const escaped = text
    .replace(/&(?!amp;|lt;|gt;)/g, '&amp;')
    .replace(/</g, '&lt;')
    .replace(/>/g, '&gt;')
  return Buffer.byteLength(escaped)
}

/** Returns the error code for a block problem: the one in its message, or else `invalid_blocks`. */
function refusalOf(problem: string): string {
  return /: (only_one_table_allowed|msg_blocks_too_long):/.exec(problem)?.[1] ?? 'invalid_blocks'
}

function blockFindings(blocks: unknown): MessageProblem[] {
  return blockProblems(blocks).map((says) => ({ says, refusal: refusalOf(says) }))
}

function textFindings(method: string, body: Fields): MessageProblem[] {
  const text = string(body.text)
  const found: MessageProblem[] = []
  const hasRichContent = list(body.blocks).length > 0 || list(body.attachments).length > 0
  if (hasRichContent && text.trim() === '')
    found.push({ says: 'no top-level text beside blocks: notifications would be empty' })
  if (text.length > MAX_TEXT_LENGTH)
    found.push({ says: `text: ${text.length} characters, Slack cuts it at ${MAX_TEXT_LENGTH}` })
  if (method === 'chat.update' && escapedBytes(text) > MAX_UPDATE_BYTES)
    found.push({ says: `text: more than ${MAX_UPDATE_BYTES} bytes in an update`, refusal: 'msg_too_long' })
  return found
}

/** Returns the problems with a message body. `method` is the Web API method, `response_url` or `ack`. */
export function messageProblems(method: string, body: Fields): MessageProblem[] {
  const found = textFindings(method, body)
  if (body.blocks !== undefined && body.blocks !== null) found.push(...blockFindings(body.blocks))
  const attachments = list(body.attachments)
  if (attachments.length > MAX_ATTACHMENTS)
    found.push({
      says: `${attachments.length} attachments, at most ${MAX_ATTACHMENTS}`,
      refusal: 'too_many_attachments',
    })
  for (const attachment of attachments.map(fields))
    if (attachment.blocks !== undefined) found.push(...blockFindings(attachment.blocks))
  return found
}
