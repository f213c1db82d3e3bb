/** Tests how the migration to format 5 renames `limit:` to `parallel:` in stored commands. */
import { expect, test } from 'vitest'
import { renameLimitInLine, renameLimitInValues } from '../../../src/engine/store/format-4/command-lines.ts'
import { assignArguments, tokenize } from '../../../src/syntax/parse.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'

test.each([
  ['vm stop tag:lab limit:1', 'vm stop tag:lab parallel:1'],
  ['ct start LIMIT=2 tag:lab', 'ct start parallel=2 tag:lab'],
  ['vm reboot tag:lab limit: 2', 'vm reboot tag:lab parallel: 2'],
  ['vm reboot tag:lab limit = 2', 'vm reboot tag:lab parallel = 2'],
  ['backup run tag:lab --limit 2', 'backup run tag:lab --parallel 2'],
  ['backup run tag:lab —limit=2', 'backup run tag:lab —parallel=2'],
  ['Máquina detener etiqueta:lab límite:1', 'Máquina detener etiqueta:lab paralelo:1'],
  ['respaldo crear etiqueta:lab limite:"3"', 'respaldo crear etiqueta:lab paralelo:"3"'],
  ['/pve `vm stop tag:lab limit:1`', '/pve `vm stop tag:lab parallel:1`'],
  ['/vm stop tag:lab limit:1', '/vm stop tag:lab parallel:1'],
  [
    'vm snapshot tag:lab description:"$& limit:9" limit:1 name:a',
    'vm snapshot tag:lab description:"$& limit:9" parallel:1 name:a',
  ],
  ['vm stop limit:1 tag:lab parallel:3', 'vm stop tag:lab parallel:3'],
  ['vm stop paralelo:3 limit : 1 tag:lab', 'vm stop paralelo:3 tag:lab'],
  ['vm stop --parallel 3 --limit 1 tag:lab', 'vm stop --parallel 3 tag:lab'],
])('%s becomes %s', (stored, converted) => {
  expect(renameLimitInLine(stored)).toBe(converted)
  expect(renameLimitInLine(converted)).toBe(converted)
})

test.each([
  'task list limit:1',
  'tarea list límite:1',
  'incident note vm stop limit:1',
  'vm stop limit',
  'vm stop tag:limit',
  'vm snapshot web1 "limit:1"',
  'vm snapshot web1 a description:«raise the limit:1»',
  'vm stop tag:lab limit:1 "open',
  '',
])('"%s" stays as it is', (stored) => {
  expect(renameLimitInLine(stored)).toBe(stored)
})

test('under every name of a command that takes parallel, the rewritten line keeps its number', () => {
  const entries = catalogue.entries.filter(
    ({ command }) => 'vmids' in command.args.shape && 'parallel' in command.args.shape,
  )
  expect(new Set(entries.map(({ file }) => file)).size).toBe(8)

  for (const name of entries.flatMap((entry) => catalogue.namesOf(entry))) {
    const { entry, rest } = catalogue.findExact(tokenize(renameLimitInLine(`${name} tag:lab limit:2`)))!
    expect(assignArguments(rest, entry.command).values, name).toEqual({ tag: 'lab', parallel: '2' })
  }
})

test('parsed arguments are renamed by the same rules', () => {
  expect(renameLimitInValues('ct stop', { tag: 'lab', limit: '1' })).toEqual({ tag: 'lab', parallel: '1' })
  expect(renameLimitInValues('vm stop', { limit: '1', parallel: '3' })).toEqual({ parallel: '3' })

  const ofTaskList = { limit: '1' }
  expect(renameLimitInValues('task list', ofTaskList)).toBe(ofTaskList)
})
