import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { closestMatches } from '../../src/core/closest-matches.ts'
import { complete } from '../../src/core/complete.ts'
import type { Refused } from '../../src/core/errors.ts'
import { tokenize } from '../../src/core/parse.ts'
import { plain } from '../../src/core/plain.ts'
import { questionIn } from '../../src/core/questions.ts'
import { readLine } from '../../src/core/read-order.ts'
import { Access, holds, roles } from '../../src/core/roles.ts'
import { elsewhere, wordsLike } from '../../src/core/suggest.ts'

const catalogue = await loadCatalogue()
const find = (line: string) => catalogue.find(tokenize(line))

describe('near', () => {
  test.each([
    ['creat', ['create'], ['create']],
    ['crate', ['create', 'clone'], ['create']],
    ['lsit', ['list', 'show'], ['list']],
    ['wbe1', ['web1', 'db1'], ['web1']],
    ['xyz', ['web1', 'db1'], []],
    ['WEB', ['web1'], ['web1']],
  ])('%s', (typed, candidates, expected) => expect(closestMatches(typed, candidates)).toEqual(expected))

  test('finds a word with one slip of the finger in it', () => {
    const word = fc.stringMatching(/^[a-z]{5,12}$/)
    fc.assert(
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
    expect(found && 'entry' in found && found.language).toBe(language)
  })

  test('no word stands for two things', () => {
    const paths = catalogue.entries.flatMap((entry) => [entry.path, ...catalogue.aliasesOf(entry)].map(plain))
    const groups = [...catalogue.groups].flatMap(([name, { aliases = {} }]) => [name, ...Object.values(aliases).flat()])
    const words = [...paths, ...groups.map(plain)]
    expect(words.filter((word, i) => words.indexOf(word) !== i)).toEqual([])
  })

  test.each([
    ['vm creat', ['vm create']],
    ['vmcreate', ['vm create']],
    ['create vm', ['vm create']],
    ['list vms', ['vm list']],
    ['start web1', ['vm start']],
    ['vm info web1', ['vm show']],
    ['vm remove web1', ['vm delete']],
    ['vm crar', ['vm create']],
    ['vm sta', ['vm start']],
    ['strage list', ['storage list']],
    ['stats', ['status']],
    ['vm mover web1', ['vm migrate']],
    ['vm resize web1', ['vm disk resize']],
    ['vm backup web1', ['backup run']],
    ['vm quitar web1', ['vm delete']],
    ['ct reset', []],
    ['backup delete', []],
    ['xyzzy plugh', []],
  ])('%s may mean %j', (line, close) => expect(find(line)).toEqual({ unknown: expect.any(String), near: close }))

  test('nothing is nothing', () => expect(find('  ')).toBeUndefined())

  test('a word that other groups have leads only to commands of the same meaning', () => {
    const lastWord = (path: string) => path.split(' ').at(-1)!
    const verbs = new Set(catalogue.entries.filter(({ group }) => group).map(({ path }) => lastWord(path)))
    for (const line of [...catalogue.groups.keys()].flatMap((group) => [...verbs].map((verb) => `${group} ${verb}`))) {
      const found = find(line)
      if (!found || 'entry' in found) continue
      const others = found.near.filter((path) => !wordsLike(lastWord(line)).includes(lastWord(path)))
      expect(
        others.filter((path) => path !== elsewhere[line]),
        line,
      ).toEqual([])
    }
  })

  test('nothing is suggested that risks more than the closest command', () => {
    expect(find('vm re web1')).toMatchObject({ near: ['vm replicate', 'vm resume'] })
    expect(find('vm sto web1')).toMatchObject({ near: ['vm stop'] })
  })

  test('never throws, and suggests only what exists', () => {
    const paths = catalogue.entries.map(({ path }) => path)
    const known = [...paths, ...catalogue.groups.keys()]
    const word = fc.oneof(fc.constantFrom(...paths.flatMap((path) => path.split(' '))), fc.string({ maxLength: 10 }))
    fc.assert(
      fc.property(fc.array(word, { maxLength: 4 }), (texts) => {
        const found = catalogue.find(texts.map((text) => ({ text, quoted: false, endsQuoted: false })))
        if (found && 'unknown' in found) for (const close of found.near) expect(known).toContain(close)
      }),
    )
  })
})

describe('readLine', () => {
  const line = (text: string) => {
    const { entry, rest, language } = readLine(text, catalogue)
    expect(entry.command.risk).toBe('reads')
    return [[entry.path, ...rest.map((token) => token.text)].join(' '), language]
  }

  test.each([
    ['hola', 'hello', 'es'],
    ['¡Hola, Quorum!', 'hello', 'es'],
    ['Buenos días', 'hello', 'es'],
    ['good morning', 'hello', 'en'],
    ['gracias', 'hello thanks', 'es'],
    ['ayuda', 'help', 'es'],
    ['help me', 'help', 'en'],
    ['what can you do?', 'help', 'en'],
    ['¿Qué puedes hacer?', 'help', 'es'],
    ['/pve ¿qué es un clúster?', 'glossary cluster', 'es'],
    ['what is a virtual machine', 'glossary virtual machine', 'en'],
    ['¿Todo bien?', 'status', 'es'],
    ['why is web1 down?', 'why web1', 'en'],
    ['¿por qué está apagada web1?', 'why web1', 'es'],
    ['por qué no arranca web1', 'why web1', 'es'],
    ['vm', 'help vm', undefined],
    ['nodo', 'help nodo', 'es'],
    ['/vm list', 'vm list', undefined],
  ])('%s is read as %s', (text, expected, language) => expect(line(text)).toEqual([expected, language]))

  test('a command line is never taken for a question, and a question only reads', () => {
    for (const { path, command } of catalogue.entries) {
      const questions = command.examples.flatMap(({ say }) => questionIn(say)?.line ?? [])
      expect([...new Set(questions)], path).toEqual(path === 'help' || path === 'hello' ? [path] : [])
    }
  })

  test.each([
    ['ct reset web1', 'unknown-command-in-group', undefined],
    ['vm strat web1', 'unknown-command-near', 'vm start web1'],
    ['vm lst name:web1 cores:2', 'unknown-command-near', 'vm list'],
    ['xyzzy', 'unknown-command', undefined],
  ])('%s is refused: %s', (text, code, first) => {
    expect(() => line(text)).toThrow(expect.objectContaining({ code, values: expect.objectContaining({}) }))
    try {
      line(text)
    } catch (error) {
      expect((error as Refused).values.first).toBe(first)
    }
  })
})

describe('complete', () => {
  const ask = { language: 'en' as const, proxmox: undefined, most: 20 }

  test('offers only what the asker may run', async () => {
    const all = await complete('/pve vm ', catalogue, { ...ask, may: () => true })
    expect(all.map(({ label }) => label)).toContain('vm delete')
    const few = await complete('/pve vm ', catalogue, { ...ask, may: ({ command }) => holds('viewer', command.role) })
    expect(few.map(({ label }) => label)).toEqual(['vm list', 'vm show', 'vm snapshots'])
  })

  test('a slash alone offers what people do most, and is kept', async () => {
    const values = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: () => true })).map(({ value }) => value)
    expect((await values('/')).slice(0, 3)).toEqual(['/status ', '/vm list ', '/vm create '])
    expect((await values('/pve'))[0]).toBe('/pve status ')
    expect(await values('/vm cr')).toEqual(['/vm create '])
  })

  test('completes to the Spanish names too, once one is begun', async () => {
    const labels = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: () => true })).map(({ label }) => label)
    expect(await labels('esta')).toEqual(['estado'])
    expect(await labels('vm cre')).toEqual(['vm create'])
    expect(await labels('vm crea')).toEqual(['vm create'])
    expect(await labels('vm crear')).toEqual(['vm crear'])
  })

  test('a group can still be typed by its alias', async () => {
    const labels = async (line: string) =>
      (await complete(line, catalogue, { ...ask, may: () => true })).map(({ label }) => label)
    expect(await labels('node wa')).toEqual(['node wake'])
    expect(await labels('host wa')).toEqual(['host wake'])
  })

  test('offers the arguments that are not given yet', async () => {
    const offered = await complete('vm create web1 cores:2 ', catalogue, { ...ask, may: () => true })
    const labels = offered.map(({ label }) => label)
    expect(labels).toContain('memory:')
    expect(labels).not.toContain('cores:')
  })
})

