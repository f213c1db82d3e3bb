/**
 * Reads and writes blueprints: YAML files that describe a cluster with its storages, guests, HA and drills.
 *
 * People write them by hand, so each fault has its line, its column and a code, which is later shown in the reader's
 * language. A file is checked in three stages: YAML syntax, the schema, and references between its values. All faults
 * of the first stage that fails are returned together. For example, the key `memroy` gives the fault `unknown-key`,
 * which suggests `memory`.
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

const faultCodes: Partial<Record<SyntaxCause, PlainFaultCode>> = {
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

export const refuseFile = (code: PlainFaultCode): { faults: BlueprintFault[] } => ({
  faults: [{ line: 1, column: 1, path: '', code }],
})

/** Reads a blueprint, or lists all its faults. It contains no secrets, so `${…}` is plain text. */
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

/** Reads YAML that is not empty. Its faults have codes, so that they can be shown in the reader's language. */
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

/** Turns one of zod's issues into faults with a code, which can be shown in the reader's language. */
export function translateIssue(issue: z.core.$ZodIssue, source: Source): BlueprintFault[] {
  const path = issue.path as Path
  if (issue.code === 'unrecognized_keys') {
    // The schema puts the keys that it knows into the message of this issue.
    const knownKeys = issue.message.split(' ')
    return issue.keys.map((key) => describeUnknownKey(key, path, knownKeys, source))
  }

  const position = locate(path, source)
  if (issue.code === 'custom') return [{ ...position, ...(issue.params as Issue) }]
  if (issue.input === undefined) return [{ ...position, code: 'missing' }]

  const expectsList = issue.code === 'invalid_type' && issue.expected === 'array'
  return [{ ...position, code: expectsList ? 'list' : 'map' }]
}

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

/** The YAML of a blueprint, without empty sections. */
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
