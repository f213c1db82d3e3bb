/**
 * Replays API calls that were recorded on a real Proxmox VE against the simulator, and reports how the responses
 * differ, as in `body.data.status: recorded "running", got "stopped"`.
 *
 * To test a group of endpoints:
 * 1. Start a simulator in the state of the recordings (call `startRecordedSim` in recorded-site.ts, then adjust its
 *    model).
 * 2. Create a `Player`, and `play` the recordings in the order of `seq`. Each returns its differences, or an empty
 *    array.
 *
 * The player maps each recorded task ID (UPID) to the simulator's, so recordings of a task's status and log work
 * automatically. Use `untilTaskEnds` to wait for the task first.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { gunzipSync } from 'node:zlib'
import type { SimNode } from '../../src/simulator/model/model.ts'
import { makeCsrfToken, makeTicket } from '../../src/simulator/requests/login.ts'
import type { RunningSim } from '../../src/simulator/sim.ts'
import { findTask } from '../../src/simulator/system/tasks.ts'
import { otherClient } from '../harm.ts'

/** One recorded request and its response. */
export interface Recording {
  /** The sequence number, which gives the order of the recordings. */
  seq: string
  name: string
  node: string
  /** How the request was authenticated, such as `none`, `ticket+csrf` or `token quorum@pve!bot`. */
  auth: string
  method: string
  /** The path below `/api2/json`, or a complete path if it starts with `!`. */
  path: string
  params: Record<string, unknown> | null
  encoding: string | null
  status: number
  reason: string
  contentType: string | null
  elapsedMs: number
  body: unknown
  bodyRaw?: string
}

const FOLDER = new URL('../recordings/', import.meta.url)

/** Loads the top-level recording files, except Ceph's, in recorded order. Two recordings may have the same `seq`. */
export function loadRecordings(): Recording[] {
  return readdirSync(FOLDER)
    .filter((file) => file.endsWith('.jsonl.gz') && file !== 'ceph.jsonl.gz')
    .flatMap(readRecordings)
    .sort((a, b) => a.seq.localeCompare(b.seq))
}

/** Loads one topic of the recordings in daily/, such as `access` or `lxc`. */
export const loadDaily = (family: string): Recording[] => readRecordings(`daily/${family}.jsonl.gz`)

export function readRecordings(file: string): Recording[] {
  const text = gunzipSync(readFileSync(new URL(file, FOLDER))).toString()
  const recordings = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Recording)
  return recordings.map((recording) =>
    recording.auth === 'ticket root@pam' ? { ...recording, auth: 'ticket+csrf' } : recording,
  )
}

/** Returns the recording's path below `/api2/json`, without the query string. */
export const apiPath = ({ path }: Pick<Recording, 'path'>) =>
  (path.startsWith('!') ? path.slice(1).replace(/^\/api2\/\w+/, '') : path).split('?')[0] ?? ''

export interface Answer {
  status: number
  reason: string
  contentType: string | null
  body: unknown
  text: string
}

/** Details of a request that its recording doesn't contain. */
export interface Override {
  headers?: Record<string, string>
  /** The raw body. Put its content type in `headers`. */
  body?: string
  params?: Record<string, unknown>
  /** Shifts the login ticket's timestamp by this many seconds, for example to make it expired. */
  ticketOffset?: number
}

/** Which differences to tolerate when comparing responses. */
export interface Rules {
  /** Keys whose values may differ, as long as they have the same type. */
  volatile?: string[]
  /** Keys that may be missing on either side. */
  optional?: string[]
  /** Keys that aren't compared at all. */
  ignore?: string[]
  /** Recorded list items that aren't compared, by name or ID. */
  ignoreMembers?: string[]
  /**
   * Allows lists to have missing or extra items. Our items must still have the same keys and types as the recorded
   * ones.
   */
  openLists?: boolean
}

