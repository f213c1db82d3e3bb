/** Lists the versions whose stored data we have recorded. */
import { readdirSync } from 'node:fs'

/**
 * The versions recorded by `npm run release`, such as `v0.3.0`, oldest first. Earlier releases, whose recordings are
 * named by format, aren't included.
 */
export const recordedVersions = readdirSync('test/engine/store/releases')
  .flatMap((file) => /^(v[\d.]+)-office\.json$/.exec(file)?.[1] ?? [])
  .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
