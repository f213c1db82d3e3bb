/**
 * Parses requests and writes responses the way Proxmox's HTTP server does, including that server's own errors. Based on
 * `wire.jsonl.gz` and `err.jsonl.gz` in `test/recordings`.
 *
 * A successful response is `{"data": …}`. An error has its message in the HTTP reason phrase, and usually repeats it in
 * a JSON body. Errors from the HTTP server itself have a plain text body (`bare: 'text'`) or none (`bare: true`).
 *
 * We also enforce the real server's limits, so that clients run into them in tests: no chunked requests, no body for
 * GET or DELETE, and at most 512 KiB except for uploads.
 */

import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { gzipSync } from 'node:zlib'
import { PveFault } from '../base/fault.ts'
import { type Json, Reply } from '../base/reply.ts'
import type { Method } from '../model/intercept.ts'
import type { Encoding } from '../schema/verify.ts'
import { GzipReply } from './router.ts'
import { readUpload, type Upload } from './upload.ts'

export type Format = 'json' | 'extjs'

export interface Target {
  format: Format
  /** The path after `/api2/FORMAT`, without the query string. */
  path: string
  query: URLSearchParams
}

export interface RequestParams {
  params: Record<string, unknown>
  encoding: Encoding
  upload?: Upload
}

const METHODS = new Set(['GET', 'POST', 'PUT', 'DELETE'])
const MAX_BODY_BYTES = 512 * 1024

/**
 * Returns the request's method. Throws for unsupported methods and chunked requests, which the server rejects even
 * before authentication.
 */
export function checkMethod(request: IncomingMessage): Method {
  const method = request.method ?? ''
  if (!METHODS.has(method)) throw new PveFault(501, `method '${method}' not available`, { bare: true })
  if (request.headers['transfer-encoding'] !== undefined) {
    throw new PveFault(501, 'chunked transfer encoding not supported', { bare: 'text' })
  }
  return method as Method
}

/** Splits a URL such as `/api2/json/nodes?full=1` into format, path and query. Throws if it isn't an API URL. */
export function parseTarget(request: IncomingMessage): Target {
  const url = request.url ?? '/'
  const queryStart = url.indexOf('?')
  const fullPath = queryStart === -1 ? url : url.slice(0, queryStart)
  const query = new URLSearchParams(queryStart === -1 ? '' : url.slice(queryStart + 1))

  const [, format, path = ''] = /^\/+api2\/+([^/]*)(\/.*)?$/.exec(fullPath) ?? []
  if (format === undefined) throw new PveFault(500, `no such file '${fullPath}'\n`, { bare: 'text' })
  if (format !== 'json' && format !== 'extjs') throw new PveFault(501, 'no such uri', { bare: 'text' })
  return { format, path, query }
}

/** Returns the parameters from the query and the body. Throws for a body that the HTTP server would reject. */
export async function readParams(
  request: IncomingMessage,
  method: Method,
  query: URLSearchParams,
): Promise<RequestParams> {
  const queryParams = parseForm(query)
  const bodyBytes = Number(request.headers['content-length'] ?? 0)
  if (bodyBytes === 0) return { params: queryParams, encoding: 'none' }

  if (method !== 'POST' && method !== 'PUT') {
    throw new PveFault(501, `Unexpected content for method '${method}'`, { bare: 'text' })
  }

  const contentType = request.headers['content-type'] ?? ''
  const isMultipart = /^multipart\/form-data;/i.test(contentType)
  const body = isMultipart
    ? await readMultipartBody(request, contentType)
    : await readTextBody(request, contentType, bodyBytes)
  return { ...body, params: { ...queryParams, ...body.params } }
}

async function readMultipartBody(request: IncomingMessage, contentType: string): Promise<RequestParams> {
  const { fields, upload } = await readUpload(request, contentType)
  if (!upload) return { params: fields, encoding: 'form' }

  // Proxmox uses the uploaded file's name as the `filename` parameter.
  return { params: { ...fields, filename: upload.filename }, encoding: 'form', upload }
}

async function readTextBody(request: IncomingMessage, contentType: string, bodyBytes: number): Promise<RequestParams> {
  const isJson = /^application\/json(;|$)/i.test(contentType)
  const isForm = /^application\/x-www-form-urlencoded(;|$)/i.test(contentType)
  if (!isJson && !isForm) {
    throw new PveFault(506, `upload 'Content-Type '${contentType}' not implemented`, { bare: 'text' })
  }
  if (bodyBytes > MAX_BODY_BYTES) throw new PveFault(501, 'for data too large', { bare: 'text' })

  const text = await readText(request)
  if (isJson) return { params: parseJson(text), encoding: 'json' }
  return { params: parseForm(new URLSearchParams(text)), encoding: 'form' }
}

/** Converts form data to an object. A parameter that occurs more than once becomes an array. */
function parseForm(form: URLSearchParams): Record<string, unknown> {
  const params: Record<string, unknown> = {}
  for (const name of new Set(form.keys())) {
    const values = form.getAll(name)
    params[name] = values.length === 1 ? values[0] : values
  }
  return params
}

