/**
 * A small file in the data folder that records whether this host has already opened or migrated the data in Redis.
 *
 * The migration from format 1 signs data that used to be unsigned. An attacker with write access to Redis could delete
 * the format mark (the stored format number) and plant unsigned data, so that a second migration would sign it. The
 * attacker can't change this file, so `openStore` uses it to prevent that.
 *
 * A host with an empty data folder doesn't have the file. It therefore can't distinguish a first upgrade from a
 * complete pre-upgrade copy of the Redis data.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * What the file can record:
 * - `opened`: this host has seen the store with a format mark.
 * - `adopted`: the store's unsigned data from format 1 has been signed.
 */
type Fact = 'opened' | 'adopted'

export const formatFileName = (prefix: string): string => `store-${prefix}.log`

export class FormatFile {
  readonly #dataDir: string
  readonly #path: string

  constructor(dataDir: string, prefix: string) {
    this.#dataDir = dataDir
    this.#path = join(dataDir, formatFileName(prefix))
  }

  has(fact: Fact): boolean {
    return existsSync(this.#path) && readFileSync(this.#path, 'utf8').includes(fact)
  }

  add(fact: Fact): void {
    if (this.has(fact)) return
    mkdirSync(this.#dataDir, { recursive: true, mode: 0o700 })
    appendFileSync(this.#path, `${fact}\n`, { mode: 0o600 })
  }
}
