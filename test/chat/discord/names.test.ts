import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { buildSlashDefinitions } from '../../../src/chat/discord/definitions.ts'
import { getShortPicker, hasAtOption, slashCommands } from '../../../src/chat/discord/layout.ts'
import { formatLine } from '../../../src/chat/discord/line.ts'
import { SlashSyntax } from '../../../src/chat/discord/syntax.ts'
import type { Config } from '../../../src/config.ts'
import type { Command } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import { takesAt } from '../../../src/syntax/at-argument.ts'
import { Catalogue } from '../../../src/syntax/catalogue.ts'
import { commandProblems } from '../../stand-ins/discord/command-rules.ts'
import { findCommand } from '../../stand-ins/discord/payloads.ts'
import { fields, list } from '../../stand-ins/slack/fields.ts'
import { catalogue } from './fixture.ts'

const released: Record<string, string> = JSON.parse(
  readFileSync(new URL('released-commands.json', import.meta.url), 'utf8'),
)
const clusters = Array.from({ length: 200 }, (_, i) => `a-long-cluster-name-${i}`)
const register = (commands: Catalogue) => buildSlashDefinitions(commands, clusters).map(fields)
const registered = register(catalogue)
const optionsOf = (path: string, commands = registered) => list(findCommand(commands, path).leaf.options).map(fields)
const namesOf = (path: string, commands = registered) => optionsOf(path, commands).map(({ name }) => name)

const withCommand = (path: string, added: Command) =>
  new Catalogue({
    commands: new Map([...catalogue.entries.map(({ file, command }) => [file, command] as const), [path, added]]),
    groups: catalogue.groups,
    workers: new Map(),
  })

const suggested = (hint: string, syntax = new SlashSyntax(catalogue)) =>
  syntax.rewrite({ title: '', state: 'refused', error: { code: '', says: '', hint } }).error!.hint

test('with 200 clusters Discord takes the commands, and the largest keeps whole sentences', () => {
  expect(commandProblems(registered)).toEqual([])
  const { summary, args } = catalogue.commandAt('vm create').text.en
  expect(findCommand(registered, 'vm create').leaf.description).toBe(summary)
  expect(optionsOf('vm create').find(({ name }) => name === 'memory')!.description).toBe(args.memory)
})

test('every released command and option keeps its name, also when a group outgrows its command', () => {
  const grown = withCommand('vm aaa', catalogue.commandAt('vm start'))
  for (const commands of [registered, register(grown)]) {
    for (const [path, names] of Object.entries(released))
      expect(namesOf(path, commands), path).toEqual(expect.arrayContaining(names.split(' ').filter(Boolean)))
  }
  expect(suggested('vm aaa web1', new SlashSyntax(grown))).toBe('/vm-aaa guest:web1')
})

test('a command for which /vm has no room is named after both words', () => {
  const descriptionOf = (path: string) => findCommand(registered, path).leaf.description
  expect(descriptionOf('vm-replicate')).toBe(catalogue.commandAt('vm replicate').text.en.summary)
  expect(suggested('vm replicate web1')).toBe('/vm-replicate guest:web1')
})

const pickerFor = (commands: string, classroom?: object) =>
  getShortPicker({ chat: { discord: { commands } }, classroom } as Config)

test('the short picker has the daily commands, and those of a course that is on', () => {
  const daily = pickerFor('daily')!
  const listPaths = (picker: readonly string[]) =>
    slashCommands(catalogue, picker).flatMap(({ entries }) => entries.map(({ path }) => path))
  expect(listPaths(daily).sort()).toEqual([...daily].sort())
  expect(daily.length).toBeLessThan(40)
  expect(commandProblems(buildSlashDefinitions(catalogue, clusters, daily).map(fields))).toEqual([])
  expect(listPaths(pickerFor('daily', {})!)).toContain('learn start')
  expect(pickerFor('all')).toBeUndefined()
})

