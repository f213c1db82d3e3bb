import { join, relative } from 'node:path'
import { defineConfig, type Plugin } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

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

/** Their SDKs keep state of the whole process, and these tests count what is left unhandled in it. */
const ownProcess = [
  'test/app/guided-setup.test.ts',
  'test/features/course/classroom/platforms.test.ts',
  'test/chat/{slack,discord}/!(pace|render|stand-in-discord-answers).test.ts',
  'test/chat/{vm-create-everywhere,story-delete,guides}.test.ts',
  'test/features/{incidents/incidents-platforms,incidents/oncall-story,drills/picture-story,doctor/platforms}.test.ts',
  'test/proxmox/exit.test.ts',
  'test/proof/proof.test.ts',
]

/** Kill processes again and again, or wait for minutes: `npm run test:long` runs these, `npm test` all others. */
const long = [
  'test/**/*.long.test.ts',
  'test/cluster/ceph/{jobs,blueprint-story}.test.ts',
  'test/app/installed.test.ts',
  'test/cluster/ceph/noout.test.ts',
  'test/commands/dead-ends.test.ts',
  'test/cluster/guests/main-job.test.ts',
  'test/features/health/stories.test.ts',
  'test/engine/jobs/crash.test.ts',
  'test/features/course/{whole-course,lab-language}.test.ts',
  'test/features/updates/surprises.test.ts',
  'test/features/drills/crash.test.ts',
  'test/features/drills/kinds.test.ts',
  'test/features/incidents/incident-lab-story.test.ts',
  'test/chat/slack/outage.test.ts',
  'test/cluster/guests/{crash,tuesday-platforms}.test.ts',
]

/** The longest files start first, so that none of them is left to run alone at the end. */
const longestFirst = `
  features/incidents/oncall-story chat/slack/faults chat/slack/http chat/guides chat/vm-create-everywhere
  cluster/guests/tuesday cluster/guests/daily-work features/drills/ends app/readme features/watch/watch-faults commands/examples features/drills/schedule chat/web/page features/doctor/doctor
  features/incidents/incident-truth core/rights-matrix tooling/run features/doctor/chat features/watch/events app/bad-input app/lab simulator/ha
  cluster/nodes/cluster-saga commands/hosts engine/jobs/processes features/blueprints/blueprint-story engine/jobs/access commands/ha
`
  .trim()
  .split(/\s+/)

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId, project }: TestSpecification) => {
      const index = longestFirst.indexOf(relative(join(root, 'test'), moduleId).replace('.test.ts', ''))
      // Project by project: vitest ends a shared process, with all that it has loaded, when another project's file is next.
      return (project.name === 'shared' ? 1000 : 0) + (index < 0 ? longestFirst.length : index)
    }
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  root,
  plugins: [built],
  test: {
    globalSetup: 'test/fixtures/build-program.ts',
    // These only end a test that hangs. On a busy machine, a story that takes 20 seconds alone takes a minute.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    server: { deps: { external: [/\/dist\/(?:src|commands|workers)\//] } },
    pool: 'forks',
    // One more than the two cores of a small machine: most files wait for other processes more than they compute.
    maxWorkers: 3,
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        extends: true,
        test: {
          name: 'shared',
          include: ['test/**/*.test.ts'],
          exclude: ['**/node_modules/**', '**/dist/**', ...ownProcess, ...long],
          // Loading the SDKs again for each file took longer than the tests.
          isolate: false,
        },
      },
      { extends: true, test: { name: 'own-process', include: ownProcess, exclude: ['**/node_modules/**', ...long] } },
      { extends: true, test: { name: 'long', include: long } },
    ],
  },
})
