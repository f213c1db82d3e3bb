/**
 * The project's architecture rules, which `architecture.long.test.ts` checks against the source files.
 *
 * Most rules restrict imports. `src/` is divided into layers (such as `src/cluster`), and each layer into topics (such
 * as `src/cluster/ha`). Both are ordered, and a file may only import downwards. Other rules ban error-prone code
 * patterns. Start with `rules`, which lists them all.
 */
import { posix } from 'node:path'
import type { Import, Module } from './modules.ts'

/**
 * Defines what a group of files may import, including type-only imports.
 *
 * In `may`, a path such as `src/core/` covers everything below it, `HERE/` is the layer's own folder, `node:` covers
 * Node's built-in modules, and `*` covers all packages (which `homes` restricts further).
 */
interface Layer {
  readonly name: string
  /** A file belongs to the first layer that matches its path. The matched text is what `HERE/` stands for. */
  readonly files: RegExp
  readonly may: readonly string[]
}

/** The layers of `src/`, from top to bottom. A layer may only import the layers below it. */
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

/** The pseudo-topic for the files that are directly in a layer's folder. */
const looseFiles = '*.ts'

/** The topics of each layer, from top to bottom. Importing only downwards prevents cycles between folders. */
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
    'removal',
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
    'harm',
    'system',
    'logs',
    'model',
    'schema',
    'base',
  ],
}

/**
 * Longer file lists are hard to scan, so a folder must be split by topic once it exceeds this. A command or worker and
 * its `.text.ts` count as one.
 */
export const maxFilesPerFolder = 39

/** Returns a layer's path prefix. `src/config` has no trailing slash, so that it also covers `src/config.ts`. */
const prefixOfLayer = (layer: string): string => (layer === 'config' ? 'src/config' : `src/${layer}/`)

const layersBelow = (layer: string): string[] => layerOrder.slice(layerOrder.indexOf(layer) + 1).map(prefixOfLayer)

const libraries = ['node:', '*']

const sharedByChats = ['cards', 'marks', 'ranked-fields', 'answer-cache', 'time-limit', 'texts'].map(
  (name) => `src/chat/${name}.ts`,
)

/** The layers that handle the command language. They only reach Proxmox and Redis through injected interfaces. */
const languageLayers = ['src/dialog/', 'src/orders/', 'src/syntax/', 'src/core/']

/** What chat adapters may import. They only carry messages, so they can't use the layers that know about clusters. */
const belowChats = ['src/text/', 'src/config/', ...languageLayers, ...libraries]

/** What commands and workers may import. They only reach Redis and the configuration through injected services. */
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
  { name: 'core', files: /^src\/core\//, may: ['HERE/', 'zod', 'damerau-levenshtein'] },

  // The simulator shares no code with the product, so that they can't share a bug either.
  {
    name: 'simulator',
    files: /^src\/simulator\//,
    may: ['HERE/', 'node:', '@fastify/busboy', 'hono', '@hono/node-server', 'selfsigned', 'ws', 'zod'],
  },
]

/**
 * Packages that may only be imported under the listed paths (or by tests). A key ending in `/` covers a whole scope.
 */
export const homes: Readonly<Record<string, readonly string[]>> = {
  '@slack/': ['src/chat/slack/'],
  'discord.js': ['src/chat/discord/'],
  bullmq: ['src/engine/'],
  ioredis: ['src/engine/store/'],
  'proxmox-api': ['src/proxmox/'],
  undici: ['src/proxmox/', 'src/cluster/nodes/redfish', 'src/chat/slack/', 'src/chat/discord/'],
}

export interface Rule {
  /** The rule in words. */
  readonly says: string
  /** Returns one message per violation, each starting with the file's path. */
  faults(modules: readonly Module[]): string[]
}

/**
 * Matches a `.catch` that turns an error into a constant, such as `.catch(() => [])`. `.catch(() => {})` is allowed,
 * because it produces no value that could be mistaken for a real result.
 */
