/**
 * Gives the checks of `doctor` their view of the real world: the network, the data folder, Redis and each cluster.
 *
 * The same checks serve the chat command and `quorum doctor`. They get clients of their own, including one for each
 * configured endpoint, because the usual client would hide a dead node by asking another.
 *
 * A process can test only the tokens that it has. For the others it reads what workers have reported with
 * `reportRights`.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { readTokenRights, type TokenInspection } from '../../../cluster/access/rights.ts'
import type { WindowSource } from '../../../cluster/hosts/spare-nodes.ts'
import { listOwnHosts } from '../../../cluster/nodes/ownership.ts'
import { type Config, type Env, type Environment, locateKey, readVariables } from '../../../config.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { ProxmoxAccessPort } from '../../../core/ports.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { inspectRedis } from '../../../engine/store/redis-info.ts'
import type { ValidateCards } from '../../../features/doctor/card-checks.ts'
import type { ChatInspectors } from '../../../features/doctor/chat-checks.ts'
import { createDoctor, type WatchedCluster } from '../../../features/doctor/doctor.ts'
import type { InstallationFacts } from '../../../features/doctor/installation-checks.ts'
import type { OncallFacts } from '../../../features/doctor/oncall-checks.ts'
import type { Doctor } from '../../../features/doctor/port.ts'
import { type RightsReportStore, reportIntervalMs } from '../../../features/doctor/rights-board.ts'
import type { ShutdownStore } from '../../../features/power/shutdown-store.ts'
import { createProxmox, type ProxmoxOptions } from '../../../proxmox/client.ts'
import { inspectCertificate } from '../../../proxmox/http/certificate.ts'
import { endpointOrigin } from '../../../proxmox/http/endpoints.ts'
import type { KnownNodes } from '../../../proxmox/http/known-nodes.ts'
import type { Proxmox, ProxmoxWriter } from '../../../proxmox/port.ts'
import type { Catalogue } from '../../../syntax/catalogue.ts'
import { describeChannels } from '../../channels.ts'
import { scopeOfNodes } from '../../cluster-entries.ts'
import { clientOptions, readTlsTrust } from '../../clusters.ts'
import { createErrorExplainer } from '../../explain-error.ts'
import type { Runtime } from '../../runtime.ts'
import { findReach } from '../oncall/contacts.ts'
import { networkOption, toOwnPlace } from '../power/own-place.ts'
import { readUpsOf } from '../power/power.ts'
import { findCertificateProblems } from './certificate-files.ts'
import { type TokenTest, testTokensIntervalMs } from './tokens.ts'

export const reachTimeoutMs = 3000

type Cluster = Config['clusters'][number]
type Route = Pick<ProxmoxOptions, 'endpoints' | 'nodes'>
type Client = Proxmox & { close(): Promise<void> }

/** The checks of the chat command `doctor`. They use the connections of the running bot. */
export function openDoctor(parts: {
  config: Config
  nodes: Runtime['nodes']
  environment: Environment
  catalogue: Catalogue
  /** In the bot, its commands fail at once while Redis is away. */
  redis: Redis
  board: RightsReportStore
  chat: ChatInspectors
  shutdowns: ShutdownStore
  oncall: WindowSource
  processReports: Runtime['processReports']
}): Doctor & { close(): Promise<void> } {
  const { config, environment, catalogue, chat, nodes, board } = parts
  const clusters = config.clusters.map((cluster) =>
    openClusterInspector(cluster, config, board, nodes.get(cluster.name)),
  )
  const doctor = createDoctor({
    catalogue,
    installation: () => inspectInstallation(config, environment, { isBot: true }),
    redis: { at: environment.redis, look: () => inspectRedis(parts.redis) },
    clusters,
    entries: config,
    shutdowns: parts.shutdowns,
    oncall: parts.oncall,
    processReports: parts.processReports,
    chat,
    validateCards: slackCardValidator(config),
    ...networkOption(environment),
    now: Date.now,
  })
  return { ...doctor, close: async () => void (await Promise.all(clusters.map((cluster) => cluster.close()))) }
}

/** Undefined without Slack. Its SDK is slow to load, so it is loaded only for the check. */
export function slackCardValidator({ chat }: Pick<Config, 'chat'>): ValidateCards | undefined {
  const { botToken, apiUrl } = chat.slack ?? {}
  if (!botToken) return undefined
  return async () => (await import('../../../chat/slack/validate.ts')).validateCards({ botToken, apiUrl })
}

/** Checks a cluster with the tokens of this process. For tokens that only workers have, it reads what they reported. */
export function openClusterInspector(
  cluster: Cluster,
  config: Config,
  board: RightsReportStore | undefined,
  nodes?: KnownNodes,
): WatchedCluster & { close(): Promise<void> } {
  const { name, endpoints, tls } = cluster
  const explain = createErrorExplainer(config)
  const codeOf = (error: unknown) => explain(error, name)?.code

  const trust = readTlsTrust(cluster)
  const clients: Client[] = []
  const open = (token: 'read' | 'act', route: Route): Client | undefined => {
    if (!cluster.tokens[token]) return undefined
    const client = createProxmox({ ...clientOptions(cluster, token), ...route, connectTimeoutMs: reachTimeoutMs })
    clients.push(client)
    return client
  }

  const ownClients = { read: open('read', { endpoints, nodes }), act: open('act', { endpoints, nodes }) }
  const clientsByEndpoint = new Map(endpoints.map((endpoint) => [endpoint, open('read', { endpoints: [endpoint] })]))

  return {
    name,
    endpoints,
    ownPlace: toOwnPlace(cluster.runsQuorumOn),
    isPinned: (tls.fingerprints?.length ?? 0) > 0,
    certificate: (endpoint) =>
      inspectCertificate(endpointOrigin(endpoint), trust, reachTimeoutMs, ownClients.read?.pace),
    read: ownClients.read,
    at: (endpoint) => clientsByEndpoint.get(endpoint),
    async rights(kind, signal) {
      const client = kind === 'access' ? undefined : ownClients[kind]
      if (client) return readTokenRights(client, codeOf, signal)
      if (kind === 'read' || !board) return 'none'
      return (
        (await bestEffort(board.read<TokenInspection>(name, kind), 'a missing report is shown as unknown')) ?? 'nobody'
      )
    },
    hasRoot: async () => (await board?.read(name, 'root')) !== undefined,
    ups: async () => ({ reading: await readUpsOf(cluster), rule: cluster.ups?.shutdown }),
    close: async () => void (await Promise.all(clients.map((client) => client.close()))),
  }
}

