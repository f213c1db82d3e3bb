/**
 * Tells the channels that the file of the private Redis was repaired.
 *
 * Redis appends every write to a file, whose end a power cut can damage. Quorum cuts off that end to start its Redis,
 * which may lose the last writes. No message can be stored before Redis runs, so the repair is announced afterwards, by
 * this loop.
 */
import { resolve } from 'node:path'
import { defineTexts, interpolate } from '../../core/language.ts'
import { announceRepairs } from '../../engine/store/aof-repair.ts'
import { hasPrivateRedisData } from '../../engine/store/private-redis.ts'
import { postWarning } from '../post-warning.ts'
import type { Runtime } from '../runtime.ts'

const texts = defineTexts({
  en: {
    title: 'Quorum has repaired its Redis file',
    text: 'The end of the file was damaged, which a power cut can cause, and was cut off. What Quorum stored last may be missing: check `job list` and `incident list`. A copy of the damaged file is `{copyPath}`.',
  },
  es: {
    title: 'Quorum reparó su archivo de Redis',
    text: 'El final del archivo estaba dañado, lo que puede pasar con un corte de luz, y se recortó. Puede faltar lo último que Quorum guardó: revisa `job list` e `incident list`. Hay una copia del archivo dañado en `{copyPath}`.',
  },
})

const checkIntervalMs = 5000

export function watchForRedisRepairs(runtime: Runtime, dataDir: string): void {
  if (!hasPrivateRedisData(dataDir)) return

  const post = (copyPath: string): Promise<void> =>
    postWarning(runtime, `redis-repair-${runtime.recordCrypto.name(copyPath)}`, (language) => ({
      title: texts[language].title,
      text: interpolate(texts[language].text, { copyPath }),
    }))

  runtime.loops.start({ name: 'redis-repairs', intervalMs: checkIntervalMs }, () =>
    announceRepairs(resolve(dataDir, 'redis'), post),
  )
}
