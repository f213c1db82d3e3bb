/**
 * A scenario of `npm run proof` that reruns the property-based test files with a new random seed. Normal test runs
 * always use the same seed. Each case has its seed in its name, and `PROOF_SEED=N npm test -- FILE` reproduces it.
 *
 * Files that normally try only a sample of their inputs (see sample.ts) try all of them here. The files named
 * `*.proof.test.ts`, which CI leaves out, run here too.
 */
import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import type { Scenario } from '../scenario.ts'

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts']

function listFilesWithProperties(): string[] {
  const files = readdirSync('test', { recursive: true, encoding: 'utf8' }).map((file) => `test/${file}`)
  return files
    .filter((file) => file.endsWith('.test.ts'))
    .filter((file) => file.endsWith('.proof.test.ts') || usesRandomOrSampledInputs(file))
}

/** Returns whether the test file imports `fast-check` or sample.ts, directly or through a helper in its own folder. */
function usesRandomOrSampledInputs(file: string): boolean {
  const source = readFileSync(file, 'utf8')
  const helpers = [...source.matchAll(/ from '(\.\/[\w-]+\.ts)'$/gm)].map(([, path]) => join(dirname(file), path!))
  return [file, ...helpers].some((path) => / from '(?:fast-check|[./]+\/sample\.ts)'/.test(readFileSync(path, 'utf8')))
}

export const properties: Scenario = {
  name: 'properties',
  what: 'Test files with random inputs get a new seed, those with a sample get all inputs, and the exhaustive ones run',
  async cases({ short }) {
    if (short) return []

    const seed = process.env.PROOF_SEED ?? randomInt(2 ** 31)
    return listFilesWithProperties().map((file) => `${file} with seed ${seed}`)
  },
  async run(name) {
    const [file = '', seed] = name.split(' with seed ')
    // Use the program in dist/ as it is. Cases run in parallel, and must not each merge dist/ into the same folder.
    const env = { ...process.env, PROOF_SEED: seed, QUORUM_TEST_PROGRAM: 'dist', REDIS_URL: undefined, NO_COLOR: '1' }
    try {
      await promisify(execFile)(process.execPath, [...vitest, file], { env })
      return { points: 1, failures: [] }
    } catch (error) {
      return { points: 1, failures: [`PROOF_SEED=${seed} npm test -- ${file}\n${(error as Error).message}`] }
    }
  },
}
