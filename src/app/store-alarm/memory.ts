/**
 * What the alarm needs from Redis, read while Redis works: who is on call, and an id that all processes give the next
 * outage. A copy in the data folder serves a process that starts during the outage.
 */
import { randomUUID } from 'node:crypto'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { z } from 'zod'
import type { WeeklyRotation } from '../../cluster/access/oncall-plan.ts'
import { languages } from '../../core/language.ts'
import type { Swap } from '../../features/incidents/oncall/oncall.ts'
import { listEscalationOrder } from '../../features/incidents/oncall/rotation.ts'
import { findReach, openRecipients } from '../features/oncall/contacts.ts'
import { openOncall } from '../features/oncall/oncall.ts'
import type { Runtime } from '../runtime.ts'

const contactSchema = z.object({ person: z.string(), accounts: z.array(z.string()), language: z.enum(languages) })
export type Contact = z.output<typeof contactSchema>

const factsSchema = z.object({
  outageId: z.string(),
  rotation: z.custom<WeeklyRotation>().optional(),
  swaps: z.array(z.custom<Swap>()),
  contacts: z.array(contactSchema),
  /** The alerts that were raised and have not ended. */
  alerts: z.array(z.object({ id: z.string(), contact: contactSchema.optional() })),
})
type Facts = z.output<typeof factsSchema>
export type OpenAlert = Facts['alerts'][number]

/** The id expires in every outage that is long enough to be announced, so the next outage has another. */
const outageIdLifetimeMs = 15_000
const leaseMs = 6000

/**
 * Renews the id and the lease.
 * KEYS id lease; ARGV newId usedId process takesLease. Returns the id and the holder.
 */
const agreeScript = `
local id, holder = unpack(redis.call('MGET', KEYS[1], KEYS[2]))
if not id or id == ARGV[2] then id = ARGV[1] end
redis.call('SET', KEYS[1], id, 'PX', ${outageIdLifetimeMs})
if not holder or ARGV[4] == 'true' then holder = ARGV[3] end
if holder == ARGV[3] then redis.call('SET', KEYS[2], holder, 'PX', ${leaseMs}) end
return {id, holder}`

export class AlarmMemory {
  /** Of the processes of a group, the `first` one sends the notices. The others are its standbys. */
  turn: 'first' | 'standby' | 'unknown' = 'unknown'
  readonly #runtime: Runtime
  readonly #role: 'bot' | 'worker'
  readonly #path: string | undefined
  readonly #oncall: ReturnType<typeof openOncall>
  readonly #recipients: ReturnType<typeof openRecipients>
  #facts: Facts
  #savedJson = ''
  #usedId = ''

  constructor(runtime: Runtime, { role, path }: { role: 'bot' | 'worker'; path: string | undefined }) {
    const failingFast = { ...runtime, queueRedis: runtime.requestRedis }
    this.#runtime = runtime
    this.#role = role
    this.#path = path
    this.#oncall = openOncall(failingFast)
    this.#recipients = openRecipients(failingFast)

    const { rotation } = runtime.config.oncall
    this.#facts = readFacts(path) ?? { outageId: randomUUID(), rotation, swaps: [], contacts: [], alerts: [] }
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

  endOutage(): void {
    this.#usedId = this.outageId
    this.#update({ outageId: randomUUID() })
  }

  async agreeWithOthers(): Promise<void> {
    const { requestRedis, prefix, process } = this.#runtime
    // A worker cannot see what another has sent, so a standby is silent. Hence one speaks on each machine, which can fail
    // together with Redis, and a new one takes the lease from the worker that it may have replaced.
    const group = this.#role === 'bot' ? 'bot' : `worker-${hostname()}`
    const takesLease = this.#role === 'worker' && this.turn === 'unknown'

    const keys = [`${prefix}:store-alarm:id`, `${prefix}:store-alarm:${group}:lease`]
    const args = [randomUUID(), this.#usedId, process, String(takesLease)]
    const [outageId, holder] = (await requestRedis.eval(agreeScript, 2, ...keys, ...args)) as [string, string]

    this.turn = holder === process ? 'first' : 'standby'
    this.#update({ outageId })
  }

  async readPeople(): Promise<void> {
    const swaps = await this.#oncall.swaps()
    const { rotation } = this.#oncall.plan

    const readContact = async (person: string): Promise<Contact> => {
      const { accounts } = this.#recipients.reachOf(person)
      const { language } = await this.#recipients.renderContextOf(person, accounts[0])
      return { person, accounts: [...accounts], language }
    }
    this.#update({ swaps, rotation, contacts: await Promise.all((rotation?.everyone ?? []).map(readContact)) })
  }

  /** The person on call now, or the next in the rotation who can be reached. */
  findOncall(): Contact | undefined {
    const { config, now } = this.#runtime
    const { rotation, swaps, contacts } = this.#facts

    for (const person of listEscalationOrder(now(), { rotation, tz: config.oncall.tz }, swaps)) {
      const { accounts, services } = findReach(config, person)
      const language = config.people.find(({ name }) => name === person)?.language ?? 'en'
      const contact = contacts.find((known) => known.person === person) ?? { person, accounts: [...accounts], language }
      if (contact.accounts.length > 0 || services.length > 0) return contact
    }
    return undefined
  }

  #update(change: Partial<Facts>): void {
    this.#facts = { ...this.#facts, ...change }
    const json = JSON.stringify(this.#facts)
    if (this.#path === undefined || json === this.#savedJson) return

    try {
      const draft = `${this.#path}.${process.pid}.draft`
      writeFileSync(draft, json, { mode: 0o600 })
      renameSync(draft, this.#path)
      this.#savedJson = json
    } catch (error) {
      this.#runtime.log.warn({ error: (error as Error).message }, 'the contacts for an outage of Redis were not saved')
    }
  }
}

function readFacts(path: string | undefined): Facts | undefined {
  if (path === undefined) return undefined

  try {
    return factsSchema.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    // Without the file, quorum.yaml says who is on call.
    return undefined
  }
}
