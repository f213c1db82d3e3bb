/**
 * Finds what a program that reads a release's answer would miss in today's. Additions break nothing, and sentences may be
 * reworded, so neither counts. A difference reads like `field Links: "a" is now "b"` or `key text is missing`.
 */
import type { Field, Message, Table } from '../../../../src/core/message.ts'

/** A value with more words is a sentence for people. */
const maxValueWords = 3

/** These only say how people see a card. */
const presentationKeys = ['abridged', 'marks', 'leadingColumns', 'isPartlyUnknown', 'isForPrograms']

/** Chance decides their values: keys, load, or which of several equal nodes does a task. */
const randomFieldPattern = /^(?:Head|Fingerprint of \w+|Load average|Node)$/

export function compareAnswers(before: Message, now: Message): string[] {
  // Two different outcomes have nothing else in common.
  const otherCode = compareValue('code', before.error?.code ?? 'none', now.error?.code ?? 'none')
  if (otherCode.length > 0) return otherCode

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

/** Nested keys are joined by dots: `error.hint`. */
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
    return randomFieldPattern.test(name) ? [] : findStableValue(`field ${name}`, value, values)
  })
}

/** A row is an array, so a column must keep its position. Rows are found by their first cell, in any order. */
function compareTables(before: Table, now: Table): string[] {
  const otherColumns = before.columns.flatMap((name, index) =>
    compareValue(`column ${index}`, name, now.columns[index] ?? ''),
  )
  if (otherColumns.length > 0) return otherColumns

  const nameRow = ([first = '']: string[]): string => maskMeasurements(first)
  return before.rows
    .filter((row) => !isSentence(nameRow(row)))
    .flatMap((row) => {
      const sameRows = now.rows.filter((other) => nameRow(other) === nameRow(row))
      if (sameRows.length === 0) return [`row ${nameRow(row)} is missing`]

      return row.flatMap((cell, index) =>
        findStableValue(
          `cell ${before.columns[index]}`,
          cell,
          sameRows.map((other) => other[index] ?? ''),
        ),
      )
    })
}

function findStableValue(what: string, before: string, candidates: string[]): string[] {
  const wanted = maskMeasurements(before)
  const found = candidates.map(maskMeasurements)
  if (isSentence(wanted) || found.some((value) => hasSameItems(wanted, value))) return []
  return compareValue(what, wanted, found[0]!)
}

/** Proxmox lists things in any order. A value may also have gained lines. */
function hasSameItems(before: string, now: string): boolean {
  const sortItems = (value: string): string => value.split(/[,:] /).sort().join()
  const lines = now.split('\n').map(sortItems)
  return before.split('\n').every((line) => lines.includes(sortItems(line)))
}

const isSentence = (value: string): boolean => value.split(/\s+/).length > maxValueWords || value.endsWith('.')

/** Replaces what differs from run to run: times, durations, usage, ports and generated IDs. */
function maskMeasurements(value: string): string {
  return value
    .replace(/\uFDD0[^\uFDD1]*\uFDD1|\d{4}[-_]\d\d[-_]\d\d(?:[-T ][\d:_.-]+Z?)?/g, 'TIME')
    .replace(/\b\d+ (?:ms|s|min|h|d)\b(?: \d+ (?:s|min|h)\b)?/g, 'DURATION')
    .replace(/[\d.]+(?= ?(?:%|[KMGT]i?B|commands))|\d+\.\d+(?= cores)|(?<=127\.0\.0\.1:)\d+/g, 'N')
    .replace(/\b[0-9a-f]{8,}\b/gi, 'ID')
}
