/**
 * The browser's client for the web chat's JSON API. A failed request throws a `Fault` with the server's explanation.
 *
 * Posting a message or a click only queues it. The bot's reply arrives later through the channel's event stream.
 */
import type { Language } from '../../../core/language.ts'
import type { FormField } from '../../../core/message.ts'
import type { ApiError, Completion, History, ListedChannel } from './wire.ts'

/** A failed request. If the server didn't respond, `status` is 0 and the error code is `unreachable`. */
export class Fault extends Error {
  override readonly name = 'Fault'
  readonly status: number
  readonly error: ApiError

  constructor(status: number, error: ApiError) {
    super(`${status} ${error.code}`)
    this.status = status
    this.error = error
  }
}

/** The current user and the language for replies. `user` is omitted with sign-in, where the session provides it. */
export interface Speaker {
  user?: string | undefined
  language: Language
}

export function getHistory(channel: string, query: Record<string, string>): Promise<History> {
  return request(`/api/history?${new URLSearchParams({ channel, ...query })}`)
}

export function listChannels(): Promise<{ channels: ListedChannel[] }> {
  return request('/api/channels')
}

export function streamUrl(channel: string, after: number): string {
  return relativeToPage(`/api/stream?${new URLSearchParams({ channel, after: String(after), heartbeat: 'event' })}`)
}

/** Makes an API path relative to the page, so that it also works if a proxy serves the chat under a subpath. */
function relativeToPage(path: string): string {
  return `.${path}`
}

/** Posts a message to the channel. `thread` is the ID of the message that it replies to, if any. */
export function postMessage(speaker: Speaker, channel: string, text: string, thread?: string): Promise<{ id: string }> {
  return post('/api/messages', { user: speaker.user, channel, text, thread }, speaker)
}

export interface Click {
  messageId: string
  actionId: string
  /** The hash of the plan that the user is agreeing to, copied from the button's `plan`. */
  plan?: string | undefined
  values?: Record<string, string> | undefined
}

export function postAction(speaker: Speaker, click: Click): Promise<unknown> {
  return post('/api/actions', { user: speaker.user, ...click }, speaker)
}

/** Returns a form's fields for the values entered so far. There are none if the form is closed or somebody else's. */
export function readFormFields(
  speaker: Speaker,
  messageId: string,
  values: Record<string, string>,
): Promise<{ fields?: FormField[] }> {
  return post('/api/form', { user: speaker.user, messageId, values }, speaker)
}

export function complete(
  speaker: Speaker,
  channel: string,
  text: string,
  signal: AbortSignal,
): Promise<{ items: Completion[] }> {
  const query = new URLSearchParams({ channel, text })
  if (speaker.user) query.set('user', speaker.user)
  return request(`/api/complete?${query}`, { signal, headers: { 'accept-language': speaker.language } })
}

/** Sends a GET request on behalf of the speaker, for endpoints whose response depends on the user. */
export function getAs<T>(speaker: Speaker, path: string, signal: AbortSignal | null = null): Promise<T> {
  return request(withUser(path, speaker), { signal, headers: { 'accept-language': speaker.language } })
}

export function postAs(speaker: Speaker, path: string, body: object): Promise<unknown> {
  return post(withUser(path, speaker), body, speaker)
}

function withUser(path: string, { user }: Speaker): string {
  if (!user) return path
  return `${path}${path.includes('?') ? '&' : '?'}${new URLSearchParams({ user })}`
}

function post<T>(path: string, body: object, speaker: Speaker): Promise<T> {
  const headers = { 'content-type': 'application/json', 'accept-language': speaker.language }
  return request(path, { method: 'POST', headers, body: JSON.stringify(body) })
}

async function request<T>(path: string, init: RequestInit = {}): Promise<T> {
  const response = await fetch(relativeToPage(path), init).catch((cause: unknown) => {
    if (init.signal?.aborted) throw cause
    throw new Fault(0, { code: 'unreachable', says: '', hint: '' })
  })
  const body = await response.json().catch(() => undefined)
  if (response.ok) return body as T
  throw new Fault(
    response.status,
    body?.error ?? { code: `http-${response.status}`, says: response.statusText, hint: '' },
  )
}

/** Returns the API error of a failed request. Rethrows anything that isn't a `Fault`, since that indicates a bug. */
export function toApiError(thrown: unknown): ApiError {
  if (thrown instanceof Fault) return thrown.error
  throw thrown
}
