import { join, relative } from 'node:path'
import { defineConfig, type Plugin } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const root = new URL('..', import.meta.url).pathname

/** Only the tests are compiled here: what they test is what `tsc` has built, loaded by Node itself as in production. */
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
  'test/classroom/platforms.test.ts',
  'test/chat/{slack,discord}/!(pace|render|stand-in-discord-answers).test.ts',
  'test/chat/{vm-create-everywhere,story-delete,guides}.test.ts',
  'test/{incidents/incidents-platforms,incidents/oncall-story,drills/picture-story,proxmox/exit,doctor/platforms}.test.ts',
  'test/proof/proof.test.ts',
]

/** Kill processes again and again, or wait for minutes: `npm run test:long` runs these, `npm test` all others. */
const long = [
  'test/**/*.long.test.ts',
  'test/ceph/{jobs,blueprint-story}.test.ts',
  'test/app/installed.test.ts',
  'test/ceph/noout.test.ts',
  'test/commands/dead-ends.test.ts',
  'test/guests/main-job.test.ts',
  'test/health/stories.test.ts',
  'test/jobs/crash.test.ts',
  'test/lessons/{whole-course,lab-language}.test.ts',
  'test/updates/surprises.test.ts',
  'test/drills/crash.test.ts',
  'test/drills/kinds.test.ts',
  'test/incidents/incident-lab-story.test.ts',
  'test/chat/slack/outage.test.ts',
  'test/guests/{crash,tuesday-platforms}.test.ts',
]

/** The longest files start first, so that none of them is left to run alone at the end. */
const longestFirst = `
  incidents/oncall-story chat/slack/faults chat/slack/http chat/guides chat/vm-create-everywhere
  guests/tuesday guests/daily-work drills/ends app/readme ha/watch-faults commands/examples drills/schedule chat/web/page doctor/doctor
  incidents/incident-truth core/rights-matrix app/setup doctor/chat ha/events app/bad-input app/lab simulator/ha
  hosts/cluster-saga commands/hosts jobs/processes blueprints/blueprint-story jobs/access commands/ha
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