export class Player {
  readonly sim: RunningSim
  /** Maps recorded names that depend on the time, such as UPIDs and backup files, to the simulator's names for them. */
  readonly ourNames = new Map<string, string>()
  /** Maps recorded configuration digests to the simulator's. */
  private readonly digests = new Map<string, string>()
  private readonly agents: Agent

  constructor(sim: RunningSim) {
    this.sim = sim
    this.agents = new Agent({ keepAlive: true, ca: sim.ca })
  }

  close() {
    this.agents.destroy()
  }

  /** Sends the recorded request, and returns one line for each difference in the response. */
  async play(recording: Recording, options: { override?: Override; rules?: Rules } = {}): Promise<string[]> {
    const answer = await this.send(recording, options.override)
    this.keepUpid(recording, answer)
    return compareAnswers(this.translated(recording), answer, options.rules)
  }

  /** Resolves when the simulator's task for a recorded UPID has finished. */
  async untilTaskEnds(recordedUpid: string) {
    const upid = this.ourNames.get(recordedUpid) ?? recordedUpid
    const node = this.node(upid.split(':')[1] ?? '')
    while (findTask(node, upid)?.endtime === undefined) await this.sim.cluster.clock.sleep(0.5)
  }

  /** Sends a node a request that wasn't recorded. */
  call(
    node: string,
    { auth, method, path, params = {} }: Pick<Recording, 'auth' | 'method' | 'path'> & Partial<Recording>,
    override?: Override,
  ): Promise<Answer> {
    const answer = { status: 200, reason: 'OK', contentType: null, elapsedMs: 0, body: null }
    return this.send({ seq: '', name: '', encoding: null, ...answer, node, auth, method, path, params }, override)
  }

  send(recording: Recording, override: Override = {}): Promise<Answer> {
    const { method } = recording
    const given = override.params ?? recording.params ?? {}
    const digest = this.digests.get(String(given.digest))
    const translatedParams = JSON.parse(this.translate(JSON.stringify(given))) as Record<string, unknown>
    const params = digest === undefined ? translatedParams : { ...translatedParams, digest }
    const hasBody = method === 'POST' || method === 'PUT'
    const query = hasBody ? '' : encode(params)
    const url = new URL(this.urlFor(recording))
    if (query !== '') url.search = query
    const body = override.body ?? (hasBody ? bodyFor(recording, params) : undefined)
    const headers: Record<string, string> = { ...this.credentials(recording, override) }
    if (body !== undefined) {
      const encoding = recording.encoding ?? 'form'
      headers['content-type'] = encoding === 'form' ? 'application/x-www-form-urlencoded' : encoding
      headers['content-length'] = String(Buffer.byteLength(body))
    }
    if (override.headers?.['transfer-encoding']) delete headers['content-length']
    return this.request(method, url, { ...headers, ...override.headers }, body)
  }

  private request(method: string, url: URL, headers: Record<string, string>, body: string | undefined) {
    return new Promise<Answer>((resolve, reject) => {
      const call = request(
        url,
        { method, headers: { 'user-agent': otherClient, ...headers }, agent: this.agents },
        (response) => {
          const chunks: Buffer[] = []
          response.on('data', (chunk: Buffer) => chunks.push(chunk))
          response.on('end', () => {
            const text = Buffer.concat(chunks).toString('utf8')
            const contentType = response.headers['content-type'] ?? null
            const reason = response.statusMessage ?? ''
            const json = contentType?.startsWith('application/json') ?? false
            resolve({
              status: response.statusCode ?? 0,
              reason,
              contentType,
              text,
              body: json ? JSON.parse(text) : null,
            })
          })
        },
      )
      call.on('error', reject)
      call.end(body)
    })
  }

  private urlFor({ node, path }: Recording) {
    const index = this.sim.cluster.nodes.findIndex(({ name }) => name === node)
    const fullPath = path.startsWith('!') ? path.slice(1) : `/api2/json${path}`
    return `${this.sim.endpoints[index]}${this.translate(fullPath)}`
  }

