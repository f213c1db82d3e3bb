/** Rebuilds the project on every source change, for `npm run lab -- --watch`. */
import { watch } from 'node:fs'
import { join } from 'node:path'
import { build } from './build.mjs'
import { root } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/** The debounce delay. Editors write a file in several steps, and some save many files at once. */
const settleMs = 100

/**
 * Starts watching the source folders, without keeping the process alive. Build errors are printed, and the last good
 * build stays in use.
 */
export function buildOnChange() {
  let timer
  let isBuilding = false
  const run = async () => {
    if (isBuilding) return schedule()
    isBuilding = true
    await build().catch((error) => console.error(error instanceof ToolingFault ? error.message : error))
    isBuilding = false
  }
  const schedule = () => {
    clearTimeout(timer)
    timer = setTimeout(run, settleMs)
  }
  for (const folder of ['src', 'commands', 'workers']) {
    watch(join(root, folder), { recursive: true, persistent: false }, schedule)
  }
}
