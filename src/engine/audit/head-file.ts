/**
 * Saves heads of the audit trail in a local file. A head is the number and signature of the entry that was the newest
 * at the time.
 *
 * Each line has the form `TIME CHAIN HEAD`. An attacker who truncates or rewrites the trail in Redis would also have to
 * change this file, or else verification finds a saved head that isn't in the trail.
 */
import { appendFileSync, chmodSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Head } from '../../core/audit.ts'

export class HeadFile {
  readonly #path: string
  readonly #name: string

  constructor(path: string, name: string) {
    this.#path = path
    this.#name = name
  }

  add(at: string, head: Head): void {
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 })
    appendFileSync(this.#path, `${at} ${this.#name} ${head}\n`, { mode: 0o600 })
    // `mode` only applies when the file is created, so also restrict a file that already existed.
    chmodSync(this.#path, 0o600)
  }

  /** Returns the saved heads of this chain, or an empty list if the file doesn't exist. */
  heads(): Head[] {
    let text: string
    try {
      text = readFileSync(this.#path, 'utf8')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw error
    }
    // Use the last two words of each line. A crash or a full disk can leave an incomplete line, and the next head is
    // then appended to it.
    return text
      .split('\n')
      .map((line) => line.split(' ').slice(-2))
      .filter(([name, head]) => name === this.#name && /^\d{1,15}\.[\w-]{43}$/.test(head ?? ''))
      .map(([, head]) => head!)
  }
}
