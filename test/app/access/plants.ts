/**
 * Creates the recognizable names ("plants") that the access sweep puts into every kind of object, and finds them again
 * in whatever Quorum sends to a person.
 */
import { createHash } from 'node:crypto'
import type { Role } from '../../../src/core/roles.ts'

export type ClusterName = 'main' | 'annex'

/** What a planted name belongs to. people.ts decides from this who may see it. */
export interface Owner {
  cluster?: ClusterName | undefined
  pool?: string | undefined
  /** Set for the nodes, storages, bridges and ISOs that every pool of the cluster uses. */
  isShared?: true
  /**
   * Who is sure to come across the name by reading, if their role covers it.
   *
   * - `everybody`: every role, on every platform.
   * - `pool`: every role, in the web chat.
   * - `whole-cluster`, the default: the roles that aren't limited to pools.
   * - `whole-channel`: the roles that are limited to neither pools nor clusters.
   * - `nobody`: no command that reads shows it.
   */
  shownTo?: 'everybody' | 'pool' | 'whole-cluster' | 'whole-channel' | 'nobody'
  /** The role needed to read the name. @default viewer */
  needs?: Role
  /** The sender and the recipient of a private text. */
  readers?: readonly string[]
}

export interface Plant extends Owner {
  name: string
  /** Says what has this name, such as `tag of main's hidden VM`. */
  what: string
}

/** Matches a planted word, VMID or address. A VMID must stand alone, because hashes and times contain digits too. */
const plantPattern = /zq[a-z]{6}|(?<![\da-z.])7[12]\d{4}(?![\da-z])|10\.7[12]\.0\.\d+/g

/** Returns a word of eight letters that depends only on `seed`. No two are alike, so none is suggested for another. */
export function makeWord(seed: string): string {
  const bytes = [...createHash('sha256').update(seed).digest().subarray(0, 6)]
  return `zq${bytes.map((byte) => String.fromCharCode(97 + (byte % 26))).join('')}`
}

/** Returns the word with a typo in its last letter. */
export const misspell = (word: string): string => word.slice(0, -1) + (word.endsWith('a') ? 'b' : 'a')

export class Plants {
  readonly #byName = new Map<string, Plant>()

  get all(): Plant[] {
    return [...this.#byName.values()]
  }

  /** Registers a plant and returns its name. Pass a `name` for a VMID or an address. */
  add(what: string, owner: Owner, name: string = makeWord(what)): string {
    if (this.#byName.has(name)) throw new Error(`${what} is planted twice`)
    this.#byName.set(name, { ...owner, name, what })
    return name
  }

  findIn(text: string): Plant[] {
    const names = new Set(text.toLowerCase().match(plantPattern))
    return [...names].flatMap((name) => this.#byName.get(name) ?? [])
  }
}