  /** Replaces recorded names with the simulator's, in both plain and URL-encoded form. */
  private translate(text: string) {
    return [...this.ourNames].reduce(
      (all, [recorded, ours]) =>
        all.replaceAll(recorded, ours).replaceAll(encodeURIComponent(recorded), encodeURIComponent(ours)),
      text,
    )
  }

  private node(name: string): SimNode {
    const node = this.sim.cluster.nodes.find((candidate) => candidate.name === name)
    if (!node) throw new Error(`no node ${name}`)
    return node
  }

  private credentials({ auth, node }: Recording, { ticketOffset = 0 }: Override): Record<string, string> {
    if (auth === 'none') return {}
    const { config } = this.node(node)
    if (auth === 'bad token') return { authorization: `PVEAPIToken=${this.tokenValue('root@pam!nobody', node)}` }
    if (auth.startsWith('token ')) return { authorization: `PVEAPIToken=${this.tokenValue(auth.slice(6), node)}` }
    const now = this.sim.cluster.clock.now() + ticketOffset
    const ticket = { cookie: `PVEAuthCookie=${encodeURIComponent(makeTicket(config, 'root@pam', now))}` }
    if (auth !== 'ticket+csrf') return ticket
    return { ...ticket, csrfpreventiontoken: makeCsrfToken(config, 'root@pam', now) }
  }

  /** Returns `ID=SECRET` for a token. An unknown token gets a wrong secret, and a malformed ID is returned as it is. */
  private tokenValue(id: string, node: string) {
    const [userid = '', tokenid = ''] = id.split('!')
    const token = this.node(node).config.access.users.get(userid)?.tokens.get(tokenid)
    return token ? `${id}=${token.secret}` : /^\S+!\S+$/.test(id) ? `${id}=00000000-1111-2222-3333-444444444444` : id
  }

  /** Remembers the simulator's counterpart of a UPID or digest in the recorded response. */
  private keepUpid(recording: Recording, answer: Answer) {
    const recorded = dataOf(recording)
    const ours = dataOf(answer)
    if (typeof recorded === 'string' && recorded.startsWith('UPID:') && typeof ours === 'string') {
      this.ourNames.set(recorded, ours)
    }
    const digest = (data: unknown) => (data as { digest?: string } | null | undefined)?.digest
    if (digest(recorded) !== undefined) this.digests.set(digest(recorded)!, digest(ours) ?? '')
  }

  /** Returns the recording with the simulator's names in its response body. */
  translated(recording: Recording): Recording {
    return { ...recording, body: JSON.parse(this.translate(JSON.stringify(recording.body))) }
  }
}

export const dataOf = ({ body }: { body: unknown }) => (body as { data?: unknown } | null)?.data

/** URL-encodes parameters. An array becomes a repeated field. */
function encode(params: Record<string, unknown>) {
  const fields = Object.entries(params).flatMap(([key, value]) => [value].flat().map((item) => [key, String(item)]))
  return new URLSearchParams(fields).toString()
}

function bodyFor({ encoding, params: recorded }: Recording, params: Record<string, unknown>): string | undefined {
  if (encoding?.startsWith('application/json')) return JSON.stringify(params)
  return recorded === null && Object.keys(params).length === 0 ? undefined : encode(params)
}

/** Keys whose values differ from call to call, wherever in a response they appear. */
const VOLATILE = [
  'time',
  'localtime',
  'starttime',
  'endtime',
  'timestamp',
  'uptime',
  'ctime',
  'pid',
  'pstart',
  'upid',
  'cpu',
  'mem',
  'memhost',
  'disk',
  'netin',
  'netout',
  'diskread',
  'diskwrite',
  'wait',
  'idle',
  'loadavg',
  'memory',
  'rootfs',
  'used',
  'avail',
  'free',
  'available',
  'digest',
  'config_digest',
  'fingerprint',
  'ssl_fingerprint',
  'pve_fp',
  'notbefore',
  'notafter',
  'pem',
  'value',
  'ticket',
  'CSRFPreventionToken',
  'next-run',
]

