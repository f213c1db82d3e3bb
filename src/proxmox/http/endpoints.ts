/**
 * Decides in which order a call tries a cluster's endpoints. An endpoint, also called an origin, is the
 * `https://HOST:PORT` address of a node's API.
 *
 * Every Proxmox node serves the API for the whole cluster, so any healthy endpoint will do. But a dead node costs a
 * timeout, and a node that has lost quorum returns stale data and rejects most writes. We therefore rank the endpoints
 * for each call, using the rules in `#listDrawbacks`.
 *
 * For example, if pve1 fails and pve2 responds, later calls go to pve2, and keep doing so after pve1 is back. A bad
 * endpoint is still tried as a last resort, unless the call sets `only` or `onlyNode`.
 */
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { hostOf, isLoopback } from '../../config/address.ts'
import type { CallOptions } from './call-options.ts'
import type { HeavyReads } from './heavy-reads.ts'
import { type KnownNode, KnownNodes } from './known-nodes.ts'
import { type Pace, wholeCluster } from './pace.ts'
import type { QdeviceMemory } from './qdevice-memory.ts'

/** A call's preferences about which endpoints to try. */
export interface Preference extends Pick<CallOptions, 'prefer' | 'avoid'> {
  /** Try only this origin. */
  only?: string
  /**
   * Try only this node. Ignored as long as we don't know of any endpoint that belongs to it. If we only have a learned
   * address for it, unidentified endpoints are tried too.
   */
  onlyNode?: string
}

const defaultPort = '8006'

/**
 * Normalizes an address such as `pve1`, `10.0.0.1:8006` or `https://pve1:8006/` to `https://HOST:PORT`. The default
 * port is 8006.
 * @throws TypeError if the address uses plain HTTP or contains a user, password or path
 */
export function endpointOrigin(text: string): string {
  const address = text.includes('://') ? text : `https://${text}`
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (!url || !isBareHttpsOrigin(url) || address.includes('@')) {
    throw new TypeError('an endpoint is an address like https://10.0.0.1:8006')
  }

  // Take the port from the text, because `URL` drops an explicit 443, which a reverse proxy may use.
  const port = /^https:\/\/[^/]*:(\d+)\/?$/i.exec(address)?.[1] ?? defaultPort
  return `https://${url.hostname}:${port}`
}

function isBareHttpsOrigin(url: URL): boolean {
  const extras = [url.search, url.hash, url.username, url.password]
  return url.protocol === 'https:' && url.pathname === '/' && extras.every((part) => part === '')
}

/**
 * One client's view of a cluster's endpoints: the configured ones, plus those "learned" (discovered) from the cluster
 * itself. Tracks which of them have failed and which node is behind each.
 */
export class Endpoints {
  readonly #configured: readonly string[]
  readonly #now: () => number
  readonly #pauseMs: number
  /** The state shared with the process's other clients of this cluster. The fields below are this client's own. */
  readonly #nodes: KnownNodes
  readonly #failedUntil = new Map<string, number>()
  readonly #preferredNode: string | undefined
  #lastAnsweredOrigin: string | undefined

  /**
   * @param now Returns the current time in milliseconds.
   * @param options `pauseMs` is how long a failed endpoint is ranked down, and `prefer` the node to try first by
   *   default.
   */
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

  /** Returns the node that determines how long a call takes, or `wholeCluster` if any node can serve it. */
  subjectOf(path: string, { only, onlyNode, prefer }: Preference = {}): string {
    const nodeInPath = /^\/nodes\/(?!localhost\/)([^/]+)\//.exec(path)?.[1]
    const nodeAtOrigin = only && this.#nodes.nameAt(only)
    return nodeInPath ?? onlyNode ?? nodeAtOrigin ?? prefer ?? wholeCluster
  }

