/**
 * The entry point of the Proxmox simulator. It starts a simulated cluster with an HTTPS server per node, and a control
 * API for power, network and time.
 *
 * The cluster only exists in memory, but its nodes serve Proxmox's API over real TLS, so clients need no special mode.
 * It imitates Proxmox VE 7.2, 8.4 or 9.2, without running any guests or Proxmox code.
 *
 * For example, `startSim({ port: 0, speed: 10 })` starts three clustered nodes on free ports, with time running ten
 * times as fast. The result has their addresses and tokens, and the cluster's state as `cluster`.
 */

import { randomInt } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { allRoutes } from './api.ts'
import { createClock } from './base/clock.ts'
import { createRandom } from './base/random.ts'
import { runCeph } from './ceph/run.ts'
import { type ControlServer, serveControl } from './control.ts'
import { runHa } from './daemons/daemons.ts'
import { GuestListeners } from './guest-listeners.ts'
import { type NodeCertificate, RELEASES, type SimCluster } from './model/model.ts'
import { delayStatisticsAfterBoot } from './model/stats.ts'
import type { Api } from './requests/dispatch.ts'
import {
  createScenarioSetup,
  type HostAddress,
  type HostIdentity,
  type Scenario,
  type ScenarioSetup,
  type Secrets,
} from './scenarios.ts'
import { loadSchema, type SchemaVersion } from './schema/load.ts'
import { type NodeServer, startNodeServer } from './server.ts'
import { notifyOfFencing } from './system/notifications.ts'
import { makeAuthority, makeNodeCertificate } from './system/pki.ts'
import type { TokenGrant } from './system/quorum-accounts.ts'
import { killTasks } from './system/tasks.ts'
import { runUps } from './ups/battery.ts'

export interface SimOptions {
  /** The Proxmox VE version to imitate. @default 9.2 */
  pve?: SchemaVersion
  /** A predefined scenario, or your own nodes. @default cluster */
  scenario?: Scenario | ScenarioSetup
  /** The privileges of `RunningSim.token` in a predefined scenario. @default setup */
  grant?: TokenGrant
  /** The first node's port. The others get the next free ones, and 0 means any free ports. @default 8006 */
  port?: number
  /** A loopback address for each node, all of which then use `port`. If omitted, every node listens on 127.0.0.1. */
  ips?: readonly string[]
  /** Determines passwords, secrets, addresses and the order of unsorted lists. @default random */
  seed?: number
  /**
   * One certificate authority per node. Clusters that are given the same array also share their node certificates. By
   * default, new ones are generated.
   */
  authorities?: NodeCertificate[]
  /** Simulated seconds per real second, from 0 to 1000. @default 1 */
  speed?: number
  /** Starts the clock this far in the past, for a caller that is about to advance it. @default 0 */
  secondsBehind?: number
  /** Delays each response by this many real milliseconds. Set `cluster.answerDelayMs` to change it later. @default 0 */
  delayMs?: number
}

export interface RunningSim {
  /** Each node's URL: `https://127.0.0.1:PORT`, or with its address from `ips`. */
  endpoints: string[]
  /** The API token for making changes, which has the privileges selected by `SimOptions.grant`. */
  token: { id: string; secret: string }
  /** A read-only token with the `PVEAuditor` role and the `Sys.Syslog` privilege. */
  readToken: { id: string; secret: string }
  /** A token that can only change permissions. */
  accessToken: { id: string; secret: string }
  root: { password: string }
  /** The SHA-256 fingerprints of the nodes' current certificates (`AB:CD:…`), in the order of `endpoints`. */
  readonly fingerprints: string[]
  /** The certificates of all authorities that sign node certificates, in PEM format. */
  ca: string
  /** The control API's URL, `http://127.0.0.1:PORT`. */
  control: string
  seed: number
  cluster: SimCluster
  /** TCP ports that accept connections while a guest is running, for measuring downtime. */
  listeners: GuestListeners
  /** Opens an in-memory connection to one of `endpoints`. Returns `undefined` while no node is serving there. */
  connect(endpoint: string): Duplex | undefined
  /**
   * Reloads the cluster from a scenario. Addresses, secrets and authorities stay the same, and running tasks are
   * killed.
   */
  reset(scenario: Scenario | ScenarioSetup): Promise<void>
  close(): Promise<void>
}

