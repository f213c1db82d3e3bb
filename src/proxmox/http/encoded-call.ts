/**
 * A call to the Proxmox API with its path escaped and its parameters encoded. engine.ts builds one for each call, and
 * turns it into an HTTP request once it has a session.
 */
import { z } from 'zod'
import { listUrlSecrets } from '../../core/url-parts.ts'
import type { Call } from '../errors/errors.ts'
import { encodeParams } from './params.ts'
import { escapePath } from './paths.ts'
import { findSlowCall, type SlowCall } from './time-limits.ts'
import type { OutgoingRequest } from './transport.ts'

export const apiPath = '/api2/json'

const HttpMethod = z.enum(['GET', 'POST', 'PUT', 'DELETE'])
const loginPath = `${apiPath}/access/ticket`

/** A call as the `proxmox-api` package describes it. */
interface ApiCall {
  method: string
  /** The unescaped path, including the `/api2/json` prefix. */
  path: string
  /** The same path with `*` in place of each ID. */
  template: string
  params: Readonly<Record<string, unknown>> | undefined
}

export class EncodedCall {
  /** Identifies the call in errors. Its path has no `/api2/json` prefix. */
  readonly call: Call
  /** The call's own timeout and queueing rule, if it is slow even on a healthy node. */
  readonly slowCall: SlowCall | undefined
  /** The escaped path, including the `/api2/json` prefix. */
  readonly #url: string
  /** The URL-encoded parameters. */
  readonly #form: string
  /** Whether the transport may resend the call to another node if the response is lost. */
  #isRepeatable: boolean

  constructor({ method, path, template, params }: ApiCall) {
    this.call = { method: HttpMethod.parse(method.toUpperCase()), path: path.slice(apiPath.length) || '/' }
    this.slowCall = findSlowCall(this.call.method, template.slice(apiPath.length))
    this.#url = escapePath(path, template)
    this.#form = encodeParams(params)
    this.#isRepeatable = this.isRead
  }

  static login(params: { username: string; password: string }): EncodedCall {
    const login = new EncodedCall({ method: 'POST', path: loginPath, template: loginPath, params })
    // A login is a POST, but it changes nothing and is safe to resend.
    login.#isRepeatable = true
    return login
  }

  get isRead(): boolean {
    return this.call.method === 'GET'
  }

  /** The path and the parameters. Two reads with the same value ask for the same thing. */
  get urlWithQuery(): string {
    return `${this.#url}?${this.#form}`
  }

  /** Returns the secrets among the parameters: a password, and the secret parts of a URL. */
  listSecrets(): string[] {
    const params = new URLSearchParams(this.#form)
    return [...params.getAll('password'), ...params.getAll('url').flatMap(listUrlSecrets)]
  }

  toRequest(authHeaders: Record<string, string>): OutgoingRequest {
    const { method, path } = this.call
    const request: OutgoingRequest = {
      method,
      path,
      url: this.#url,
      headers: { accept: 'application/json', ...authHeaders },
      repeatable: this.#isRepeatable,
      // For a slow call, the transport gives one node the whole timeout, and doesn't treat a timeout as a failure of
      // that node.
      isSlow: this.slowCall !== undefined,
      // Only heavy reads have a `sharing` rule.
      isHeavy: this.slowCall?.sharing !== undefined,
    }

    // Only POST and PUT get a body, because Proxmox rejects a DELETE with a body (501). It also rejects chunked bodies,
    // so we pass a string, for which undici sends a `Content-Length`.
    const takesBody = method === 'POST' || method === 'PUT'
    if (takesBody) {
      request.headers['content-type'] = 'application/x-www-form-urlencoded'
      request.body = this.#form
    } else if (this.#form !== '') {
      request.url = this.urlWithQuery
    }
    return request
  }
}
