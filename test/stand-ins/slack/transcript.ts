/**
 * The fake Slack server's record of what the bot did: its messages, its API calls and the rules that it broke. The
 * server writes to it, and tests read it or wait for something to appear with `until`.
 */
import { type Block, blockList, type Fields, fields, list, string } from './fields.ts'

/** The current state of a message. Edits and replies update this object in place. */
export interface SlackMessage {
  kind: 'message'
  ts: string
  channel: string
  user: string
  text: string
  blocks: Block[]
  attachments: Fields[]
  metadata: Fields | undefined
  files: Fields[]
  threadTs: string | undefined
  /** How many times the message has been edited. */
  edits: number
  replies: SlackMessage[]
}

/**
 * A message that only one user sees. `via` says whether it came from the Web API, a response URL or an acknowledgement.
 */
export interface EphemeralMessage {
  kind: 'ephemeral'
  ts: string
  channel: string
  /** The ID of the user who sees the message. */
  user: string
  text: string
  blocks: Block[]
  threadTs: string | undefined
  via: 'chat.postEphemeral' | 'response_url' | 'ack'
}

export interface ApiCall {
  method: string
  args: Fields
  atMs: number
  /** `ok`, Slack's error code, an HTTP status or `hang`. Undefined while the call is being handled. */
  outcome: string | undefined
}

/** The results of the bot's API calls, with a way to wait for more. */
export interface Transcript {
  calls: ApiCall[]
  violations: string[]
  ephemerals: EphemeralMessage[]
  messages(channel: string): SlackMessage[]
  find(channel: string, ts: string): SlackMessage | undefined
  put(channel: string, message: Fields): void
  edited(channel: string, ts: string, message: Fields): void
  removed(channel: string, ts: string): void
  /** Makes all pending `until` calls check their condition again. */
  changed(): void
  /**
   * Resolves with the first truthy result of `check`. On a timeout, the error lists the last calls and the violations.
   */
  until<T>(check: () => T | undefined | null | false, timeoutMs?: number): Promise<T>
}

function parseMessage(channel: string, message: Fields): SlackMessage {
  return {
    kind: 'message',
    ts: string(message.ts),
    channel,
    user: string(message.user),
    text: string(message.text),
    blocks: blockList(message.blocks),
    attachments: list(message.attachments).map(fields),
    metadata: message.metadata === undefined ? undefined : fields(message.metadata),
    files: list(message.files).map(fields),
    threadTs: string(message.thread_ts) || undefined,
    edits: 0,
    replies: [],
  }
}

export function createTranscript(): Transcript {
  const byChannel = new Map<string, Map<string, SlackMessage>>()
  const calls: ApiCall[] = []
  const violations: string[] = []
  const waiting = new Set<() => void>()
  const messagesIn = (channel: string) => byChannel.get(channel) ?? new Map<string, SlackMessage>()
  const find = (channel: string, ts: string) => messagesIn(channel).get(ts)
  let isNotifyScheduled = false
  /**
   * Notifies the waiters once, after the current turn of the event loop, so that they never see a half-handled call.
   */
  const changed = () => {
    if (isNotifyScheduled) return
    isNotifyScheduled = true
    setImmediate(() => {
      isNotifyScheduled = false
      for (const recheck of waiting) recheck()
    })
  }
  return {
    calls,
    violations,
    ephemerals: [],
    messages: (channel) => [...messagesIn(channel).values()].filter((m) => !m.threadTs || m.threadTs === m.ts),
    find,
    put(channel, message) {
      const parsed = parseMessage(channel, message)
      byChannel.set(channel, messagesIn(channel).set(parsed.ts, parsed))
      if (parsed.threadTs && parsed.threadTs !== parsed.ts) find(channel, parsed.threadTs)?.replies.push(parsed)
      changed()
    },
    edited(channel, ts, message) {
      const known = find(channel, ts)
      if (known)
        Object.assign(known, parseMessage(channel, message), { edits: known.edits + 1, replies: known.replies })
      changed()
    },
    removed(channel, ts) {
      const parent = find(channel, find(channel, ts)?.threadTs ?? '')
      if (parent) parent.replies = parent.replies.filter((reply) => reply.ts !== ts)
      messagesIn(channel).delete(ts)
      changed()
    },
    changed,
    until(check, timeoutMs = 40_000) {
      return new Promise((resolve, reject) => {
        const end = (finish: () => void) => {
          clearTimeout(timer)
          waiting.delete(recheck)
          finish()
        }
        const recheck = () => {
          try {
            const found = check()
            if (found) end(() => resolve(found))
          } catch (error) {
            end(() => reject(error))
          }
        }
        const timer = setTimeout(() => {
          const last = calls.slice(-12).map((call) => `${call.method} → ${call.outcome ?? 'under way'}`)
          end(() =>
            reject(
              new Error(
                `not true after ${timeoutMs} ms: ${check}\nlast calls: ${last.join(', ')}\nviolations: ${violations.join('; ')}`,
              ),
            ),
          )
        }, timeoutMs)
        waiting.add(recheck)
        recheck()
      })
    },
  }
}
