import { posix } from 'node:path'
import type { Import, Module } from './modules.ts'

/**
 * One row: what the files of a folder may import, types included. `src/core/` stands for all below it, `HERE/` for the
 * folder itself, `node:` for Node's modules, `*` for every package that has no home elsewhere.
 */
interface Layer {
  readonly name: string
  /** The first row that fits a file is the file's; the match itself is `HERE/`. */
  readonly files: RegExp
  readonly may: readonly string[]
}

/** The layers of src/, from the top to the bottom. A layer imports only the layers below it. */
const layerOrder = [
  'app',
  'chat',
  'text',
  'features',
  'dialog',
  'cluster',
  'engine',
  'orders',
  'proxmox',
  'config',
  'syntax',
  'core',
]

/** The files of a layer that are in none of its folders count as one topic. */
const looseFiles = '*.ts'

/** The same order holds between the topics of each layer, so no folders import each other in a circle. */
const topicOrder: Readonly<Record<string, readonly string[]>> = {
  app: [
    'cli',
    'lab',
    'check',
    'wizard',
    'bot',
    'slack-home',
    'classroom',
    'worker',
    'store-alarm',
    'wiring',
    'features',
    looseFiles,
  ],
  chat: ['discord', 'slack', 'web', 'http', looseFiles],
  text: [looseFiles],
  features: [
    'charts',
    'course',
    'doctor',
    'usage',
    'blueprints',
    'health',
    'updates',
    'power',
    'restore-tests',
    'drills',
    'schedules',
    'power-devices',
    'recap',
    'incidents',
    'watch',
    'screen',
    'png',
  ],
  dialog: [looseFiles, 'blocks', 'conversation', 'help', 'resolver', 'buttons'],
  cluster: ['backups', 'nodes', 'ha', 'ceph', 'guests', 'hosts', 'storage', 'access'],
  engine: ['audit', 'jobs', 'messaging', 'loops', 'store'],
  orders: ['flow', 'waiting', looseFiles],
  proxmox: ['tasks', looseFiles, 'calls', 'http', 'replies', 'errors'],
  config: [looseFiles],
  syntax: ['labels', looseFiles],
  core: ['work', 'cards', 'guests', 'evidence', 'values', looseFiles],
  simulator: [
    looseFiles,
    'ups',
    'odd',
    'faults',
    'daemons',
    'endpoints',
    'terminal',
    'ceph',
    'ha',
    'requests',
    'system',
    'logs',
    'model',
    'schema',
    'base',
  ],
}

/** A longer list of files is hard to search by eye, so it is split by topic. */
export const maxFilesPerFolder = 39

/** `src/config` has no slash, so that it covers both src/config.ts and the folder. */
const prefixOfLayer = (layer: string): string => (layer === 'config' ? 'src/config' : `src/${layer}/`)

const layersBelow = (layer: string): string[] => layerOrder.slice(layerOrder.indexOf(layer) + 1).map(prefixOfLayer)

const libraries = ['node:', '*']

const sharedByChats = ['cards', 'marks', 'answer-cache', 'time-limit', 'texts'].map((name) => `src/chat/${name}.ts`)

/** The command language. These layers reach Proxmox and Redis only through the ports that they are given. */
const languageLayers = ['src/dialog/', 'src/orders/', 'src/syntax/', 'src/core/']

/** A chat only carries lines and cards, so it skips the layers that know a cluster. */
const belowChats = ['src/text/', 'src/config/', ...languageLayers, ...libraries]

/** Commands and workers reach Redis and the configuration only through the services that they are given. */
const belowWorkers = ['src/features/', 'src/cluster/', 'src/proxmox/', ...languageLayers, 'zod']

