/**
 * Keeps the data that we need to raise the alarm when Redis stops accepting writes. We can't count on Redis by then, so
 * we read it in advance:
 *
 * - who is on call, and how to reach them
 * - an ID for the next outage, which all processes share so that their notices can be deduplicated
 * - whether this process or another one should send the notices
 *
 * The contacts, the ID and the open alerts are also saved in the data folder, for a process that starts during an
 * outage.
 */
import { randomUUID } from 'node:crypto'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { z } from 'zod'
import type { WeeklyRotation } from '../../cluster/access/oncall-plan.ts'
import { languages } from '../../core/language.ts'
import type { Swap } from '../../features/incidents/oncall/oncall.ts'
import {
  couldRespond,
  judgeByGrants,
  listResponders,
  type Responder,
} from '../../features/incidents/oncall/responders.ts'
import { listEscalationOrder, sortResponders } from '../../features/incidents/oncall/rotation.ts'
import { findReach, openRecipients } from '../features/oncall/contacts.ts'
import { openOncall } from '../features/oncall/oncall.ts'
import type { Runtime } from '../runtime.ts'

const contactSchema = z.object({ person: z.string(), accounts: z.array(z.string()), language: z.enum(languages) })
export type Contact = z.output<typeof contactSchema>

const alarmDataSchema = z.object({
  outageId: z.string(),
  rotation: z.custom<WeeklyRotation>().optional(),
  swaps: z.array(z.custom<Swap>()),
  /** The people whom each cluster's incidents alert. Missing until they have been read. */
  contactsByCluster: z.record(z.string(), z.array(contactSchema)).optional(),
  /** The alerts that have been raised and not yet resolved. */
  alerts: z.array(z.object({ id: z.string(), contact: contactSchema.optional() })),
})
type AlarmData = z.output<typeof alarmDataSchema>
export type OpenAlert = AlarmData['alerts'][number]

/**
 * The TTL of the shared outage ID. It expires during any outage that lasts long enough to be announced, so the next
 * outage gets a new ID.
 */
const outageIdLifetimeMs = 15_000
/** The TTL of the lease that makes a process the primary sender. */
const leaseMs = 6000

/**
 * Renews the shared outage ID and the sender lease, and returns the ID and the lease's holder. The ID is replaced if it
 * is missing or already used. The caller gets the lease if it is free or `takesLease` is `true`.
 *
 * KEYS: id, lease. ARGV: newId, usedId, process, takesLease.
 */
const agreeScript = `
local id, holder = unpack(redis.call('MGET', KEYS[1], KEYS[2]))
if not id or id == ARGV[2] then id = ARGV[1] end
redis.call('SET', KEYS[1], id, 'PX', ${outageIdLifetimeMs})
if not holder or ARGV[4] == 'true' then holder = ARGV[3] end
if holder == ARGV[3] then redis.call('SET', KEYS[2], holder, 'PX', ${leaseMs}) end
return {id, holder}`

export class AlarmMemory {
  /**
   * `first` if this process holds its group's lease and so sends the notices, `standby` if another one does, and
   * `unknown` until we have asked Redis.
   */
  turn: 'first' | 'standby' | 'unknown' = 'unknown'
  readonly #runtime: Runtime
  readonly #role: 'bot' | 'worker'
  readonly #path: string | undefined
  readonly #oncall: ReturnType<typeof openOncall>
  readonly #recipients: ReturnType<typeof openRecipients>
  #facts: AlarmData
  #savedJson = ''
  /** The ID of the last outage that ended, which must not be used again. */
  #usedId = ''

  /** `path` is the file in which the data is saved. If it is undefined, the data is only kept in memory. */
  constructor(runtime: Runtime, { role, path }: { role: 'bot' | 'worker'; path: string | undefined }) {
    // Use the connection whose requests fail immediately instead of waiting for Redis to come back.
    const failFastRuntime = { ...runtime, queueRedis: runtime.requestRedis }
    this.#runtime = runtime
    this.#role = role
    this.#path = path
    this.#oncall = openOncall(failFastRuntime)
    this.#recipients = openRecipients(failFastRuntime)

    const { rotation } = runtime.config.oncall
    this.#facts = readAlarmData(path) ?? { outageId: randomUUID(), rotation, swaps: [], alerts: [] }
  }

  get outageId(): string {
    return this.#facts.outageId
  }

  get alerts(): OpenAlert[] {
    return this.#facts.alerts
  }

  setAlerts(alerts: OpenAlert[]): void {
    this.#update({ alerts })
  }