describe('roles', () => {
  test('each holds what the ones below it hold; without one, only what asks for none', () => {
    expect(roles.map((held) => roles.map((needed) => holds(held, needed)))).toEqual([
      [true, false, false],
      [true, true, false],
      [true, true, true],
    ])
    expect([...roles, undefined].map((held) => holds(held, 'anyone'))).toEqual([true, true, true, true])
    expect(roles.map((needed) => holds(undefined, needed))).toEqual([false, false, false])
  })

  test('a grant reaches as far as it says', async () => {
    const access = new Access(
      [
        { role: 'viewer', who: ['web:*'] },
        { role: 'operator', who: ['ana'], clusters: ['lab'], channels: ['web:ops'] },
      ],
      [{ name: 'ana', ids: ['web:ana', 'slack:U1'] }],
      { groupsOf: async (identity) => (identity.startsWith('web:') ? ['web:*'] : []) },
    )
    const role = (identity: string, cluster: string | undefined, channel: string) =>
      access.roleOf(identity, { cluster, channel })
    expect(await role('web:ana', 'lab', 'web:ops')).toBe('operator')
    expect(await role('slack:U1', 'lab', 'web:ops')).toBe('operator')
    expect(await role('web:ana', 'main', 'web:ops')).toBe('viewer')
    expect(await role('web:ana', 'lab', 'web:general')).toBe('viewer')
    expect(await role('slack:U1', 'main', 'web:ops')).toBeUndefined()
    expect(access.whoMay('operator', { cluster: 'lab', channel: 'web:ops' })).toEqual(['ana'])
    expect(access.whoMay('operator', { cluster: 'main', channel: 'web:ops' })).toEqual([])
  })
})