/** Starts the simulator, and resolves once every node is accepting requests. */
export async function startSim(options: SimOptions = {}): Promise<RunningSim> {
  const version = options.pve ?? '9.2'
  const seed = options.seed ?? randomInt(2 ** 31)
  const clock = createClock({ speed: options.speed ?? 1, secondsBehind: options.secondsBehind ?? 0 })
  const random = createRandom(seed)
  // `bot`, `read` and `access` are the secrets of the three API tokens.
  const secrets: Secrets = {
    rootPassword: random.password(12),
    bot: random.uuid(),
    read: random.uuid(),
    access: createRandom(seed + 1).uuid(),
  }

  const { scenario = 'cluster', ips, grant } = options
  const toSetup = (given: Scenario | ScenarioSetup) =>
    typeof given === 'object' ? given : createScenarioSetup(given, ips, grant)
  const setup = toSetup(scenario)

  const nowMs = Date.now()
  // Generate the IDs even if they go unused, so that a seed produces the same cluster with and without `authorities`.
  const authorityIds = setup.hosts.map(() => random.uuid())
  const authorities = options.authorities ?? (await Promise.all(authorityIds.map((id) => makeAuthority(id, nowMs))))
  const issueIdentities = createIdentityIssuer(authorities, nowMs)

  // Create an empty cluster, and let the scenario fill it.
  const cluster: SimCluster = {
    pve: RELEASES[version],
    scenario: '',
    startedAt: clock.now(),
    clock,
    random,
    hashOrder: createRandom(seed + 2),
    nodes: [],
    shared: new Map(),
    directories: new Map(),
    listeners: new Set(),
    harms: [],
    answerDelayMs: options.delayMs ?? 0,
  }
  loadScenario(cluster, setup, await issueIdentities(setup), secrets)

  // Serve the Proxmox API on each node.
  const api: Api = { sim: cluster, schema: loadSchema(version), routes: allRoutes() }
  const hosts = setup.hosts.map((_, i) => ips?.[i] ?? '127.0.0.1')
  const servers = await startServers(api, hosts, options.port ?? 8006)
  keepServersUpdated(cluster, servers)
  notifyOfFencing(cluster)

  const running: RunningSim = {
    endpoints: servers.map((server, i) => `https://${hosts[i]}:${server.port}`),
    token: { id: 'quorum@pve!bot', secret: secrets.bot },
    readToken: { id: 'quorum@pve!read', secret: secrets.read },
    accessToken: { id: 'quorum-access@pve!access', secret: secrets.access },
    root: { password: secrets.rootPassword },
    get fingerprints() {
      return cluster.nodes.map(({ certificate }) => certificate.fingerprint)
    },
    ca: authorities.map(({ pem }) => pem).join(''),
    control: '',
    seed,
    cluster,
    listeners: new GuestListeners(cluster),
    connect: (endpoint) => servers[running.endpoints.indexOf(endpoint)]?.connect(),
    reset: (nextScenario) => reset(cluster, servers, toSetup(nextScenario), issueIdentities, secrets),
    async close() {
      await Promise.all([...servers.map((server) => server.close()), control.close()])
      for (const node of cluster.nodes) killTasks(cluster, node)
      clock.stop()
      running.listeners.close()
    },
  }

  // The control API needs `running`, so its URL is filled in last.
  const control: ControlServer = await serveControl(running)
  running.control = control.url
  return running
}

type IssueIdentities = (setup: ScenarioSetup) => Promise<HostIdentity[]>

const identitiesByAuthorities = new WeakMap<NodeCertificate[], Map<string, Promise<HostIdentity>>>()

/**
 * Returns a function that issues a certificate for each host. A standalone host's is signed by its own authority, and a
 * cluster's are all signed by the first. They are cached, so a reset gets the same certificates.
 */
function createIdentityIssuer(authorities: NodeCertificate[], nowMs: number): IssueIdentities {
  const issued = identitiesByAuthorities.get(authorities) ?? new Map<string, Promise<HostIdentity>>()
  identitiesByAuthorities.set(authorities, issued)

  function issueOnce(host: HostAddress, authorityIndex: number): Promise<HostIdentity> {
    const key = `${authorityIndex} ${host.name}`
    const identity = issued.get(key) ?? issueIdentity(host, authorities[authorityIndex]!, nowMs)
    issued.set(key, identity)
    return identity
  }

  return (setup) => Promise.all(setup.hosts.map((host, index) => issueOnce(host, setup.alone ? index : 0)))
}

async function issueIdentity(host: HostAddress, authority: NodeCertificate, nowMs: number): Promise<HostIdentity> {
  return { authority, certificate: await makeNodeCertificate(authority, host, nowMs) }
}

function loadScenario(cluster: SimCluster, setup: ScenarioSetup, identities: HostIdentity[], secrets: Secrets) {
  cluster.scenario = setup.name
  cluster.startedAt = cluster.clock.now()
  cluster.harms = []
  cluster.shared.clear()
  cluster.directories.clear()
  setup.fill(cluster, identities, secrets)

  delayStatisticsAfterBoot(cluster)
  runCeph(cluster)
  if (setup.ha !== 'stopped') cluster.ha = runHa(cluster)
}

async function startServers(api: Api, hosts: readonly string[], firstPort: number): Promise<NodeServer[]> {
  const isAnyPort = firstPort === 0
  const servers: NodeServer[] = []
  for (const [index, host] of hosts.entries()) {
    // Nodes that share an address get consecutive ports.
    const previousOnHost = host === hosts[index - 1] ? servers.at(-1) : undefined
    const port = previousOnHost && !isAnyPort ? previousOnHost.port + 1 : firstPort
    servers.push(await startNodeServer(api, index, { host, port }))
  }
  return servers
}

function keepServersUpdated(cluster: SimCluster, servers: NodeServer[]) {
  cluster.listeners.add((event) => {
    const affectsServer = event.kind === 'power' || event.kind === 'proxy' || event.kind === 'certificate'
    if (affectsServer) void servers[cluster.nodes.indexOf(event.node)]?.update()
  })
}

async function reset(
  cluster: SimCluster,
  servers: NodeServer[],
  setup: ScenarioSetup,
  issueIdentities: IssueIdentities,
  secrets: Secrets,
) {
  for (const node of cluster.nodes) killTasks(cluster, node)
  // Dropping all timers and event listeners stops the old scenario. The calls below register new ones.
  cluster.clock.clear()
  cluster.listeners.clear()

  loadScenario(cluster, setup, await issueIdentities(setup), secrets)
  keepServersUpdated(cluster, servers)
  notifyOfFencing(cluster)
  if (cluster.ups) runUps(cluster)
  await Promise.all(servers.map((server) => server.update()))
}
