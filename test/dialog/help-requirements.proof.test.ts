/** What `help` and the command reference say about roles and approvals is what the commands really ask for. */
import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, test } from 'vitest'
import { reference } from '../../src/dialog/help/reference.ts'
import { findEffect, findRequesterRole } from '../../src/dialog/help/requirements.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { prepareExamples } from '../commands/fixtures/example-cluster.ts'
import { CommandHarness, catalogue, strings } from '../commands/fixtures/harness.ts'
import { freezeCluster } from '../commands/fixtures/read-each-once.ts'

const harness = await CommandHarness.open({ grant: 'setup-with-screens' })
await prepareExamples(harness.sim.cluster, harness.proxmox)
await freezeCluster(harness)
afterAll(() => harness.close())

const entries = catalogue.entries.filter(({ path, file }) => path === file)
const listPaths = (isWanted: (entry: Entry) => unknown) => entries.filter(isWanted).map(({ path }) => path)
const readSource = ({ file }: Entry) => readFileSync(`commands/${file.replaceAll(' ', '/')}.ts`, 'utf8')

describe('in the whole catalogue', () => {
  test('the role that is shown can request each example', async () => {
    for (const entry of entries) {
      const role = findRequesterRole(entry)
      if (role === 'admin' || entry.command.alsoNeeds?.includes('admin-for-some-plans')) continue

      for (const { input, refuses } of entry.command.examples) {
        if (refuses) continue
        const card = await harness.say(`${input} --explain`, role)
        expect.soft(card.error?.code, input).not.toBe('not-allowed')
      }
    }
  })

  test('a command whose plan can ask for an admin says so', () => {
    const shown = listPaths(
      (entry) => findRequesterRole(entry) === 'admin' || entry.command.alsoNeeds?.includes('admin-for-some-plans'),
    )
    expect(shown).toEqual(
      expect.arrayContaining(listPaths((entry) => /\brole(?::| =) 'admin'/.test(readSource(entry)))),
    )
  })

  test('a command says that it can need an approval exactly if it can', () => {
    const shown = listPaths(
      (entry) => findEffect(entry) === 'approval' || entry.command.alsoNeeds?.includes('approval-for-some-plans'),
    )
    expect(shown).toEqual(listPaths((entry) => /'destroys'|'(?:access|drill)-approval'/.test(readSource(entry))))
  })

  test('the commands shown for teachers are those that refuse everybody else', () => {
    const shown = listPaths((entry) => findRequesterRole(entry) === 'teacher')
    expect(shown).toEqual(listPaths(({ command }) => command.text.en.errors?.['not-a-teacher']))
  })
})

test.each([
  ['cluster shutdown', 'en', 'asks for confirmation and, by default, for the approval of another person'],
  ['node update', 'es', 'pide confirmación y, por defecto, la aprobación de otra persona'],
  ['node update', 'en', 'admin'],
  ['ct create', 'en', 'operator (admin for some plans)'],
  ['storage add', 'en', 'asks for confirmation; some plans need approval'],
  ['learn reset', 'en', 'affects only your course and its simulated cluster'],
  ['language', 'en', 'changes only your own settings'],
  ['class grades', 'es', 'docente'],
])('help %s says in %s: %s', async (path, language, value) => {
  harness.forgetLanguages()
  const { fields = [] } = await harness.say(`help ${path}`, 'admin', language)
  expect(fields.map((field) => field.value)).toContain(value)
})

test('a viewer who types `node update` is told that it needs an admin', async () => {
  const { error } = await harness.say('node update', 'viewer')
  expect(error?.says).toContain('admin')
})

test.each(['en', 'es'] as const)('the reference in %s names the role that can request `node update`', (language) => {
  expect(reference(catalogue, language, strings[language])).toMatch(/## node update\n\n.* Role?: admin\./)
})
