/**
 * A small file in the data folder that records whether this host has opened or migrated the data in Redis.
 *
 * Migrating from format 1 signs data that had no signature. Somebody who can write to Redis could delete the format
 * mark and plant unsigned data, to have it signed in a second migration. This file is out of their reach, so
 * `openStore` can refuse that. A host with an empty data folder has no such file, so it cannot tell a first upgrade
 * from a complete copy of Redis that was made before the upgrade.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** `opened`: this host has seen the store with a format mark. `adopted`: its unsigned data has been signed. */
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
