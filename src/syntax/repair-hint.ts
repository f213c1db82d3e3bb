/**
 * Adds what a person has typed to the lines that a refusal suggests.
 *
 * A hint is a fixed text that names only its correction, such as `ha add {guest} anyway:true`. After
 * `ha add dmz group:web` it must read `ha add 105 group:web anyway:true`, or the guest would end up outside its group.
 * The printed hint, `error.commands` and the buttons (labels/fix-buttons.ts) are all made from the result, so they
 * agree. hint-rules.ts has the exceptions.
 */
import { UserError } from '../core/errors.ts'
import type { MessageError } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { redact } from '../core/redact.ts'
import { readsAt } from './at-argument.ts'
import type { Catalogue, Entry, Found } from './catalogue.ts'
import { findHintRule, type HintRule } from './hint-rules.ts'
import { findLinesInProse } from './lines-in-prose.ts'
import { argumentFaults, type GivenArguments, listMissingArguments, readArguments, tokenize } from './parse.ts'
import { toBareLine } from './pasted.ts'
import { quoteArg, writeLine } from './write-line.ts'

/** The command and the arguments of the line that was refused. */
export interface RefusedLine {
  entry: Entry
  given: GivenArguments
  /** The line was scheduled and its job has run, so its `at:` is over. */
  isPastDue?: boolean
}

/** Returns the line of an order with the values that its form has added. */
export function toRefusedLine(
  { path, values, line }: Pick<Order, 'path' | 'values' | 'line'>,
  catalogue: Catalogue,
): RefusedLine | undefined {
  const entry = catalogue.get(path)
  if (!entry) return undefined

  const typed = findCommand(toBareLine(line), catalogue)
  const { given } = readArguments(typed?.rest ?? [], entry.command)
  return { entry, given: { ...given, values } }
}

/** A line of a hint that can become a button. */
export interface Suggestion {
  entry: Entry
  /** The line as the hint's text has it. */
  written: string
  /** The line with the typed arguments. */
  line: string
  /** The arguments of `line` that have real values, beginning with those of the hint. */
  values: Arguments
  /** The names of the typed arguments that `line` omits. Empty unless `line` is a correction of the refused line. */
  removed: readonly string[]
  /** Whether it can be sent as it is. If not, a person has to fill in a placeholder or correct a value. */
  isComplete: boolean
  opens: NonNullable<HintRule['opens']> | 'nothing'
}

export interface RepairedHint {
  error: MessageError
  suggestions: Suggestion[]
}

/** Texts by the name of their argument, including `cluster`, `at` and `explain`. */
type Arguments = Readonly<Record<string, string>>

interface Refusal {
  entry: Entry
  typed: Arguments
  rule: HintRule
  /** The typed arguments that no correction may repeat, such as those that the error finds fault with. */
  invalid: readonly string[]
}

/** Returns the error with its repaired `hint` and its `commands`, and the lines that can become buttons. */
export function repairHint(error: MessageError, refused: RefusedLine | undefined, catalogue: Catalogue): RepairedHint {
  const refusal = refused && {
    entry: refused.entry,
    typed: toArguments(refused.given),
    rule: findHintRule(refused.entry.file, error.code),
    invalid: [...Object.keys(error.fields ?? {}), ...(refused.isPastDue ? ['at'] : [])],
  }
  const suggest = (written: string): Suggestion | undefined => suggestLine(written, refusal, catalogue)

  const whole = error.hint.includes('`') ? undefined : suggest(error.hint)
  const { hint, found } = whole ? { hint: whole.line, found: [whole] } : repairText(error.hint, suggest, catalogue)

  const unique = [...new Map(found.map((suggestion) => [suggestion.line, suggestion])).values()]
  const suggestions = unique.filter(({ isComplete, opens }) => isComplete || opens === 'form')
  return { error: { ...error, hint, commands: listCompleteLines(suggestions) }, suggestions }
}

export const listCompleteLines = (suggestions: readonly Suggestion[]): string[] =>
  suggestions.filter(({ isComplete }) => isComplete).map(({ line }) => line)

