/**
 * Tells the chat channels when the data file of Quorum's private Redis has been repaired.
 *
 * Redis appends every write to a file, and a power cut can corrupt the end of that file. Quorum truncates the corrupt
 * part so that Redis can start, which may lose the last writes. We can't queue a message until Redis is running, so
 * this loop announces the repair afterwards.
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
