/**
 * The types of the audit trail, and what `audit` commands need to read it. src/engine/audit stores it.
 *
 * The trail records who asked for what, who agreed, and each change that a job sends to Proxmox, before it is sent. Its
 * entries are numbered, and each is signed together with the signature (MAC) of the one before it, so that changes and
 * gaps show.
 */
import type { Caller } from './command.ts'
import { isJobId } from './job-id.ts'
import type { Field, Target } from './message.ts'
import { type Identity, isRoleAtLeast } from './roles.ts'
import type { Services } from './services.ts'

/**
 * The kinds of entry. `asked`: somebody requested a change; the entry has its plan. `ordered`, `retried`: a job was queued.
 * `effect`: a call to Proxmox is about to be sent; `unsent`: it was not sent after all. `cancelled`: somebody cancelled a
 * job. `acknowledged`, `noted`, `resolved`: what somebody did about an incident. `forged`: Redis held something that this
 * installation had not signed. `lost`: a record in Redis was missing, or older than one seen before.
 * `trimmed`: a host has deleted its oldest entries after their retention time.
 */
export const auditKinds = [
  'asked',
  'refused',
  'confirmed',
  'approved',
  'rejected',
  'dropped',
  'expired',
  'ordered',
  'retried',
  'started',
  'effect',
  'unsent',
  'upid',
  'cancelled',
  'ended',
  'acknowledged',
  'noted',
  'resolved',
  'signed-in',
  'signed-out',
  'migrated',
  'restored',
  'forged',
  'lost',
  'trimmed',
] as const
export type AuditKind = (typeof auditKinds)[number]

/** One event, as the code that causes it reports it. */
export interface AuditEntry {
  kind: AuditKind
  who?: Identity | undefined
  target?: Target | undefined
  cluster?: string | undefined
  /** The card on which it can be seen. */
  card?: string | undefined
  path?: string | undefined
  /** As typed; whatever looks like a secret is taken out before it is stored. */
  line?: string | undefined
  /** The button. */
  action?: string | undefined
  plan?: { title: string; hash: string; fields: readonly Field[] } | undefined
  approvals?: readonly Identity[] | undefined
  job?: string | undefined
  effect?: { step: string; node: string; types: readonly string[]; id?: string | undefined } | undefined
  upids?: readonly string[] | undefined
  /** The id of a sign-in link or session of the web chat that is no longer valid. It is not secret. */
  revoked?: string | undefined
  /** `ok`, `warning`, `cancelled`, or the code of an error. */
  result?: string | undefined
}

/** Somebody, and the human that the configuration knows behind the identity. */
export interface Who {
  identity: Identity
  person?: string
}

/** An entry as it is stored: numbered, dated, without secrets. */
export interface AuditRecord extends Omit<AuditEntry, 'who' | 'approvals'> {
  /** 1, 2, 3… without a gap. */
  seq: number
  /** ISO 8601, the writer's clock. */
  at: string
  who?: Who
  approvals?: Who[]
}

/**
 * Writes to the trail. Resolves when the entry is stored; wait for it before doing what must not happen unrecorded.
 * @throws Unavailable `audit-gone` when Redis refuses
 */
export type WriteAudit = (entry: AuditEntry) => Promise<void>

/** The newest entry of the trail, as `SEQ.MAC`. A saved head shows later whether entries were removed or rewritten. */
export type Head = string

/** Numbers of entries, both included. */
export interface AuditRange {
  from: number
  to: number
}

/** What is wrong with the trail, and where. */
export interface AuditFault extends AuditRange {
  code: 'other-key' | 'changed' | 'missing' | 'moved' | 'inserted' | 'unlinked' | 'cut' | 'rewritten' | 'damaged'
  /** The file or folder in `QUORUM_DATA`, if the fault is there and not in Redis. A `damaged` file has no range: 0 to 0. */
  file?: string
}

export interface AuditVerdict {
  /** How many entries were looked at; the first and last of them. */
  entries: number
  first?: number
  head?: Head
  /** How many heads saved outside of Redis the trail was compared with. */
  heads: number
  /** Entries that are not on this host, because it was not running while they were in Redis. */
  absent?: AuditRange[]
  /** Empty: the trail is intact. */
  faults: AuditFault[]
}

/** An entry as it is read back. It has no record if its signature is wrong: somebody has changed it. */
export interface ReadEntry {
  /** As it claims. */
  seq: number
  mac: string
  prev: string
  record?: AuditRecord
}

/** The end of the trail. */
export interface RecentRecords {
  /** Oldest first, without modified entries. */
  records: AuditRecord[]
  /** No entry from this time on is missing. It is later than the time asked for if older entries were not read. */
  completeSinceMs: number
  hasModifiedEntries: boolean
}

export interface AuditTrail {
  /** The newest `limit` that fit, oldest first. */
  list(fits: (record: AuditRecord) => boolean, limit: number): Promise<ReadEntry[]>
  /** The entries since a time, but only the newest `limit`, and none from the files: it is quick however long the trail is. */
  since(sinceMs: number, limit: number): Promise<RecentRecords>
  /** @throws UserError `bad-head` for a text that is no head */
  verify(heads?: readonly Head[]): Promise<AuditVerdict>
}

export interface EntryFilter {
  /** An identity, or the name of one of `people`. */
  who?: string | undefined
  job?: string | undefined
}

interface TrailFilter extends EntryFilter {
  /** '' for all that the reader may see. */
  cluster: string
  limit: number
}

/**
 * The newest entries that fit, oldest first, of the clusters in which the reader is an admin. Entries about no cluster, or
 * about one that is no longer configured, are for admins of all clusters.
 */
export async function readTrail(
  { services, caller, channel }: { services: Services; caller: Caller; channel: Target },
  filter: TrailFilter,
): Promise<ReadEntry[]> {
  const roles = await Promise.all(
    services.clusterNames.map(async (cluster) => {
      const role = await services.access.roleOf(caller.identity, { cluster, channel })
      return isRoleAtLeast(role, 'admin') ? [cluster] : []
    }),
  )
  const adminClusters = new Set(roles.flat())
  const isAdminOfAll = adminClusters.size === services.clusterNames.length
  return services.trail.list((record) => {
    const { cluster } = record
    if (!isAdminOfAll && !(cluster !== undefined && adminClusters.has(cluster))) return false
    if (filter.cluster !== '' && cluster !== undefined && cluster !== filter.cluster) return false
    return matchesEntry(record, filter)
  }, filter.limit)
}

/** Whether an entry is about this job, and about somebody who requested or approved it. */
export function matchesEntry({ who, approvals = [], job }: AuditRecord, filter: EntryFilter): boolean {
  if (filter.job !== undefined && !isJobId(job ?? '', filter.job)) return false
  if (filter.who === undefined) return true

  const wantedName = filter.who.trim().toLowerCase()
  const people = who ? [who, ...approvals] : approvals
  const names = people.flatMap(({ identity, person }) => [identity, person])
  return names.some((name) => name?.toLowerCase() === wantedName)
}