/** Keys whose values are lists in a single string, such as `iso,backup`, in which the order doesn't matter. */
const TEXT_LISTS = new Set(['content', 'groups', 'users', 'privs', 'tags', 'nodes', 'resources'])

/** Compares the simulator's response with the recorded one, and returns one line for each difference. */
export function compareAnswers(recorded: Recording, answer: Answer, rules: Rules = {}): string[] {
  const differences: string[] = []
  const note = (what: string, expected: unknown, actual: unknown) =>
    void differences.push(`${what}: recorded ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`)
  if (answer.status !== recorded.status) note('status', recorded.status, answer.status)
  if (answer.reason !== recorded.reason) note('reason', recorded.reason, answer.reason)
  if (answer.contentType !== recorded.contentType) note('content type', recorded.contentType, answer.contentType)
  if (recorded.body === null || typeof recorded.body === 'string') {
    const text = recorded.bodyRaw ?? recorded.body ?? ''
    if (withoutPerlLocation(answer.text) !== withoutPerlLocation(text)) note('body', text, answer.text)
    return differences
  }
  const volatile = new Set([...VOLATILE, ...(rules.volatile ?? [])])
  // Most recordings have none of the fields that come from QEMU's monitor, such as the running machine type.
  const optional = new Set(['running-machine', ...(rules.optional ?? [])])
  const ignore = new Set(rules.ignore ?? [])
  compareValues(recorded.body, answer.body, {
    path: 'body',
    volatile,
    optional,
    ignore,
    ignoreMembers: new Set(rules.ignoreMembers),
    open: rules.openLists ?? false,
    note,
  })
  return differences
}

/** Removes a Perl source location, such as ` at Foo.pm line 12.`, which the simulator doesn't reproduce. */
const withoutPerlLocation = (text: string) => text.replace(/ at \S+\.pm line \d+\.\n?/, '')

/** The position (`path`) and rules of a comparison in progress. `note` reports a difference. */
interface Comparison {
  path: string
  volatile: Set<string>
  optional: Set<string>
  ignore: Set<string>
  ignoreMembers: Set<string>
  open: boolean
  note(what: string, expected: unknown, actual: unknown): void
}

const typeOf = (value: unknown) => (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value)

function compareValues(expected: unknown, actual: unknown, context: Comparison) {
  if (typeOf(expected) !== typeOf(actual)) return context.note(context.path, expected, actual)
  if (Array.isArray(expected) && Array.isArray(actual)) return compareLists(expected, actual, context)
  if (expected !== null && typeof expected === 'object')
    return compareObjects(expected as Fields, actual as Fields, context)
  const key = context.path.split('.').at(-1) ?? ''
  if (context.volatile.has(key)) return
  if (TEXT_LISTS.has(key) && typeof expected === 'string') {
    const sorted = (text: unknown) => String(text).split(/[,;]/).sort().join()
    if (sorted(expected) === sorted(actual)) return
  }
  if (maskVariableParts(expected) !== maskVariableParts(actual)) context.note(context.path, expected, actual)
}

/** Masks times, passwords, generated IDs and MAC addresses in a string. */
const maskVariableParts = (value: unknown) =>
  typeof value === 'string'
    ? value
        .replace(/\w{3} \w{3} [ \d]\d [\d:]{8} \d{4}/g, 'TIME')
        .replace(/^\d{4}-\d\d-\d\dT[\d:]{8}(?= \(cast vote\)$|$)/, 'TIME')
        .replace(/password: \S+/, 'PASSWORD')
        .replace(/^instance-id: \w{40}/, 'ID')
        .replace(/creation-qemu=.*,ctime=\d+/, 'META')
        .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UUID')
        .replace(/BC:24:11(:[\dA-F]{2}){3}/gi, 'MAC')
    : value

type Fields = Record<string, unknown>

