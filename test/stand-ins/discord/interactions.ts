/**
 * Tracks interactions (slash commands, clicks, autocomplete requests and submitted modals) for the fake Discord server.
 *
 * `deliver` sends an interaction to the bot, which must respond exactly once and within `ackTimeoutMs`. `respond`
 * validates that response and applies it, for example by posting a message or opening a modal. Afterwards the bot can
 * use the interaction's token to edit its reply and send follow-ups (see webhooks-api.ts).
 */
import { randomUUID } from 'node:crypto'
import { type Fields, fields, string } from '../slack/fields.ts'
import { choiceProblems, fitProblems, modalProblems, Response } from './answer-rules.ts'
import { ApiError } from './api-error.ts'
import { Flag, messageProblems } from './message-rules.ts'
import { type DiscordMessage, newMessage, type Transcript } from './transcript.ts'

/** How long an interaction's token is valid. */
const TOKEN_LIFETIME_MS = 15 * 60_000

/** The result of sending an interaction to the bot. */
export interface Delivery {
  payload: Fields
  /** The body of the bot's first response. Undefined if it timed out, where a user would see "did not respond". */
  response: Fields | undefined
  elapsedMs: number
}

/** A modal that is open on a user's screen. */
export interface Modal {
  title: string
  customId: string
  components: Fields[]
  /** The message whose button opened the modal, if any. */
  from: DiscordMessage | undefined
  channel: string
}

/** The state of one interaction. */
export interface Entry {
  id: string
  token: string
  type: number
  user: string
  channel: string
  /** The message whose button was pressed. */
  message: DiscordMessage | undefined
  issuedAtMs: number
  /** The body of the bot's first response, once there is one. */
  answered: Fields | undefined
  /** The message that `@original` refers to in webhook URLs: the first response, or the message with the button. */
  original: DiscordMessage | undefined
  followUps: DiscordMessage[]
  /** Resolves the promise that `deliver` returned. */
  settle: (response: Fields | undefined) => void
}

export interface InteractionParts {
  transcript: Transcript
  now: () => number
  newId: () => string
  ackTimeoutMs: number
  dispatch: (payload: Fields) => void
}

export interface Interactions {
  /** The open modals, by user ID. */
  modals: Map<string, Modal>
  /** Sends an interaction to the bot, and resolves on its first response or after the timeout. Never rejects. */
  deliver(entry: Pick<Entry, 'type' | 'user' | 'channel' | 'message'>, payload: Fields): Promise<Delivery>
  /** Handles the bot's first response. Throws an `ApiError` if it is late, repeated or invalid. */
  respond(params: Record<string, string>, body: Fields, files: string[]): void
  /** Returns the interaction for a webhook request. Throws if the token is unknown, expired or not answered yet. */
  byToken(token: string): Entry
  stop(): void
}

const nameOf = (payload: Fields) => {
  const data = fields(payload.data)
  return `interaction ${string(data.name) || string(data.custom_id)}`
}

export function createInteractions(parts: InteractionParts): Interactions {
  const { transcript, now } = parts
  const entries = new Map<string, Entry>()
  const timers = new Set<NodeJS.Timeout>()
  const modals = new Map<string, Modal>()
  /**
   * The components first sent for each user and modal ID. Discord's phone apps keep showing those when the ID is used
   * again (discord-api-docs issue 7554), so we do too.
   */
  const firstComponents = new Map<string, Fields[]>()

  function postMessage(entry: Entry, body: Fields, files: string[]): DiscordMessage {
    const flags = Number(body.flags ?? 0)
    const onlyTo = (flags & Flag.ephemeral) === 0 ? undefined : entry.user
    return transcript.put(newMessage({ id: parts.newId(), channel: entry.channel, body, files, onlyTo }))
  }

  function throwIfInvalid(problems: string[]): void {
    if (problems.length > 0) throw new ApiError(50035, problems)
  }

  /** What each type of response does (see receiving-and-responding#interaction-response-object in Discord's docs). */
  const effects: Record<number, (entry: Entry, data: Fields, files: string[]) => void> = {
    [Response.message](entry, data, files) {
      throwIfInvalid(messageProblems(data, { mayBeEphemeral: true, files: files.length }))
      entry.original = postMessage(entry, data, files)
    },
    [Response.deferred](entry, data, files) {
      entry.original = postMessage(entry, { flags: Number(data.flags ?? 0) | Flag.loading }, files)
    },
    [Response.deferredUpdate](entry) {
      entry.original = entry.message
    },
    [Response.update](entry, data, files) {
      throwIfInvalid(messageProblems(data, { before: entry.message, mayBeEphemeral: true, files: files.length }))
      entry.original = entry.message
      if (entry.message) transcript.edit(entry.message, data)
    },
    [Response.choices]: (_, data) => throwIfInvalid(choiceProblems(data)),
    [Response.modal](entry, data) {
      throwIfInvalid(modalProblems(data))
      const { title, custom_id, components } = data
      const key = `${entry.user} ${custom_id}`
      if (!firstComponents.has(key)) firstComponents.set(key, components as Fields[])
      const opened = { title: string(title), customId: string(custom_id), components: firstComponents.get(key)! }
      modals.set(entry.user, { ...opened, from: entry.message, channel: entry.channel })
    },
  }

  return {
    modals,
    deliver(about, payload) {
      const startedMs = performance.now()
      const id = string(payload.id)
      const initialState = { answered: undefined, original: undefined, followUps: [], issuedAtMs: now() }
      return new Promise((resolve) => {
        const timer = setTimeout(() => {
          transcript.violations.push(`${nameOf(payload)}: no response within ${parts.ackTimeoutMs} ms`)
          settle(undefined)
        }, parts.ackTimeoutMs)
        timers.add(timer)
        const settle = (response: Fields | undefined) => {
          clearTimeout(timer)
          timers.delete(timer)
          resolve({ payload, response, elapsedMs: Math.round(performance.now() - startedMs) })
        }
        entries.set(id, { ...about, ...initialState, id, token: string(payload.token), settle })
        parts.dispatch(payload)
      })
    },
    respond({ interaction_id, interaction_token }, body, files) {
      const entry = entries.get(interaction_id ?? '')
      if (entry?.token !== interaction_token || !entry) throw new ApiError(10062)
      if (entry.answered) throw new ApiError(40060)
      if (now() - entry.issuedAtMs > parts.ackTimeoutMs) throw new ApiError(10062)
      throwIfInvalid(fitProblems(entry.type, Number(body.type), entry.message !== undefined))
      effects[Number(body.type)]?.(entry, fields(body.data), files)
      entry.answered = body
      entry.settle(body)
      transcript.changed()
    },
    byToken(token) {
      const entry = [...entries.values()].find((candidate) => candidate.token === token)
      if (!entry) throw new ApiError(10015)
      if (now() - entry.issuedAtMs > TOKEN_LIFETIME_MS) throw new ApiError(50027)
      if (!entry.answered) throw new ApiError(10015)
      return entry
    },
    stop() {
      for (const timer of timers) clearTimeout(timer)
    },
  }
}

export const newToken = (): string => `aW50ZXJhY3Rpb24${randomUUID().replaceAll('-', '')}`
