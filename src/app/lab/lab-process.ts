/**
 * Runs the bot or the worker of the lab, in a child process that ends when `quorum lab` ends.
 *
 * The parent sends the addresses and credentials of its simulated cluster. They replace any clusters in quorum.yaml, so
 * the lab never reaches a real one. As in production, the bot's configuration gets only the read token, and the
 * worker's the others and root's password.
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

/** The lab's own roles have one admin, whom nobody could approve. */
const labSoloMs = 5000

export async function runLabProcess(role: 'bot' | 'worker'): Promise<{ close(): Promise<void> }> {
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
  // A failure ends this process, and the lab asks the next one.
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

/** The configuration file if there is one, with the simulated cluster in place of the configured ones. */
function buildLabConfig(
  role: 'bot' | 'worker',
  { cluster, hosts, rootPassword, prefix, linkPort }: LabSettings,
): Config {
  const file = loadConfig({ role: 'lab' })
  const token = ({ id, secret }: { id: string; secret: string }) => ({ id, secret: new Secret(secret) })
  const { endpoints, act, read, access, ca, ups, runsQuorumOn } = cluster
  const password = role === 'worker' ? new Secret(rootPassword) : undefined
  const tokens = role === 'worker' ? { act: token(act), access: token(access) } : { read: token(read) }

  const hasOwnRoles = file.roles.length > 0
  // The web chat takes requests only for its own address and the public one, so a configured one stays.
  const publicUrl = file.http.publicUrl ?? `http://127.0.0.1:${linkPort}`
  return {
    ...file,
    clusters: [{ name: 'lab', endpoints, tokens, tls: { ca }, root: { password }, pollMs: 2000, ups, runsQuorumOn }],
    hosts: hosts.map((host) => ({ ...host, password, tls: { ca } })),
    channels: file.channels.map((channel) => ({ ...channel, cluster: 'lab' })),
    roles: hasOwnRoles ? file.roles : labRoles,
    approvals: hasOwnRoles ? file.approvals : { ...file.approvals, soloMs: file.approvals.soloMs ?? labSoloMs },
    redis: { prefix },
    http: { ...file.http, listen: { host: '127.0.0.1', port: linkPort }, publicUrl },
  }
}