  /** Retires the outage's ID and picks a new one, so that the next outage's notices aren't taken for duplicates. */
  endOutage(): void {
    this.#usedId = this.outageId
    this.#update({ outageId: randomUUID() })
  }

  /** Synchronizes the outage ID with the other processes, and updates `turn`. */
  async agreeWithOthers(): Promise<void> {
    const { requestRedis, prefix, process } = this.#runtime
    // A worker can't see what another has sent, so standby workers stay silent. But the primary's machine may fail
    // together with Redis, so each machine has its own primary. A newly started worker takes over the lease, because it
    // may have replaced the previous holder.
    const group = this.#role === 'bot' ? 'bot' : `worker-${hostname()}`
    const takesLease = this.#role === 'worker' && this.turn === 'unknown'

    const keys = [`${prefix}:store-alarm:id`, `${prefix}:store-alarm:${group}:lease`]
    const args = [randomUUID(), this.#usedId, process, String(takesLease)]
    const [outageId, holder] = (await requestRedis.eval(agreeScript, 2, ...keys, ...args)) as [string, string]

    this.turn = holder === process ? 'first' : 'standby'
    this.#update({ outageId })
  }

  /** Refreshes the rotation, its shift swaps, and the accounts and language of each cluster's responders. */
  async readPeople(): Promise<void> {
    const { directory, renderContextOf } = this.#recipients
    const swaps = await this.#oncall.swaps()
    const { rotation } = this.#oncall.plan

    const readContact = async ({ person, accounts }: Responder): Promise<Contact> => {
      const { language } = await renderContextOf(person, accounts[0])
      return { person, accounts: [...accounts], language }
    }
    const readCluster = async ({ name }: { name: string }): Promise<[string, Contact[]]> => {
      const responders = await listResponders(rotation?.everyone ?? [], name, directory)
      return [name, await Promise.all(responders.map(readContact))]
    }
    const entries = await Promise.all(this.#runtime.config.clusters.map(readCluster))
    this.#update({ swaps, rotation, contactsByCluster: Object.fromEntries(entries) })
  }

  /**
   * Returns the person on call for a cluster, or for any cluster if it is `undefined`. If they have no chat account or
   * push service, returns the next one who does.
   */
  findOncall(cluster: string | undefined): Contact | undefined {
    const { config, now } = this.#runtime
    const { rotation, swaps, contactsByCluster } = this.#facts
    const order = listEscalationOrder(now(), { rotation, tz: config.oncall.tz }, swaps)

    const clusters = cluster === undefined ? config.clusters.map(({ name }) => name) : [cluster]
    const contacts = clusters
      .flatMap((name) => contactsByCluster?.[name] ?? this.#listConfiguredContacts(order, name))
      .filter(({ person, accounts }) => accounts.length > 0 || findReach(config, person).services.length > 0)
    const names = contacts.map(({ person }) => person)
    const [first] = sortResponders(names, order)
    return contacts.find(({ person }) => person === first)
  }

  /**
   * Returns those of `people` whom the roles in quorum.yaml don't rule out. A process that has never reached Redis
   * knows no more than that.
   */
  #listConfiguredContacts(people: readonly string[], cluster: string): Contact[] {
    const { config } = this.#runtime
    const { directory } = this.#recipients
    const isPossible = (account: string): boolean => judgeByGrants(account, cluster, directory) !== 'excluded'

    return people.flatMap((person) => {
      if (!couldRespond(person, cluster, directory)) return []

      const language = config.people.find(({ name }) => name === person)?.language ?? 'en'
      return [{ person, accounts: findReach(config, person).accounts.filter(isPossible), language }]
    })
  }

  /** Applies the change and saves the file if anything differs. A failure to save is only logged. */
  #update(change: Partial<AlarmData>): void {
    this.#facts = { ...this.#facts, ...change }
    const json = JSON.stringify(this.#facts)
    if (this.#path === undefined || json === this.#savedJson) return

    try {
      // Write a temporary file and rename it, so that a crash can't leave a partial file.
      const tempPath = `${this.#path}.${process.pid}.draft`
      writeFileSync(tempPath, json, { mode: 0o600 })
      renameSync(tempPath, this.#path)
      this.#savedJson = json
    } catch (error) {
      this.#runtime.log.warn({ error: (error as Error).message }, 'the contacts for an outage of Redis were not saved')
    }
  }
}

function readAlarmData(path: string | undefined): AlarmData | undefined {
  if (path === undefined) return undefined

  try {
    return alarmDataSchema.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    // If the file is missing or invalid, the caller falls back to the rotation in `quorum.yaml`.
    return undefined
  }
}
