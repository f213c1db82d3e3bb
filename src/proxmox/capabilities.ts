/**
 * Caches the cluster's Proxmox VE version, which determines what features are available. During a rolling upgrade, this
 * is the version of whichever node responded.
 */
import type { Capabilities, Version } from './port.ts'

/** How long the version is cached. It must expire because the cluster may be upgraded while Quorum is running. */
const validForMs = 10 * 60_000

/** Caches the version for ten minutes or until `forget`. Concurrent calls share a request. Failures aren't cached. */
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

  /** Clears the cache. Call this after a failure that an upgrade could have caused. */
  forget(): void {
    this.#cached = undefined
  }
}
