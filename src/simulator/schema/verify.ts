/**
 * Finds the endpoint of a request and verifies its parameters, with Proxmox's errors.
 *
 * For example, `/nodes/pve1/qemu/100/config` matches the template `/nodes/{node}/qemu/{vmid}/config`, and `node` and
 * `vmid` become parameters like those of the query and body. A form sends only texts, so verified values are converted
 * to the types that the schema declares. check.ts has the checks of single values.
 */
import { asText, checkKeys, factsWith, findFacts, type ParamErrors } from './check.ts'
import type { EndpointFacts, Keys, ParamFacts, PathNode, PveSchema } from './facts.ts'

/** How the parameters were sent. `none`: only in the query. Forms and queries have only texts. */
export type Encoding = 'form' | 'json' | 'none'

type VerifiedParams = Record<string, string | number | string[]>

export type Verification =
  | { readonly ok: true; readonly params: VerifiedParams }
  | { readonly ok: false; readonly errors: Record<string, string> }

interface FoundEndpoint {
  readonly facts: EndpointFacts
  readonly template: string
  readonly pathParams: Record<string, string>
}

type Given = Readonly<Record<string, unknown>>

/**
 * `path`: the part after /api2/json, without the query. Empty segments are ignored, so `//nodes/` is `/nodes`. The path is
 * decoded before it is split, as in pveproxy.
 */
export function findEndpoint(schema: PveSchema, method: string, path: string): FoundEndpoint | undefined {
  const pathParams: Record<string, string> = {}
  let node: PathNode | undefined = schema.root
  const segments = decode(path)
    .split('/')
    .filter((segment) => segment !== '')
  while (node && segments.length > 0) node = takeSegment(node, segments, pathParams)
  const template = node?.template
  const methods = schema.endpoints[template ?? ''] ?? {}
  const facts = Object.hasOwn(methods, method) ? methods[method] : undefined
  return facts && template !== undefined ? { facts, template, pathParams } : undefined
}

/** Removes one segment, or all for a volume name. Literals have priority over parameters. */
function takeSegment(node: PathNode, segments: string[], pathParams: Record<string, string>): PathNode | undefined {
  const segment = segments.shift() ?? ''
  const literal = node.literals.get(segment)
  if (literal || !node.param) return literal
  pathParams[node.param.name] = node.param.rest ? [segment, ...segments.splice(0)].join('/') : segment
  return node.param.node
}

function decode(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

/** Adds the parameters of the path to those of query and body. Proxmox does this before it checks permissions. */
export function mergeParams(
  pathParams: Readonly<Record<string, string>>,
  given: Given,
): { readonly ok: true; readonly given: Record<string, unknown> } | Extract<Verification, { ok: false }> {
  for (const [name, value] of Object.entries(pathParams)) {
    const other = Object.hasOwn(given, name) ? given[name] : undefined
    if (other !== undefined && other !== null && asText(other) !== value) {
      return { ok: false, errors: { [name]: 'duplicate parameter (already defined in URI) with conflicting values!' } }
    }
  }
  return { ok: true, given: { ...given, ...pathParams } }
}

/**
 * Verifies all parameters of a call. `errors` goes with `Parameter verification failed.`. In `params` booleans are 0 and 1,
 * numbers that are safe integers or fractions are numbers, arrays are lists, all others text. Defaults are not added.
 */
export function verifyParams(facts: EndpointFacts, given: Given, encoding: Encoding): Verification {
  const converted = convert(facts.params, given, encoding)
  const errors: ParamErrors = new Map()
  checkKeys(facts.params, converted, { prefix: '', isOpen: facts.additionalProperties, errors })
  if (errors.size > 0) return { ok: false, errors: Object.fromEntries(errors) }
  const params = Object.entries(converted)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => [name, normalise(factsWith(facts.params, name, converted), value)])
  return { ok: true, params: Object.fromEntries(params) }
}

/** A single value becomes an array where the schema has one, and an array becomes a text where the schema has `-list`. */
function convert(keys: Keys, given: Given, encoding: Encoding): Record<string, unknown> {
  const entries = Object.entries(given).map(([name, value]) => {
    const plain = encoding === 'json' ? value : asForm(value)
    const facts = findFacts(keys, name)
    if (Array.isArray(plain) && typeof facts?.format === 'string' && facts.format.endsWith('-list')) {
      return [name, plain.map(asText).join(',')]
    }
    const isSingle = facts?.type === 'array' && plain !== undefined && plain !== null && !Array.isArray(plain)
    return [name, isSingle ? [plain] : plain]
  })
  return Object.fromEntries(entries)
}

function asForm(value: unknown): unknown {
  if (value === undefined || value === null) return undefined
  if (Array.isArray(value)) return value.map(asText)
  return typeof value === 'boolean' ? String(value) : asText(value)
}

function normalise(facts: ParamFacts | undefined, value: unknown): string | number | string[] {
  if (Array.isArray(value)) return value.map(asText)
  const text = asText(value)
  if (facts?.type === 'boolean') return text === '1' ? 1 : 0
  if (facts?.type !== 'integer' && facts?.type !== 'number') return text
  const number = Number(text)
  return Number.isFinite(number) && (facts.type === 'number' || Number.isSafeInteger(number)) ? number : text
}
