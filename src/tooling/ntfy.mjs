/** The ntfy server, against which a long test publishes. Package managers of systems lack it, or have only its client. */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { lastLines, root, step } from './children.mjs'
import { ToolingFault } from './fault.mjs'

const condaPackage = 'ntfy=2.21.0'
const cacheFolder = join(root, 'node_modules', '.cache', 'ntfy')

export const missingNtfy =
  'This machine lacks the ntfy server, against which push notifications are tested: install micromamba, with which ' +
  `${condaPackage} is taken from conda-forge, or put an ntfy that has the command "serve" on the PATH, and run this again.`

/** The name or path of an ntfy that can serve, if there is one. */
export const findNtfy = () => ['ntfy', join(cacheFolder, 'bin', 'ntfy')].find(canServe)

const canServe = (program) => /^\s+serve\s/m.test(spawnSync(program, ['--help'], { encoding: 'utf8' }).stdout ?? '')

/** @param micromamba its path, if it is installed */
export async function installNtfy(micromamba) {
  if (!micromamba) throw new ToolingFault(missingNtfy)

  console.log(`Installing ${condaPackage} (micromamba) …`)
  // micromamba refuses a folder that an interrupted installation has left.
  rmSync(cacheFolder, { recursive: true, force: true })
  const onlyCondaForge = ['--override-channels', '-c', 'conda-forge']
  const { output } = await step(micromamba, ['create', '-y', '-p', cacheFolder, ...onlyCondaForge, condaPackage])
  if (!findNtfy()) throw new ToolingFault(`${missingNtfy} micromamba said:\n${lastLines(output, 5)}`)
}
