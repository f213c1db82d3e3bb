/**
 * Stores incidents in Redis, for any number of processes and without locks.
 *
 * A commit is one Lua script. It checks that neither the incidents' versions nor the position in the cluster's event
 * log have changed, and then writes both. So if two workers apply the same events, one commit fails, and a crash never
 * leaves events applied but unread. Records are sealed (signed with Quorum's key) against other writers.
 *
 * The script also maintains the indexes: `all` (by creation), `order` (by last change), `live:CLUSTER` (may still get
 * events), and the pair `due` and `from`. These two record that a change is not in the chat yet and where its thread
 * must continue, so another process can post it after a crash.
 */
import { clockSlackMs } from '../../core/time.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { RecordState, TrackRecord } from '../../engine/store/record-monitor.ts'
import type { Redis } from '../../engine/store/redis.ts'
import { type Incident, isActive } from './incidents.ts'
import type { PendingProblem } from './separate-expected.ts'

const retentionSeconds = 180 * 24 * 3600
/** Resolved incidents accept further events for this long. */
const recentMs = 30 * 60_000
/** How many of the newest a list considers. */
const maxListed = 500
/** Workers show a change that another process stored only if that one has not done so within this time. */
const showAfterMs = 5000

/**
 * Stores changed incidents and the position up to which events were read, in one step. Returns 0 and stores nothing if
 * somebody else has changed one of the incidents, or the position, in the meantime.
 * KEYS seq order all live due from cursor, then one per incident; ARGV cursorBefore ('-': unchanged) cursorAfter now
 * seconds, then seven per incident: id versionBefore version sealed learntMs isListed lastShown
 */
const commitScript = `
if ARGV[1] ~= '-' and (redis.call('GET', KEYS[7]) or '') ~= ARGV[1] then return 0 end
for i = 8, #KEYS do
  local a = 5 + (i - 8) * 7
  if (redis.call('HGET', KEYS[i], 'version') or '0') ~= ARGV[a + 1] then return 0 end
end
for i = 8, #KEYS do
  local a = 5 + (i - 8) * 7
  local id = ARGV[a]
  redis.call('HSET', KEYS[i], 'version', ARGV[a + 2], 'sealed', ARGV[a + 3])
  redis.call('EXPIRE', KEYS[i], ARGV[4])
  if ARGV[a + 5] == '1' then
    redis.call('ZADD', KEYS[2], redis.call('INCR', KEYS[1]), id)
    redis.call('ZADD', KEYS[3], ARGV[a + 4], id)
  end
  redis.call('SADD', KEYS[4], id)
  redis.call('ZADD', KEYS[5], ARGV[3], id)
  redis.call('HSETNX', KEYS[6], id, ARGV[a + 6])
end
if ARGV[1] ~= '-' then redis.call('SET', KEYS[7], ARGV[2]) end
return 1`

/** Marks an incident as shown, unless it has changed in the meantime. KEYS incident due from; ARGV id version. */
const markShownScript = `
if redis.call('HGET', KEYS[1], 'version') == ARGV[2] then
  redis.call('ZREM', KEYS[2], ARGV[1])
  redis.call('HDEL', KEYS[3], ARGV[1])
end
return 1`

/** Up to where the events of a cluster have been applied to incidents. */
export interface ReadPosition {
  cursor: number
  /** The stored text, which `commit` compares. */
  raw: string
  /** Problems that jobs expected and that are not over yet. */
  pending: readonly PendingProblem[]
  /** It does not carry our seal: somebody else wrote to Redis. */
  isForged?: true
}

/** With the events that made the changes: where reading began, and the new position. */
export interface CommittedEvents {
  from: ReadPosition
  to: number
  pending: readonly PendingProblem[]
}

/** Each incident's version is also stored outside of the sealed record, so that the Lua script can compare it. */
export class IncidentStore {
  readonly #redis: Redis
  readonly #keyPrefix: string
  readonly #recordCrypto: RecordCrypto
  readonly #trackRecord: TrackRecord
  readonly #now: () => number

