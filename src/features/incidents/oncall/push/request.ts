/**
 * One HTTP request to a push server. It follows no redirect, since that would hand the credentials to another address.
 */
import { once } from 'node:events'
import { type Agent, type IncomingMessage, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { PushError, type PushFault } from './push.ts'

interface PushRequest {
  method: 'GET' | 'POST'
  url: URL
  headers?: Record<string, string>
  body?: string
  /** PEM of a private authority, which is then trusted in place of those of the system. */
  ca?: string | undefined
  agent?: Agent
}

export interface PushAnswer {
  status: number
  retryAfterMs: number
  /** The body, if it is JSON. */
  json: unknown
}

const timeoutMs = 10_000
const maxAnswerBytes = 64 * 1024

/** The codes with which Node refuses a certificate. */
const certificateErrors = /CERT|SIGNATURE|ISSUER|INVALID_CA|INVALID_PURPOSE|PATH_LENGTH|HOSTNAME_MISMATCH/

/** @throws PushError if no answer arrives. Node's own error is dropped, because it may contain the URL. */
export async function sendRequest({ url, body, ...options }: PushRequest): Promise<PushAnswer> {
  const signal = AbortSignal.timeout(timeoutMs)
  const start = url.protocol === 'https:' ? requestHttps : requestHttp

  try {
    const request = start(url, { ...options, signal, rejectUnauthorized: true })
    // An error after the headers ends the reading of the body too, and is handled there.
    request.on('error', () => {})
    request.end(body)

    const [response] = (await once(request, 'response', { signal })) as [IncomingMessage]
    const retryAfterSeconds = Number(response.headers['retry-after']) || 0
    return { status: response.statusCode!, retryAfterMs: retryAfterSeconds * 1000, json: await readJson(response) }
  } catch (error) {
    if (signal.aborted) throw new PushError('no-answer')

    const { code = '' } = error as { code?: string }
    throw new PushError(certificateErrors.test(code) ? 'untrusted' : 'unreachable')
  }
}

async function readJson(response: IncomingMessage): Promise<unknown> {
  let body = Buffer.alloc(0)
  for await (const chunk of response) {
    body = Buffer.concat([body, chunk])
    if (body.length > maxAnswerBytes) return undefined
  }

  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}

/** What the status says about an answer that is not the expected one. */
export function faultOfStatus(status: number): PushFault {
  if (status === 429) return 'rate-limited'
  if (status === 408 || status >= 500) return 'server-error'
  if (status === 401) return 'bad-token'
  if (status === 403) return 'forbidden'
  if (status >= 400) return 'refused'
  return status >= 300 ? 'redirected' : 'bad-answer'
}