test.each([
  ['vm start web1', '/vm start guest:web1'],
  ['node drain pve2', '/pve line:node drain pve2'],
  ['/pve vm delete web1', '/pve line:vm delete web1'],
  [
    'See `/pve node drain pve2`. If it is down: node wake pve2',
    'See `/pve line:node drain pve2`. If it is down: /pve line:node wake pve2',
  ],
  ['vm clone [guest]', '/pve line:vm clone [guest]'],
])('with the short picker the suggestion %j reads %j', (hint, shown) =>
  expect(suggested(hint, new SlashSyntax(catalogue, pickerFor('daily')))).toBe(shown),
)

test('arguments beyond 25 options share one, and cluster and explain stay', () => {
  const shape = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`a${i}`, arg.text().optional()]))
  const wide = withCommand('wide', { ...catalogue.commandAt('storage remove'), positionals: [], args: z.object(shape) })
  expect(namesOf('wide', register(wide)).slice(21)).toEqual(['a21', 'more', 'cluster', 'explain'])
  expect(suggested('wide a1:x a29:"y z"', new SlashSyntax(wide))).toBe('/wide a1:x more:a29:"y z"')
  expect(formatLine('wide', { a1: 'x', more: 'a29:"y z"' })).toBe('/wide a1:x a29:"y z"')
})

test.each([
  ['vm iniciar web1 --explain', '/vm start guest:web1 explain:True'],
  ['vm shutdown 100 --force cluster:main', '/vm shutdown guest:100 force:True cluster:main'],
  ['See `/pve help vm create`, or add `--explain`.', 'See `/help command:vm create`, or add `explain:True`.'],
  ['Run `quorum secret set s-1` on the `node`', 'Run `quorum secret set s-1` on the `node`'],
  ['See: node list. If it is down: node wake pve2', 'See: /node list. If it is down: /node wake node:pve2'],
  ['Reason: cluster join failed', 'Reason: cluster join failed'],
  ['pvecm status', 'pvecm status'],
])('the suggestion %j reads %j', (hint, shown) => expect(suggested(hint)).toBe(shown))

test('every example is shown with a registered command and its options', () => {
  const syntax = new SlashSyntax(catalogue)
  for (const { input } of catalogue.entries.flatMap(({ command }) =>
    command.examples.filter(({ refuses }) => !refuses),
  )) {
    const [path = '', ...options] = suggested(`/pve ${input}`, syntax)
      .slice(1)
      .split(/ (?!pve\d|web:)(?=[a-z][\w-]*:)/)
    expect(namesOf(path), input).toEqual(expect.arrayContaining(options.map((option) => option.split(':')[0])))
  }
})

test.each([[['main']], [['main', 'second']]])(
  'at is the last option and moves no other, with the clusters %j',
  (names) => {
    const commands = buildSlashDefinitions(catalogue, names).map(fields)
    expect(commandProblems(commands)).toEqual([])
    expect(namesOf('vm reboot', commands).slice(-2)).toEqual(['explain', 'at'])
    expect(namesOf('vm create', commands).slice(-2)).toEqual(['explain', 'at'])
    expect(namesOf('backup schedule', commands).filter((name) => name === 'at')).toHaveLength(1)
    for (const path of ['vm list', 'cluster expect', 'snooze']) expect(namesOf(path, commands)).not.toContain('at')

    const withoutRoom = catalogue.entries.filter((entry) => takesAt(entry.command) && !hasAtOption(entry))
    expect(withoutRoom.map(({ path }) => path)).toEqual(['storage add'])
  },
)

test('a line with a time is suggested with the option at, or for /pve where that has no room', () => {
  expect(suggested('vm reboot web1 hora:sáb 22:00')).toBe('/vm reboot guest:web1 at:sáb 22:00')
  expect(suggested('storage add nas type:nfs at:02:00')).toBe('/pve line:storage add nas type:nfs at:02:00')
})
