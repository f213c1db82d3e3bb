/**
 * Runs the bot or the worker of `quorum lab` (Quorum against a simulated cluster), in a child process that exits with
 * its parent.
 *
 * The parent sends us the simulated cluster's addresses and credentials over IPC. They replace any clusters in
 * `quorum.yaml`, so the lab never contacts a real one. As in production, the bot only gets the read-only token, while
 * the worker gets the other tokens and the root password.
 */
import { join } from 'node:path'
import { type Config, type Environment, loadConfig, loadKey, parseRedisUrl, readEnvironment } from '../../config.ts'
import { Secret } from '../../core/secret.ts'
import { startBot } from '../bot/bot.ts'
import { type ClockMessage, forgetMessage, type LabSettings, type ReadyMessage } from '../lab-child.ts'
import { LabLanguage } from '../lab-language.ts'
import { LabTime } from '../lab-time.ts'
import { labRoles, localMembership } from '../membership.ts'
import type { RuntimeOptions } from '../runtime.ts'
import { startWorker } from '../worker/worker.ts'

/**
 * The wait between the two confirmations that replace an approval. The lab's default roles have a single admin, so
 * nobody else could approve.
 */
const labSoloMs = 5000

export async function runLabProcess(role: 'bot' | 'worker'): Promise<{ close(): Promise<void> }> {
  // The first message has the settings. Later ones either update the simulated clock or announce a reset.
  const settings = await new Promise<LabSettings & ClockMessage>((resolve) =>
    process.once('message', (message) => resolve(message as LabSettings & ClockMessage)),
  )

  const time = new LabTime(settings.clock)
  process.on('message', (message) => {
    if (message !== forgetMessage) time.follow((message as ClockMessage).clock)
  })
  process.once('disconnect', () => process.exit(0))

  const options = buildLabOptions(role, settings, time.now)
  if (role === 'worker') {
    const worker = await startWorker({ ...options, root: true })
    process.send?.({} satisfies ReadyMessage)
    return worker
  }

  const bot = await startBot(options)
  const reportReady = (): void => void process.send?.({ chatUrl: bot.web } satisfies ReadyMessage)
  // On a reset, the bot drops what it knows about the old cluster. If that fails, the process exits and the parent asks
  // its replacement.
  process.on('message', (message) => {
    if (message === forgetMessage) void bot.forgetLab?.().then(reportReady)
  })
  reportReady()
  return bot
}

export function buildLabOptions(
  role: 'bot' | 'worker',
  settings: LabSettings,
  labTime: () => number,
): RuntimeOptions & { lab: true; labTime: () => number } {
  const environment: Environment = { ...readEnvironment(), labControl: settings.control, labResets: settings.resets }
  if (settings.redisUrl !== undefined) environment.redis = parseRedisUrl(settings.redisUrl)
  return {
    config: buildLabConfig(role, settings),
    environment,
    key: loadKey({ dataDir: environment.dataDir }),
    membership: localMembership(true),
    labTime,
    labLanguage: new LabLanguage(join(environment.dataDir, 'lab', 'language')),
    lab: true,
  }
}

/** Loads `quorum.yaml`, if there is one, and replaces its clusters with the simulated cluster. */
function buildLabConfig(
  role: 'bot' | 'worker',
  { cluster, hosts, rootPassword, prefix, linkPort }: LabSettings,
): Config {
  const fileConfig = loadConfig({ role: 'lab' })
  const toToken = ({ id, secret }: { id: string; secret: string }) => ({ id, secret: new Secret(secret) })
  const { endpoints, act, read, access, ca, ups, runsQuorumOn } = cluster
  const password = role === 'worker' ? new Secret(rootPassword) : undefined
  const tokens = role === 'worker' ? { act: toToken(act), access: toToken(access) } : { read: toToken(read) }

  const hasOwnRoles = fileConfig.roles.length > 0
  // Keep a configured public URL, because the web chat only accepts requests for its own address and the public one.
  const publicUrl = fileConfig.http.publicUrl ?? `http://127.0.0.1:${linkPort}`
  return {
    ...fileConfig,
    clusters: [{ name: 'lab', endpoints, tokens, tls: { ca }, root: { password }, pollMs: 2000, ups, runsQuorumOn }],
    hosts: hosts.map((host) => ({ ...host, password, tls: { ca } })),
    // Ignore `power` and `probes` from quorum.yaml. They refer to real machines, so a drill on the simulated pve1 could
    // otherwise switch off a real pve1.
    power: {},
    probes: {},
    channels: fileConfig.channels.map((channel) => ({ ...channel, cluster: 'lab' })),
    roles: hasOwnRoles ? fileConfig.roles : labRoles,
    approvals: hasOwnRoles
      ? fileConfig.approvals
      : { ...fileConfig.approvals, soloMs: fileConfig.approvals.soloMs ?? labSoloMs },
    redis: { prefix },
    http: { ...fileConfig.http, listen: { host: '127.0.0.1', port: linkPort }, publicUrl },
  }
}
