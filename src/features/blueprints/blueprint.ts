import { stringify } from 'yaml'
import type { z } from 'zod'
import { type Path, pathText } from '../../config/faults.ts'
import { readSource, type Source } from '../../config/source.ts'
import type { SyntaxCause } from '../../config/syntax.ts'
import { closestMatches } from '../../core/parsing/closest-matches.ts'
import {
  type Blueprint,
  type BlueprintFault,
  blueprintSchema,
  crossFaults,
  type FaultCode,
  type Issue,
} from './schema.ts'

const faultCodes: Partial<Record<SyntaxCause, FaultCode>> = {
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

/** A fault of the file as a whole. */
export const refuseFile = (code: FaultCode): { faults: BlueprintFault[] } => ({
  faults: [{ line: 1, column: 1, path: '', code }],
})

/** Reads a blueprint, or lists all its faults. It contains no secrets, so `${…}` is plain text. */
export function parseBlueprint(text: string): { blueprint: Blueprint } | { faults: BlueprintFault[] } {
  const { source, faults } = readSource(text)
  const broken = faults.map(({ line, column, path, cause }) => ({
    line,
    column,
    path,
    code: faultCodes[cause] ?? 'syntax',
  }))
  if (!source || broken.length > 0) return { faults: broken }
  if (source.data === undefined || source.data === null) return refuseFile('empty')
  const result = blueprintSchema.safeParse(source.data, { reportInput: true })
  const found = result.success
    ? crossFaults(result.data).map(({ path, ...fault }) => ({ ...source.at(path), path: pathText(path), ...fault }))
    : result.error.issues.flatMap((issue) => faultsOf(issue, source))
  if (result.success && found.length === 0) return { blueprint: result.data }
  return { faults: found.sort((a, b) => a.line - b.line || a.column - b.column) }
}

function faultsOf(issue: z.core.$ZodIssue, source: Source): BlueprintFault[] {
  const path = issue.path as Path
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => unknownKey(key, path, issue.message, source))
  const where = { ...source.at(path), path: pathText(path) }
  if (issue.code === 'custom') return [{ ...where, ...(issue.params as Issue) }]
  if (issue.input === undefined) return [{ ...where, code: 'missing' }]
  return [{ ...where, code: issue.code === 'invalid_type' && issue.expected === 'array' ? 'list' : 'map' }]
}

function unknownKey(key: string, path: Path, known: string, source: Source): BlueprintFault {
  const keys = known.split(' ')
  const [meant] = closestMatches(key, keys, 1)
  return {
    ...source.atKey([...path, key]),
    path: pathText([...path, key]),
    code: 'unknown-key',
    near: meant ?? keys.join(', '),
  }
}

/** The YAML of a blueprint, without empty sections. */
export function writeBlueprint({ cluster, storage, downloads, guests, ha, validate }: Blueprint): string {
  const hasHa = Object.keys(ha.prefer).length + ha.guests.length > 0
  const plain = {
    ...(cluster ? { cluster } : {}),
    ...(storage.length > 0 ? { storage } : {}),
    ...(downloads.length > 0 ? { downloads } : {}),
    ...(guests.length > 0
      ? { guests: guests.map((guest) => ({ ...guest, disk: `${guest.disk.storage}:${guest.disk.size}` })) }
      : {}),
    ...(hasHa ? { ha } : {}),
    ...(validate.length > 0 ? { validate } : {}),
  }
  return stringify(plain, { lineWidth: 0 })
}
