/**
 * The entry point behind the npm scripts, such as `npm test` and `npm run lab`:
 *
 *     node src/tooling/run.mjs lab|test|test:long|bench|proof|acceptance|pictures|release|build [arguments]
 *
 * It installs any missing packages and programs, builds the project, and then runs the command and exits with its code.
 * It is plain JavaScript without dependencies, because it runs before the packages are installed.
 */

import { build } from './build.mjs'
import { ensureBundle, removeBundle } from './bundle.mjs'
import { handOver } from './children.mjs'
import { nodeFault, ToolingFault } from './fault.mjs'
import { unlinkTemporaryClone } from './global-install.mjs'
import { installPackages } from './packages.mjs'
import { ensurePrograms, refuseOldRedis, tryToInstallProgram } from './programs.mjs'
import { release } from './release.mjs'
import { isLongTest, listNamedTests, listUsedPrograms } from './test-files.mjs'
import { buildOnChange } from './watch.mjs'

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts']

const longTestPrograms = ['nginx', 'ntfy', 'nut', 'qemu', 'redis8', 'valkey']
const proofPrograms = [...longTestPrograms, 'buildah']

/** Each command's required programs, those that it can do without, and the arguments that we pass to Node to run it. */
const commands = {
  lab: { needs: ['redis'], run: ['dist/src/cli.js', 'lab'] },
  test: { needs: ['redis'], run: [...vitest, '--project', 'quick'] },
  'test:long': { needs: ['redis', 'chromium'], optional: longTestPrograms, run: [...vitest, '--project', 'long'] },
  bench: { needs: ['redis', 'chromium'], run: ['dist/test/bench/run.js'] },
  proof: { needs: ['redis', 'chromium'], optional: proofPrograms, run: ['dist/test/proof/run.js'] },
  acceptance: { needs: ['redis'], run: ['dist/test/acceptance/run.js'] },
  pictures: { needs: ['redis', 'chromium'], run: ['dist/test/pictures/run.js'] },
  build: { needs: [], run: undefined },
}

async function main([name = '', ...args]) {
  checkPlatform()
  // A release needs no preparation, because its steps call this script again and install what they need.
  if (name === 'release') return release(args[0])

  const command = chooseCommand(name, args)

  const env = { ...process.env }
  if (name.startsWith('test')) delete env.REDIS_URL // The tests always start their own Redis.

  const needs = name === 'lab' && env.REDIS_URL ? [] : command.needs
  if (needs.includes('redis')) refuseOldRedis()
  // Start npm first, so that its progress message isn't printed in the middle of the `sudo` prompt.
  const installs = [installPackages(), ensurePrograms(needs)]
  // Wait for both to finish before throwing either one's error, so that the error is printed last.
  await Promise.allSettled(installs)
  await Promise.all(installs)
  // Install these after the packages. Programs from conda-forge are kept in `node_modules`, which `npm ci` empties.
  for (const program of command.optional ?? []) await tryToInstallProgram(program)

  await build()
  if (name === 'bench' || name === 'acceptance' || args.includes('--bundle')) await ensureBundle()
  // This only has an effect during `npm install -g GIT_URL`.
  unlinkTemporaryClone(env)
  if (name === 'lab' && args.includes('--watch')) {
    await removeBundle()
    buildOnChange()
  }

  return command.run ? await handOver([...command.run, ...args], env) : 0
}

function checkPlatform() {
  const fault = nodeFault(process.versions.node)
  if (fault) throw new ToolingFault(fault)
  if (process.platform === 'win32') throw new ToolingFault('Quorum runs on Linux and macOS: on Windows use WSL.')
}

function chooseCommand(name, args) {
  if (!Object.hasOwn(commands, name)) {
    throw new ToolingFault(`Unknown command "${name}": use one of ${[...Object.keys(commands), 'release'].join(', ')}.`)
  }
  const testFiles = name === 'test' ? listNamedTests(args) : []
  return testFiles.length > 0 ? planTestFiles(testFiles) : commands[name]
}

/** Returns the command for `npm test -- FILE`, which installs only the programs that the named files use. */
function planTestFiles(testFiles) {
  const usedPrograms = listUsedPrograms(testFiles)
  const isUsed = (program) => usedPrograms.includes(program)
  const { needs, optional } = commands.proof
  return {
    needs: needs.filter(isUsed),
    optional: optional.filter(isUsed),
    run: testFiles.some(isLongTest) ? vitest : commands.test.run,
  }
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code
  },
  (error) => {
    console.error(error instanceof ToolingFault ? error.message : error)
    process.exitCode = 1
  },
)
