/**
 * The Web API of the fake Slack server. Most methods are implemented by the npm package `emulate`, and this file sits
 * in front of it. For each call it:
 *
 * 1. Applies a fault if the test has queued one, such as a rate limit or a hang.
 * 2. Checks the token.
 * 3. Answers a few methods itself, such as `apps.connections.open` and `usergroups.*`.
 * 4. Rejects what Slack would reject, such as invalid blocks or a post to an archived channel.
 * 5. Forwards the call to emulate, and records the resulting message or view for tests to read.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import { argumentFindings, completed, type StandInUsergroup, usergroupAnswer } from './answers.ts'
import { withBlockIds } from './block-ids.ts'
import type { Closures } from './closures.ts'
import type { Fault, Faults } from './faults.ts'
import { type Fields, fields } from './fields.ts'
import type { Recorder } from './recorder.ts'
import type { SocketMode } from './socket-mode.ts'
import type { ApiCall, Transcript } from './transcript.ts'
import type { Triggers } from './triggers.ts'
import { validationAnswer } from './validate.ts'
import { BOT_TOKEN, FORWARDING_TOKENS, type Workspace } from './workspace.ts'

export interface WebApiParts {
  workspace: Workspace
  transcript: Transcript
  faults: Faults
  closures: Closures
  triggers: Triggers
  socketMode: SocketMode
  record: Recorder
  usergroups: StandInUsergroup[]
  scopes: string[]
  strictScopes: boolean
  appToken: string
  unsupportedBlocks: readonly string[]
  tokenExpiresInSeconds: number | undefined
  isSocketModeOff: boolean
  publicUrl: () => string
  now: () => number
}

interface Reply {
  status: number
  headers: Record<string, string>
  body: string
}
/** A response to send, or `hang` to never respond, or `drop` to reset the connection. */
type Outcome = Reply | 'hang' | 'drop'

/** The arguments that are JSON strings when a request is form-encoded. */
const JSON_ARGUMENTS = ['blocks', 'attachments', 'metadata', 'view', 'files', 'message']

export function readArgs(body: string, type: string): Fields {
  if (type.includes('json')) return fields(JSON.parse(body || '{}'))
  const args: Fields = Object.fromEntries(new URLSearchParams(body))
  for (const key of JSON_ARGUMENTS)
    if (typeof args[key] === 'string' && args[key] !== '') args[key] = JSON.parse(args[key])
  return args
}

function json(body: Fields, status = 200, headers: Record<string, string> = {}): Reply {
  return { status, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) }
}

/** Returns the outcome for a fault that replaces the call, or `undefined` if the call should be processed. */
function toFaultOutcome(fault: Fault | undefined): Outcome | undefined {
  if (fault?.kind === 'hang') return 'hang'
  if (fault?.kind === 'error') return json({ ok: false, error: fault.code })
  if (fault?.kind === 'fail') return { status: fault.status, headers: {}, body: '' }
  if (fault?.kind !== 'rateLimit') return undefined
  return json({ ok: false, error: 'ratelimited' }, 429, { 'retry-after': String(fault.retryAfterSeconds) })
}

