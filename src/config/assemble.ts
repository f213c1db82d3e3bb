/**
 * Turns the validated contents of quorum.yaml into the `Config` that the rest of Quorum uses.
 *
 * The file is written for people and the `Config` for code. For example, `audit.keep: 400d` becomes `keepMs`, and a
 * cluster's single `token` becomes its tokens for reading and for acting. For the lab, which runs on a simulated
 * cluster, real clusters, power devices and pagers are removed, so that an experiment cannot reach them.
 */
import { isLoopback } from './address.ts'
import { classSizes, type FileContents } from './schema.ts'
import { findSecretUse, type ProcessRole } from './secret-places.ts'

interface ConfigSource {
  /** Absolute path of the configuration file; absent if none was read. */
  file: string | undefined
  role: ProcessRole
  /** `PORT`, with which some hosts say where a program must listen. */
  port: number | undefined
  webHost: string | undefined
}

const dayMs = 24 * 3600_000

type Section<Name extends keyof FileContents> = FileContents[Name]

/**
 * The configuration as the rest of Quorum uses it: every duration in milliseconds, every default in place. Secrets that this
 * process does not use are absent (secret-places.ts). The keys are explained in examples/quorum.yaml.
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
  const listen = port === undefined ? { host: '127.0.0.1', port: 8485 } : { host: '0.0.0.0', port }
  return {
    ...sections,
    file,
    chat: withWebHost(sections.chat, webHost),
    clusters: sections.clusters.map((cluster) => normalizeCluster(cluster, role)),
    hosts: sections.hosts.map((host) => ({ ...host, tls: host.tls ?? {} })),
    /** How many OTHER people must approve. */
    approvals: { ...approvalCounts, ...normalizeSolo(solo) },
    oncall: { ...sections.oncall, policy: normalizePolicy(sections.oncall) },
    heartbeat: heartbeat && { url: heartbeat.url, intervalMs: heartbeat.every },
    drills: { proofMaxAgeMs: drills.provenWithin * dayMs, remind: drills.remind },
    health: { isInBackground: health.background === 'on', intervalMs: health.every },
    audit: { keepMs: audit.keep * dayMs },
    http: { ...http, listen: http.listen ?? listen },
  }
}

/** A chat without sign-in stays on the loopback address, because everybody who reaches it can speak as an admin. */
function withWebHost(chat: Section<'chat'>, host: string | undefined): Section<'chat'> {
  const { web } = chat
  if (host === undefined || web?.signIn !== 'link' || !isLoopback(web.listen.host)) return chat
  return { ...chat, web: { ...web, listen: { ...web.listen, host } } }
}

/** Somebody whom nobody could approve confirms twice, `soloMs` apart, or types the name of the target. */
const normalizeSolo = (solo: Section<'approvals'>['solo']): { soloMs: number | undefined; isSoloByName?: true } =>
  solo === 'name' ? { soloMs: undefined, isSoloByName: true } : { soloMs: solo }

function normalizeCluster(cluster: Section<'clusters'>[number], role: ProcessRole) {
  const { name, endpoints, token, tokens, tls = {}, root, poll } = cluster
  const mayAct = findSecretUse(role, ['clusters', name, 'tokens', 'act']) !== 'never'
  // Managing access needs a token of its own, so `token` is not used for it.
  const tokensFromSingle = { read: token, act: mayAct ? token : undefined, access: undefined }
  return { name, endpoints, tokens: tokens ?? tokensFromSingle, tls, root, pollMs: poll, ...normalizePower(cluster) }
}

export interface UpsConfig {
  address: { host: string; port: number }
  name: string
  /** Without it, Quorum only tells of battery and mains. */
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

type Steps = { afterMs: number; notify: ('channel' | 'person' | 'pager' | 'next')[] }[]

/** By default, critical events notify everybody at once, and all others the channel. */
function normalizePolicy({
  policy,
  rotation,
  pager,
}: Section<'oncall'>): Record<'critical' | 'warning' | 'info', Steps> {
  const toSteps = (configuredSteps: typeof policy.critical, notify: Steps[number]['notify']): Steps =>
    configuredSteps?.map(({ after, notify }) => ({ afterMs: after, notify })) ?? [{ afterMs: 0, notify }]

  const everybody: Steps[number]['notify'][number][] = ['channel']
  if (rotation) everybody.push('person')
  if (pager) everybody.push('pager')

  return {
    critical: toSteps(policy.critical, everybody),
    warning: toSteps(policy.warning, ['channel']),
    info: toSteps(policy.info, ['channel']),
  }
}

/** The lab uses the chats, people and rules of a file, but reaches no real machine and alerts nobody. */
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
      slack: slack?.botToken && slack,
      discord: discord?.token && discord,
      web: web ?? { listen: { host: '127.0.0.1', port: 8484 }, signIn: 'none' },
    },
  }
}
