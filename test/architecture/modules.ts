/**
 * Extracts what the architecture tests need to know about a TypeScript file: its imports, whether it reads
 * `process.env`, and whether it has a default export.
 */
import { posix } from 'node:path'
import { type EcmaScriptModule, type Program, parseSync, Visitor } from 'oxc-parser'

export interface Import {
  /** The module specifier as written in the source. */
  readonly specifier: string
  /**
   * The resolved target: a root-relative path for our own files, `node:fs` for a built-in, or else the package name.
   */
  readonly to: string
  readonly kind: 'own' | 'node' | 'package'
  /** True if the compiler erases the import: `import type`, `export type … from` or `import('…').Type`. */
  readonly typeOnly: boolean
  /** True for `import()` and `require()`, which run later, if at all. */
  readonly lazy: boolean
}

export interface Module {
  /** The path relative to the repository root, with forward slashes. */
  readonly path: string
  readonly source: string
  readonly imports: readonly Import[]
  readonly readsEnvironment: boolean
  readonly exportsDefault: boolean
}

/** Parses one source file. Throws if it has a syntax error. */
export function parseModule(path: string, source: string): Module {
  const parsed = parseSync(path, source)
  if (parsed.errors[0]) throw new Error(`${path} does not parse: ${parsed.errors[0].message}`)

  // Building the syntax tree is the slow part, so skip it unless the source may contain `env`, a dynamic import or a
  // re-export. For other files, the parser's list of static imports is enough.
  const needsTree = /\benv\b|\b(?:import|require)\s*\(|^\s*export\b[^=(]*?\bfrom\s*['"]/m.test(source)
  const imports = needsTree ? importsInTree(parsed.program) : staticImports(parsed.module, source)
  const exportNames = parsed.module.staticExports.flatMap(({ entries }) => entries.map(({ exportName }) => exportName))

  return {
    path,
    source,
    imports: imports.map((found) => ({ ...found, ...resolveSpecifier(path, found.specifier) })),
    readsEnvironment: needsTree && readsEnvironment(parsed.program),
    exportsDefault: exportNames.some(({ kind, name }) => String(kind) === 'Default' || name === 'default'),
  }
}

type UnresolvedImport = Pick<Import, 'specifier' | 'typeOnly' | 'lazy'>

const staticImports = (module: EcmaScriptModule, source: string): UnresolvedImport[] =>
  module.staticImports.map(({ start, moduleRequest }) => ({
    specifier: moduleRequest.value,
    typeOnly: source.startsWith('import type ', start),
    lazy: false,
  }))

function importsInTree(program: Program): UnresolvedImport[] {
  const found: UnresolvedImport[] = []
  const add = (source: unknown, options: { typeOnly?: boolean; lazy?: boolean } = {}) => {
    const { typeOnly = false, lazy = false } = options
    if (isLiteral(source)) found.push({ specifier: source.value, typeOnly, lazy })
  }
  new Visitor({
    ImportDeclaration: (node) => add(node.source, { typeOnly: node.importKind === 'type' }),
    ExportNamedDeclaration: (node) => add(node.source, { typeOnly: node.exportKind === 'type' }),
    ExportAllDeclaration: (node) => add(node.source, { typeOnly: node.exportKind === 'type' }),
    TSImportType: (node) => add(node.source, { typeOnly: true }),
    ImportExpression: (node) => add(node.source, { lazy: true }),
    CallExpression: (node) => {
      if (node.callee.type === 'Identifier' && node.callee.name === 'require') add(node.arguments[0], { lazy: true })
    },
  }).visit(program)
  return found
}

const isLiteral = (node: unknown): node is { value: string } =>
  typeof node === 'object' && node !== null && 'value' in node && typeof node.value === 'string'

function resolveSpecifier(from: string, specifier: string): Pick<Import, 'to' | 'kind'> {
  if (specifier.startsWith('.')) return { kind: 'own', to: posix.join(posix.dirname(from), specifier) }
  if (specifier.startsWith('node:')) return { kind: 'node', to: specifier }
  return { kind: 'package', to: specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/') }
}

/** Detects `process.env`, `globalThis.process.env`, `const { env } = process` and `import { env } from 'process'`. */
function readsEnvironment(program: Program): boolean {
  let reads = false
  new Visitor({
    MemberExpression(node) {
      const isProcess = (object: typeof node.object): boolean =>
        (object.type === 'Identifier' && object.name === 'process') ||
        (object.type === 'MemberExpression' && nameOf(object.property) === 'process')
      if (nameOf(node.property) === 'env' && isProcess(node.object)) reads = true
    },
    VariableDeclarator({ id, init }) {
      if (init?.type !== 'Identifier' || init.name !== 'process' || id.type !== 'ObjectPattern') return
      if (id.properties.some((property) => property.type === 'Property' && nameOf(property.key) === 'env')) reads = true
    },
    ImportDeclaration({ source, specifiers }) {
      if (!/^(node:)?process$/.test(source.value)) return
      if (specifiers.some((specifier) => specifier.type === 'ImportSpecifier' && nameOf(specifier.imported) === 'env'))
        reads = true
    },
  }).visit(program)
  return reads
}

/** Returns the name of an identifier or the value of a literal, so that `a.env` and `a['env']` are treated alike. */
function nameOf(node: object): unknown {
  return 'name' in node ? node.name : 'value' in node ? node.value : undefined
}