const droppedError =
  /\.catch\(\s*(?:unknown|\(\w*\)(?:: [^=]+)? =>\s*(?:undefined|null|true|false|\d+|\[\]|\(\{\}\)|'[^']*'(?: as const)?)),?\s*\)/
/** Matches `error.text.includes(…)`, `pattern.test(error.text)` and the like. */
const errorTextSearch = /[eE]rror\.text\.(?:includes|startsWith|endsWith|match)\(|\.(?:test|exec)\(\w*[eE]rror\.text\b/
const nodeStatusComparison = /\bstatus [!=]== '(?:online|offline)'/
/**
 * Matches waits that are timed with the wall clock, such as `deadline = Date.now()`. A private field or a deadline
 * never leaves its process, so it doesn't need the time of day.
 */
const wallClockWait = /(?:#\w+|\bdeadline\w*) (?:\?\?)?= Date\.now\(\)|Date\.now\(\) \*/

/**
 * Matches ad hoc timeouts on Proxmox calls, such as `proxmox.version({ timeoutMs: 500 })` or a signal from
 * `AbortSignal.timeout`. The options of `pollUntil`, which also have an interval, aren't meant.
 */
const adHocProxmoxTimeout =
  /\bproxmox\.\w+\([^()]*(?:\btimeoutMs\b|AbortSignal\.timeout)|\{ signal, timeoutMs[: ]|[oO]ptions = \{ timeoutMs\b|signal = AbortSignal\.timeout\(.*\n.*\bproxmox\b|(?<!\.)tryWithin\(.*\bproxmox\b/

/**
 * Matches `const es: Translation<…> = {`. Such an annotation accepts any string, so it wouldn't catch a Spanish text
 * whose placeholders differ from the English ones.
 */
const annotatedTexts = /\bconst \w+: (?:Translation|Bilingual)<.*> = \{/

/** Matches what can take a node down: Proxmox's call, and switching its power or network to anything but on. */
const nodeStopRequest = /\bhostPower\b|\.switch(?:Power|Network)\((?![^()]*, '(?:on|up)')|\.switchTo\((?!'on')/

/** The guard, and the files that implement those requests for it. */
const mayTakeNodesDown = [
  'src/cluster/nodes/guard/node-guard.ts',
  'src/proxmox/calls/host.ts',
  'src/features/power-devices/power-devices.ts',
]

/**
 * Files that are exempt from the pattern rules, because they don't read a cluster or they implement the helpers that
 * the rules require.
 */
const exemptFromPatternRules = /^(?:test\/|src\/(?:simulator\/|chat\/web\/page\/|core\/evidence\/|core\/observed\.ts$))/

const findInProduct =
  (pattern: RegExp) =>
  (modules: readonly Module[]): string[] =>
    modules.filter(({ path, source }) => !exemptFromPatternRules.test(path) && pattern.test(source)).map(pathOf)

export const rules: readonly Rule[] = [
  { says: 'a folder imports only what its layer allows', faults: (modules) => modules.flatMap(forbiddenImports) },
  { says: 'a topic imports only the topics below it', faults: (modules) => modules.flatMap(importsOfHigherTopics) },
  {
    says: 'the bot and the workers know features only from their list',
    faults: (modules) => modules.flatMap(importsOfFeatures),
  },
  { says: 'a folder holds fewer than 40 files', faults: crowdedFolders },
  { says: 'a package that has a home is imported there alone', faults: (modules) => modules.flatMap(strayPackages) },
  {
    says: 'only src/config.ts reads the environment',
    faults: (modules) => modules.filter(readsEnvironment).map(pathOf),
  },
  {
    says: 'no folder is named utils',
    faults: (modules) => modules.map(pathOf).filter((file) => /(^|\/)utils?\//.test(file)),
  },
  { says: 'a relative import ends in .ts', faults: (modules) => modules.flatMap(wrongEndings) },
  {
    says: 'every command and every worker is a default export',
    faults: (modules) => modules.filter(isMissingDefaultExport).map(pathOf),
  },
  { says: 'a failure becomes a value only through observe or bestEffort', faults: findInProduct(droppedError) },
  { says: 'only judgeLiveness compares the status of a node', faults: findInProduct(nodeStatusComparison) },
  { says: 'a wait inside a process is measured with steadyNow', faults: findInProduct(wallClockWait) },
  { says: 'a limit for Proxmox is a named kind of wait', faults: findInProduct(adHocProxmoxTimeout) },
  { says: 'a table of texts is checked by defineTexts or defineTranslation', faults: findInProduct(annotatedTexts) },
  {
    says: 'only src/proxmox searches the text of an error from Proxmox',
    faults: (modules) => findInProduct(errorTextSearch)(modules).filter((file) => !file.startsWith('src/proxmox/')),
  },
  {
    says: 'only the guard takes a node down',
    faults: (modules) => findInProduct(nodeStopRequest)(modules).filter((file) => !mayTakeNodesDown.includes(file)),
  },
  { says: 'a comment line has at most 120 characters', faults: (modules) => modules.flatMap(longCommentLines) },
  { says: 'our files import each other in no circle', faults: findImportCycles },
]

const pathOf = (module: Module): string => module.path

/** The formatter doesn't wrap comments, so this check does. A line with a URL may be longer. */
function longCommentLines({ path, source }: Module): string[] {
  const longLines = source.match(/^(?= *(?:\/\/|\/\*|\* )).{121,}$/gm) ?? []
  return longLines.filter((line) => !line.includes('://')).map((line) => `${path}: wrap "${line.trim().slice(0, 40)}…"`)
}

function forbiddenImports(module: Module): string[] {
  const layer = layers.find(({ files }) => files.test(module.path))
  if (!layer) return [`${module.path} is in no layer`]
  const here = (layer.files.exec(module.path)?.[0] ?? '').replace(/\/$/, '')
  return module.imports
    .filter((found) => !layer.may.some((pattern) => covers(pattern.replace('HERE', here), found)))
    .map(({ to }) => `${module.path} imports ${to}; ${layer.name} may import ${layer.may.join(' ')}`)
}

/**
 * Returns a file's layer and topic, such as `cluster` and `ha` for `src/cluster/ha/groups.ts`. Returns `undefined` if
 * the file isn't in a subfolder of `src/`.
 */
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

/**
 * Matches the code that runs regardless of which features exist: the bot, the worker, the wiring (except for the
 * feature list) and the files directly in `src/app`.
 */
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
    .filter((files) => files.filter((file) => !file.endsWith('.text.ts')).length > maxFilesPerFolder)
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

/** The one import that needn't end in `.ts`. The npm scripts use it too, and they run before anything is compiled. */
const plainJavaScript = 'src/engine/store/redis-server.mjs'

const wrongEndings = (module: Module): string[] =>
  module.imports
    .filter(({ kind, to }) => kind === 'own' && !to.endsWith('.ts') && to !== plainJavaScript)
    .map(({ specifier }) => `${module.path} imports ${specifier}`)

const isMissingDefaultExport = (module: Module): boolean =>
  /^(commands|workers)\//.test(module.path) && !/(?:\/group|\.text)\.ts$/.test(module.path) && !module.exportsDefault

/** Finds import cycles at load time. Ignores type imports, which are erased, and `import()`, which runs later. */
function findImportCycles(modules: readonly Module[]): string[] {
  const byPath = new Map(modules.map((module) => [module.path, module]))
  const done = new Set<string>()
  const found: string[] = []
  const visit = (file: string, trail: readonly string[]): void => {
    const start = trail.indexOf(file)
    if (start >= 0) found.push([...trail.slice(start), file].join(' → '))
    if (start >= 0 || done.has(file)) return
    const eager = byPath.get(file)?.imports.filter(({ kind, typeOnly, lazy }) => kind === 'own' && !typeOnly && !lazy)
    for (const { to } of eager ?? []) visit(to, [...trail, file])
    done.add(file)
  }
  for (const { path } of modules) visit(path, [])
  return found
}
