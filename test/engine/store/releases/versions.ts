/** Lists the versions for which we have recorded the bot's replies. */
import { readdirSync } from 'node:fs'

/**
 * The versions recorded by `npm run release`, such as `v0.3.0`, oldest first. Earlier releases, which are named by
 * commit, aren't included.
 */
export const recordedVersions = readdirSync('test/engine/store/releases/answers')
  .flatMap((file) => /^(v[\d.]+)\.json\.gz$/.exec(file)?.[1] ?? [])
  .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