export function inspectInstallation(
  config: Config,
  { dataDir: dir, labControl }: Environment,
  { isBot, env }: { isBot: boolean; env?: Env | undefined },
): InstallationFacts {
  return {
    file: config.file,
    clusters: config.clusters.length,
    clustersWithoutChannel: findClustersWithoutChannel(config),
    data: { dir, why: findWriteError(dir) },
    key: locateKey({ env, dataDir: dir }),
    certificateProblems: findCertificateProblems(config, { isBot, dataDir: dir, env: env ?? readVariables() }),
    oncall: labControl === undefined ? inspectOncall(config, { isBot }) : undefined,
  }
}

function findClustersWithoutChannel(config: Config): string[] {
  const { slack, discord, web } = config.chat
  const connections: Record<string, unknown> = { slack: slack?.botToken, discord: discord?.token, web }
  const isConnected = (target: string): boolean => Boolean(connections[target.split(':')[0]!])
  const { posts } = describeChannels(config)
  return config.clusters.map(({ name }) => name).filter((name) => !posts(name).some(isConnected))
}

/** Only the bot has the secret that the pager signs its webhooks with. */
function inspectOncall(config: Config, { isBot }: { isBot: boolean }): OncallFacts {
  const { rotation, pager } = config.oncall

  let pagerState: OncallFacts['pager'] = 'unseen'
  if (pager === undefined) pagerState = 'none'
  else if (isBot) pagerState = pager.hookSecret ? 'both-ways' : 'one-way'

  const people = (rotation?.everyone ?? []).map((name) => {
    const { accounts, services } = findReach(config, name)
    return { name, hasAccount: accounts.length > 0, hasPush: services.length > 0 }
  })

  return {
    people,
    pager: pagerState,
    hasHeartbeat: config.heartbeat !== undefined,
  }
}

/**
 * The error code if the folder cannot be written. A missing folder is created later, so its parent must be writable.
 */
function findWriteError(dir: string): string | undefined {
  try {
    accessSync(existsSync(dir) ? dir : dirname(dir), constants.W_OK)
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error)
  }
}

/**
 * Reports to the bot, now and every few minutes, what the tokens of this worker may do and whether it has root's password. After
 * an error, the next turn reports again. The cheap `testTokens` runs more often, and a change that it finds is reported at once.
 */
export function reportRights(parts: {
  config: Config
  nodes: Runtime['nodes']
  board: RightsReportStore
  writers: { get(name: string): ProxmoxWriter }
  access: ProxmoxAccessPort
  testTokens?: TokenTest | undefined
  loops: Runtime['loops']
}): void {
  const { config, board, writers, access, loops, testTokens } = parts
  const explain = createErrorExplainer(config)

  /** A cluster that was built from `hosts:` needs no `root:` of its own, because each node keeps its password. */
  const knowsRootPasswords = async ({ name, root }: Cluster): Promise<boolean> => {
    if (root?.password) return true
    if (!config.hosts.some(({ password }) => password !== undefined)) return false

    // At the first start, the node names that decide whose a host is are not known yet.
    const unread = config.clusters.filter(
      (other) => other.name !== name && parts.nodes.get(other.name)?.names === 'unknown',
    )
    await Promise.allSettled(unread.map((other) => writers.get(other.name).clusterStatus()))

    const status = await observe(writers.get(name).clusterStatus())
    const hosts = listOwnHosts(config.hosts, scopeOfNodes(parts, name))
    const hostNames = hosts.filter(({ password }) => password !== undefined).map((host) => host.name)
    return status.isKnown && status.value.members.every((member) => hostNames.includes(member.name))
  }

  const report = async (cluster: Cluster) => {
    const { name } = cluster
    const codeOf = (error: unknown) => explain(error, name)?.code
    if (await knowsRootPasswords(cluster)) await board.post(name, 'root', true)
    await board.post(name, 'act', await readTokenRights(writers.get(name), codeOf))
    const accessClient = access.get(name)
    if (accessClient) await board.post(name, 'access', await readTokenRights(accessClient, codeOf))
  }

  for (const cluster of config.clusters) {
    const loop = { name: 'tokens', cluster: cluster.name } as const
    loops.start({ ...loop, intervalMs: reportIntervalMs }, () => report(cluster))
    if (!testTokens) continue

    loops.start({ ...loop, intervalMs: testTokensIntervalMs }, async ({ signal }) => {
      if ((await testTokens(cluster.name, signal)) === 'changed') await report(cluster)
    })
  }
}
