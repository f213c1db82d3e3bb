import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { closestMatches } from '../../src/core/closest-matches.ts'
import { normalizeWord } from '../../src/core/normalize-word.ts'
import { Access, isRoleAtLeast, roles } from '../../src/core/roles.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { complete } from '../../src/syntax/complete.ts'
import { tokenize } from '../../src/syntax/parse.ts'

const catalogue = await loadCatalogue()
const find = (line: string) => catalogue.findExact(tokenize(line))

describe('near', () => {
  test.each([
    ['creat', ['create'], ['create']],
    ['crate', ['create', 'clone'], ['create']],
    ['lsit', ['list', 'show'], ['list']],
    ['wbe1', ['web1', 'db1'], ['web1']],
    ['xyz', ['web1', 'db1'], []],
    ['WEB', ['web1'], ['web1']],
  ])('%s', (typed, candidates, expected) => expect(closestMatches(typed, candidates)).toEqual(expected))

  test('finds a word with one slip of the finger in it', async () => {
    const word = fc.stringMatching(/^[a-z]{5,12}$/)
    await fc.assert(
      fc.property(word, fc.nat(), fc.constantFrom('drop', 'double', 'swap'), (text, where, slip) => {
        const i = where % (text.length - 1)
        const typed = {
          drop: text.slice(0, i) + text.slice(i + 1),
          double: text.slice(0, i) + text[i] + text.slice(i),
          swap: text.slice(0, i) + text[i + 1] + text[i] + text.slice(i + 2),
        }[slip]
        expect(closestMatches(typed, [text])).toEqual([text])
      }),
    )
  })
})

describe('find', () => {
  test('a command is found by its whole name, in any case', () => {
    for (const { path } of catalogue.entries) {
      expect(find(`${path.toUpperCase()} rest`)).toMatchObject({ entry: { path }, rest: [{ text: 'rest' }] })
    }
  })

  test('a group only borrows commands that exist', () => {
    const borrowed = [...catalogue.groups.values()].flatMap(({ borrows = [] }) => borrows)
    expect(borrowed.filter((path) => catalogue.get(path)?.file !== path)).toEqual([])
  })

  test('ct start runs the file of vm start', () => {
    expect(find('ct start 101')).toMatchObject({ entry: { path: 'ct start', file: 'vm start' } })
  })

  test.each([
    ['estado', 'status', 'es'],
    ['vm crear', 'vm create', 'es'],
    ['VM Detener web1', 'vm stop', 'es'],
    ['máquina ver web1', 'vm show', 'es'],
    ['maquina ver web1', 'vm show', 'es'],
    ['acceso realm agregar campus', 'access realm add', 'es'],
    ['host list', 'node list', undefined],
    ['status', 'status', undefined],
  ])('%s is %s', (line, path, language) => {
    const found = find(line)
    expect(found).toMatchObject({ entry: { path } })
    expect(found?.language).toBe(language)
  })

  test('no word stands for two things', () => {
    const paths = catalogue.entries.flatMap((entry) => [entry.path, ...catalogue.aliasesOf(entry)].map(normalizeWord))
    const groups = [...catalogue.groups].flatMap(([name, { aliases = {} }]) => [name, ...Object.values(aliases).flat()])
    const words = [...paths, ...groups.map(normalizeWord)]
    expect(words.filter((word, i) => words.indexOf(word) !== i)).toEqual([])
  })

  test('nothing is nothing', () => expect(find('  ')).toBeUndefined())
})

describe('readLine', () => {
  test.each([
    ['ayuda', 'help', 'es'],
    ['vm', 'help vm', undefined],
    ['nodo', 'help nodo', 'es'],
    ['/vm list', 'vm list', undefined],
  ])('%s is read as %s', (text, expected, language) => {
    const read = readLine(text, catalogue)
    expect([read.entry.path, ...read.rest.map((token) => token.text)].join(' ')).toBe(expected)
    expect(read.language).toBe(language)
  })

  test.each([
    ['ct reset web1', 'unknown-command-in-group'],
    ['xyzzy', 'unknown-command'],
  ])('%s is refused: %s', (text, code) => {
    expect(() => readLine(text, catalogue)).toThrow(expect.objectContaining({ code }))
  })
})

