/**
 * Finds the endpoint for a request to the simulated API and validates its parameters, using Proxmox's error messages.
 *
 * For example, `/nodes/pve1/qemu/100/config` matches the template `/nodes/{node}/qemu/{vmid}/config`, and `node` and
 * `vmid` become parameters like those in the query and body. Forms can only send strings, so validated values are
 * converted to the types that the schema declares. The checks for individual values are in `check.ts`.
 */
import { asText, checkKeys, factsWith, findFacts, type ParamErrors } from './check.ts'
import type { EndpointFacts, Keys, ParamFacts, PathNode, PveSchema } from './facts.ts'

/**
 * How the request body was encoded. `none` means that there was only a query. Forms and queries contain only strings.
 */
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
 * Returns the matching endpoint with its path parameters, or `undefined` if there is none. Like Proxmox, it decodes the
 * path before splitting it. Empty segments are ignored, so `//nodes/` is the same as `/nodes`.
 *
 * @param path The part of the URL after `/api2/json`, without the query.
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

/**
 * Removes the next segment and returns the branch of the tree that it leads to. A literal match wins over a parameter.
 * A `rest` parameter, such as a volume name, consumes all remaining segments.
 */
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

/**
 * Adds the path parameters to those from the query and body, and fails if their values conflict. Proxmox does this
 * before it checks permissions.
 */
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
 * Validates all parameters of a call. On failure, `errors` has the details for Proxmox's
 * `Parameter verification failed.` response.
 *
 * On success, `params` has the converted values: 0 or 1 for booleans, numbers for numeric types (unless an integer is
 * too large to be exact), string arrays for arrays, and strings for everything else. Defaults aren't filled in.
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

/**
 * Adapts values to the schema before validation. Wraps a single value in an array if the schema expects one, and joins
 * an array with commas if the format ends in `-list`.
 */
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

/** Converts a value to the string, or array of strings, that a form would have sent. */
function asForm(value: unknown): unknown {
  if (value === undefined || value === null) return undefined
  if (Array.isArray(value)) return value.map(asText)
  return typeof value === 'boolean' ? String(value) : asText(value)
}

/** Converts a validated value to the type that its schema declares. */
function normalise(facts: ParamFacts | undefined, value: unknown): string | number | string[] {
  if (Array.isArray(value)) return value.map(asText)
  const text = asText(value)
  if (facts?.type === 'boolean') return text === '1' ? 1 : 0
  if (facts?.type !== 'integer' && facts?.type !== 'number') return text
  const number = Number(text)
  return Number.isFinite(number) && (facts.type === 'number' || Number.isSafeInteger(number)) ? number : text
}