  /** @param now this host's clock, also in the lab, whose simulated clock can stop */
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, now = Date.now) {
    this.#redis = redis
    this.#keyPrefix = `${prefix}:incidents`
    this.#recordCrypto = recordCrypto
    this.#trackRecord = recordCrypto.monitor.register('incident', (id) => this.#readRevision(id))
    this.#now = now
  }

  #key = (name: string) => `${this.#keyPrefix}:${name}`
  #incidentKey = (id: string) => this.#key(`one:${id}`)

  async get(id: string): Promise<Incident | undefined> {
    return this.#recordCrypto.unwrap<Incident>('incident', id, await this.#redis.hget(this.#incidentKey(id), 'sealed'))
  }

  /** An unresolved incident also counts as missing if the list of its cluster lacks it: nobody would be paged for it. */
  async #readRevision(id: string): Promise<RecordState | undefined> {
    const incident = await this.get(id)
    if (!incident) return undefined
    const { state, cluster, version } = incident
    const isListed = state === 'resolved' || (await this.#redis.sismember(this.#key(`live:${cluster}`), id)) === 1
    return isListed ? { revision: version } : undefined
  }

  /** Leaves out the ids of incidents that do not exist. */
  async getAll(ids: readonly string[]): Promise<Incident[]> {
    const incidents = await Promise.all(ids.map((id) => this.get(id)))
    return incidents.filter((incident) => incident !== undefined)
  }

  /**
   * Unresolved incidents, and resolved ones that may still get events.
   * @param now milliseconds, the clock of incidents
   */
  async recent(cluster: string, now: number): Promise<Incident[]> {
    const key = this.#key(`live:${cluster}`)
    const all = await this.getAll(await this.#redis.smembers(key))
    for (const { id, version, state } of all) if (state !== 'resolved') this.#trackRecord(id, { revision: version })

    const finished = all.filter((incident) => isFinished(incident, now))
    if (finished.length > 0) await this.#redis.srem(key, ...finished.map(({ id }) => id))
    return all.filter((incident) => !finished.includes(incident))
  }

  async readPosition(cluster: string): Promise<ReadPosition> {
    const raw = (await this.#redis.get(this.#key(`cursor:${cluster}`))) ?? ''
    if (raw === '') return { cursor: 0, raw, pending: [] }
    const position = this.#recordCrypto.unwrap<Pick<ReadPosition, 'cursor' | 'pending'>>(
      'incident-cursor',
      cluster,
      raw,
    )
    return position ? { ...position, raw } : { cursor: 0, raw, pending: [], isForged: true }
  }

  /** Stores all changes atomically. Stores nothing and returns false if another process changed the same data first. */
  async commit(
    cluster: string,
    changes: readonly { before: Incident | undefined; after: Incident }[],
    read?: CommittedEvents,
  ): Promise<boolean> {
    // `commitScript` documents the order of keys and arguments.
    const sharedKeys = ['seq', 'order', 'all', `live:${cluster}`, 'due', 'from', `cursor:${cluster}`].map(this.#key)
    const incidentArgs = changes.flatMap(({ before, after }) => [
      after.id,
      before?.version ?? 0,
      after.version,
      this.#recordCrypto.wrap('incident', after.id, after),
      Date.parse(after.learntAt),
      after.isNotice ? '0' : '1',
      before?.timeline.at(-1)?.seq ?? 0,
    ])
    const keys = [...sharedKeys, ...changes.map(({ after }) => this.#incidentKey(after.id))]
    const sealedCursor = read
      ? this.#recordCrypto.wrap('incident-cursor', cluster, { cursor: read.to, pending: read.pending })
      : ''
    const sharedArgs = [read ? read.from.raw : '-', sealedCursor, this.#now(), retentionSeconds]

    const reply = await this.#redis.eval(commitScript, keys.length, ...keys, ...sharedArgs, ...incidentArgs)
    if (reply !== 1) return false

    for (const { after } of changes) this.#trackRecord(after.id, { revision: after.version })
    return true
  }

  /** Newest first. */
  async newest(): Promise<Incident[]> {
    return this.getAll(await this.#redis.zrevrange(this.#key('all'), 0, maxListed - 1))
  }

  /** See `Incidents.changed`. */
  async changed(after: number, limit: number): Promise<{ seq: number; incidents: Incident[] }> {
    const newest = Number((await this.#redis.get(this.#key('seq'))) ?? 0)
    if (newest === after) return { seq: after, incidents: [] }

    // Redis lost its data and counts from the beginning again.
    const from = newest < after ? 0 : after
    const rows = await this.#redis.zrangebyscore(
      this.#key('order'),
      `(${from}`,
      '+inf',
      'WITHSCORES',
      'LIMIT',
      0,
      limit,
    )
    const ids = rows.filter((_, i) => i % 2 === 0)
    return { seq: Number(rows.at(-1) ?? from), incidents: await this.getAll(ids) }
  }

  /** Since when the nodes of a cluster get verdicts, in seconds on Proxmox's clock. The first process that asks sets it. */
  async readVerdictStart(cluster: string, readClock: () => Promise<number>): Promise<number> {
    const key = this.#key(`verdicts-since:${cluster}`)
    const isSet = (await this.#redis.exists(key)) === 1
    if (!isSet) await this.#redis.set(key, await readClock(), 'NX')
    return Number(await this.#redis.get(key))
  }

  /** Incidents that changed a while ago and whose cards do not show it, because a process crashed. */
  async notShown(): Promise<Incident[]> {
    const overdue = await this.#redis.zrangebyscore(this.#key('due'), '-inf', this.#now() - showAfterMs)
    const beforeClockStep = await this.#redis.zrangebyscore(this.#key('due'), this.#now() + clockSlackMs, '+inf')
    const ids = [...overdue, ...beforeClockStep]
    const incidents = await this.getAll(ids)
    const unreadable = ids.filter((id) => !incidents.some((incident) => incident.id === id))
    if (unreadable.length > 0) await this.#redis.zrem(this.#key('due'), ...unreadable)
    return incidents
  }

  /** The `seq` up to which the timeline has been posted. */
  async shownUpTo(id: string): Promise<number> {
    return Number((await this.#redis.hget(this.#key('from'), id)) ?? 0)
  }

  async markShown({ id, version }: Incident): Promise<void> {
    await this.#redis.eval(markShownScript, 3, this.#incidentKey(id), this.#key('due'), this.#key('from'), id, version)
  }
}

/** Whether the incident accepts no more events. One that a person resolved still does while a problem is active. */
function isFinished({ state, resolved, learntAt, problems }: Incident, now: number): boolean {
  if (state !== 'resolved') return false

  const isOld = now - Date.parse(resolved?.at ?? learntAt) > recentMs
  const wasResolvedEarly = resolved?.by !== undefined && problems.some(isActive)
  return isOld && !wasResolvedEarly
}
