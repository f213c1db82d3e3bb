/**
 * Finds the differences between an earlier release's reply and the current one that could break a script that parses
 * the reply's JSON.
 *
 * We ignore additions and reworded sentences, since neither breaks a script. Each difference is described in a string
 * such as `field Links: "a" is now "b"` or `key text is missing`.
 */
import type { Field, Message, Table } from '../../../../src/core/message.ts'

/** A value with more words than this counts as a sentence for humans, which we don't compare. */
const maxValueWords = 3

/** Keys that only affect how a message is displayed. */
const presentationKeys = ['abridged', 'marks', 'leadingColumns', 'isPartlyUnknown', 'isForPrograms']

/** Fields whose values are random: keys, load, or which of several equal nodes gets a task. */
const randomFieldPattern = /^(?:Head|Fingerprint of \w+|Load average|Node)$/

export function compareAnswers(before: Message, now: Message): string[] {
  // If the error codes differ, report only that, since the rest of the replies isn't comparable.
  const codeDifferences = compareValue('code', before.error?.code ?? 'none', now.error?.code ?? 'none')
  if (codeDifferences.length > 0) return codeDifferences

  const differences = [
    ...compareValue('state', before.state, now.state),
    ...listMissing('key', listKeys(before), listKeys(now)),
    ...listMissing('button', listButtons(before), listButtons(now)),
    ...listMissing('form field', listFormFields(before), listFormFields(now)),
    ...listMissing('file', listFiles(before), listFiles(now)),
    ...compareFields(before.fields ?? [], now.fields ?? []),
  ]
  if (before.table && now.table) differences.push(...compareTables(before.table, now.table))
  return [...new Set(differences)]
}

export const compareValue = (what: string, before: string, now: string): string[] =>
  before === now ? [] : [`${what}: "${before}" is now "${now}"`]

const listMissing = (what: string, before: string[], now: string[]): string[] =>
  before.filter((name) => !now.includes(name)).map((name) => `${what} ${name} is missing`)

const listButtons = ({ actions = [] }: Message): string[] => actions.map(({ id }) => id)
const listFormFields = ({ form }: Message): string[] => form?.fields.map(({ name }) => name) ?? []
const listFiles = ({ files = [] }: Message): string[] => files.map(({ name }) => maskMeasurements(name))

/** Lists an object's keys recursively, joining nested keys with dots, as in `error.hint`. */
function listKeys(value: unknown): string[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return []
  return Object.entries(value)
    .filter(([key]) => !presentationKeys.includes(key))
    .flatMap(([key, inner]) => [key, ...listKeys(inner).map((innerKey) => `${key}.${innerKey}`)])
}

function compareFields(before: Field[], now: Field[]): string[] {
  return before.flatMap(({ name, value }) => {
    const values = now.filter((field) => field.name === name).map((field) => field.value)
    if (values.length === 0) return [`field ${name} is missing`]
    return randomFieldPattern.test(name) ? [] : compareWithCandidates(`field ${name}`, value, values)
  })
}

/**
 * Compares two tables. Columns must keep their position, because a row is an array. Rows are matched by their first
 * cell and may be in any order.
 */
function compareTables(before: Table, now: Table): string[] {
  const columnDifferences = before.columns.flatMap((name, index) =>
    compareValue(`column ${index}`, name, now.columns[index] ?? ''),
  )
  if (columnDifferences.length > 0) return columnDifferences

  const rowKey = ([first = '']: string[]): string => maskMeasurements(first)
  return before.rows
    .filter((row) => !isSentence(rowKey(row)))
    .flatMap((row) => {
      const sameRows = now.rows.filter((other) => rowKey(other) === rowKey(row))
      if (sameRows.length === 0) return [`row ${rowKey(row)} is missing`]

      return row.flatMap((cell, index) =>
        compareWithCandidates(
          `cell ${before.columns[index]}`,
          cell,
          sameRows.map((other) => other[index] ?? ''),
        ),
      )
    })
}

/** Returns a difference unless `before` is a sentence or matches one of the `candidates`, ignoring measurements. */
function compareWithCandidates(what: string, before: string, candidates: string[]): string[] {
  const wanted = maskMeasurements(before)
  const found = candidates.map(maskMeasurements)
  if (isSentence(wanted) || found.some((value) => hasSameItems(wanted, value))) return []
  return compareValue(what, wanted, found[0]!)
}

/** Compares two values, allowing list items in any order (as Proxmox returns them) and additional lines in `now`. */
function hasSameItems(before: string, now: string): boolean {
  const sortItems = (value: string): string => value.split(/[,:] /).sort().join()
  const lines = now.split('\n').map(sortItems)
  return before.split('\n').every((line) => lines.includes(sortItems(line)))
}

const isSentence = (value: string): boolean => value.split(/\s+/).length > maxValueWords || value.endsWith('.')

/** Masks what differs from run to run: times, durations, usage figures, ports and generated IDs. */
function maskMeasurements(value: string): string {
  return value
    .replace(/\uFDD0[^\uFDD1]*\uFDD1|\d{4}[-_]\d\d[-_]\d\d(?:[-T ][\d:_.-]+Z?)?/g, 'TIME')
    .replace(/\b\d+ (?:ms|s|min|h|d)\b(?: \d+ (?:s|min|h)\b)?/g, 'DURATION')
    .replace(/[\d.]+(?= ?(?:%|[KMGT]i?B|commands))|\d+\.\d+(?= cores)|(?<=127\.0\.0\.1:)\d+/g, 'N')
    .replace(/\b[0-9a-f]{8,}\b/gi, 'ID')
}
