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

/** One folder per subject: its rules, its stored state, its cards and its texts. Subjects may use each other. */
const subjects = [
  ...['access', 'audit', 'backups', 'blueprints', 'charts', 'doctor', 'drills'],
  ...['guests', 'ha', 'hosts', 'incidents', 'storage'],
  ...['ceph', 'classroom', 'health', 'lessons', 'updates'],
].map((name) => `src/${name}/`)

const onRedis = ['src/jobs/', 'src/messaging/', 'src/store/']

const sharedByChats = ['cards', 'marks', 'answer-cache', 'time-limit', 'words'].map((name) => `src/chat/${name}.ts`)

/** From the outside to the inside: app → commands → workers → subjects → jobs → messaging → store and proxmox → core. */
export const layers: readonly Layer[] = [
  { name: 'core', files: /^src\/core\//, may: ['HERE/', 'src/text/', 'zod', 'minisearch'] },
  { name: 'texts', files: /^src\/text\//, may: ['HERE/', 'src/core/', ...subjects] },
  { name: 'store', files: /^src\/store\//, may: ['HERE/', 'src/core/', 'src/config/', 'node:', '*'] },
  { name: 'messaging', files: /^src\/messaging\//, may: ['HERE/', 'src/store/', 'src/core/', 'node:', '*'] },
  { name: 'jobs', files: /^src\/jobs\//, may: [...onRedis, 'src/core/', 'src/proxmox/', 'src/config/', 'node:', '*'] },
  { name: 'proxmox', files: /^src\/proxmox\//, may: ['HERE/', 'src/core/', 'src/config/', 'node:', '*'] },
  {
    name: 'a subject',
    files: new RegExp(`^(?:${subjects.join('|')})`),
    may: [...subjects, ...onRedis, 'src/core/', 'src/proxmox/', 'src/config/', 'src/text/', 'node:', '*'],
  },
  { name: 'workers', files: /^workers\//, may: ['HERE/', ...subjects, 'src/core/', 'src/proxmox/', 'zod'] },
  {
    name: 'commands',
    files: /^commands\//,
    may: ['HERE/', 'workers/', ...subjects, 'src/core/', 'src/proxmox/', 'zod'],
  },
  { name: 'http', files: /^src\/http\//, may: ['HERE/', 'src/core/', 'src/text/', 'src/config/', 'node:', '*'] },
  {
    name: 'a chat platform',
    files: /^src\/chat\/[^/]+\//,
    may: ['HERE/', ...sharedByChats, 'src/core/', 'src/http/', 'src/text/', 'src/config/', 'node:', '*'],
  },
  { name: 'what chats share', files: /^src\/chat\//, may: [...sharedByChats, 'src/core/', 'src/text/', 'node:', '*'] },
  {
    name: 'simulator',
    files: /^src\/simulator\//,
    may: ['HERE/', 'node:', 'hono', '@hono/node-server', 'selfsigned', 'ws', 'zod'],
  },
  {
    name: 'configuration',
    files: /^src\/config(?=\.ts$|\/)/,
    may: ['HERE', 'src/core/', ...subjects, 'node:', 'zod', 'yaml'],
  },
  { name: 'app', files: /^src\/(?:app\/|(?:cli|version)\.ts$)/, may: ['src/', 'node:', '*'] },
  { name: 'tests', files: /^test\//, may: ['HERE/', 'src/', 'commands/', 'workers/', 'node:', '*'] },
]

/** Packages that live in one place, tests apart. */
export const homes: Readonly<Record<string, readonly string[]>> = {
  '@slack/': ['src/chat/slack/'],
  'discord.js': ['src/chat/discord/'],
  bullmq: onRedis,
  ioredis: ['src/store/'],
  'proxmox-api': ['src/proxmox/'],
  undici: ['src/proxmox/', 'src/hosts/redfish', 'src/chat/'],
}

export interface Rule {
  readonly says: string
  /** One line for each breach; a line begins with the file. */
  faults(modules: readonly Module[]): string[]
}

export const rules: readonly Rule[] = [
  { says: 'a folder imports only what its layer allows', faults: (modules) => modules.flatMap(forbiddenImports) },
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

const wrongEndings = (module: Module): string[] =>
  module.imports
    .filter(({ kind, to }) => kind === 'own' && !to.endsWith('.ts'))
    .map(({ specifier }) => `${module.path} imports ${specifier}`)

const isNamelessPiece = (module: Module): boolean =>
  /^(commands|workers)\//.test(module.path) && !module.path.endsWith('/group.ts') && !module.exportsDefault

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
