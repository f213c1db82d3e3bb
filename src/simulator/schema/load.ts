/**
 * Loads the API schemas of three Proxmox VE releases for the simulator, from the `pve-*.json` files in this folder.
 *
 * To keep those files small, repeated parameters and formats are stored once and referred to by name. Loading expands
 * these references, compiles the patterns, and builds a tree of path segments in which `verify.ts` looks up a request's
 * endpoint.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { EndpointFacts, Keys, ParamFacts, ParamType, PathNode, Permissions, PveSchema } from './facts.ts'

export type SchemaVersion = '7.2' | '8.4' | '9.2'

/**
 * A parameter as it is stored in the JSON file. If it has `keys`, it is a property string such as
 * `virtio,bridge=vmbr0`, and `keys` is the name of its format in `Table.formats`.
 */
interface Row {
  type?: ParamType
  optional?: 1
  enum?: string[]
  format?: string
  keys?: string
  pattern?: string
  minimum?: number
  maximum?: number
  minLength?: number
  maxLength?: number
  default?: string | number
  requires?: string
  items?: Row
  /** The highest `n` of an indexed parameter such as `scsi[n]`. */
  last?: number
  typeProperty?: string
  variants?: Record<string, Row>
  defaultKey?: 1
  alias?: string
  keyAlias?: string
}

/**
 * Parameters by name, each given inline or as the name of an entry in `Table.types`. A `?` at the end of a parameter's
 * name marks it as optional.
 */
type Rows = Record<string, string | Row>

interface EndpointRow extends Permissions {
  params?: Rows
  /** Set if unknown parameters are allowed. */
  open?: 1
  /** Set to 0 if API tokens may not make the call. */
  token?: 0
  protected?: 1
  proxyto?: string
}

/** The contents of a schema file. `endpoints` is keyed by method and path, such as `GET /nodes`. */
interface Table {
  version: string
  types: Record<string, Row>
  formats: Record<string, Rows>
  endpoints: Record<string, EndpointRow>
}

type Writable<T> = { -readonly [Key in keyof T]: T[Key] }

/** The path parameters whose values can contain slashes, and which therefore consume the rest of the path. */
const REST_PARAMS = new Set(['volume', 'cidr'])

const schemas = new Map<SchemaVersion, PveSchema>()

/**
 * Loads and caches a release's schema. The JSON file is always read from `src/`, even by the compiled code in `dist/`.
 */
export function loadSchema(version: SchemaVersion): PveSchema {
  const file = join(findPackageRoot(), 'src', 'simulator', 'schema', `pve-${version}.json`)
  const schema = schemas.get(version) ?? expandTable(JSON.parse(readFileSync(file, 'utf8')))
  schemas.set(version, schema)
  return schema
}

function findPackageRoot(): string {
  let folder = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(folder, 'package.json'))) {
    const parent = dirname(folder)
    if (parent === folder) throw new Error(`no package.json above ${import.meta.url}`)
    folder = parent
  }
  return folder
}

function expandTable(table: Table): PveSchema {
  const params = new ParamExpander(table)
  const endpoints: Record<string, Record<string, EndpointFacts>> = {}
  const root: PathNode = { literals: new Map() }

  for (const [call, row] of Object.entries(table.endpoints)) {
    const [method = '', template = ''] = call.split(' ')
    endpoints[template] ??= {}
    endpoints[template][method] = expandEndpoint(row, params.expandAll(row.params ?? {}))
    addPath(root, template)
  }
  return { version: table.version, endpoints, root }
}

function expandEndpoint(row: EndpointRow, params: Keys): EndpointFacts {
  const endpoint: Writable<EndpointFacts> = {
    params,
    additionalProperties: row.open === 1,
    allowToken: row.token !== 0,
    protected: row.protected === 1,
  }

  const permissions: Writable<Permissions> = {}
  if (row.check) permissions.check = row.check
  if (row.user) permissions.user = row.user
  if (row.check || row.user) endpoint.permissions = permissions

  if (row.proxyto !== undefined) endpoint.proxyTo = row.proxyto
  return endpoint
}

/** Converts stored parameters to `ParamFacts`, resolving their references to shared types and formats. */
class ParamExpander {
  readonly #table: Table
  /** The formats that have been expanded so far. Many parameters share the same property string format. */
  readonly #keysByFormat = new Map<string, Keys>()

  constructor(table: Table) {
    this.#table = table
  }

  expandAll(rows: Rows): Keys {
    const params: Record<string, ParamFacts> = {}
    for (const [key, rowOrType] of Object.entries(rows)) {
      const row = typeof rowOrType === 'string' ? this.#table.types[rowOrType] : rowOrType
      if (!row) throw new Error(`the schema table has no type ${String(rowOrType)}`)

      const isOptional = key.endsWith('?')
      const name = isOptional ? key.slice(0, -1) : key
      params[name] = this.#expand(row, { isOptional })
    }
    return params
  }

  #expand(row: Row, { isOptional }: { isOptional: boolean }): ParamFacts {
    const { optional: _, keys, format, pattern, items, last, variants, defaultKey, ...unchanged } = row
    const param: Writable<ParamFacts> = unchanged
    if (isOptional) param.optional = true

    if (keys !== undefined) param.format = this.#expandFormat(keys)
    else if (format !== undefined) param.format = format in this.#table.formats ? this.#expandFormat(format) : format

    // Allow a trailing newline, because Perl's `$` also matches before one.
    if (pattern !== undefined) param.pattern = new RegExp(`^${pattern}\\n?$`)
    if (items) param.items = this.#expand(items, { isOptional: false })
    if (last !== undefined) param.lastIndex = last
    if (variants) {
      param.variants = mapValues(variants, (variant) => this.#expand(variant, { isOptional: variant.optional === 1 }))
    }
    if (defaultKey) param.defaultKey = true
    return param
  }

  #expandFormat(name: string): Keys {
    const keys = this.#keysByFormat.get(name) ?? this.expandAll(this.#table.formats[name] ?? {})
    this.#keysByFormat.set(name, keys)
    return keys
  }
}

const mapValues = <T, U>(record: Record<string, T>, change: (value: T) => U): Record<string, U> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]))

function addPath(root: PathNode, template: string) {
  let node = root
  for (const part of template.split('/').filter((segment) => segment !== '')) {
    const name = /^\{(.+)\}$/.exec(part)?.[1]
    node = name === undefined ? ensureLiteralBranch(node, part) : ensureParamBranch(node, name)
  }
  node.template = template
}

function ensureLiteralBranch(node: PathNode, part: string): PathNode {
  const next = node.literals.get(part) ?? { literals: new Map() }
  node.literals.set(part, next)
  return next
}

function ensureParamBranch(node: PathNode, name: string): PathNode {
  node.param ??= { name, node: { literals: new Map() }, rest: REST_PARAMS.has(name) }
  if (node.param.name !== name) throw new Error(`the schema table calls one place {${node.param.name}} and {${name}}`)
  return node.param.node
}
