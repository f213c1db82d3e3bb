import { watch } from 'node:fs'
import { join } from 'node:path'
import { build } from './build.mjs'
import { root } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/** Editors write a file in several steps, and some save many files at once. */
const settleMs = 100

/** Builds whenever a source changes, while the command runs. Errors are printed; the last good build stays in use. */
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
