/**
 * Stores what each running bot and worker says of itself, for the chat, `doctor`, `/readyz` and the heartbeat.
 *
 * The report of a killed process expires. No report has the text of an error, which could contain a secret.
 */
import type { UnneededSecret } from '../../config/unneeded-secrets.ts'
import type { Keyspace } from '../store/record-crypto.ts'
import { formatLoopId, loopKinds } from './list.ts'
import { isBroken, type LoopStatus } from './loop.ts'

export interface ProcessReport {
  role: 'bot' | 'worker'
  host: string
  loops: LoopStatus[]
  unneededSecrets: UnneededSecret[]
}

export type BrokenLoop = LoopStatus & Pick<ProcessReport, 'role' | 'host'>

const purpose = 'process'
const lifetimeMs = 30_000

/** An unchanged report is only renewed, which spares Redis' disk. KEYS index report; ARGV process sealed lifetimeMs */
const postScript = `
redis.call('SADD', KEYS[1], ARGV[1])
if redis.call('GET', KEYS[2]) ~= ARGV[2] then redis.call('SET', KEYS[2], ARGV[2]) end
redis.call('PEXPIRE', KEYS[2], ARGV[3])`

export class ProcessReports {
  readonly #store: Keyspace

  constructor(store: Keyspace) {
    this.#store = store
  }

  #indexKey = (): string => `${this.#store.prefix}:processes`
  #key = (process: string): string => `${this.#store.prefix}:process:${process}`

  async post(process: string, report: ProcessReport): Promise<void> {
    const { redis, recordCrypto } = this.#store
    const sealed = recordCrypto.wrap(purpose, process, report)
    await redis.eval(postScript, 2, this.#indexKey(), this.#key(process), process, sealed, lifetimeMs)
  }

  async remove(process: string): Promise<void> {
    await this.#store.redis.multi().del(this.#key(process)).srem(this.#indexKey(), process).exec()
  }

  async list(): Promise<ProcessReport[]> {
    const { redis, recordCrypto } = this.#store
    const processes = await redis.smembers(this.#indexKey())
    if (processes.length === 0) return []

    const sealed = await redis.mget(processes.map(this.#key))
    const expired = processes.filter((_process, i) => sealed[i] === null)
    if (expired.length > 0) await redis.srem(this.#indexKey(), expired)
    return processes.flatMap((process, i) => recordCrypto.unwrap<ProcessReport>(purpose, process, sealed[i]) ?? [])
  }
}

/** Names each loop once. Those that only a newer version knows are left to its processes. */
export function listBrokenLoops(reports: readonly ProcessReport[]): BrokenLoop[] {
  const loops = reports.flatMap(({ loops, role, host }) => loops.map((loop) => ({ ...loop, role, host })))
  const broken = loops.filter((loop) => isBroken(loop) && loop.name in loopKinds)
  return [...new Map(broken.map((loop) => [formatLoopId(loop), loop])).values()]
}
