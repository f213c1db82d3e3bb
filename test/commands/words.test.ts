import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import type { z } from 'zod'
import { stateAfter } from '../../src/cluster/guests/power-actions.ts'
import { describeArg } from '../../src/core/values/args.ts'
import { en } from '../../src/text/en.ts'
import { es } from '../../src/text/es.ts'
import { catalogue } from './fixtures/harness.ts'

const root = fileURLToPath(new URL('../../', import.meta.url))
const read = (path: string) => readFileSync(`${root}${path}.ts`, 'utf8')

const filesBelow = (folder: string) =>
  readdirSync(`${root}${folder}`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `${folder}/${file.replace(/\.ts$/, '')}`)

/** The file, and the factory that it hands its texts to. */
function source(path: string): string {
  const own = read(path)
  const isCommand = path.startsWith('commands/')
  const factories = isCommand
    ? [...own.matchAll(/from '(?:\.\.\/)+(src\/cluster\/(?:guests|ha)\/[\w-]+-command)\.ts'/g)]
    : []
  return [own, ...factories.map(([, factory]) => read(factory!))].join('\n')
}

/** Every text below a value, by its path: `refusals.no-node.says`. */
function texts(value: unknown, path = ''): [string, string][] {
  if (typeof value === 'string') return [[path, value]]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => texts(inner, path === '' ? key : `${path}.${key}`))
}

const places = (text: string) => [...text.matchAll(/\{(\w+)\}/g)].map(([, name]) => name).sort()

interface Piece {
  name: string
  text: { en: object; es: object }
}

const commands = catalogue.entries.filter(({ path, file }) => path === file)
const workers = filesBelow('workers').map((name) => ({ name, worker: catalogue.worker(basename(name))! }))
const pieces: Piece[] = [
  ...commands.map(({ path, command }) => ({ name: `commands/${path.replaceAll(' ', '/')}`, text: command.text })),
  ...workers.map(({ name, worker }) => ({ name, text: worker.text })),
  ...[...catalogue.groups].map(([name, group]) => ({ name: `commands/${name}/group`, text: group.text })),
]

describe.each([...pieces, { name: 'src/text', text: { en, es } }])('$name', ({ text }) => {
  test('says everything in both languages, with the same places to fill', () => {
    const english = texts(text.en)
    const spanish = new Map(texts(text.es))
    expect([...spanish.keys()].sort()).toEqual(english.map(([path]) => path).sort())
    for (const [path, words] of english) {
      expect(words.trim(), path).not.toBe('')
      expect(spanish.get(path)?.trim(), path).not.toBe('')
      expect(places(spanish.get(path)!), path).toEqual(places(words))
    }
  })
})

const nodeGuardFiles = filesBelow('src/cluster/nodes/guard')
const updateFiles = [
  ...filesBelow('src/features/updates'),
  ...filesBelow('src/cluster/hosts/packages'),
  'src/cluster/ceph/loss',
]

const teamFiles = ['src/cluster/access/team', 'src/cluster/access/team-errors']
const powerFiles = ['src/cluster/guests/power-actions', 'src/cluster/guests/power-texts']

