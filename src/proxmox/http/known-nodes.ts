/**
 * Remembers which nodes a cluster has, at which address each answers, and which certificate it must show.
 *
 * The configuration may name a single node, and the others are learned from it. They are also saved in a file, so that
 * a process which starts while that node is down can still reach the cluster. `KnownNodes` additionally lets the
 * clients of one process share which endpoints have just failed, and which slow reads each node is working on.
 */
import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { HeavyReads } from './heavy-reads.ts'
import { Pace } from './pace.ts'
import { QdeviceMemory } from './qdevice-memory.ts'

/** A node as another, trusted member of the cluster has described it. */
const KnownNode = z.object({
  name: z.string(),
  /** Where its API answers, `https://10.0.0.2:8006`. */
  origin: z.string(),
  /** SHA-256 of its certificate, `AB:CD:…`. */
  fingerprint: z.string(),
})
export type KnownNode = z.output<typeof KnownNode>

const FileContents = z.object({ trust: z.string(), nodes: z.array(KnownNode), names: z.array(z.string()).optional() })

interface StoredNodes {
  nodes: readonly KnownNode[]
  /** Also the nodes without a known address, such as a host that is in no cluster. */
  names: readonly string[]
}

const noNodes: StoredNodes = { nodes: [], names: [] }

/**
 * Stores the nodes of one cluster in a file next to the key, which only Quorum can write: anybody who could add a fingerprint
 * there would receive a token.
 */
export class KnownNodesFile {
  readonly #path: string
  #unwrittenQdeviceConfig: string | undefined
  readonly #trust: string

  /** @param trust identifies the settings of the cluster: nodes that were stored under other settings are ignored */
  constructor(path: string, trust: string) {
    this.#path = path
    this.#trust = trust
  }

  /** Empty if the file is missing or unreadable: the cluster names its nodes again. */
  read(): StoredNodes {
    try {
      const {
        trust,
        nodes,
        names = nodes.map(({ name }) => name),
      } = FileContents.parse(JSON.parse(readFileSync(this.#path, 'utf8')))
      return trust === this.#trust ? { nodes, names } : noNodes
    } catch {
      return noNodes
    }
  }

  write(stored: StoredNodes): void {
    replaceFile(this.#path, JSON.stringify({ trust: this.#trust, ...stored }))
  }

  /** It has a file of its own, so that a process that has not seen the QDevice does not erase it. */
  readQdeviceConfig(): string | undefined {
    try {
      return this.#unwrittenQdeviceConfig ?? readFileSync(`${this.#path}.qdevice`, 'utf8')
    } catch {
      return undefined
    }
  }

  writeQdeviceConfig(config: string): void {
    try {
      replaceFile(`${this.#path}.qdevice`, config)
      this.#unwrittenQdeviceConfig = undefined
    } catch {
      // A full disk must not make the votes unreadable, nor leave the older text in force.
      this.#unwrittenQdeviceConfig = config
    }
  }
}

/** Replaces the whole file at once, since several processes use it. */
function replaceFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const temporaryPath = `${path}.${process.pid}`
  writeFileSync(temporaryPath, text, { mode: 0o600 })
  chmodSync(temporaryPath, 0o600)
  renameSync(temporaryPath, path)
}

/** The names, addresses and certificates of the nodes of one cluster, shared by all its clients in a process. */
export class KnownNodes {
  /** The nodes that a node with quorum has last called offline. One that still answers cannot reach the others. */
  outsideQuorum: { names: readonly string[]; untilMs: number } = { names: [], untilMs: 0 }
  /** The members according to the last node with quorum. A lone or cut-off host cannot say who has been removed. */
  confirmedNames: readonly string[] | 'unknown' = 'unknown'
  /** Is called when `members` has changed. */
  onChange: (() => void) | undefined
  /** Origins whose last request failed, by whichever client. A client that has been idle then does not wait for them. */
  readonly silentOrigins = new Set<string>()
  readonly heavyReads = new HeavyReads()
  readonly pace = new Pace()
  readonly qdeviceMemory: QdeviceMemory
  /** Origins at which several nodes have answered, as at a load balancer. */
  readonly sharedOrigins = new Set<string>()
  readonly #file: KnownNodesFile | undefined
  /** Origin → name of the node that answers there. */
  readonly #namesByOrigin = new Map<string, string>()
  #members: readonly KnownNode[]
  #listedNames: readonly string[]
  #stored: StoredNodes

  /** @param file stores the nodes for the next start */
  constructor(file?: KnownNodesFile) {
    this.#file = file
    this.qdeviceMemory = new QdeviceMemory(file)
    this.#stored = file?.read() ?? noNodes
    this.#members = this.#stored.nodes
    this.#listedNames = this.#stored.names
  }

  /** The names of all nodes as the cluster has last listed them, also before this process started. */
  get names(): readonly string[] | 'unknown' {
    return this.#listedNames.length > 0 ? this.#listedNames : 'unknown'
  }

  noteNames(nodes: readonly { name: string }[]): void {
    this.#listedNames = nodes.map(({ name }) => name).sort()
  }

  get members(): readonly KnownNode[] {
    return this.#members
  }

  /** The name of the node at an endpoint. What the node itself has answered counts more than what a member says. */
  nameAt(origin: string): string | undefined {
    return this.#namesByOrigin.get(origin) ?? this.#members.find((member) => member.origin === origin)?.name
  }

  /** The certificate that a member must show at an endpoint that the configuration does not name. */
  fingerprintAt(origin: string): string | undefined {
    return this.#members.find((member) => member.origin === origin)?.fingerprint
  }

  /** A connection that stays within this process. Only the simulated nodes of a student have one. */
  connectInProcess(_origin: string): Duplex | undefined {
    return undefined
  }

  /** Remembers which node answers at an endpoint. */
  identify(origin: string, node: string): void {
    const earlierNode = this.#namesByOrigin.get(origin)
    if (earlierNode !== undefined && earlierNode !== node) this.sharedOrigins.add(origin)
    this.#namesByOrigin.set(origin, node)
  }

  /** Replaces the list by the one of a trusted member. */
  learn(members: readonly KnownNode[]): void {
    if (JSON.stringify(members) === JSON.stringify(this.#members)) return
    this.#members = members
    this.onChange?.()
    this.save()
  }

  /** Writes the file if something has changed. */
  save(): void {
    const current = { nodes: this.#members, names: this.#listedNames }
    if (JSON.stringify(current) === JSON.stringify(this.#stored)) return
    this.#stored = current
    this.#file?.write(current)
  }
}
