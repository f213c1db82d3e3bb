/**
 * Simulates an upgrade: restores the data that an earlier release left in Redis, recreates the cluster as it was then,
 * and starts the current bot and worker on top.
 */
import { readFile } from 'node:fs/promises'
import { expect, vi } from 'vitest'
import { localMembership } from '../../../../src/app/membership.ts'
import { loadCatalogue } from '../../../../src/app/runtime.ts'
import { describeWebChat } from '../../../../src/app/store.ts'
import { type Config, loadConfig, readEnvironment } from '../../../../src/config.ts'
import { readBackupFile } from '../../../../src/engine/store/backup-file.ts'
import { restoreDataFiles } from '../../../../src/engine/store/data-files.ts'
import { RecordCrypto } from '../../../../src/engine/store/record-crypto.ts'
import { connectOnce } from '../../../../src/engine/store/redis.ts'
import { writeSnapshot } from '../../../../src/engine/store/snapshot.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { shortTakeoverMs, TestInstallation } from '../../../fixtures/test-installation.ts'
import { Chat, isAnswer } from '../../../fixtures/web-chat.ts'
import {
  type ClusterHistory,
  currentSettings,
  prefix,
  replay,
  rootSettings,
  teamSettings,
  upsSettings,
} from './history.ts'

const usualDowntimeMs = 60_000

interface UpgradeOptions {
  hasRootWorker?: boolean
  /** Whether to start a simulated UPS, which has mains power again. */
  hasUps?: boolean
  settings?: object
  downtimeMs?: number
}

/** Loads a release's stored data, and mocks `Date.now` to continue from `downtimeMs` after that release stopped. */
export async function openFixture(name: string, downtimeMs = usualDowntimeMs) {
  const backup = await readBackupFile(`test/engine/store/releases/${name}.jsonl.gz`)
  const offsetMs = Date.parse(backup.createdAt) + downtimeMs - performance.now()
  vi.spyOn(Date, 'now').mockImplementation(() => Math.round(offsetMs + performance.now()))
  const key = Buffer.from(backup.keyHex!, 'hex')
  return { ...backup, key, recordCrypto: new RecordCrypto(key) }
}

/** Describes the web chat of the recordings to a migration, as if it had sign-in. */
export async function describeOldChat() {
  const config = { chat: {}, channels: currentSettings.channels, people: teamSettings.people }
  return describeWebChat(config as unknown as Config, await loadCatalogue())
}

/** Starts the current bot and worker on the data of the recording `name`. */
export async function upgradeFrom(
  name: string,
  { hasRootWorker = false, hasUps = false, settings = {}, downtimeMs }: UpgradeOptions = {},
) {
  const history: ClusterHistory = JSON.parse(await readFile(`test/engine/store/releases/${name}.json`, 'utf8'))
  // Make the simulator's clock start at the same time as in the recording.
  const origin = vi
    .spyOn(performance, 'timeOrigin', 'get')
    .mockImplementation(() => history.startSeconds * 1000 - performance.now())
  const installation = await TestInstallation.start({ speed: 0, grant: 'setup-with-screens' })
  origin.mockRestore()
  installation.isLab = true
  await replay(installation.sim, history)
  const { key, recordCrypto, keys, files } = await openFixture(name, downtimeMs)
  const clusterSettings = hasRootWorker ? rootSettings(installation.sim) : {}
  const allSettings = { ...currentSettings, ...clusterSettings, ...settings }
  const ups = hasUps ? await startUps(installation.sim.cluster, { pace: 'real' }) : undefined
  if (ups) Object.assign(allSettings, upsSettings(installation.sim, ups.address.port))
  const env = { ...(await installation.environment(prefix, allSettings)), LOG_LEVEL: 'silent' }
  const environment = readEnvironment(env)
  const redis = await connectOnce(environment.redis!)
  // Skip the `data-loss` key, because a real upgrade keeps its Redis server. Also skip the `nodes/` files, because this
  // cluster's certificates differ from the recorded ones.
  await writeSnapshot(
    redis,
    prefix,
    keys.filter((stored) => stored.key !== `${prefix}:data-loss`),
  )
  await restoreDataFiles(
    installation.folder,
    prefix,
    files.filter(({ path }) => !path.startsWith('nodes/')),
  )
  await installation.expireLocks(prefix)
  const options = { key, membership: localMembership(false), takeoverMs: shortTakeoverMs }
  const workerConfig = loadConfig({ role: hasRootWorker ? 'root-worker' : 'worker', env })
  const clusters = workerConfig.clusters.map((cluster) => ({ ...cluster, pollMs: 250 }))
  const bot = await installation.both(env, options, {
    config: { ...workerConfig, clusters },
    root: hasRootWorker,
    tempo: 4,
  })
  installation.sim.cluster.clock.setSpeed(50)
  const chat = new Chat(bot.web!)
  let questionCount = 0
  return {
    sim: installation.sim,
    bot,
    chat,
    redis,
    recordCrypto,
    storedKeys: keys.map((stored) => stored.key),
    /** Sends a command and returns the reply as JSON. */
    async ask(line: string): Promise<string> {
      return JSON.stringify(await chat.answerTo('admin', line, `question${questionCount++}`))
    },
    /** Waits for a reply in the channel whose job has finished, and returns the newest such reply. */
    async endOf(channel: string) {
      const finalStates = ['ok', 'warning', 'failed', 'refused']
      const end = await chat.card(
        ({ state }, card) => isAnswer(card) && finalStates.includes(state),
        'the end',
        channel,
        50_000,
      )
      return end.message
    },
    async close(): Promise<void> {
      await bot.close()
      await ups?.close()
      redis.disconnect()
      await installation.close()
      vi.restoreAllMocks()
    },
  }
}

export type Upgraded = Awaited<ReturnType<typeof upgradeFrom>>

export async function expectWholeAuditTrail(quorum: Upgraded): Promise<void> {
  expect(JSON.parse(await quorum.ask('audit verify'))).toMatchObject({ state: 'ok' })
  const entries = (await quorum.redis.xrange('quorum:audit', '-', '+')).map(([, fields]) => JSON.parse(fields[1]!))
  expect(entries.filter(({ kind }) => ['forged', 'lost'].includes(kind))).toEqual([])
}
