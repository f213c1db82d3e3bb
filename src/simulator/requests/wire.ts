/**
 * Reads requests and writes answers as Proxmox's HTTP server does, errors of that server included. Recorded in
 * test/recordings/wire.jsonl.gz and err.jsonl.gz.
 *
 * A success is `{"data": …}`. An error has its text in the HTTP reason phrase, and most errors repeat it in a JSON
 * body; those of the HTTP server itself have plain text or no body. The server's limits are imitated too, so that a
 * client meets them in tests: no chunked requests, no body for GET or DELETE, and at most 512 KiB except for uploads.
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
  /** After /api2/FORMAT, without the query. */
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

/** Throws for requests that the HTTP server refuses before the login. */
export function checkMethod(request: IncomingMessage): Method {
  const method = request.method ?? ''
  if (!METHODS.has(method)) throw new PveFault(501, `method '${method}' not available`, { bare: true })
  if (request.headers['transfer-encoding'] !== undefined) {
    throw new PveFault(501, 'chunked transfer encoding not supported', { bare: 'text' })
  }
  return method as Method
}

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

/** The parameters of query and body. Throws for bodies that the HTTP server refuses. */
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

  // Proxmox takes the file's name as the parameter `filename`.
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

/** A parameter that is given twice becomes a list. */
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

/** Words the error as Perl's JSON::XS does, with the position from V8's message. */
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

  // The format of the web interface always answers 200, and has the real status in the body.
  send(response, { ...OK, contentType: JSON_TYPE, body: JSON.stringify({ ...body, success: 0, status }) })
}

/** Errors of the HTTP server have no final newline, all others do. */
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

/** Proxmox sends the reason phrase in UTF-8, Node in Latin-1. Control characters would end the line. */
function encodeReasonPhrase(reason: string): string {
  const printable = [...reason].map((char) => (char < ' ' ? ' ' : char)).join('')
  return Buffer.from(printable, 'utf8').toString('latin1')
}

/** `data` is null if the handler returned nothing. */
export const toReply = (answer: unknown): Reply =>
  answer instanceof Reply ? answer : new Reply((answer ?? null) as Json)