  /** All origins, the configured ones first. */
  get origins(): readonly string[] {
    return [...this.#configured, ...this.#learnedNodes().map(({ origin }) => origin)]
  }

  /** The configured origins for which we don't know the node yet. */
  get unidentified(): readonly string[] {
    return this.#configured.filter((origin) => this.#nodes.nameAt(origin) === undefined)
  }

  /** Returns the origins to try, best first. Avoided ones come last, just after those that failed recently. */
  order(preference: Preference = {}): string[] {
    if (preference.only !== undefined) return [preference.only]

    const { onlyNode } = preference
    const candidates = onlyNode === undefined ? this.origins : this.#listOriginsOf(onlyNode)

    const nowMs = this.#now()
    const ranked = candidates.map((origin) => ({ origin, drawbacks: this.#listDrawbacks(origin, preference, nowMs) }))
    ranked.sort((a, b) => compareDrawbacks(a.drawbacks, b.drawbacks))
    return ranked.map(({ origin }) => origin)
  }

  /**
   * Returns the origins to try for `onlyNode`. If we only have a learned address for the node, which may be
   * unreachable, this includes the unidentified origins, since a new process doesn't know yet which one is the node's.
   */
  #listOriginsOf(node: string): readonly string[] {
    const nodeOrigins = this.origins.filter((origin) => this.#belongsTo(origin, node))
    if (nodeOrigins.length === 0) return this.origins

    const isConfigured = nodeOrigins.some((origin) => this.#configured.includes(origin))
    return isConfigured ? nodeOrigins : [...this.unidentified, ...nodeOrigins]
  }

  /** Returns one flag for each reason to rank this origin lower, starting with the most important reason. */
  #listDrawbacks(origin: string, { prefer = this.#preferredNode, avoid = [] }: Preference, nowMs: number): boolean[] {
    const isAvoided = avoid.some((node) => this.#belongsTo(origin, node))
    const hasFailedRecently = (this.#failedUntil.get(origin) ?? 0) > nowMs
    const isPreferred = prefer !== undefined && this.#belongsTo(origin, prefer)
    // Unlike `hasFailedRecently`, this doesn't expire, and also counts failures seen by the cluster's other clients.
    const isSilent = this.#nodes.silentOrigins.has(origin)
    const isOutsideQuorum = this.#nodes.outsideQuorum.names.some((node) => this.#belongsTo(origin, node))
    const hasAnsweredLast = origin === this.#lastAnsweredOrigin
    return [isAvoided, hasFailedRecently, !isPreferred, isOutsideQuorum, isSilent, !hasAnsweredLast]
  }

  get qdeviceMemory(): QdeviceMemory {
    return this.#nodes.qdeviceMemory
  }

  /**
   * Returns an origin that leads to this node only (not a load balancer), if we know one. Prefers configured origins.
   */
  findOwnOrigin(node: string): string | undefined {
    const isOwn = (origin: string): boolean => this.#belongsTo(origin, node) && !this.#nodes.sharedOrigins.has(origin)
    const configured = this.#configured.filter(isOwn)
    const learned = this.#nodes.members.map(({ origin }) => origin)
    return configured.find((origin) => !this.isSilent(origin)) ?? configured[0] ?? learned.find(isOwn)
  }

  /** Returns whether the last request to this origin failed. */
  isSilent(origin: string): boolean {
    return this.#nodes.silentOrigins.has(origin)
  }

  /** Returns whether one of our slow reads is blocking a `pveproxy` worker that serves this origin's connections. */
  hasBusyProxy(origin: string): boolean {
    return this.heavyReads.hasBusyProxy(this.#nodeAt(origin))
  }

  /** Returns the origins of all nodes except the given ones. */
  except(nodes: readonly string[]): string[] {
    return this.origins.filter((origin) => !nodes.some((node) => this.#belongsTo(origin, node)))
  }

  /** Records that an endpoint works, without making it the first choice. */
  recordReachable(origin: string): void {
    this.#nodes.silentOrigins.delete(origin)
  }

  /** Records that an endpoint responded, so that later calls stick to it. */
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

  /**
   * Ranks these nodes down in all clients of the cluster, even those that never check the quorum. That lasts until a
   * quorate node lists them as online again.
   */
  noteOutsideQuorum(names: readonly string[]): void {
    this.#nodes.outsideQuorum = { names, untilMs: this.#now() + this.#pauseMs }
  }

  /** Adds nodes to those outside the quorum. For a node without corosync, we needn't wait for another node's word. */
  noteWithoutCorosync(names: readonly string[]): void {
    const { outsideQuorum } = this.#nodes
    outsideQuorum.names = [...new Set([...outsideQuorum.names, ...names])]
  }

  /** The nodes that a node with quorum last listed as offline, or `undefined` if that list is too old to trust. */
  get recentlyAbsentNodes(): readonly string[] | undefined {
    const { names, untilMs } = this.#nodes.outsideQuorum
    return this.#now() < untilMs ? names : undefined
  }

  /** Records which node responded at `origin`, and identifies other configured origins by the members' IP addresses. */
  identify(origin: string, members: readonly { name: string; ip?: string; local: boolean }[]): void {
    const local = members.find((member) => member.local)
    if (local) this.#nodes.identify(origin, local.name)
    for (const { name, ip } of members) {
      const memberOrigin = this.unidentified.find((configured) => new URL(configured).hostname === ip)
      if (memberOrigin !== undefined) this.#nodes.identify(memberOrigin, name)
    }
  }

  /** Stores the nodes that a trusted member reported, skipping any without a valid IP address or a fingerprint. */
  learn(members: readonly { name: string; address?: string; fingerprint?: string }[]): void {
    const validNodes = members.flatMap(({ name, address, fingerprint }) =>
      address && isIP(address) && fingerprint ? [{ name, origin: addressToOrigin(address), fingerprint }] : [],
    )
    this.#nodes.learn(validNodes)
  }

  /** Returns whether the endpoint is in the configuration, which then determines how its certificate is verified. */
  isConfigured(origin: string): boolean {
    return this.#configured.some((configured) => new URL(configured).origin === new URL(origin).origin)
  }

  /** Records whether a response came from the simulator. One such response marks the cluster for good. */
  noteSimulated(isSimulated: boolean): void {
    this.#nodes.isSimulated ||= isSimulated
  }

  /**
   * Returns whether Quorum may connect to an origin that isn't in the configuration, for the sake of this cluster.
   *
   * A simulated node reports an address such as 172.16.1.104, which may belong to a real machine, so a simulated
   * cluster only leads to this machine. A loopback endpoint alone doesn't show that a cluster is simulated: Quorum may
   * run on a real node, or reach one through a tunnel. We only assume it until a node has responded.
   */
  mayLeadTo(origin: string): boolean {
    const isSimulated = this.#nodes.isSimulated ?? this.#configured.every(isOnThisMachine)
    return !isSimulated || isOnThisMachine(origin)
  }

  /** Returns the fingerprint that a learned endpoint must present, or `undefined` if no member has that address. */
  fingerprintAt(origin: string): string | undefined {
    return this.#nodes.fingerprintAt(origin)
  }

  /**
   * Returns an in-memory connection to a simulated node, or `undefined` for a node that is reached over the network.
   */
  connectInProcess(origin: string): Duplex | undefined {
    return this.#nodes.connectInProcess(origin)
  }

  /** Returns the nodes that the cluster has reported and that have no configured endpoint. */
  #learnedNodes(): readonly KnownNode[] {
    const configuredNames = this.#configured.map((origin) => this.#nodeAt(origin))
    return this.#nodes.members.filter(({ name }) => !configuredNames.includes(name))
  }

  #belongsTo(origin: string, node: string): boolean {
    return this.#nodeAt(origin) === node
  }

  /** Returns the name of the node at an origin. Until we know it, we guess from the first part of the host name. */
  #nodeAt(origin: string): string {
    return this.#nodes.nameAt(origin) ?? new URL(origin).hostname.split('.')[0]!
  }
}

/** Orders two origins by the first drawback in which they differ. The one that has it comes last. */
function compareDrawbacks(a: readonly boolean[], b: readonly boolean[]): number {
  const index = a.findIndex((applies, i) => applies !== b[i])
  if (index === -1) return 0
  return a[index] ? 1 : -1
}

const isOnThisMachine = (origin: string): boolean => isLoopback(hostOf(new URL(origin)))

const addressToOrigin = (address: string): string => endpointOrigin(address.includes(':') ? `[${address}]` : address)
