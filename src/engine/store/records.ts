/**
 * Every kind of signed record, under the purpose that `RecordCrypto` signs it for. A schema names the fields that readers cannot do
 * without. It checks and never strips, so a new optional field needs no change here. docs/develop/extending.md has the rules.
 */
import { z } from 'zod'
import { roles } from '../../core/roles.ts'
import { formatMark } from './format.ts'
import { upgradeIncident, upgradeIncidentCursor } from './format-1/incidents.ts'
import { upgradePendingOrder } from './format-1/orders.ts'
import { upgradeLastPoll, upgradeWatchState } from './format-1/watcher.ts'

interface RecordDefinition {
  schema: z.ZodType
  /** Converts a value of format 1, and throws for any other. Kinds that span several values are in format-1/migrate.ts. */
  fromFormat1?(value: unknown, id: string): unknown
}

const text = z.string()
const number = z.number()
const language = z.enum(['en', 'es'])
const object = z.object({})
const listOf = (fields: z.ZodRawShape): z.ZodType => z.array(z.object(fields))
const record = (fields: z.ZodRawShape): RecordDefinition => ({ schema: z.object(fields) })

const message = z.object({ title: text, state: text })
const event = z.object({ kind: text, key: text, cluster: text, at: text, severity: text })
const table = z.object({ pages: z.array(object), size: number })
const remoteAnswer = z.object({ at: number })
const order = {
  card: text,
  path: text,
  values: object,
  line: text,
  cluster: text,
  requester: text,
  askedAt: number,
  target: text,
  language,
  tz: text,
}

