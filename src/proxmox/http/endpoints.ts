/**
 * Decides in which order the nodes of a cluster are asked.
 *
 * Every Proxmox node serves the API for the whole cluster, so any endpoint (the `https://HOST:PORT` of a node) will do
 * while it is healthy. But a dead node costs a timeout, and one that is cut off from the majority, the quorum, answers
 * with old data and refuses most writes. So the endpoints are ranked for each call; `#listDrawbacks` has the rules.
 *
 * For example, when pve1 fails and pve2 answers, later calls go to pve2, and stay there after pve1 is back. Unless the
 * call sets `only` or `onlyNode`, a bad endpoint is still tried after the others.
 */
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import type { CallOptions } from './call-options.ts'
import type { HeavyReads } from './heavy-reads.ts'
import { type KnownNode, KnownNodes } from './known-nodes.ts'
import { type Pace, wholeCluster } from './pace.ts'
import type { QdeviceMemory } from './qdevice-memory.ts'

/** Which endpoint to ask first, and which last. */
export interface Preference extends Pick<CallOptions, 'prefer' | 'avoid'> {
  /** The origin to ask, and no other. */
  only?: string
  /** The node to ask, and no other. It has no effect while none of the endpoints is known to be that node's. */
  onlyNode?: string
}

const defaultPort = '8006'

/**
 * The origin of an endpoint, which may be written as `pve1`, `10.0.0.1:8006` or `https://pve1:8006/`. The default port is 8006.
 * @throws TypeError for plain http, and for an address with a user, a password or a path
 */
export function endpointOrigin(text: string): string {
  const address = text.includes('://') ? text : `https://${text}`
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (!url || !isBareHttpsOrigin(url) || address.includes('@')) {
    throw new TypeError('an endpoint is an address like https://10.0.0.1:8006')
  }

  // `URL` omits port 443, which can be the right one behind a reverse proxy.
  const port = /^https:\/\/[^/]*:(\d+)\/?$/i.exec(address)?.[1] ?? defaultPort
  return `https://${url.hostname}:${port}`
}

function isBareHttpsOrigin(url: URL): boolean {
  const extras = [url.search, url.hash, url.username, url.password]
  return url.protocol === 'https:' && url.pathname === '/' && extras.every((part) => part === '')
}

/**
 * The endpoints of one cluster: those of the configuration, and those of further nodes that the cluster itself has named.
 * Each client remembers here which of them failed and which node answers at each.
 */
export class Endpoints {
  readonly #configured: readonly string[]
  readonly #now: () => number
  readonly #pauseMs: number
  readonly #nodes: KnownNodes
  readonly #failedUntil = new Map<string, number>()
  readonly #preferredNode: string | undefined
  #lastAnsweredOrigin: string | undefined

