/**
 * Saves heads of the audit trail in a local file. A head is the number and signature of the trail's newest entry.
 *
 * Each line is `TIME CHAIN HEAD`. Somebody who shortens or rewrites the trail in Redis would also have to change this
 * file, or the verification finds a head that the trail lacks.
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
    chmodSync(this.#path, 0o600)
  }

  /** The heads of this chain; empty when there is no file. */
  heads(): Head[] {
    let text: string
    try {
      text = readFileSync(this.#path, 'utf8')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw error
    }
    // The last two words count: after a crash or on a full disk, the next line follows the rest of an incomplete one.
    return text
      .split('\n')
      .map((line) => line.split(' ').slice(-2))
      .filter(([name, head]) => name === this.#name && /^\d{1,15}\.[\w-]{43}$/.test(head ?? ''))
      .map(([, head]) => head!)
  }
}