export const recordDefinitions: Readonly<Record<string, RecordDefinition>> = {
  format: { schema: formatMark },
  tombstone: { schema: z.union([number, z.literal(true)]) },

  // Orders and jobs. The payload of a job is checked by the schema of its worker.
  pending: {
    schema: z.object({
      kind: text,
      order: z.object(order),
      approvedBy: z.array(text),
      expiresAt: number,
      version: number,
    }),
    fromFormat1: upgradePendingOrder,
  },
  decision: record({ by: text, at: number }),
  record: record({
    ...order,
    id: text,
    worker: text,
    title: text,
    shows: z.array(object),
    approvedBy: z.array(text),
    createdAt: number,
  }),
  'run view': record({ state: text, endedAt: number.optional() }),
  'run plan': record({ value: z.object({ title: text, shows: z.array(object) }) }),
  'run step': { schema: object },
  // An intent that counted as absent would have its request sent again, so every signed one is read.
  'run intent': record({ value: object }),
  'run upid': record({ value: text }),
  'run log': record({ value: z.array(text) }),
  'run cancel': record({ value: text }),
  task: record({ upid: text, logTail: z.array(text) }),
  expected: record({ job: text, changes: listOf({ kinds: z.array(text) }), shown: object }),
  'secret request': record({ label: text, person: text, purpose: text, target: text, language, until: number }),

  // Messages.
  inbox: record({
    kind: z.enum(['said', 'clicked']),
    at: number,
    event: z.object({ event: text, identity: text, target: text }),
  }),
  card: record({ target: text, message }),
  posted: { schema: text },
  replaced: record({ posted: text, version: number }),
  message: record({ author: text, message }),
  channel: { schema: number },
  'web-link': record({ hash: text, identity: text, until: number }),
  'web-session': record({ id: text, identity: text, until: number }),

  // The watcher, incidents and on-call.
  'watch-memory': {
    schema: z.object({
      version: number,
      eventCounts: object,
      freshness: object,
      ha: object,
      nodes: object,
      services: table,
      guests: table,
      storages: object,
      tasks: object,
      votes: object,
      replication: object,
    }),
    fromFormat1: upgradeWatchState,
  },
  'watch-beat': { schema: z.object({ at: number, watchedMs: number, view: object }), fromFormat1: upgradeLastPoll },
  'watch-event': { schema: event },
  'watch-look': { schema: object },
  incident: {
    schema: z.object({
      id: text,
      cluster: text,
      subject: text,
      kind: text,
      state: z.enum(['open', 'acknowledged', 'resolved']),
      severity: z.enum(['info', 'warning', 'critical']),
      version: number,
      openedAt: text,
      learntAt: text,
      lastAt: text,
      problems: listOf({ key: text, kind: text, at: text }),
      affected: listOf({ guest: text, state: text }),
      timeline: listOf({ seq: number, at: text, event: event.optional() }),
    }),
    fromFormat1: upgradeIncident,
  },
  'incident-cursor': {
    schema: z.object({ cursor: number, pending: listOf({ event, job: text }) }),
    fromFormat1: upgradeIncidentCursor,
  },
  'oncall-swap': record({ id: text, person: text, from: number, until: number }),
  'oncall-window': record({ id: text, cluster: text, from: number, until: number }),
  'oncall-pending': record({ page: text, incident: text, person: text, at: number }),
  'oncall-shift': record({ person: text, sinceMs: number, seenAtMs: number }),
  'oncall-shown': record({ person: text, identity: text }),
  pager: record({ state: text, alerts: number }),
  push: record({ id: text, cause: object, person: text, service: text, state: text, notBeforeMs: number }),
  'page-request': record({ id: text, person: text, accounts: z.array(text), services: z.array(text), atMs: number }),
  'page-notification': record({ how: text, to: text, result: text }),
  'page-ack': record({ via: text, atMs: number }),

  // People, roles and the rotation that were set in the chat.
  team: record({
    members: listOf({
      name: text,
      accounts: z.array(text),
      configuredAccounts: z.array(text),
      role: z.enum(roles).optional(),
      by: text,
    }),
    rotation: z.object({ turns: z.object({ everyone: z.array(text), handoff: object }), by: text }).optional(),
  }),

  // Drills.
  drill: record({ id: text, node: text, verdict: text, guests: listOf({ sid: text }), timeline: z.array(object) }),
  'drill-schedule': record({
    id: text,
    cluster: text,
    pattern: text,
    tz: text,
    order: z.object({ node: text, kind: text }),
    approved: z.object({ predictions: listOf({ sid: text }), warnings: z.array(text) }),
    approvedBy: z.array(text),
    endsAt: number,
    runs: listOf({ at: number }),
  }),
  'drill-asked': { schema: z.literal(true) },
  'drill-seen-to': { schema: text },

  // Guests and nodes.
  expiry: record({ vmid: number, dueAt: number, next: text, order: z.object({ cluster: text, target: text }) }),
  drain: record({ guests: listOf({ sid: text, name: text }) }),
  shutdown: record({
    id: text,
    phase: z.enum(['stopping', 'down', 'starting', 'started']),
    shown: object,
    guests: listOf({ vmid: number, startup: object }),
    offVmids: z.array(number),
    nodes: listOf({ name: text }),
    cephFlags: z.array(text),
  }),
  ups: record({
    version: number,
    outage: z.object({ beganAtMs: number, stage: text, status: object, shown: object, notices: object }).optional(),
  }),
  'ha draft': record({ name: text, nodes: listOf({ node: text }) }),
  'install window': record({ by: text, target: text, until: number, settings: object }),

  // The health report.
  'health-report': record({ checkedAtMs: number, seenAtSeconds: number, ofChecks: object, ofGuests: object }),
  'health-announced': record({ roundCount: number, lastSeenAtMsById: object }),
  'health-tokens': record({ faults: z.array(object), changeCount: number }),
  'health-unwatched': record({ periods: z.array(object) }),
  'health-snoozes': record({ untilMsById: object }),
  'health-brief': record({ cluster: text, target: text, when: text, cronPattern: text, language, tz: text }),

  // What processes tell each other. It expires within minutes.
  rights: { schema: z.union([object, z.literal(true)]) },
  'guest-counters': record({ rows: z.array(z.unknown()) }),
  membership: { schema: remoteAnswer },
  'host-looks': { schema: remoteAnswer },
  'root-checks': { schema: remoteAnswer },
  'volume-lists': { schema: z.union([remoteAnswer, z.object({ cluster: text })]) },
}

export interface UnreadableRecord {
  kind: string
  id: string
  /** Names the field, never its value. */
  reason: string
}

export type RecordReading =
  | { state: 'current' | 'upgraded'; value: unknown }
  | ({ state: 'unreadable' } & UnreadableRecord)

/** Checks a value whose signature is right, and converts it if it has an older format. */
export function readRecord(purpose: string, id: string, value: unknown): RecordReading {
  // The name of a step follows a colon: `run step:choose`.
  const [kind = ''] = purpose.split(':')
  const { schema, fromFormat1 }: RecordDefinition = recordDefinitions[kind] ?? { schema: z.unknown() }
  const { error } = schema.safeParse(value)
  if (!error) return { state: 'current', value }
  try {
    const upgraded = fromFormat1?.(value, id)
    schema.parse(upgraded)
    return { state: 'upgraded', value: upgraded }
  } catch {
    return { state: 'unreadable', kind, id, reason: describeFault(error) }
  }
}

/** The message of a SyntaxError quotes the stored text, so only its name is used. */
export function describeFault(error: Error): string {
  const [issue] = error instanceof z.ZodError ? error.issues : []
  return issue ? `${issue.path.join('.')}: ${issue.message}` : error.name
}