/** Other files that use the texts of a command or worker. */
const rooms: Record<string, string[]> = {
  ...Object.fromEntries(Object.keys(stateAfter).map((action) => [`commands/vm/${action}`, powerFiles])),
  'commands/blueprint/export': ['src/features/blueprints/export'],
  'commands/ha/failback': ['src/cluster/ha/failback-plan'],
  'commands/ha/groups': ['commands/ha/group/list'],
  'commands/ct/create': ['src/cluster/guests/create/new-guest'],
  'commands/node/update': [...updateFiles, ...nodeGuardFiles],
  'workers/nodes/node-update': [...updateFiles, 'commands/node/update'],
  'commands/task/log': ['src/proxmox/tasks/task-history'],
  'commands/vm/clone': ['src/cluster/guests/create/clone-refusals'],
  'commands/vm/create': [
    'src/cluster/guests/create/clone-refusals',
    'src/cluster/guests/create/from-template',
    'src/cluster/guests/create/new-guest',
    'src/cluster/guests/create/provision',
    'src/cluster/guests/create/stored-image',
  ],
  'commands/ceph/osd/replace': ['src/cluster/ceph/replace/safety'],
  'workers/ceph/ceph-setup': ['src/cluster/hosts/packages/install-packages'],
  'commands/class/cut': ['src/features/course/classroom/teaching', 'src/features/course/classroom/switch-command'],
  'commands/class/restore': ['src/features/course/classroom/teaching', 'src/features/course/classroom/switch-command'],
  'commands/class/chat': ['src/features/course/classroom/teaching', 'src/features/course/classroom/find-student'],
  'commands/class/grades': ['src/features/course/classroom/teaching', 'src/features/course/classroom/find-student'],
  'commands/class/say': ['src/features/course/classroom/teaching'],
  'commands/class/export': ['src/features/course/classroom/teaching'],
  'commands/class/progress': ['src/features/course/classroom/teaching'],
  'commands/class/remove': ['src/features/course/classroom/teaching', 'src/features/course/classroom/find-student'],
  'commands/class/exam': ['src/features/course/classroom/teaching', 'src/features/course/classroom/find-student'],
  'commands/team/add': [
    'src/cluster/access/granted-in-file',
    'src/cluster/access/find-colleague',
    'src/cluster/access/plan-member',
    ...teamFiles,
  ],
  'commands/team/remove': ['src/cluster/access/find-colleague', 'src/cluster/access/granted-in-file', ...teamFiles],
  'commands/oncall/set': ['src/features/incidents/oncall/coverage'],
  'commands/oncall/swap': ['src/features/incidents/oncall/coverage'],
  'commands/oncall/rotation': [
    'src/features/incidents/oncall/coverage',
    'src/cluster/access/find-colleague',
    'src/features/incidents/oncall/typed-rotation',
  ],
  'commands/page': [
    'src/features/incidents/oncall/pages/page-errors',
    'src/cluster/access/find-colleague',
    'src/features/incidents/oncall/pages/find-recipient',
    'src/features/incidents/oncall/pages/page-clicks',
  ],
  'commands/help': [
    'src/dialog/help/context',
    'src/dialog/help/lists',
    'src/dialog/help/about-command',
    'src/dialog/help/requirements',
  ],
  'workers/cluster/cluster-join-address': [
    'src/cluster/hosts/root-login',
    'workers/cluster/cluster-join',
    'src/cluster/nodes/membership/join-facts',
    'src/cluster/nodes/membership/joined-node',
    'src/cluster/nodes/membership/start-join',
  ],
  'commands/backup/verify': filesBelow('src/features/restore-tests'),
  'workers/backups/backup-verify': filesBelow('src/features/restore-tests'),
  'commands/status': [
    'src/features/health/status-failure',
    'src/features/health/status-lines',
    'src/features/health/status-texts',
  ],
  'commands/vm/screen': filesBelow('src/features/screen'),
  'commands/vm/key': [...filesBelow('src/features/screen'), 'src/syntax/parse'],
  'commands/vm/set': ['src/cluster/guests/settings', 'src/cluster/guests/config/start-order'],
  'commands/ha/add': ['src/cluster/ha/own-failback'],
  'commands/ha/set': ['src/cluster/ha/own-failback'],
  'workers/nodes/node-power': [...nodeGuardFiles, 'src/cluster/ceph/loss'],
  'commands/node/reboot': [...nodeGuardFiles, 'src/cluster/ceph/loss'],
  'commands/cluster/shutdown': [...nodeGuardFiles, ...filesBelow('src/features/power/shutdown')],
  'workers/cluster/cluster-shutdown': [...nodeGuardFiles, ...filesBelow('src/features/power/shutdown')],
  'commands/node/shutdown': [...nodeGuardFiles, 'src/cluster/ceph/loss'],
  'workers/cluster/cluster-join': [
    'src/cluster/nodes/membership/joined-node',
    'src/cluster/nodes/membership/start-join',
  ],
  'workers/guests/vm-clone': ['src/cluster/guests/create/clone-guest'],
  'workers/cluster/cluster-start': filesBelow('src/features/power/start'),
  'workers/nodes/node-wake': ['src/cluster/nodes/power-device'],
  'workers/drills/drill': [...nodeGuardFiles, ...filesBelow('src/features/drills'), 'src/cluster/ceph/loss'],
}

