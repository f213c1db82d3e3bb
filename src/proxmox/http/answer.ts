/**
 * Converts an HTTP response from Proxmox into an `ApiReply` or an error.
 *
 * A successful response always has status 200 and a JSON body of the form `{"data": …}`. An error response has its text
 * in the body's `message`, and the first line of that text in the HTTP reason phrase. Some errors, such as 401 and 595,
 * have no body, so we fall back to the reason phrase.
 */
import { replaceTimestampMarks } from '../../core/time.ts'
import { BadReply, type Call, PveError, TruncatedReply } from '../errors/errors.ts'
import { type ApiReply, limitLength } from '../replies/reply.ts'
import type { HttpResponse } from './exchange.ts'

/**
 * Parses a response. `redact` removes secrets from any text that ends up in an error.
 * @throws PveError for any status other than 200
 * @throws BadReply if the body isn't the JSON that Proxmox sends
 */
export function readAnswer(call: Call, answer: HttpResponse, redact: (text: string) => string): ApiReply {
  const { method, path } = call
  const body = parseObject(answer.body)
  if (answer.status !== 200) throw toPveError(call, answer, body, redact)
  if (!body || !('data' in body)) {
    const bytes = Buffer.byteLength(answer.body)
    const ErrorClass = !body && answer.body.startsWith('{') ? TruncatedReply : BadReply
    throw new ErrorClass(
      { method, path },
      `${answer.endpoint} answered with ${bytes} bytes of ${describeContentType(answer)}`,
    )
  }
  return { method, path, endpoint: answer.endpoint, data: body.data, total: body.total, changes: body.changes }
}

/** Returns whether a node failed to forward the call before it had sent any of it, which makes a retry safe. */
export function wasNotForwarded(call: Call, answer: HttpResponse): boolean {
  if (answer.status !== 596) return false
  // Build the error only to classify the response. It is never shown, so its text needs no redaction.
  const { mayHaveTakenEffect, hasProxyTimedOut } = toPveError(call, answer, parseObject(answer.body), (text) => text)
  return !mayHaveTakenEffect && !hasProxyTimedOut
}

// Parses the body as a JSON object, or returns `undefined`. Ignores the content type, since proxies may change it.
// `replaceTimestampMarks` keeps the response from injecting timestamp markup into chat messages.
function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(replaceTimestampMarks(text))
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}

function describeContentType(answer: HttpResponse): string {
  const type = answer.contentType.split(';')[0]?.trim() || 'unnamed type'
  return type.includes('json') ? `${type} that is cut or not Proxmox's` : type
}

function toPveError(
  call: Call,
  { endpoint, status, reason }: HttpResponse,
  body: Record<string, unknown> | undefined,
  redact: (text: string) => string,
): PveError {
  const clean = (text: string) => limitLength(redact(text))
  const message = typeof body?.message === 'string' ? clean(body.message).trimEnd() : ''
  const errors = typeof body?.errors === 'object' ? body.errors : undefined
  const fields = Object.entries(errors ?? {}).slice(0, maxFields)
  return new PveError(call, {
    endpoint,
    status,
    reason: clean(reason),
    text: message || clean(reason) || `HTTP ${status}`,
    fields: Object.fromEntries(fields.map(([name, text]) => [limitLength(name), clean(String(text))])),
  })
}

/** The maximum number of parameter errors that we keep from one response. */
const maxFields = 20