function compareObjects(expected: Fields, actual: Fields, context: Comparison) {
  // In a volatile object, compare only the keys.
  if (context.volatile.has(context.path.split('.').at(-1) ?? '')) {
    if (Object.keys(expected).sort().join() !== Object.keys(actual).sort().join())
      context.note(`${context.path} keys`, expected, actual)
    return
  }
  for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
    if (context.ignore.has(key)) continue
    const inner = { ...context, path: `${context.path}.${key}` }
    if (key in expected && key in actual) compareValues(expected[key], actual[key], inner)
    else if (!context.optional.has(key)) context.note(inner.path, expected[key], actual[key])
  }
}

/** The keys that can identify a list item, in order of preference. */
const IDENTITY_KEYS = [
  'upid',
  'volid',
  'id',
  'sid',
  'rule',
  'n',
  'userid',
  'tokenid',
  'roleid',
  'realm',
  'groupid',
  'poolid',
  'iface',
  'service',
  'subdir',
  'filename',
  'Package',
  'template',
  'name',
  'vmid',
  'storage',
  'node',
  'path',
  'ip-address-type',
  'lv',
]

/**
 * Compares two lists, ignoring their order. Items are paired by `key`, or else by the first of `IDENTITY_KEYS` that
 * they all have. If there is none, the lists are compared as sorted JSON.
 */
function compareLists(expected: unknown[], actual: unknown[], context: Comparison) {
  if (context.volatile.has(context.path.split('.').at(-1) ?? '')) return
  if ([...expected, ...actual].every((item) => 'key' in Object(item)))
    return compareObjects(byKey(expected), byKey(actual), context)
  const identity = IDENTITY_KEYS.find((key) => [...expected, ...actual].every((item) => key in Object(item)))
  if (identity === undefined || expected.length + actual.length === 0) {
    const text = (item: unknown) => JSON.stringify(item, Object.keys(Object(item)).sort())
    const sorted = (list: unknown[]) => JSON.stringify(list.map(text).sort())
    if (sorted(expected) !== sorted(actual) && !context.open) context.note(context.path, expected, actual)
    return
  }
  const idOf = (item: unknown) => String((item as Fields)[identity])
  const actualById = new Map(actual.map((item) => [idOf(item), item]))
  for (const item of expected) {
    if (context.ignoreMembers.has(idOf(item))) continue
    const other = actualById.get(idOf(item))
    if (other !== undefined) compareValues(item, other, { ...context, path: `${context.path}[${idOf(item)}]` })
    else if (!context.open) context.note(`${context.path}[${idOf(item)}]`, item, undefined)
  }
  const expectedIds = new Set(expected.map(idOf))
  for (const item of actual)
    if (!expectedIds.has(idOf(item)) && !context.open) context.note(`${context.path}[${idOf(item)}]`, undefined, item)
  if (context.open)
    for (const item of actual)
      compareShape(expected as Fields[], item as Fields, { ...context, path: `${context.path}[${idOf(item)}]` })
}

/**
 * Converts `{ key, value }` rows, as in a guest's `pending` list, into an object. A row with further fields becomes an
 * object with its value under `now`.
 */
const byKey = (rows: unknown[]): Fields =>
  Object.fromEntries(
    (rows as Fields[]).map(({ key, value, ...more }) => [
      key,
      Object.keys(more).length === 0 ? value : { ...more, now: value },
    ]),
  )

/** Checks that a list item has the shape of the recorded ones: the same types, and every key that they all have. */
function compareShape(recorded: Fields[], item: Fields, context: Comparison) {
  for (const key of Object.keys(item)) {
    const types = new Set(recorded.filter((other) => key in other).map((other) => typeOf(other[key])))
    if (!types.has(typeOf(item[key])) && !context.optional.has(key))
      context.note(`${context.path}.${key}`, [...types], item[key])
  }
  for (const key of Object.keys(recorded[0] ?? {})) {
    const always = recorded.every((other) => key in other)
    if (always && !(key in item) && !context.optional.has(key))
      context.note(`${context.path}.${key}`, 'always there', undefined)
  }
}
