/**
 * Wraps a secret string so that it can't be printed by accident. It appears as `[secret]` in logs, errors, JSON and
 * `util.inspect`.
 *
 * Only `reveal()` returns the real value. Call it at the point where the secret is sent to the service that needs it.
 */
export class Secret {
  readonly #text: string

  /**
   * @throws TypeError if the text is empty or contains control characters, such as line breaks, which aren't valid in
   *   an HTTP header
   */
  constructor(text: string) {
    if (text === '') throw new TypeError('a secret must not be empty')
    if (/\p{Cc}/u.test(text)) throw new TypeError('a secret must not hold control characters')
    this.#text = text
  }

  static of(secret: Secret | string): Secret {
    return typeof secret === 'string' ? new Secret(secret) : secret
  }

  reveal(): string {
    return this.#text
  }

  toString(): string {
    return '[secret]'
  }

  toJSON(): string {
    return '[secret]'
  }

  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return '[secret]'
  }
}
