import { join, relative } from 'node:path'
import { defineConfig, type Plugin } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { costReporter } from './runner/cost-reporter.ts'
import { sharedProcesses } from './runner/shared-processes.ts'

const root = new URL('..', import.meta.url).pathname

/** Only the tests are compiled here: what they test is the build in dist/, loaded by Node itself as in production. */
const built: Plugin = {
  name: 'built',
  enforce: 'pre',
  resolveId(source, importer) {
    if (!source.endsWith('.ts') || !source.startsWith('.') || importer === undefined) return null
    const file = relative(root, join(importer, '..', source))
    if (!/^(?:src|commands|workers)\//.test(file)) return null
    return { id: join(root, 'dist', file.replace(/\.ts$/, '.js')), external: true }
  },
}

/** Stories that kill processes or wait for a long time. `npm run test:long` runs these. */
const long = 'test/**/*.long.test.ts'

/** Exhaustive combinations, and further stories of a feature. `npm run proof -- properties` runs these. */
const proof = 'test/**/*.proof.test.ts'

/** Without times of an earlier run, vitest starts the largest files first. These are small, and must not start late. */
const earlyFiles = [
  // These take longest, and would be left to run alone at the end.
  '/access/access.long.test.ts',
  '/app/manual.long.test.ts',
  '/commands/examples.test.ts',
  '/cluster/storage/lun.test.ts',
  '/proof/proof.long.test.ts',
  '/course/whole-course.long.test.ts',
  // Its ten bots share one process, which starves while other tests build an image or start many processes.
  '/engine/jobs/crash.long.test.ts',
  // It needs a new process, which later would replace one whose code is already compiled.
  '/app/hostile-text.long.test.ts',
]

/** These are small too, and take up to a few minutes. They start halfway, so that none is left for the end. */
const slowFiles = [
  '/dialog/rights-matrix.long.test.ts',
  '/harm/harm.long.test.ts',
  '/incidents/ordinary-days.long.test.ts',
]

/** These leave a timer or a connection behind, so their process runs no further file. */
const lastFiles = ['/slack/home.long.test.ts', '/slack/stand-in-slack.long.test.ts']

const isAmong = (files: string[], { moduleId }: TestSpecification) => files.some((file) => moduleId.endsWith(file))

class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const early = sorted.filter((file) => isAmong(earlyFiles, file))
    const slow = sorted.filter((file) => isAmong(slowFiles, file))
    const last = sorted.filter((file) => isAmong(lastFiles, file))
    const others = sorted.filter((file) => ![...early, ...slow, ...last].includes(file))
    return [...early, ...others.toSpliced(Math.floor(others.length / 2), 0, ...slow), ...last]
  }
}

/** On busy cores, threads for the garbage collector cost more than they save. */
const quickFlags = ['--single-threaded-gc']

const longSettings = {
  pool: sharedProcesses,
  // More than two files run at once only while the processor has time left, see runner/admission.ts.
  maxWorkers: 7,
  // Projects with different numbers of workers must run one after the other.
  sequence: { groupOrder: 1 },
  setupFiles: ['test/runner/file-usage.ts'],
  globalSetup: 'test/fixtures/build-program.ts',
  // A test that tries hundreds of combinations takes minutes when it shares the processor.
  testTimeout: 600_000,
}

export default defineConfig({
  root,
  plugins: [built],
  test: {
    // These only end a test that hangs. On a busy machine, a story that takes 20 seconds alone takes a minute.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 120_000 } },
    server: { deps: { external: [/\/dist\/(?:src|commands|workers)\//] } },
    setupFiles: ['test/fixtures/local-network.ts', 'test/fixtures/node-settings.ts', 'test/setup.ts'],
    execArgv: [
      // V8 starts with a young generation of under 1 MB, and collects it hundreds of times while it grows.
      '--min-semi-space-size=32',
      '--max-semi-space-size=32',
      // It would also go through the whole heap whenever a story waits, or the heap has grown by a tenth.
      '--no-memory-reducer',
      '--heap-growing-percent=150',
    ],
    // `minimal` prints only failures and the summary.
    reporters: [costReporter, 'minimal'],
    pool: 'forks',
    // Loading Quorum and the SDKs again for each file would take longer than most tests.
    isolate: false,
    // Twice the two cores of a small machine: many files wait for other processes more than they compute.
    maxWorkers: 4,
    sequence: { sequencer: FileOrder },
    projects: [
      {
        extends: true,
        test: {
          name: 'quick',
          include: ['test/**/*.test.ts'],
          exclude: ['**/node_modules/**', '**/dist/**', long, proof],
          execArgv: quickFlags,
        },
      },
      { extends: true, test: { ...longSettings, name: 'long', include: [long] } },
      { extends: true, test: { ...longSettings, name: 'proof', include: [proof] } },
    ],
  },
})