describe('complete', () => {
  const ask = { language: 'en' as const, sourcesFor: async () => undefined, limit: 20 }

  test('offers only what the asker may run', async () => {
    const all = await complete('/pve vm ', catalogue, { ...ask, may: async () => true })
    expect(all.map(({ label }) => label)).toContain('vm delete')
    const few = await complete('/pve vm ', catalogue, {
      ...ask,
      may: async ({ command }) => isRoleAtLeast('viewer', command.role),
    })
    expect(few.map(({ label }) => label)).toEqual(['vm list', 'vm show', 'vm console', 'vm snapshots'])
  })

  test('a slash alone offers what people do most, and is kept', async () => {
    const values = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: async () => true })).map(({ value }) => value)
    expect((await values('/')).slice(0, 3)).toEqual(['/status ', '/vm list ', '/vm create '])
    expect((await values('/pve'))[0]).toBe('/pve status ')
    expect(await values('/vm cr')).toEqual(['/vm create '])
  })

  test('completes to the Spanish names too, once one is begun', async () => {
    const labels = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: async () => true })).map(({ label }) => label)
    expect(await labels('esta')).toEqual(['estado'])
    expect(await labels('vm cre')).toEqual(['vm create'])
    expect(await labels('vm crea')).toEqual(['vm create'])
    expect(await labels('vm crear')).toEqual(['vm crear'])
  })

  test('a group can still be typed by its alias', async () => {
    const labels = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: async () => true })).map(({ label }) => label)
    expect(await labels('node wa')).toEqual(['node wake'])
    expect(await labels('host wa')).toEqual(['host wake'])
  })

  test('offers the arguments that are not given yet', async () => {
    const offered = await complete('vm create web1 cores:2 ', catalogue, { ...ask, may: async () => true })
    const labels = offered.map(({ label }) => label)
    expect(labels).toContain('memory:')
    expect(labels).not.toContain('cores:')
  })
})

describe('roles', () => {
  test('each holds what the ones below it hold; without one, only what asks for none', () => {
    expect(roles.map((held) => roles.map((needed) => isRoleAtLeast(held, needed)))).toEqual([
      [true, false, false],
      [true, true, false],
      [true, true, true],
    ])
    expect([...roles, undefined].map((held) => isRoleAtLeast(held, 'anyone'))).toEqual([true, true, true, true])
    expect(roles.map((needed) => isRoleAtLeast(undefined, needed))).toEqual([false, false, false])
  })

  test('a grant reaches as far as it says', async () => {
    const access = new Access(
      [
        { role: 'viewer', who: ['web:*'] },
        { role: 'operator', who: ['ana'], clusters: ['lab'], channels: ['web:ops'] },
      ],
      [{ name: 'ana', ids: ['web:ana', 'slack:U1'] }],
      { groupsOf: async (identity) => ({ ids: identity.startsWith('web:') ? ['web:*'] : [], isComplete: true }) },
    )
    const role = (identity: string, cluster: string, channel: string) => access.roleOf(identity, { cluster, channel })
    expect(await role('web:ana', 'lab', 'web:ops')).toBe('operator')
    expect(await role('slack:U1', 'lab', 'web:ops')).toBe('operator')
    expect(await role('web:ana', 'main', 'web:ops')).toBe('viewer')
    expect(await role('web:ana', 'lab', 'web:general')).toBe('viewer')
    expect(await role('slack:U1', 'main', 'web:ops')).toBeUndefined()
    expect(access.whoMay('operator', { cluster: 'lab', channel: 'web:ops' })).toEqual(['ana'])
    expect(access.whoMay('operator', { cluster: 'main', channel: 'web:ops' })).toEqual([])
  })
})
