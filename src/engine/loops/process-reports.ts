/**
 * Stores the status that each running bot and worker process reports about itself. The reports are used by the chat,
 * `doctor`, `/readyz` and the heartbeat.
 *
 * A report expires unless it is renewed, so killed processes drop out. Reports never include error messages, because
 * those could contain secrets.
 */
import type { UnneededSecret } from '../../config/unneeded-secrets.ts'
import type { Keyspace } from '../store/record-crypto.ts'
import { formatLoopId, loopKinds } from './list.ts'
import { isBroken, type LoopStatus } from './loop.ts'

export interface ProcessReport {
  role: 'bot' | 'worker'
  host: string
  loops: LoopStatus[]
  /** The secrets that this process was given although it doesn't need them. */
  unneededSecrets: UnneededSecret[]
}

export type BrokenLoop = LoopStatus & Pick<ProcessReport, 'role' | 'host'>

const signingPurpose = 'process'
const lifetimeMs = 30_000

/**
 * Stores a report. If it hasn't changed, only renews its expiry, which saves Redis disk writes. KEYS: index, report.
 * ARGV: process, sealed, lifetimeMs.
 */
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
    const sealed = recordCrypto.wrap(signingPurpose, process, report)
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
    return processes.flatMap(
      (process, i) => recordCrypto.unwrap<ProcessReport>(signingPurpose, process, sealed[i]) ?? [],
    )
  }
}

/**
 * Returns the failing and hanging loops of all processes, without duplicates. Skips loops that this version of Quorum
 * doesn't know, leaving those for the newer processes to report.
 */
export function listBrokenLoops(reports: readonly ProcessReport[]): BrokenLoop[] {
  const loops = reports.flatMap(({ loops, role, host }) => loops.map((loop) => ({ ...loop, role, host })))
  const broken = loops.filter((loop) => isBroken(loop) && loop.name in loopKinds)
  return [...new Map(broken.map((loop) => [formatLoopId(loop), loop])).values()]
}
