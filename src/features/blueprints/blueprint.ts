/**
 * Parses and serializes blueprints, which are YAML files that describe a cluster with its storages, guests, HA settings
 * and failure drills.
 *
 * Users write them by hand, so we report each problem (a "fault") with its line, its column and a code that is later
 * translated into the user's language. For example, the key `memroy` produces the fault `unknown-key`, which suggests
 * `memory`.
 *
 * A file is checked in three stages: YAML syntax, the schema, and references between its values. We return all faults
 * of the first stage that fails.
 */
import { stringify } from 'yaml'
import type { z } from 'zod'
import { type Path, pathText } from '../../config/faults.ts'
import { readSource, type Source } from '../../config/source.ts'
import type { SyntaxCause } from '../../config/syntax.ts'
import { closestMatches } from '../../core/closest-matches.ts'
import {
  type Blueprint,
  type BlueprintFault,
  blueprintSchema,
  findCrossFaults,
  type Issue,
  type PlainFaultCode,
} from './schema.ts'

/** Maps the YAML parser's errors to fault codes. Any other error is reported as `syntax`. */
const faultCodes: Partial<Record<SyntaxCause, PlainFaultCode>> = {
  BLOCK_AS_IMPLICIT_KEY: 'colon-in-text',
  DUPLICATE_KEY: 'duplicate-key',
  MULTIPLE_DOCS: 'second-document',
  RESOURCE_EXHAUSTION: 'too-deep',
  TAB_AS_INDENT: 'tab',
  'circular-alias': 'bad-alias',
  'unknown-alias': 'bad-alias',
  'bad-key': 'bad-key',
  'too-deep': 'too-deep',
  'too-many-aliases': 'too-many-aliases',
  'too-many-values': 'too-many-values',
  'curly-quotes': 'curly-quotes',
  'no-break-space': 'no-break-space',
  'invisible-character': 'invisible-character',
  encoding: 'encoding',
}

/** Builds the result for a problem with the file as a whole, such as being empty. It is reported at line 1. */
export const refuseFile = (code: PlainFaultCode): { faults: BlueprintFault[] } => ({
  faults: [{ line: 1, column: 1, path: '', code }],
})

/** Parses and validates a blueprint, or returns its faults. Unlike in quorum.yaml, `${…}` isn't expanded. */
export function parseBlueprint(text: string): { blueprint: Blueprint } | { faults: BlueprintFault[] } {
  const { source, faults: syntaxFaults } = readYaml(text)
  if (!source || syntaxFaults.length > 0) return { faults: syntaxFaults }

  const parsed = blueprintSchema.safeParse(source.data, { reportInput: true })
  if (!parsed.success) {
    const faults = parsed.error.issues.flatMap((issue) => translateIssue(issue, source))
    return { faults: faults.sort(byPosition) }
  }

  const faults = findCrossFaults(parsed.data).map(({ path, ...fault }) => ({ ...locate(path, source), ...fault }))
  if (faults.length > 0) return { faults: faults.sort(byPosition) }
  return { blueprint: parsed.data }
}

/** Parses YAML, and returns any syntax errors as faults with translatable codes. An empty document is also a fault. */
export function readYaml(text: string): { source?: Source | undefined; faults: BlueprintFault[] } {
  const { source, faults: syntaxFaults } = readSource(text)
  const faults = syntaxFaults.map(({ line, column, path, cause }) => {
    return { line, column, path, code: faultCodes[cause] ?? 'syntax' }
  })

  const isEmpty = faults.length === 0 && (source?.data === undefined || source.data === null)
  return isEmpty ? refuseFile('empty') : { source, faults }
}

export const byPosition = (a: BlueprintFault, b: BlueprintFault): number => a.line - b.line || a.column - b.column

const locate = (path: Path, source: Source) => ({ ...source.at(path), path: pathText(path) })

/** Converts a Zod issue to faults with translatable codes. */
export function translateIssue(issue: z.core.$ZodIssue, source: Source): BlueprintFault[] {
  const path = issue.path as Path
  if (issue.code === 'unrecognized_keys') {
    // Our schema puts the valid keys in this issue's message, separated by spaces.
    const knownKeys = issue.message.split(' ')
    return issue.keys.map((key) => describeUnknownKey(key, path, knownKeys, source))
  }

  const position = locate(path, source)
  if (issue.code === 'custom') return [{ ...position, ...(issue.params as Issue) }]
  // Single values are checked by `custom` issues, so what remains is a missing key, or a non-list or non-map value.
  if (issue.input === undefined) return [{ ...position, code: 'missing' }]

  const expectsList = issue.code === 'invalid_type' && issue.expected === 'array'
  return [{ ...position, code: expectsList ? 'list' : 'map' }]
}

/** Builds the fault for an unknown key. It suggests the closest valid key, or lists them all if none is close. */
function describeUnknownKey(key: string, parent: Path, knownKeys: string[], source: Source): BlueprintFault {
  const path = [...parent, key]
  const [closestKey] = closestMatches(key, knownKeys, 1)
  return {
    ...source.atKey(path),
    path: pathText(path),
    code: 'unknown-key',
    near: closestKey ?? knownKeys.join(', '),
  }
}

/** Serializes a blueprint to YAML, omitting empty sections. */
export function writeBlueprint({ cluster, storage, downloads, guests, ha, validate }: Blueprint): string {
  const hasHa = Object.keys(ha.prefer).length > 0 || ha.guests.length > 0
  const writtenGuests = guests.map((guest) => ({ ...guest, disk: `${guest.disk.storage}:${guest.disk.size}` }))

  const sections: Record<string, unknown> = {}
  if (cluster) sections.cluster = cluster
  if (storage.length > 0) sections.storage = storage
  if (downloads.length > 0) sections.downloads = downloads
  if (guests.length > 0) sections.guests = writtenGuests
  if (hasHa) sections.ha = ha
  if (validate.length > 0) sections.validate = validate

  return stringify(sections, { lineWidth: 0 })
}