export const layers: readonly Layer[] = [
  { name: 'tests', files: /^test\//, may: ['HERE/', 'src/', 'commands/', 'workers/', ...libraries] },
  {
    name: 'commands',
    files: /^commands\//,
    may: ['HERE/', 'workers/', 'src/engine/audit/entry-text.ts', ...belowWorkers],
  },
  { name: 'workers', files: /^workers\//, may: ['HERE/', ...belowWorkers] },

  { name: 'app', files: /^src\/(?:app\/|(?:cli|version)\.ts$)/, may: ['src/', ...libraries] },
  { name: 'http', files: /^src\/chat\/http\//, may: ['HERE/', ...belowChats] },
  { name: 'a chat', files: /^src\/chat\/[^/]+\//, may: ['HERE/', 'src/chat/http/', ...sharedByChats, ...belowChats] },
  { name: 'what chats share', files: /^src\/chat\//, may: [...sharedByChats, ...belowChats] },
  { name: 'text', files: /^src\/text\//, may: ['HERE/', 'src/features/', 'src/cluster/', ...languageLayers] },
  { name: 'features', files: /^src\/features\//, may: ['HERE/', ...layersBelow('features'), ...libraries] },
  { name: 'dialog', files: /^src\/dialog\//, may: [...languageLayers, 'zod', 'minisearch'] },
  { name: 'cluster', files: /^src\/cluster\//, may: ['HERE/', ...layersBelow('cluster'), ...libraries] },
  { name: 'engine', files: /^src\/engine\//, may: ['HERE/', ...layersBelow('engine'), ...libraries] },
  { name: 'orders', files: /^src\/orders\//, may: ['HERE/', 'src/syntax/', 'src/core/', 'zod'] },
  { name: 'proxmox', files: /^src\/proxmox\//, may: ['HERE/', ...layersBelow('proxmox'), ...libraries] },
  {
    name: 'config',
    files: /^src\/config(?=\.ts$|\/)/,
    may: ['HERE', ...layersBelow('config'), 'node:', 'zod', 'yaml'],
  },
  { name: 'syntax', files: /^src\/syntax\//, may: ['HERE/', 'src/core/', 'zod'] },
  { name: 'core', files: /^src\/core\//, may: ['HERE/', 'zod'] },

  // The simulator shares no code with the product, so that it cannot share a mistake either.
  {
    name: 'simulator',
    files: /^src\/simulator\//,
    may: ['HERE/', 'node:', 'hono', '@hono/node-server', 'selfsigned', 'ws', 'zod'],
  },
]

/** Packages that live in one place, tests apart. */
export const homes: Readonly<Record<string, readonly string[]>> = {
  '@slack/': ['src/chat/slack/'],
  'discord.js': ['src/chat/discord/'],
  bullmq: ['src/engine/'],
  ioredis: ['src/engine/store/'],
  'proxmox-api': ['src/proxmox/'],
  undici: ['src/proxmox/', 'src/cluster/nodes/redfish', 'src/chat/slack/', 'src/chat/discord/'],
}

export interface Rule {
  readonly says: string
  /** One line for each breach; a line begins with the file. */
  faults(modules: readonly Module[]): string[]
}

/** `.catch(() => {})` gives no value, so no claim can rest on it. */
const droppedError =
  /\.catch\(\s*(?:unknown|\(\w*\)(?:: [^=]+)? =>\s*(?:undefined|null|true|false|\d+|\[\]|\(\{\}\)|'[^']*'(?: as const)?)),?\s*\)/
const nodeStatusComparison = /\bstatus [!=]== '(?:online|offline)'/
/** A time in a private field or a deadline stays in its process, so it needs no time of day. */
const wallClockWait = /(?:#\w+|\bdeadline\w*) (?:\?\?)?= Date\.now\(\)|Date\.now\(\) \*/

/** Options of a call or a signal with their own milliseconds. The waits of `pollUntil` also have an interval. */
const privateLimit =
  /\bproxmox\.\w+\([^()]*(?:\btimeoutMs\b|AbortSignal\.timeout)|\{ signal, timeoutMs[: ]|[oO]ptions = \{ timeoutMs\b|signal = AbortSignal\.timeout\(.*\n.*\bproxmox\b|(?<!\.)tryWithin\(.*\bproxmox\b/

/** Any string fits such an annotation, so it would let a Spanish text with other placeholders through. */
const annotatedTexts = /\bconst \w+: (?:Translation|Bilingual)<.*> = \{/

/** These read no cluster, or are the judges themselves. */
const needsNoEvidence = /^(?:test\/|src\/(?:simulator\/|chat\/web\/page\/|core\/evidence\/|core\/observed\.ts$))/

const findInProduct =
  (pattern: RegExp) =>
  (modules: readonly Module[]): string[] =>
    modules.filter(({ path, source }) => !needsNoEvidence.test(path) && pattern.test(source)).map(path)

export const rules: readonly Rule[] = [
  { says: 'a folder imports only what its layer allows', faults: (modules) => modules.flatMap(forbiddenImports) },
  { says: 'a topic imports only the topics below it', faults: (modules) => modules.flatMap(importsOfHigherTopics) },
  {
    says: 'the bot and the workers know features only from their list',
    faults: (modules) => modules.flatMap(importsOfFeatures),
  },
  { says: 'a folder holds fewer than 40 files', faults: crowdedFolders },
  { says: 'a package that has a home is imported there alone', faults: (modules) => modules.flatMap(strayPackages) },
  { says: 'only src/config.ts reads the environment', faults: (modules) => modules.filter(readsEnvironment).map(path) },
  {
    says: 'no folder is named utils',
    faults: (modules) => modules.map(path).filter((file) => /(^|\/)utils?\//.test(file)),
  },
  { says: 'a relative import ends in .ts', faults: (modules) => modules.flatMap(wrongEndings) },
  {
    says: 'every command and every worker is a default export',
    faults: (modules) => modules.filter(isNamelessPiece).map(path),
  },
  { says: 'a failure becomes a value only through observe or bestEffort', faults: findInProduct(droppedError) },
  { says: 'only judgeLiveness compares the status of a node', faults: findInProduct(nodeStatusComparison) },
  { says: 'a wait inside a process is measured with steadyNow', faults: findInProduct(wallClockWait) },
  { says: 'a limit for Proxmox is a named kind of wait', faults: findInProduct(privateLimit) },
  { says: 'a table of texts is checked by defineTexts or defineTranslation', faults: findInProduct(annotatedTexts) },
  { says: 'two files export no common name', faults: sharedNames },
  { says: 'our files import each other in no circle', faults: circles },
]

const path = (module: Module): string => module.path

function forbiddenImports(module: Module): string[] {
  const layer = layers.find(({ files }) => files.test(module.path))
  if (!layer) return [`${module.path} is in no layer`]
  const here = (layer.files.exec(module.path)?.[0] ?? '').replace(/\/$/, '')
  return module.imports
    .filter((found) => !layer.may.some((pattern) => covers(pattern.replace('HERE', here), found)))
    .map(({ to }) => `${module.path} imports ${to}; ${layer.name} may import ${layer.may.join(' ')}`)
}

/** Gives `cluster` and `ha` for src/cluster/ha/groups.ts, and nothing for a file outside the folders of src/. */
function locate(file: string): { layer: string; topic: string } | undefined {
  const [, layer, topic = looseFiles] = /^src\/([^/]+)\/(?:([^/]+)\/)?/.exec(file) ?? []
  return layer === undefined ? undefined : { layer, topic }
}

function importsOfHigherTopics({ path, imports }: Module): string[] {
  const here = locate(path)
  if (!here) return []

  const order = topicOrder[here.layer] ?? []
  if (!order.includes(here.topic)) return [`${path}: ${here.layer}/${here.topic} has no place in topicOrder`]

  const topicsAbove = order.slice(0, order.indexOf(here.topic))
  return imports.flatMap(({ to }) => {
    const there = locate(to)
    const isAbove = there?.layer === here.layer && topicsAbove.includes(there.topic)
    return isAbove ? [`${path} imports ${to}, but ${there.topic} is above ${here.topic}`] : []
  })
}

/** What the bot and the workers run whichever features exist: their own folders, the wiring, and the loose files of src/app. */
const genericAppFile = /^src\/app\/(?:bot\/|worker\/|wiring\/(?!feature-list\.ts$)|[^/]+$)/
const featureFile = /^src\/(?:features\/|app\/features\/(?!types\.ts$))/

function importsOfFeatures({ path, imports }: Module): string[] {
  if (!genericAppFile.test(path)) return []
  return imports
    .filter(({ to }) => featureFile.test(to))
    .map(({ to }) => `${path} imports ${to}; use a hook of Feature in src/app/features/types.ts`)
}

function crowdedFolders(modules: readonly Module[]): string[] {
  const filesByFolder = new Map<string, string[]>()
  for (const { path } of modules) {
    const folder = posix.dirname(path)
    filesByFolder.set(folder, [...(filesByFolder.get(folder) ?? []), path])
  }

  return [...filesByFolder.values()]
    .filter((files) => files.length > maxFilesPerFolder)
    .map((files) => `${files[0]} is one of ${files.length} files in its folder`)
}

function covers(pattern: string, { to, kind }: Import): boolean {
  if (pattern === '*') return kind === 'package'
  if (pattern === 'node:') return kind === 'node'
  return to === pattern || (kind === 'own' && to.startsWith(pattern))
}

function strayPackages(module: Module): string[] {
  if (module.path.startsWith('test/')) return []
  return module.imports.flatMap(({ to, kind }) => {
    const home = Object.entries(homes).find(([name]) => to === name || (name.endsWith('/') && to.startsWith(name)))
    if (kind !== 'package' || !home || home[1].some((folder) => module.path.startsWith(folder))) return []
    return [`${module.path} imports ${to}, which lives in ${home[1].join(' and ')}`]
  })
}

const readsEnvironment = (module: Module): boolean =>
  module.readsEnvironment && module.path !== 'src/config.ts' && !module.path.startsWith('test/')

/** The scripts of npm share this file, and run before anything is compiled. */
const plainJavaScript = 'src/engine/store/redis-server.mjs'

const wrongEndings = (module: Module): string[] =>
  module.imports
    .filter(({ kind, to }) => kind === 'own' && !to.endsWith('.ts') && to !== plainJavaScript)
    .map(({ specifier }) => `${module.path} imports ${specifier}`)

const isNamelessPiece = (module: Module): boolean =>
  /^(commands|workers)\//.test(module.path) && !module.path.endsWith('/group.ts') && !module.exportsDefault

/** A re-export declares nothing, so it does not match. */
const exportedName = /(?<=^export (?:async |abstract )?(?:function\*?|const|class|interface|type) )\w+/gm

/** The simulator and the browser's page are separate programs, with their own names. */
const hasOwnNames = /^(?:test|src\/simulator|src\/chat\/web\/page)\//

/** Names that have the same role in every file that exports them. */
const twins = new Set([
  'configure', // Each command of the CLI.
  'texts', // A folder's own texts.
  'strings',
  'Services', // core/command.ts passes on the interface that modules augment.
  'loadKey', // src/config.ts wraps these three to supply the environment.
  'locateKey',
  'readEnvironment',
  'Resources', // core cannot import Proxmox's types, so it derives these two from its port.
  'Guest',
])

/** Slack and Discord name their matching parts alike. */
const isChatPair = (files: readonly string[]): boolean =>
  files.length === 2 && ['slack', 'discord'].every((chat) => files.some((file) => file.startsWith(`src/chat/${chat}/`)))

function sharedNames(modules: readonly Module[]): string[] {
  const filesByName = new Map<string, string[]>()
  for (const { path, source } of modules) {
    if (hasOwnNames.test(path)) continue
    for (const name of new Set(source.match(exportedName)))
      filesByName.set(name, [...(filesByName.get(name) ?? []), path])
  }

  return [...filesByName]
    .filter(([name, files]) => files.length > 1 && !twins.has(name) && !isChatPair(files))
    .map(([name, files]) => `${files.join(' and ')} export ${name}; merge them or rename one`)
}

/** Circles of imports that run while loading; types are erased and `import()` comes later. */
function circles(modules: readonly Module[]): string[] {
  const byPath = new Map(modules.map((module) => [module.path, module]))
  const done = new Set<string>()
  const found: string[] = []
  const visit = (at: string, trail: readonly string[]): void => {
    const start = trail.indexOf(at)
    if (start >= 0) found.push([...trail.slice(start), at].join(' → '))
    if (start >= 0 || done.has(at)) return
    const eager = byPath.get(at)?.imports.filter(({ kind, typeOnly, lazy }) => kind === 'own' && !typeOnly && !lazy)
    for (const { to } of eager ?? []) visit(to, [...trail, at])
    done.add(at)
  }
  for (const { path } of modules) visit(path, [])
  return found
}
