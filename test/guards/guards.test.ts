/**
 * Every refusal that guards data or quorum is triggered in `npm test`, and a new refusal must say whether it is such a
 * guard.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { catalogue } from '../commands/fixtures/harness.ts'
import { cephCases } from './ceph-cases.ts'
import { dataCases } from './data-cases.ts'
import { expectRefusal } from './guard-case.ts'
import { guardsByQuickTest, refusalsThatGuardNeither } from './other-refusals.ts'
import { quorumCases } from './quorum-cases.ts'

const cases = [...dataCases, ...cephCases, ...quorumCases]

for (const guard of cases) {
  test(`the ${guard.meanwhile ? 'job' : 'plan'} of "${guard.line}" is refused with ${guard.code}`, () =>
    expectRefusal(guard))
}

const root = new URL('../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')

const readSources = (folder: string): string[] =>
  readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => read(`${folder}/${file}`))

/** In addition to the risky commands themselves, these have the rules and the jobs that change a cluster. */
const changingFolders = [
  'commands/vm/disk',
  'workers',
  'src/cluster',
  'src/core/guests',
  'src/features/drills',
  'src/features/power',
  'src/features/power-devices',
  'src/features/schedules',
  'src/features/updates',
]

/**
 * Finds the literal codes of `new UserError(…)` and of factories such as `userError(…)`, also both of
 * `kind === 'vm' ? 'one' : 'other'`.
 */
function findCodes(source: string): string[] {
  const firstArguments = source.match(/(?:new User|\b[a-z]\w*)Error\([^,)]*/g) ?? []
  return firstArguments.flatMap((argument) => argument.match(/(?<=[(?:]\s*')[\w-]+/g) ?? [])
}

test('each refusal of a risky command or of a job has a quick case, or is known to guard neither data nor quorum', () => {
  const riskyCommands = readSources('commands').filter((source) => /'(?:destroys|endangers)'/.test(source))
  const sources = [...riskyCommands, ...changingFolders.flatMap(readSources), read('src/orders/order-guests.ts')]
  const thrown = new Set(sources.flatMap(findCodes))
  const classified = new Set([
    ...cases.map(({ code }) => code),
    ...catalogue.entries.flatMap(({ command }) => command.examples.map(({ refuses }) => refuses)),
    ...Object.values(guardsByQuickTest).flat(),
    ...refusalsThatGuardNeither,
  ])

  const advice = 'Give each an example or a case in test/guards/. If it guards nothing, list it in other-refusals.ts'
  expect(
    [...thrown].filter((code) => !classified.has(code)),
    advice,
  ).toEqual([])
  expect(
    refusalsThatGuardNeither.filter((code) => !thrown.has(code)),
    'listed, but no longer thrown',
  ).toEqual([])
})

test.each(Object.entries(guardsByQuickTest))('%s still has the cases of its guards', (file, codes) => {
  expect(file).not.toContain('.long.')
  expect(codes.filter((code) => !read(file).includes(`'${code}'`))).toEqual([])
})
