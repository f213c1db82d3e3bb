/**
 * The `quorum start` command, which runs everything on one machine: the bot, a worker and, unless `REDIS_URL` is set, a
 * private Redis server.
 *
 * The bot and the worker share one process to save memory. Each still loads the configuration for its own role, and
 * they only communicate through Redis.
 */
import type { Command } from 'commander'
import { hasRedisUrl, loadConfig, readDataDir, setRedisUrl } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { superviseRedis } from '../supervise-redis.ts'
import { loadSettings } from './load-settings.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { languageOption } from './terminal-language.ts'

const texts = defineTexts({
  en: {
    ready: 'Quorum is ready. Its data folder is {dataDir}. Check it with: quorum doctor. Stop it with Ctrl-C.',
    web: 'Web chat: {url}',
  },
  es: {
    ready: 'Quorum está listo. Su carpeta de datos es {dataDir}. Revísalo con: quorum doctor. Detenlo con Ctrl-C.',
    web: 'Chat web: {url}',
  },
})

export function configure(command: Command): void {
  command
    .option('--root', "also run the jobs that need root's password, such as joining a cluster", false)
    .addOption(languageOption())
    .action(start)
}

async function start({ root, language }: { root: boolean; language: Language }, command: Command): Promise<void> {
  const workerRole = root ? 'root-worker' : 'worker'

  // Validate the configuration first, so that we don't create a data folder for an invalid one.
  for (const role of ['bot', workerRole] as const) loadConfig({ role })

  const [stopRedis, { startBot }, { startWorker }] = await Promise.all([
    provideRedis(),
    import('../bot/bot.ts'),
    import('../worker/worker.ts'),
  ])

  const [bot, worker] = await Promise.all([
    loadSettings('bot', command).then(startBot),
    loadSettings(workerRole, command).then((settings) => startWorker({ ...settings, root })),
  ])

  runUntilSignal({
    async close(): Promise<void> {
      await worker.close()
      await bot.close()
      await stopRedis()
    },
  })

  if (bot.web) console.log(interpolate(texts[language].web, { url: bot.web }))
  console.log(interpolate(texts[language].ready, { dataDir: readDataDir() }))
}

/**
 * Starts a private Redis server and returns a function that stops it. If `REDIS_URL` is set, we use that server instead
 * and the returned function does nothing.
 */
async function provideRedis(): Promise<() => Promise<void>> {
  if (hasRedisUrl()) return async () => {}

  const redis = await superviseRedis(readDataDir(), console.error)
  setRedisUrl(redis.url)
  return redis.stop
}
