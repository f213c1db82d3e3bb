import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Command } from 'commander'
import { Team } from '../../cluster/access/team.ts'
import { ConfigFaults, type Env, loadConfig, loadKey, lookAtKey, readEnvironment } from '../../config.ts'
import type { Language } from '../../core/language.ts'
import { checkKeyFit } from '../../engine/store/key-fit.ts'
import { connect, type Redis } from '../../engine/store/redis.ts'
import { lookAtRedis } from '../../engine/store/redis-look.ts'
import { Seal } from '../../engine/store/seal.ts'
import type { ChatLooks } from '../../features/doctor/chat-checks.ts'
import { createDoctor } from '../../features/doctor/doctor.ts'
import { type Check, type Doctor, problemsFirst, worstOf } from '../../features/doctor/port.ts'
import { countLines, marks, nameOf, problemLines, summaryLines } from '../../features/doctor/report.ts'
import { RightsBoard } from '../../features/doctor/rights-board.ts'
import { discordPermissions } from '../bot/discord.ts'
import { connectTimeoutMs, lookAtInstallation, network, slackCardValidator, watchCluster } from '../doctor.ts'
import { loadCatalogue, words } from '../runtime.ts'
import { openTeamStore, withTeam } from '../team.ts'
import { languageOption } from './terminal-language.ts'

const examineWithinMs = 30_000
const columnsOfPipe = 120

interface Options {
  language: Language
  all: boolean
}

/** Exits with 1 if a check fails. */
export function configure(command: Command): void {
  command.addOption(languageOption()).option('--all', 'print every check, also those that pass', false)
  command.action(async ({ language, all }: Options) => {
    const { examine, close } = await openToolDoctor()
    try {
      const checks = await examine({ language, signal: AbortSignal.timeout(examineWithinMs) })
      console.log(reportLines(checks, { language, all }).join('\n'))
      process.exitCode = worstOf(checks) === 'fail' ? 1 : 0
    } finally {
      await close()
    }
  })
}

function reportLines(checks: readonly Check[], { language, all }: Options): string[] {
  if (all) return tableLines(problemsFirst(checks), language)
  if (process.stdout.isTTY) return summaryLines(checks, language, process.stdout.columns || columnsOfPipe)

  // Scripts look for the line of a check, so a pipe also gets the whole table, in the order of the checks.
  const problems = problemLines(checks, language, columnsOfPipe)
  return [...problems, '', ...tableLines(checks, language), '', ...countLines(checks, language)]
}

/** The checks of `quorum doctor`. They run with any part of the configuration that can be read, and report the rest. */
export async function openToolDoctor(env?: Env): Promise<Doctor & { close(): Promise<void> }> {
  const environment = attempt(() => readEnvironment(env))
  const config = attempt(() => loadConfig({ role: 'tool', env }))
  const read =
    config instanceof ConfigFaults || environment instanceof ConfigFaults ? undefined : { config, environment }
  const at = environment instanceof ConfigFaults ? undefined : environment.redis
  const redis = at && connect(at, 'request', () => {})
  // This connection refuses commands until it is ready, so wait before reading from it.
  const noRedis = redis ? await requireReady(redis).catch((error: Error) => error) : new Error('REDIS_URL')
  const key = read && findKey(read.environment.dataDir, env)
  const board = redis && key && read && new RightsBoard(redis, read.config.redis.prefix, new Seal(key))
  const clusters = read ? read.config.clusters.map((cluster) => watchCluster(cluster, read.config, board)) : []
  const teamStore =
    redis && key && read && openTeamStore({ redis, prefix: read.config.redis.prefix, seal: new Seal(key) })
  const team = read && teamStore && new Team(read.config, teamStore)
  await team?.refresh()
  const doctor = createDoctor({
    catalogue: await loadCatalogue(),
    installation: () =>
      read
        ? lookAtInstallation(team ? withTeam(read.config, team) : read.config, read.environment, { isBot: false, env })
        : { faults: config instanceof ConfigFaults ? config.faults : [] },
    redis: { at, look: () => (noRedis ? Promise.reject(noRedis) : lookAtRedis(redis!)) },
    clusters,
    chat: chatLooks(read?.config.chat ?? {}),
    validateCards: read && slackCardValidator(read.config),
    async keyFit() {
      if (!redis || noRedis || !read) return 'unknown'
      // Without a key the next start would create one, which opens stored data no better than a random one.
      const store = { redis, prefix: read.config.redis.prefix, key: key ?? randomBytes(32) }
      return checkKeyFit(store).catch(() => 'unknown' as const)
    },
    network,
    now: Date.now,
  })
  return {
    ...doctor,
    async close() {
      redis?.disconnect()
      await Promise.all(clusters.map((cluster) => cluster.close()))
    },
  }
}

function attempt<T>(read: () => T): T | ConfigFaults {
  try {
    return read()
  } catch (error) {
    if (error instanceof ConfigFaults) return error
    throw error
  }
}

/** Undefined if the key is missing or wrong, which another check reports. Does not create a key. */
function findKey(dataDir: string, env: Env | undefined): Buffer | undefined {
  const key = attempt(() => (lookAtKey({ env, dataDir }).kind === 'none' ? undefined : loadKey({ env, dataDir })))
  return key instanceof ConfigFaults ? undefined : key
}

async function requireReady(redis: Redis): Promise<void> {
  if (redis.status !== 'ready') await once(redis, 'ready', { signal: AbortSignal.timeout(connectTimeoutMs) })
}

/** Asks Slack and Discord directly, so that a wrong token is found before the bot starts. */
function chatLooks({ slack, discord }: Partial<ReturnType<typeof loadConfig>['chat']>): ChatLooks {
  const { botToken } = slack ?? {}
  const { token } = discord ?? {}
  return {
    slack: botToken
      ? async () => (await import('../../chat/slack/scopes.ts')).lookAtTokens({ ...slack, botToken })
      : 'off',
    discord: discord && token ? () => discordPermissions({ apiUrl: undefined, ...discord, token }) : 'off',
  }
}

/** A line for each check, followed by the commands that fix it. */
export function tableLines(checks: readonly Check[], language: Language): string[] {
  const names = checks.map(nameOf)
  const { verdicts } = words[language]
  const nameWidth = Math.min(44, Math.max(...names.map((name) => name.length)))
  const verdictWidth = Math.max(...Object.values(verdicts).map((word) => word.length))
  return checks.flatMap(({ verdict, found, next }, i) => [
    `${marks[verdict]} ${verdicts[verdict].padEnd(verdictWidth)}  ${names[i]!.padEnd(nameWidth)}  ${found}`,
    ...next.map((line) => `      ${line}`),
  ])
}