/** Repairs the lines in code marks and in sentences. If there are code marks, only their lines are returned. */
function repairText(
  text: string,
  suggest: (written: string) => Suggestion | undefined,
  catalogue: Catalogue,
): { hint: string; found: Suggestion[] } {
  const inCode: Suggestion[] = []
  const inProse: Suggestion[] = []

  const repairCode = (code: string): string => {
    const suggestion = suggest(code)
    if (suggestion) inCode.push(suggestion)
    return `\`${suggestion?.line ?? code}\``
  }
  const repairProse = (prose: string): string => {
    let repaired = prose
    for (const { line, start, isSetOff } of findLinesInProse(prose, 'hint', catalogue).reverse()) {
      const suggestion = isSetOff ? suggest(line) : undefined
      if (!suggestion) continue

      inProse.unshift(suggestion)
      if (suggestion.line === line) continue
      // A typed value may have spaces or commas, so only code marks show where the line ends.
      repaired = `${repaired.slice(0, start)}\`${suggestion.line}\`${repaired.slice(start + line.length)}`
    }
    return repaired
  }

  const parts = text.split(/`([^`\n]+)`/)
  const hint = parts.map((part, index) => (index % 2 === 0 ? repairProse(part) : repairCode(part))).join('')
  return { hint, found: parts.length > 1 ? inCode : inProse }
}

/** Returns nothing for a text that is no command line, such as a shell line. */
function suggestLine(written: string, refusal: Refusal | undefined, catalogue: Catalogue): Suggestion | undefined {
  const found = findCommand(written, catalogue)
  const hinted = found && readHinted(found)
  if (!hinted) return undefined

  const { entry } = found
  const isCorrection = refusal !== undefined && corrects(entry, hinted.values, refusal)
  const merged = isCorrection ? mergeArguments(entry, hinted.values, refusal) : { ...hinted.values }
  // A pasted line would otherwise act in the default cluster of the channel.
  const cluster = entry.command.cluster === false ? undefined : refusal?.typed.cluster
  if (cluster !== undefined) merged.cluster ??= cluster

  const shown = hideSecrets(merged)
  const isAsWritten = !hinted.repeatsArgument && hasSameArguments(shown, hinted.values)
  const prefix = prefixPattern.exec(written)?.[0] ?? ''
  const line = isAsWritten ? written : prefix + writeArguments(entry, shown)

  // A typed name in capitals only looks like a placeholder.
  const isOpen = (name: string): boolean => hasPlaceholder(shown[name]!) && shown[name] !== refusal?.typed[name]
  const filled = omit(shown, Object.keys(shown).filter(isOpen))
  const isComplete = hasSameArguments(filled, shown) && isAccepted(line, catalogue)

  const removed = isCorrection ? listRemoved(merged, refusal) : []
  const values = { ...pick(filled, Object.keys(hinted.values)), ...filled }
  const opens = chooseOpens({ entry, values, isComplete, isCorrection }, refusal)
  return { entry, written, line, values, removed, isComplete, opens }
}

const prefixPattern = /^\/?pve /

export const withoutPrefix = (line: string): string => line.replace(prefixPattern, '')

function findCommand(line: string, catalogue: Catalogue): Found | undefined {
  try {
    return catalogue.findExact(tokenize(withoutPrefix(line)))
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}

/** Reads the arguments of a hint's line. Returns nothing if the command does not take them. */
function readHinted({ entry, rest }: Found): { values: Arguments; repeatsArgument: boolean } | undefined {
  const { given, faults } = readArguments(rest, entry.command)
  if (faults.length === 0) return { values: toArguments(given), repeatsArgument: false }
  if (faults.some(({ code }) => code !== 'twice')) return undefined

  // In `{line} wipe:true`, the typed line may have `wipe:false` already. The correction at its end wins.
  const correction = readArguments(rest.slice(-1), entry.command).given
  return { values: { ...toArguments(given), ...toArguments(correction) }, repeatsArgument: true }
}

/** Returns whether a suggested line takes the place of the refused one. Other lines prepare it, or show something. */
function corrects({ file, command }: Entry, hinted: Arguments, { entry, rule }: Refusal): boolean {
  if (file !== entry.file) return file === rule.replacement
  if (rule.isEarlierStep) return false
  if (rule.removes) return true
  // In `access grant … may:power`, the dots stand for the typed arguments.
  if (Object.values(hinted).includes('…')) return false

  // `node network pve1` and `oncall rotation` list what there is, whereas `ceph setup` makes a change.
  if (command.readsWithout !== undefined) return command.readsWithout in hinted
  return Object.keys(hinted).length > 0 || command.risk === 'endangers' || command.risk === 'destroys'
}

/** Returns the typed arguments in their order, with the changes and additions of the hint. */
function mergeArguments({ command }: Entry, hinted: Arguments, refusal: Refusal): Record<string, string> {
  const { typed, rule, invalid } = refusal
  const known = [...Object.keys(command.args.shape), 'cluster', 'explain', ...(readsAt(command) ? ['at'] : [])]
  const unwanted = [...(rule.removes ?? []), ...invalid].filter((name) => !(name in hinted))

  // In a line with several guests, the hint names the one at fault, which must not replace the first.
  const kept = pick(typed, [...(rule.keeps ?? []), ...('guests' in typed ? ['guest'] : [])])
  const merged = { ...omit(pick(typed, known), unwanted), ...hinted, ...kept }

  // The hint may have chosen one of several arguments that exclude each other, such as `image:` for `template:`.
  const listExcluded = (values: Arguments): readonly string[] => command.dependentArguments?.(values).hidden ?? []
  const hasConflict = listExcluded(merged).some((name) => name in merged)
  return hasConflict ? omit(merged, listExcluded(hinted)) : merged
}

function listRemoved(merged: Arguments, { typed }: Refusal): string[] {
  // A replacement may have a value under another name: `template:` of `vm create` is `source:` of `vm clone`.
  const newValues = Object.values(omit(merged, Object.keys(typed)))
  return Object.keys(typed).filter((name) => !(name in merged) && !newValues.includes(typed[name]!))
}

function chooseOpens(
  {
    entry,
    values,
    isComplete,
    isCorrection,
  }: Pick<Suggestion, 'entry' | 'values' | 'isComplete'> & { isCorrection: boolean },
  refusal: Refusal | undefined,
): Suggestion['opens'] {
  if (!isComplete) return isCorrection ? 'form' : 'nothing'
  if (entry.command.risk === 'reads') return 'nothing'
  // After `ha group create`, `ha add 105 anyway:true` looks like the same request, but it leaves out the group.
  if (refusal && !isCorrection && 'anyway' in values) return 'confirmation'
  return refusal?.rule.opens ?? 'nothing'
}

/** Replaces each value that looks like a secret by a placeholder, because cards and their buttons are stored. */
function hideSecrets(values: Arguments): Arguments {
  const hide = (name: string, value: string): string => {
    const pair = `${name}:${quoteArg(value)}`
    return redact(pair) === pair ? value : '…'
  }
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, hide(name, value)]))
}

function toArguments({ values, at, cluster, explain }: GivenArguments): Arguments {
  const all = { ...values }
  if (at !== undefined) all.at = at
  if (cluster !== undefined) all.cluster = cluster
  if (explain) all.explain = 'true'
  return all
}

export function writeArguments(entry: Entry, { explain, ...values }: Arguments): string {
  const line = writeLine(entry, values)
  return explain === undefined ? line : `${line} --explain`
}

const pick = (values: Arguments, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name)))

const omit = (values: Arguments, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)))

const hasSameArguments = (a: Arguments, b: Arguments): boolean =>
  Object.keys({ ...a, ...b }).every((name) => a[name] === b[name])

/** Matches a place that the reader must fill: `ADDRESS`, `to:NODE`, `NAME.iso`, `{name}`, `…`. */
const placeholderPattern = /…|\{\w+\}|(?:^|[\s:=/])(?:[A-ZÁÉÍÓÚÑ]{2,}\d?(?=$|[\s:=/,])|(?:NAME|NOMBRE)\.)/u

const hasPlaceholder = (text: string): boolean => placeholderPattern.test(text)

/** Returns whether a line is a command with arguments that it takes. If some are missing, it opens its form. */
function isAccepted(line: string, catalogue: Catalogue): boolean {
  const found = findCommand(line, catalogue)
  if (!found) return false

  const { command } = found.entry
  const { given, faults } = readArguments(found.rest, command)
  if (faults.length > 0) return false

  const opensForm = found.rest.length === 0 || listMissingArguments(given, command).length > 0
  return opensForm || argumentFaults(given, command).length === 0
}

/** Returns whether a line can be sent as it is. */
export const isComplete = (line: string, catalogue: Catalogue): boolean =>
  !hasPlaceholder(line) && isAccepted(line, catalogue)
