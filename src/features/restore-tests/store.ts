/**
 * Stores in Redis the results of restore tests, each guest's latest screenshot, and the temporary guests ("copies")
 * that tests have created and may not have deleted yet.
 *
 * Only the job that holds the cluster's restore test lock writes here, so read-modify-write updates can't conflict.
 * Screenshots are encrypted because they can show anything. The other records are only signed.
 */

import { KeyspaceStore } from '../../engine/store/keyspace-store.ts'
import type { NotedCopy, RestoreTest, TestCopy, TestHistory } from './restore-tests.ts'

const daySeconds = 86_400
/** How long results are kept. An audit covers a year, and takes place a few weeks after that year ends. */
export const retentionDays = 400
export const maxTestsPerGuest = 60
export const screenRetentionDays = 90

// Each "purpose" is both part of the Redis key and the context in which its records are signed or encrypted.
const historyPurpose = 'restore-tests'
const copyPurpose = 'restore-test-copies'
const screenPurpose = 'restore-test-screen'
type HashPurpose = typeof historyPurpose | typeof copyPurpose

/** The Redis commands that the store needs. */
export interface StoreCommands {
  hget(key: string, field: string): Promise<string | null>
  hgetall(key: string): Promise<Record<string, string>>
  hset(key: string, field: string, value: string): Promise<unknown>
  hdel(key: string, field: string): Promise<unknown>
  get(key: string): Promise<string | null>
  setex(key: string, seconds: number, value: string): Promise<unknown>
}

export class RestoreTestStore extends KeyspaceStore<StoreCommands> {
  histories(cluster: string): Promise<TestHistory[]> {
    return this.#list(historyPurpose, cluster)
  }

  async history(cluster: string, vmid: number): Promise<TestHistory> {
    const stored = await this.redis.hget(this.#key(historyPurpose, cluster), String(vmid))
    return this.recordCrypto.unwrap<TestHistory>(historyPurpose, `${cluster}/${vmid}`, stored) ?? { vmid, tests: [] }
  }

  /** Stores a test as the guest's newest, replacing any earlier version with the same ID. */
  async saveTest(cluster: string, test: RestoreTest): Promise<void> {
    const { vmid, tests } = await this.history(cluster, test.vmid)
    const newestFirst = [test, ...tests.filter(({ id }) => id !== test.id)]
    await this.#save(historyPurpose, cluster, vmid, { vmid, tests: newestFirst.slice(0, maxTestsPerGuest) })
  }

  /** Records that a scheduled run skipped the guest. */
  async saveSkip(cluster: string, vmid: number, skip: TestHistory['skip']): Promise<void> {
    await this.#save(historyPurpose, cluster, vmid, { ...(await this.history(cluster, vmid)), skip })
  }

  /** Deletes all results in the cluster that are older than `retentionDays`. */
  async prune(cluster: string, nowSeconds: number): Promise<void> {
    const isKept = ({ atSeconds }: { atSeconds: number }): boolean =>
      nowSeconds - atSeconds < retentionDays * daySeconds

    for (const history of await this.histories(cluster)) {
      const { vmid, skip } = history
      const tests = history.tests.filter(isKept)
      const isEmpty = tests.length === 0 && !(skip && isKept(skip))
      if (isEmpty) await this.redis.hdel(this.#key(historyPurpose, cluster), String(vmid))
      else if (tests.length < history.tests.length)
        await this.#save(historyPurpose, cluster, vmid, { ...history, tests })
    }
  }

  /** Stores the test's screenshot, replacing the guest's previous one. */
  async saveScreen(cluster: string, { vmid, id }: Pick<RestoreTest, 'vmid' | 'id'>, png: Buffer): Promise<void> {
    const text = JSON.stringify({ testId: id, base64: png.toString('base64') })
    const encrypted = this.recordCrypto.encrypt(screenPurpose, [cluster, vmid], text)
    await this.redis.setex(this.#screenKey(cluster, vmid), screenRetentionDays * daySeconds, encrypted)
  }

  async screen(cluster: string, vmid: number): Promise<{ testId: string; png: Buffer } | undefined> {
    const encrypted = await this.redis.get(this.#screenKey(cluster, vmid))
    const text = this.recordCrypto.decrypt(screenPurpose, [cluster, vmid], encrypted)
    if (text === undefined) return undefined

    const { testId, base64 } = JSON.parse(text) as { testId: string; base64: string }
    return { testId, png: Buffer.from(base64, 'base64') }
  }

  /** Returns the temporary guests that may still exist, so that a later job can delete them. */
  copies(cluster: string): Promise<NotedCopy[]> {
    return this.#list(copyPurpose, cluster)
  }

  /** Records a temporary guest under the ID (`upid`) of the Proxmox task that restores it. */
  noteCopy(cluster: string, copy: NotedCopy): Promise<void> {
    return this.#save(copyPurpose, cluster, copy.upid, copy)
  }

  async forgetCopy(cluster: string, { upid }: TestCopy): Promise<void> {
    await this.redis.hdel(this.#key(copyPurpose, cluster), upid)
  }

  #key = (purpose: string, cluster: string): string => `${this.prefix}:${purpose}:${cluster}`
  #screenKey = (cluster: string, vmid: number): string => `${this.#key(screenPurpose, cluster)}:${vmid}`

  async #list<T>(purpose: HashPurpose, cluster: string): Promise<T[]> {
    const entries = Object.entries(await this.redis.hgetall(this.#key(purpose, cluster)))
    // Leave out any record whose signature doesn't verify.
    return entries.flatMap(
      ([field, stored]) => this.recordCrypto.unwrap<T>(purpose, `${cluster}/${field}`, stored) ?? [],
    )
  }

  async #save(purpose: HashPurpose, cluster: string, field: string | number, record: object): Promise<void> {
    const signed = this.recordCrypto.wrap(purpose, `${cluster}/${field}`, record)
    await this.redis.hset(this.#key(purpose, cluster), String(field), signed)
  }
}
