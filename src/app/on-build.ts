/** Detects when the project has been rebuilt, so that `quorum lab` can restart its processes with the new code. */
import { type Stats, unwatchFile, watchFile } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** The file that the build writes last. */
const buildRecord = fileURLToPath(new URL('../../.build.json', import.meta.url))

/** Calls `listener` after each build that changed something. Returns a function that stops watching. */
export function onBuild(listener: () => void): () => void {
  const onChange = (current: Stats, previous: Stats) => {
    // Compare modification times, because merely reading the file is also reported as a change.
    if (current.mtimeMs !== previous.mtimeMs) listener()
  }
  watchFile(buildRecord, { interval: 200 }, onChange)
  return () => unwatchFile(buildRecord, onChange)
}
