/**
 * Converts zod's validation issues into errors that say what is wrong in quorum.yaml, on which line, and what to write
 * instead.
 *
 * The schemas in kinds.ts pass information to this file through an issue's `message`. It holds the error text for a
 * custom issue, the hint for a list, and the allowed keys for a map. The allowed keys let us answer `endpionts` with
 * "Did you mean endpoints?". An invalid value is only quoted if it can't be a secret.
 */
import type { z } from 'zod'
import { closestMatches } from '../core/closest-matches.ts'
import { type Fault, type FaultText, type Path, pathText } from './faults.ts'
import type { IssueParams } from './kinds.ts'
import { secretPlace } from './secret-places.ts'
import type { Source } from './source.ts'

type Issue = z.core.$ZodIssue

/** Converts a zod issue to errors with line numbers. An issue about several unknown keys gives one error per key. */
export function issueToFaults(issue: Issue, source: Source): Fault[] {
  const path = issue.path as Path
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => describeUnknownKey(key, path, issue.message, source))
  return [{ ...source.at(path), path: pathText(path), ...describeIssue(issue, path, source) }]
}

function describeIssue(issue: Issue, path: Path, source: Source): FaultText {
  if (issue.code === 'custom') {
    const { hint, showValue } = issue.params as IssueParams
    return { says: issue.message + (showValue ? formatValue(path, source) : ''), hint }
  }
  if (issue.code === 'too_small') return { says: 'needs at least one entry', hint: issue.message }

  const expected = issue.code === 'invalid_type' ? issue.expected : ''
  if (expected === 'array')
    return { says: missingOr(issue, 'must be a list: [ … ], or lines that begin with "- "'), hint: issue.message }
  if (expected === 'record') return { says: missingOr(issue, 'must be a map: { name: … }'), hint: issue.message }
  return {
    says: missingOr(issue, 'must be a map: { key: value }'),
    hint: `Its keys are ${issue.message.split(' ').join(', ')}.`,
  }
}

const missingOr = (issue: Issue, says: string): string => (issue.input === undefined ? 'is missing' : says)

function describeUnknownKey(key: string, path: Path, allowedKeys: string, source: Source): Fault {
  const keys = allowedKeys.split(' ')
  const [similarKey] = closestMatches(key, keys, 1)
  const keyPath = [...path, key]
  return {
    ...source.atKey(keyPath),
    path: pathText(keyPath),
    says: 'is not a key that exists here',
    hint: similarKey ? `Did you mean ${similarKey}?` : `The keys here are ${keys.join(', ')}.`,
  }
}

/** Returns a suffix such as `, not "2d"` for the error text, or an empty string if the value might be a secret. */
function formatValue(path: Path, source: Source): string {
  const written = source.written(path)
  if (written === undefined) return ''

  const mayBeSecret = written.includes('${') || written.includes('@') || secretPlace(path)
  return mayBeSecret ? '' : `, not ${JSON.stringify(written.slice(0, 80))}`
}
