/**
 * The interface for asking a user for a secret, such as root's password, without sending it through the chat.
 * `SecretBox` in `src/engine/jobs/secret-box.ts` implements it.
 */
import type { Language } from './language.ts'
import type { Target } from './message.ts'
import type { Identity } from './roles.ts'
import type { Secret } from './secret.ts'

/** A request for a user to enter a secret. */
export interface SecretAsk {
  /**
   * A machine-readable name for the secret, such as `root-password`. The encrypted secret is bound to this value, among
   * others.
   */
  purpose: string
  person: Identity
  job?: string
  step?: string
  /** Describes the secret to the user, in `language`. For example: `root's password of pve3`. */
  label: string
  language: Language
  /** Where to send the card with the request. Only `person` can see that card. */
  target: Target
  thread?: string
}

/**
 * Collects secrets that users enter outside the chat. The secrets never appear in a message or a log, and are encrypted
 * in Redis.
 */
export interface Secrets {
  /**
   * Sends the user a private card that asks for the secret. If Quorum has a public URL, the card has a link and a
   * six-digit code, valid for ten minutes and five attempts. Otherwise it shows `cli`, a command to run on the bot's
   * server.
   */
  request(ask: SecretAsk): Promise<{ handle: string; url?: string; cli: string }>
  /**
   * Returns the state of a request:
   *
   * - `asked`: the user hasn't entered the secret yet.
   * - `given`: the secret is ready for `take`.
   * - `gone`: the request never existed, has expired, had too many wrong codes, or its secret was already taken.
   */
  state(handle: string): Promise<'asked' | 'given' | 'gone'>
  /**
   * Returns the secret and deletes it, so it can only be read once. Returns `undefined` if it hasn't been entered yet,
   * or if `by` isn't the job and step that requested it.
   */
  take(handle: string, by: { job?: string; step?: string }): Promise<Secret | undefined>
}
