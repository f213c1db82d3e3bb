/**
 * Remembers a cluster's nodes: their names, their API addresses and the certificate that each must present.
 *
 * The configuration may list just one node, from which we discover the others. We also save them to a file, so that a
 * process that starts while that node is down can still reach the cluster.
 *
 * `KnownNodes` also holds the state that a process's clients for the cluster share, such as which endpoints have just
 * failed and which slow reads each node is working on.
 */
import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { HeavyReads } from './heavy-reads.ts'
import { Pace } from './pace.ts'
import { QdeviceMemory } from './qdevice-memory.ts'

/** A node as reported by a trusted member of the cluster. */
const KnownNode = z.object({
  name: z.string(),
  /** The address of its API, such as `https://10.0.0.2:8006`. */
  origin: z.string(),
  /** The SHA-256 fingerprint of its certificate, as `AB:CD:…`. */
  fingerprint: z.string(),
})
export type KnownNode = z.output<typeof KnownNode>

const FileContents = z.object({
  trust: z.string(),
  nodes: z.array(KnownNode),
  names: z.array(z.string()).optional(),
  isSimulated: z.boolean().optional(),
})

interface StoredNodes {
  nodes: readonly KnownNode[]
  /** The names of all nodes, including any without a known address, such as a standalone host. */
  names: readonly string[]
  isSimulated?: boolean | undefined
}

const noNodes: StoredNodes = { nodes: [], names: [] }

/**
 * Stores one cluster's nodes in a file next to Quorum's key. The file must be writable only by Quorum, because anyone
 * who could add an address and fingerprint would be sent our API token.
 */
export class KnownNodesFile {
  readonly #path: string
  /** The QDevice value that we failed to write, if any. It takes precedence over the file. */
  #unwrittenQdeviceConfig: string | undefined
  readonly #trust: string

  /** @param trust A hash of the cluster's settings. Nodes that were stored under a different hash are ignored. */
  constructor(path: string, trust: string) {
    this.#path = path
    this.#trust = trust
  }

  /** Returns the stored nodes, or none if the file is missing or invalid, since we can discover them again. */
  read(): StoredNodes {
    try {
      const {
        trust,
        nodes,
        names = nodes.map(({ name }) => name),
        isSimulated,
      } = FileContents.parse(JSON.parse(readFileSync(this.#path, 'utf8')))
      return trust === this.#trust ? { nodes, names, isSimulated } : noNodes
    } catch {
      return noNodes
    }
  }

  write(stored: StoredNodes): void {
    replaceFile(this.#path, JSON.stringify({ trust: this.#trust, ...stored }))
  }

  /**
   * Reads the value that `QdeviceMemory` stored. It has a separate file, so that a process that hasn't seen the QDevice
   * doesn't erase it.
   */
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
      // Keep the value in memory instead. A full disk must not break reading the votes or leave the old value in use.
      this.#unwrittenQdeviceConfig = config
    }
  }
}

/** Replaces a file atomically, since several processes use it. */
function replaceFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const temporaryPath = `${path}.${process.pid}`
  writeFileSync(temporaryPath, text, { mode: 0o600 })
  chmodSync(temporaryPath, 0o600)
  renameSync(temporaryPath, path)
}

/** The names, addresses and certificates of the nodes of one cluster, shared by all its clients in a process. */
export class KnownNodes {
  /**
   * The nodes that a quorate node last listed as offline, and until when that list counts as recent. If one of them
   * still responds, it is cut off from the others.
   */
  outsideQuorum: { names: readonly string[]; untilMs: number } = { names: [], untilMs: 0 }
  /** The members according to the last quorate node. A standalone or cut-off host can't know which were removed. */
  confirmedNames: readonly string[] | 'unknown' = 'unknown'
  /** Whether the nodes are those of Quorum's simulator, or `undefined` if none has responded yet. */
  isSimulated: boolean | undefined
  /** Called when `members` changes. */
  onChange: (() => void) | undefined
  /** The origins whose last request failed, from any client. This keeps an idle client from waiting on them too. */
  readonly silentOrigins = new Set<string>()
  readonly heavyReads = new HeavyReads()
  readonly pace = new Pace()
  readonly qdeviceMemory: QdeviceMemory
  /** The origins at which more than one node has responded, as happens with a load balancer. */
  readonly sharedOrigins = new Set<string>()
  readonly #file: KnownNodesFile | undefined
  /** Maps each origin to the name of the node that responds there. */
  readonly #namesByOrigin = new Map<string, string>()
  #members: readonly KnownNode[]
  #listedNames: readonly string[]
  /** What we last read from or wrote to the file, so that `save` can skip it if nothing has changed. */
  #stored: StoredNodes

  /** @param file Where to persist the nodes across restarts. */
  constructor(file?: KnownNodesFile) {
    this.#file = file
    this.qdeviceMemory = new QdeviceMemory(file)
    this.#stored = file?.read() ?? noNodes
    this.#members = this.#stored.nodes
    this.#listedNames = this.#stored.names
    this.isSimulated = this.#stored.isSimulated
  }

  /** The names of all nodes as last listed by the cluster, possibly before this process started. */
  get names(): readonly string[] | 'unknown' {
    return this.#listedNames.length > 0 ? this.#listedNames : 'unknown'
  }

  noteNames(nodes: readonly { name: string }[]): void {
    this.#listedNames = nodes.map(({ name }) => name).sort()
  }

  /** The nodes whose address and certificate we know. */
  get members(): readonly KnownNode[] {
    return this.#members
  }

  /** Returns the name of the node at an origin. Its own response takes precedence over what other members report. */
  nameAt(origin: string): string | undefined {
    return this.#namesByOrigin.get(origin) ?? this.#members.find((member) => member.origin === origin)?.name
  }

  /** Returns the fingerprint that a member must present at an endpoint that isn't in the configuration. */
  fingerprintAt(origin: string): string | undefined {
    return this.#members.find((member) => member.origin === origin)?.fingerprint
  }

  /** Returns an in-memory connection instead of a socket. Only overridden for a student's simulated nodes. */
  connectInProcess(_origin: string): Duplex | undefined {
    return undefined
  }

  /** Records which node responded at an origin, and marks the origin as shared if that was a different node before. */
  identify(origin: string, node: string): void {
    const earlierNode = this.#namesByOrigin.get(origin)
    if (earlierNode !== undefined && earlierNode !== node) this.sharedOrigins.add(origin)
    this.#namesByOrigin.set(origin, node)
  }

  /** Replaces the member list with the one that a trusted member reported. */
  learn(members: readonly KnownNode[]): void {
    if (JSON.stringify(members) === JSON.stringify(this.#members)) return
    this.#members = members
    this.onChange?.()
    this.save()
  }

  /** Writes the file if anything has changed. */
  save(): void {
    const current = { nodes: this.#members, names: this.#listedNames, isSimulated: this.isSimulated }
    if (JSON.stringify(current) === JSON.stringify(this.#stored)) return
    this.#stored = current
    this.#file?.write(current)
  }
}
