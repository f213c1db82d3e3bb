/** Remembers the version of Proxmox VE, on which some features depend. During an upgrade it is that of the node that answered. */
import type { Capabilities, Version } from './port.ts'

/** The cluster may be upgraded while Quorum is running. */
const validForMs = 10 * 60_000

/** Caches the version for ten minutes or until `forget`. Calls at the same time share one request; failures are not cached. */
export class CapabilityProbe {
  readonly #readVersion: () => Promise<Version>
  readonly #now: () => number
  #cached: { since: number; answer: Promise<Capabilities> } | undefined

  constructor(readVersion: () => Promise<Version>, now: () => number) {
    this.#readVersion = readVersion
    this.#now = now
  }

  get(): Promise<Capabilities> {
    if (this.#cached && this.#now() - this.#cached.since < validForMs) return this.#cached.answer
    const entry = { since: this.#now(), answer: this.#readVersion().then((version) => ({ version })) }
    this.#cached = entry
    entry.answer.catch(() => {
      if (this.#cached === entry) this.#cached = undefined
    })
    return entry.answer
  }

  /** For a failure that may be caused by an upgrade. */
  forget(): void {
    this.#cached = undefined
  }
}
