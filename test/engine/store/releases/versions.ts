import { readdirSync } from 'node:fs'

/** The releases that `npm run release` has recorded, such as `v0.3.0`, the oldest first. Earlier ones are named by their commit. */
export const recordedVersions = readdirSync('test/engine/store/releases/answers')
  .flatMap((file) => /^(v[\d.]+)\.json\.gz$/.exec(file)?.[1] ?? [])
  .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
