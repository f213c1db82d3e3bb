/**
 * Records what a built release answers to the examples of its commands: `node
 * dist/test/engine/store/releases/record-answers.js VERSION_OR_COMMIT RELEASE_FOLDER`.
 *
 * The release's own commands and test harness answer, in front of today's simulator. So a difference from today's
 * answer comes from Quorum, and not from the cluster.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { askAll, openExampleCluster, readWithActingToken, writeRecording } from './answers.ts'

type HarnessModule = typeof import('../../../commands/fixtures/harness.ts')

/** Up to 3ba1838, the harness had another name and place. */
const harnessFiles = ['dist/test/commands/fixtures/harness.js', 'dist/test/commands/stage.js']

const [commit = '', folder = ''] = process.argv.slice(2)
const harnessFile = harnessFiles.map((file) => resolve(folder, file)).find((file) => existsSync(file))
if (harnessFile === undefined) throw new Error(`${folder} holds no built release.`)

const release = await import(harnessFile)
const catalogue: HarnessModule['catalogue'] = release.catalogue
const ReleasedHarness = release.CommandHarness ?? release.Stage

const today = await openExampleCluster()
const { sim } = today.harness
const harness = new ReleasedHarness(sim)
// Up to 0.3.0, the harness had only one client.
if (harness.reader) readWithActingToken(harness)

// d4a7ea5 cannot read the `tokens: null` of a user without tokens, so its `access` commands would only record that
// fault.
const moveClock = sim.cluster.intercept!
sim.cluster.intercept = async (call, carryOut) => {
  const reply = await moveClock(call, carryOut)
  if (call.path !== '/access/users') return reply
  return JSON.parse(JSON.stringify(reply, (key, value) => (key === 'tokens' ? (value ?? []) : value)))
}

try {
  // Up to da049b8a, the line of an example was called `say`.
  const examples: { input?: string; say?: string }[] = catalogue.entries.flatMap(({ command }) => command.examples)
  const lines = [...new Set(examples.flatMap(({ input, say }) => input ?? say ?? []))]
  const rights = Object.fromEntries(
    catalogue.entries.map(({ path, command: { role, risk } }) => [path, { role, risk }]),
  )
  await writeRecording(commit, { rights, lines, answers: await askAll(harness, lines) })
} finally {
  await harness.proxmox.close()
  await harness.reader?.close()
  await today.close()
}
