/**
 * Converts the validated contents of quorum.yaml into the `Config` that the rest of Quorum uses.
 *
 * The file's format is meant to be easy to write, while `Config` is meant to be easy to use in code. For example,
 * `audit.keep: 400d` becomes `keepMs`, and a cluster's single `token` becomes separate `read` and `act` tokens.
 *
 * For the lab, which runs Quorum against a simulated cluster, we remove real clusters, power devices and pagers so that
 * an experiment can't reach them.
 */
import { isLoopback } from './address.ts'
import { classSizes, type FileContents } from './schema.ts'
import { findSecretUse, type ProcessRole } from './secret-places.ts'

interface ConfigSource {
  /** The absolute path of the configuration file, or `undefined` if none was read. */
  file: string | undefined
  role: ProcessRole
  /** The `PORT` environment variable, which some hosting platforms use to tell a program where to listen. */
  port: number | undefined
  /** The `QUORUM_WEB_HOST` environment variable, which replaces the web chat's loopback address in a container. */
  webHost: string | undefined
}

const dayMs = 24 * 3600_000

type Section<Name extends keyof FileContents> = FileContents[Name]

/**
 * The configuration as the rest of Quorum sees it, with durations in milliseconds and defaults applied. Secrets that
 * this process doesn't use are omitted (see secret-places.ts). The keys are documented in examples/quorum.yaml.
 */
export type Config = ReturnType<typeof normalize>

export function assemble(contents: FileContents, source: ConfigSource): Config {
  const config = normalize(contents, source)
  return source.role === 'lab' ? withoutRealWorld(config) : config
}

function normalize(
  { approvals, heartbeat, drills, health, audit, http, ...sections }: FileContents,
  { file, role, port, webHost }: ConfigSource,
) {
  const { solo, ...approvalCounts } = approvals
  // The default address of the HTTP server. A hosting platform that sets `PORT` must be able to reach us from outside.
  const listen = port === undefined ? { host: '127.0.0.1', port: 8485 } : { host: '0.0.0.0', port }
  return {
    ...sections,
    file,
    chat: withWebHost(sections.chat, webHost),
    clusters: sections.clusters.map((cluster) => normalizeCluster(cluster, role)),
    hosts: sections.hosts.map((host) => ({ ...host, tls: host.tls ?? {} })),
    /** How many users other than the requester must approve a change. */
    approvals: { ...approvalCounts, ...normalizeSolo(solo) },
    oncall: { ...sections.oncall, policy: normalizePolicy(sections.oncall) },
    heartbeat: heartbeat && { url: heartbeat.url, intervalMs: heartbeat.every },
    drills: { proofMaxAgeMs: drills.provenWithin * dayMs, remind: drills.remind },
    health: { isInBackground: health.background === 'on', intervalMs: health.every },
    audit: { keepMs: audit.keep * dayMs },
    http: { ...http, listen: http.listen ?? listen },
  }
}

/**
 * Makes the web chat listen on `host` instead of a loopback address. A chat without sign-in stays on loopback, because
 * anyone who can reach it can act as an admin.
 */
function withWebHost(chat: Section<'chat'>, host: string | undefined): Section<'chat'> {
  const { web } = chat
  if (host === undefined || web?.signIn !== 'link' || !isLoopback(web.listen.host)) return chat
  return { ...chat, web: { ...web, listen: { ...web.listen, host } } }
}

/**
 * Converts `approvals.solo`, which applies when nobody else can approve a request. The requester then either confirms
 * twice, `soloMs` apart, or types the target's name.
 */
const normalizeSolo = (solo: Section<'approvals'>['solo']): { soloMs: number | undefined; isSoloByName?: true } =>
  solo === 'name' ? { soloMs: undefined, isSoloByName: true } : { soloMs: solo }

function normalizeCluster(cluster: Section<'clusters'>[number], role: ProcessRole) {
  const { name, endpoints, token, tokens, tls = {}, root, poll } = cluster
  // Only a process that may use the `act` token gets the single `token` in that role too.
  const mayAct = findSecretUse(role, ['clusters', name, 'tokens', 'act']) !== 'never'
  // Managing Proxmox users and permissions requires a dedicated `access` token, so `token` isn't used for that.
  const tokensFromSingle = { read: token, act: mayAct ? token : undefined, access: undefined }
  return { name, endpoints, tokens: tokens ?? tokensFromSingle, tls, root, pollMs: poll, ...normalizePower(cluster) }
}

export interface UpsConfig {
  address: { host: string; port: number }
  name: string
  /** When and how to shut down the cluster during a power cut. If omitted, Quorum only reports power changes. */
  shutdown?: { runtimeLeftMs: number; countdownMs: number; forceAfterMs: number; stableForMs: number } | undefined
}

interface ClusterPower {
  ups?: UpsConfig | undefined
  runsQuorumOn?: Section<'clusters'>[number]['runsQuorumOn']
}

function normalizePower({ ups, runsQuorumOn }: Section<'clusters'>[number]): ClusterPower {
  if (!ups) return { runsQuorumOn }

  const shutdown = ups.shutdown && {
    runtimeLeftMs: ups.shutdown.runtimeLeft,
    countdownMs: ups.shutdown.countdown,
    forceAfterMs: ups.shutdown.forceAfter,
    stableForMs: ups.shutdown.stableFor,
  }
  return { ups: { address: ups.address, name: ups.name, shutdown }, runsQuorumOn }
}

/**
 * An escalation policy: whom to notify about an incident, and after how long. `person` is the user on call, and `next`
 * is the one after them in the rotation.
 */
type EscalationSteps = { afterMs: number; notify: ('channel' | 'person' | 'pager' | 'next')[] }[]

/**
 * Returns the escalation steps for each severity. By default, a critical event immediately notifies the channel, the
 * user on call and the pager (where configured), while other events only notify the channel.
 */
function normalizePolicy({
  policy,
  rotation,
  pager,
}: Section<'oncall'>): Record<'critical' | 'warning' | 'info', EscalationSteps> {
  const toSteps = (
    configuredSteps: typeof policy.critical,
    notify: EscalationSteps[number]['notify'],
  ): EscalationSteps =>
    configuredSteps?.map(({ after, notify }) => ({ afterMs: after, notify })) ?? [{ afterMs: 0, notify }]

  const allRecipients: EscalationSteps[number]['notify'][number][] = ['channel']
  if (rotation) allRecipients.push('person')
  if (pager) allRecipients.push('pager')

  return {
    critical: toSteps(policy.critical, allRecipients),
    warning: toSteps(policy.warning, ['channel']),
    info: toSteps(policy.info, ['channel']),
  }
}

/**
 * Returns the configuration for the lab. It keeps the file's chats, users and rules, but can't reach a real machine or
 * alert anyone.
 */
function withoutRealWorld(config: Config): Config {
  const { slack, discord, web } = config.chat
  return {
    ...config,
    clusters: [],
    hosts: [],
    heartbeat: undefined,
    power: {},
    probes: {},
    classroom: config.classroom ?? {
      students: ['web:*', ...config.roles.flatMap(({ who }) => who)],
      teachers: [],
      size: classSizes.usual,
    },
    people: config.people.map(({ ntfy: _ntfy, pushover: _pushover, ...person }) => person),
    oncall: { ...config.oncall, pager: undefined, pushover: undefined },
    chat: {
      // Keep Slack and Discord only if their tokens are available.
      slack: slack?.botToken && slack,
      discord: discord?.token && discord,
      web: web ?? { listen: { host: '127.0.0.1', port: 8484 }, signIn: 'none' },
    },
  }
}