/** Returns the HTTP request listener for `/api/METHOD`. */
export function createWebApi(parts: WebApiParts) {
  const { workspace, transcript } = parts

  function recordViolation(method: string, problem: string): void {
    transcript.violations.push(`${method}: ${problem}`)
  }

  /**
   * Records each problem with the arguments as a violation. Returns an error response if Slack would reject the call.
   */
  function checkArguments(method: string, args: Fields): Fields | undefined {
    const channel = [...workspace.channels.values()].find(({ id }) => id === (args.channel ?? args.channel_id))
    const found = argumentFindings(method, args, { channel, triggers: parts.triggers, scopes: parts.scopes })
    for (const { says } of found) recordViolation(method, says)
    const refused = found.filter((finding) => finding.refusal !== undefined)
    if (!refused[0]) return undefined
    const messages = refused.map(({ says }) => `[ERROR] ${says}`)
    return { ok: false, error: refused[0].refusal, response_metadata: { messages } }
  }

  /** Sends a call to emulate. Swaps in emulate's trigger ID, and makes the URLs in the response point to our server. */
  async function forward(method: string, args: Fields): Promise<Fields> {
    const token = FORWARDING_TOKENS[transcript.calls.length % FORWARDING_TOKENS.length]
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` }
    const trigger_id = args.trigger_id && (await parts.triggers.exchange(String(args.trigger_id)))
    const init = { method: 'POST', headers, body: JSON.stringify({ ...args, trigger_id }) }
    const response = await fetch(`${workspace.url}/api/${method}`, init)
    const answer = fields(JSON.parse((await response.text()).replaceAll(workspace.url, parts.publicUrl())))
    return typeof answer.ok === 'boolean' ? answer : { ok: false, error: 'unknown_method' }
  }

  async function usergroups(method: string, args: Fields): Promise<Fields> {
    const needed = 'usergroups:read'
    if (parts.strictScopes && !parts.scopes.includes(needed))
      return { ok: false, error: 'missing_scope', needed, provided: parts.scopes.join(',') }
    return usergroupAnswer(method, args, parts.usergroups, (name) => workspace.user(name).id)
  }

  function permalink(channel: string, ts: string): Fields {
    if (!transcript.find(channel, ts)) return { ok: false, error: 'message_not_found' }
    const link = `https://${workspace.teamDomain}.slack.com/archives/${channel}/p${ts.replace('.', '')}`
    return { ok: true, channel, permalink: link }
  }

  function openConnection(): Fields {
    const answer = parts.socketMode.open()
    if (parts.isSocketModeOff) answer.response_metadata = { messages: ['[WARN] Socket Mode is not turned on.'] }
    return answer
  }

  async function perform(method: string, args: Fields, token: string): Promise<Fields> {
    const expected = method === 'apps.connections.open' ? parts.appToken : BOT_TOKEN
    if (token !== expected) return { ok: false, error: token === '' ? 'not_authed' : 'invalid_auth' }
    if (method === 'apps.connections.open') return openConnection()
    if (method.startsWith('usergroups.')) return usergroups(method, args)
    if (method === 'blocks.validate') return validationAnswer(args, parts.unsupportedBlocks)
    if (method === 'chat.getPermalink') return permalink(String(args.channel), String(args.message_ts))
    const closedError = parts.closures.findRefusal(method, args)
    if (closedError !== undefined) return { ok: false, error: closedError }
    const refused = checkArguments(method, args)
    if (refused) return refused
    const argsWithIds = withBlockIds(args)
    const answer = completed(method, args, await forward(method, argsWithIds), workspace)
    if (method === 'auth.test') answer.expires_in = parts.tokenExpiresInSeconds
    if (answer.ok === true) parts.record(method, argsWithIds, answer)
    return answer
  }

  async function answer(call: ApiCall, token: string): Promise<Outcome> {
    const fault = parts.faults.take(call.method)
    const faultReply = toFaultOutcome(fault)
    if (fault?.kind === 'error') call.outcome = fault.code
    if (faultReply) return faultReply
    const body = await perform(call.method, call.args, token)
    call.outcome = body.ok === true ? 'ok' : String(body.error)
    if (call.outcome === 'missing_scope') recordViolation(call.method, `missing scope ${body.needed}`)
    if (call.outcome === 'unknown_method') recordViolation(call.method, 'no such method in the stand-in')
    return fault?.kind === 'dropAfterProcessing'
      ? 'drop'
      : json(body, 200, { 'x-oauth-scopes': parts.scopes.join(',') })
  }

  return async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const method = (request.url ?? '').split('?')[0]!.slice('/api/'.length)
    const args = readArgs(await readText(request), request.headers['content-type'] ?? '')
    const call: ApiCall = { method, args, atMs: parts.now(), outcome: undefined }
    transcript.calls.push(call)
    const token = (request.headers.authorization ?? '').replace(/^Bearer /, '')
    const outcome = await answer(call, token)
    if (outcome === 'drop') request.socket.resetAndDestroy()
    else if (outcome !== 'hang') response.writeHead(outcome.status, outcome.headers).end(outcome.body)
    call.outcome ??= typeof outcome === 'string' ? outcome : String(outcome.status)
    transcript.changed()
  }
}