const PERL_LOCATION = 'at /usr/share/perl5/PVE/APIServer/AnyEvent.pm line'

function parseJson(body: string): Record<string, unknown> {
  let parsed: unknown
  try {
    parsed = JSON.parse(body)
  } catch (error) {
    throw new PveFault(500, `${describeJsonErrorAsPerl(body, error)} ${PERL_LOCATION} 975.\n`, { bare: 'text' })
  }

  if (parsed !== null && typeof parsed === 'object' && !Array.isArray(parsed)) return { ...parsed }
  throw new PveFault(500, `Not a HASH reference ${PERL_LOCATION} 978.\n`, { bare: 'text' })
}

/** Formats a JSON syntax error like Perl's JSON::XS, taking the position from V8's error message. */
function describeJsonErrorAsPerl(body: string, error: unknown): string {
  const message = error instanceof Error ? error.message : ''
  const offset = Number(/position (\d+)/.exec(message)?.[1] ?? body.length)
  const excerpt = body.slice(offset, offset + 20)
  const position = `at character offset ${offset}`
  if (excerpt === '') {
    return `unexpected end of string while parsing JSON string, ${position} (before "(end of string)")`
  }

  const ellipsis = excerpt.length < 20 ? '' : '...'
  const problem = 'malformed JSON string, neither tag, array, object, number, string or atom'
  return `${problem}, ${position} (before "${excerpt}${ellipsis}")`
}

async function readText(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of request) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks).toString('utf8')
}

const COMMON_HEADERS = {
  'Cache-Control': 'max-age=0',
  Pragma: 'no-cache',
  Server: 'pve-api-daemon/3.0',
  // Proxmox doesn't send this. It tells Quorum that the addresses in our responses are made up.
  'Quorum-Simulator': '1',
}
const JSON_TYPE = 'application/json;charset=UTF-8'

interface HttpAnswer {
  status: number
  reason: string
  contentType?: string
  body: string
}

const OK = { status: 200, reason: 'OK' }

export function sendReply(response: ServerResponse, format: Format, reply: Reply) {
  if (reply instanceof GzipReply) return sendGzip(response, reply.text ?? '')
  if (reply.text !== undefined) return send(response, { ...OK, contentType: 'text/plain', body: reply.text })

  const body: Record<string, unknown> = { ...reply.extra, data: reply.data }
  if (format === 'extjs') body.success = 1
  send(response, { ...OK, contentType: JSON_TYPE, body: JSON.stringify(body) })
}

function sendGzip(response: ServerResponse, json: string) {
  response.writeHead(OK.status, { ...COMMON_HEADERS, 'Content-Type': 'application/json', 'Content-Encoding': 'gzip' })
  response.end(gzipSync(json))
}

export function sendFault(response: ServerResponse, format: Format, fault: PveFault) {
  const { status } = fault
  const reason = fault.message.split('\n', 1)[0] ?? ''
  if (fault.bare === 'text') return send(response, { status, reason, body: fault.message })
  if (fault.bare) return send(response, { status, reason, body: '' })

  const body: Record<string, Json> = { data: null, message: formatMessage(fault) }
  if (fault.errors) body.errors = fault.errors
  if (format === 'json') return send(response, { status, reason, contentType: JSON_TYPE, body: JSON.stringify(body) })

  // The `extjs` format, which the web interface uses, always responds with 200 and puts the real status in the body.
  send(response, { ...OK, contentType: JSON_TYPE, body: JSON.stringify({ ...body, success: 0, status }) })
}

/** Appends a newline to the message, as Proxmox does for all errors except those from its HTTP server. */
function formatMessage({ status, message }: PveFault): string {
  const isFromHttpServer = status === 501 || status === 424
  return isFromHttpServer ? message : `${message}\n`
}

function send(response: ServerResponse, { status, reason, contentType, body }: HttpAnswer) {
  const bytes = Buffer.from(body)
  const headers: OutgoingHttpHeaders = { ...COMMON_HEADERS }
  if (contentType !== undefined) headers['Content-Type'] = contentType
  headers['Content-Length'] = bytes.length

  response.writeHead(status, encodeReasonPhrase(reason), headers)
  response.end(bytes)
}

/**
 * Encodes the reason phrase as UTF-8, which Proxmox uses, although Node writes it as Latin-1. Replaces control
 * characters with spaces, because they could end the status line.
 */
function encodeReasonPhrase(reason: string): string {
  const printable = [...reason].map((char) => (char < ' ' ? ' ' : char)).join('')
  return Buffer.from(printable, 'utf8').toString('latin1')
}

/** Wraps a handler's result in a `Reply`. `data` is `null` if the handler returned nothing. */
export const toReply = (answer: unknown): Reply =>
  answer instanceof Reply ? answer : new Reply((answer ?? null) as Json)