  /** `now` in milliseconds. An endpoint that failed is asked last for `pauseMs`. `prefer`: the node to ask first by default. */
  constructor(
    addresses: readonly string[],
    now: () => number,
    options: { pauseMs?: number; nodes?: KnownNodes | undefined; prefer?: string | undefined } = {},
  ) {
    this.#configured = [...new Set(addresses.map(endpointOrigin))]
    if (this.#configured.length === 0) throw new TypeError('a cluster needs at least one endpoint')
    this.#now = now
    this.#preferredNode = options.prefer
    this.#pauseMs = options.pauseMs ?? 10_000
    this.#nodes = options.nodes ?? new KnownNodes()
  }

  get heavyReads(): HeavyReads {
    return this.#nodes.heavyReads
  }

  get pace(): Pace {
    return this.#nodes.pace
  }

  /** The node on which the time of a call depends, or `wholeCluster` if any node can answer it. */
  subjectOf(path: string, { only, onlyNode, prefer }: Preference = {}): string {
    const nodeInPath = /^\/nodes\/(?!localhost\/)([^/]+)\//.exec(path)?.[1]
    const nodeAtOrigin = only && this.#nodes.nameAt(only)
    return nodeInPath ?? onlyNode ?? nodeAtOrigin ?? prefer ?? wholeCluster
  }

  /** All origins, the configured ones first. */
  get origins(): readonly string[] {
    return [...this.#configured, ...this.#learnedNodes().map(({ origin }) => origin)]
  }

  /** Configured origins whose node is still unknown. */
  get unidentified(): readonly string[] {
    return this.#configured.filter((origin) => this.#nodes.nameAt(origin) === undefined)
  }

  /** All origins in the order in which to ask them. Avoided ones are last, then those that failed recently. */
  order(preference: Preference = {}): string[] {
    if (preference.only !== undefined) return [preference.only]

    const { onlyNode } = preference
    const candidates = onlyNode === undefined ? this.origins : this.#listOriginsOf(onlyNode)

    const nowMs = this.#now()
    const ranked = candidates.map((origin) => ({ origin, drawbacks: this.#listDrawbacks(origin, preference, nowMs) }))
    ranked.sort((a, b) => compareDrawbacks(a.drawbacks, b.drawbacks))
    return ranked.map(({ origin }) => origin)
  }

  /** A learned address may be out of reach, and a new process does not know yet which configured one is the node's. */
  #listOriginsOf(node: string): readonly string[] {
    const nodeOrigins = this.origins.filter((origin) => this.#belongsTo(origin, node))
    if (nodeOrigins.length === 0) return this.origins

    const isConfigured = nodeOrigins.some((origin) => this.#configured.includes(origin))
    return isConfigured ? nodeOrigins : [...this.unidentified, ...nodeOrigins]
  }

  /** Which reasons to ask another endpoint first apply to this one, the strongest reason first. */
  #listDrawbacks(origin: string, { prefer = this.#preferredNode, avoid = [] }: Preference, nowMs: number): boolean[] {
    const isAvoided = avoid.some((node) => this.#belongsTo(origin, node))
    const hasFailedRecently = (this.#failedUntil.get(origin) ?? 0) > nowMs
    const isPreferred = prefer !== undefined && this.#belongsTo(origin, prefer)
    const isSilent = this.#nodes.silentOrigins.has(origin)
    const hasAnsweredLast = origin === this.#lastAnsweredOrigin
    return [
      isAvoided,
      hasFailedRecently,
      !isPreferred,
      this.#isOutsideQuorum(origin, nowMs),
      isSilent,
      !hasAnsweredLast,
    ]
  }

  get qdeviceMemory(): QdeviceMemory {
    return this.#nodes.qdeviceMemory
  }

  /** An origin at which this node answers and no other, if one is known. */
  findOwnOrigin(node: string): string | undefined {
    const isOwn = (origin: string): boolean => this.#belongsTo(origin, node) && !this.#nodes.sharedOrigins.has(origin)
    const configured = this.#configured.filter(isOwn)
    const learned = this.#nodes.members.map(({ origin }) => origin)
    return configured.find((origin) => !this.isSilent(origin)) ?? configured[0] ?? learned.find(isOwn)
  }

  /** Whether the last request to it has failed. */
  isSilent(origin: string): boolean {
    return this.#nodes.silentOrigins.has(origin)
  }

  /** Whether a slow read of this process holds one of the workers that serve its connections. */
  hasBusyProxy(origin: string): boolean {
    return this.heavyReads.hasBusyProxy(this.#nodeAt(origin))
  }

  /** The origins of all nodes but these. */
  except(nodes: readonly string[]): string[] {
    return this.origins.filter((origin) => !nodes.some((node) => this.#belongsTo(origin, node)))
  }

  /** The endpoint works, but does not become the first choice. */
  recordReachable(origin: string): void {
    this.#nodes.silentOrigins.delete(origin)
  }

  recordAnswer(origin: string): void {
    this.recordReachable(origin)
    this.#lastAnsweredOrigin = origin
    this.#failedUntil.delete(origin)
  }

  recordFailure(origin: string): void {
    if (this.#lastAnsweredOrigin === origin) this.#lastAnsweredOrigin = undefined
    this.#nodes.silentOrigins.add(origin)
    this.#failedUntil.set(origin, this.#now() + this.#pauseMs)
  }

  /** Makes all clients of this cluster leave these nodes, also those that never ask for the quorum themselves. */
  noteOutsideQuorum(names: readonly string[]): void {
    this.#nodes.outsideQuorum = { names, untilMs: this.#now() + this.#pauseMs }
  }

  #isOutsideQuorum(origin: string, nowMs: number): boolean {
    const { names, untilMs } = this.#nodes.outsideQuorum
    return nowMs < untilMs && names.some((node) => this.#belongsTo(origin, node))
  }

  /** Remembers which node answered at an endpoint, and finds other configured endpoints by the addresses of the members. */
  identify(origin: string, members: readonly { name: string; ip?: string; local: boolean }[]): void {
    const local = members.find((member) => member.local)
    if (local) this.#nodes.identify(origin, local.name)
    for (const { name, ip } of members) {
      const memberOrigin = this.unidentified.find((configured) => new URL(configured).hostname === ip)
      if (memberOrigin !== undefined) this.#nodes.identify(memberOrigin, name)
    }
  }

  /** Remembers the nodes as a trusted member describes them, except those without a valid address or certificate. */
  learn(members: readonly { name: string; address?: string; fingerprint?: string }[]): void {
    const validNodes = members.flatMap(({ name, address, fingerprint }) =>
      address && isIP(address) && fingerprint ? [{ name, origin: addressToOrigin(address), fingerprint }] : [],
    )
    this.#nodes.learn(validNodes)
  }

  /** Whether the endpoint is in the configuration, which then also says how to verify its certificate. */
  isConfigured(origin: string): boolean {
    return this.#configured.some((configured) => new URL(configured).origin === new URL(origin).origin)
  }

  /** The fingerprint that a learned endpoint must show. Undefined if no current member has that address. */
  fingerprintAt(origin: string): string | undefined {
    return this.#nodes.fingerprintAt(origin)
  }

  /** Undefined for every node that is reached over the network. */
  connectInProcess(origin: string): Duplex | undefined {
    return this.#nodes.connectInProcess(origin)
  }

  /** Nodes that the cluster has named and that have no configured endpoint. */
  #learnedNodes(): readonly KnownNode[] {
    const configuredNames = this.#configured.map((origin) => this.#nodeAt(origin))
    return this.#nodes.members.filter(({ name }) => !configuredNames.includes(name))
  }

  #belongsTo(origin: string, node: string): boolean {
    return this.#nodeAt(origin) === node
  }

  /** Until the node has answered, its name is guessed from the address. */
  #nodeAt(origin: string): string {
    return this.#nodes.nameAt(origin) ?? new URL(origin).hostname.split('.')[0]!
  }
}

/** The first drawback that only one of two endpoints has puts that one behind the other. */
function compareDrawbacks(a: readonly boolean[], b: readonly boolean[]): number {
  const index = a.findIndex((applies, i) => applies !== b[i])
  if (index === -1) return 0
  return a[index] ? 1 : -1
}

const addressToOrigin = (address: string): string => endpointOrigin(address.includes(':') ? `[${address}]` : address)