describe.each(pieces.filter(({ name }) => !name.endsWith('/group')))('$name', ({ name, text }) => {
  const code = [name, ...(rooms[name] ?? [])].map(source).join('\n')
  const own = text.en as { errors?: object; strings?: object }

  test('has words for every refusal that it throws', () => {
    const thrown = [...code.matchAll(/(?:new User|\b[a-z]\w*)Error\(\s*'([\w-]+)'/g)].map(([, refusal]) => refusal!)
    for (const refusal of thrown) expect(Object.keys({ ...en.errors, ...own.errors })).toContain(refusal)
  })

  test('throws every refusal and says every word that it has', () => {
    // Thrown by what follows: new UserError(`migrate-${why}`).
    const prefix = /Error\(`([\w-]+)\$\{/.exec(code)?.[1]
    for (const refusal of Object.keys(own.errors ?? {}).filter((one) => !prefix || !one.startsWith(prefix)))
      expect(code).toMatch(new RegExp(`(?:Error(?:\\.unchecked)?\\(\\s*|textCode = .*)'${refusal}'`))
    // Said by what follows: translate(`how-${restore}`).
    const begun = [...code.matchAll(/translate\(`([\w-]+)\$\{/g)].map(([, start]) => start!)
    const words = Object.keys(own.strings ?? {}).filter((word) => !begun.some((start) => word.startsWith(start)))
    for (const word of words) {
      const uses = [...code.matchAll(new RegExp(`\\b${word}\\b`, 'g'))].length
      expect(uses, `${word} is defined and never said`).toBeGreaterThan(2)
    }
  })
})

describe.each(commands)('$path', ({ path, command }) => {
  const shape = Object.entries(command.args.shape)

  test('fits what Discord takes', () => {
    for (const word of path.split(' ')) expect(word).toMatch(/^[a-z][a-z0-9-]{0,31}$/)
    for (const [name] of shape) expect(name).toMatch(/^[a-z][a-z0-9-]{0,31}$/)
    expect(shape.length).toBeLessThanOrEqual(25)
    for (const language of ['en', 'es'] as const) {
      const { summary, args } = command.text[language]
      for (const described of [summary, ...Object.values(args)]) {
        expect(described.length, described).toBeLessThanOrEqual(100)
      }
    }
  })

  test('describes every argument, and takes at most three without their names', () => {
    expect(Object.keys(command.text.en.args).sort()).toEqual(shape.map(([name]) => name).sort())
    for (const [, schema] of shape) expect(() => describeArg(schema as z.ZodType)).not.toThrow()
    const positionals = command.positionals ?? []
    expect(positionals.length).toBeLessThanOrEqual(3)
    for (const name of positionals) expect(Object.keys(command.args.shape)).toContain(name)
  })

  test('stands in groups that exist', () => {
    const groups = [path, ...(command.also ?? []).map((group) => `${group} x`)].flatMap((one) =>
      one.includes(' ') ? one.split(' ')[0]! : [],
    )
    for (const group of groups) expect([...catalogue.groups.keys()]).toContain(group)
  })

  test('needs a role for what is more than reading, and a cluster for what can endanger one', () => {
    // Teachers hold no role of the installation, and reach only simulated clusters.
    if (command.text.en.errors?.['not-a-teacher']) return expect(command.cluster).toBe(false)
    expect(command.cluster === false && ['endangers', 'destroys'].includes(command.risk)).toBe(false)
    if (command.risk !== 'reads') expect(command.role).not.toBe('anyone')
  })
})

test('Spanish is that of Latin America: tú, clúster, nodo, máquina', () => {
  const all = [...pieces.flatMap(({ text }) => texts(text.es)), ...texts(es)].map(([, text]) => text)
  const foreign = /\b(?:vosotros|ordenador|usted|vos|clusters?|hacé|escribí|habéis|podéis)\b/i
  // What stands in braces, before a colon, in backticks or quotes is typed or clicked and not said; so are our
  // commands.
  const typed =
    /\{\w+\}|→ Cluster\b|Cluster Name|pve-cluster|^help cluster$|\bcluster (?:create|expect|join|info|remove|shutdown|start)\b|\w+:|`[^`]*`|«[^»]*»/g
  expect(all.filter((text) => foreign.test(text.replace(typed, '')))).toEqual([])
})
