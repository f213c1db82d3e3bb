/**
 * Merges the arguments that a user typed into the commands that an error message suggests.
 *
 * An error's hint is a fixed text that only mentions the correction, such as `ha add {guest} anyway:true`. If the user
 * typed `ha add dmz group:web`, the hint must read `ha add 105 group:web anyway:true`, or following it would leave the
 * guest outside its group.
 *
 * The printed hint, `error.commands` and the buttons (labels/fix-buttons.ts) are all built from the result, so they
 * always agree. hint-rules.ts lists the errors that need special treatment.
 */
import { UserError } from '../core/errors.ts'
import type { MessageError } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { describeArg, findArg, findChangingArgument } from '../core/values/args.ts'
import { readsAt } from './at-argument.ts'
import type { Catalogue, Entry, Found } from './catalogue.ts'
import { findHintRule, type HintRule } from './hint-rules.ts'
import { findLinesInProse } from './lines-in-prose.ts'
import { argumentFaults, type GivenArguments, listMissingArguments, readArguments, tokenize } from './parse.ts'
import { toBareLine } from './pasted.ts'
import { writeLine } from './write-line.ts'

/** The command that was rejected, and the arguments that the user typed for it. */
export interface RefusedLine {
  entry: Entry
  given: GivenArguments
  /** Set if the command was scheduled and its job has already run, so its `at:` time is in the past. */
  isPastDue?: boolean
}

/**
 * Parses a user's request into a `RefusedLine`, including any values entered in the command's form. Returns `undefined`
 * if the command doesn't exist.
 */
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

/** A command suggested by a hint, which can be shown as a button. */
export interface Suggestion {
  entry: Entry
  /** The command line as it appears in the original hint. */
  written: string
  /** The command line with the user's arguments merged in. */
  line: string
  /** The arguments of `line` that have real values rather than placeholders. */
  values: Arguments
  /** Set if `line` is the rejected command with other arguments. */
  difference?: Difference | undefined
  /** Set if `line` drops typed arguments that its label won't mention. */
  dropsArguments?: boolean
  /** Set if `line` is one of several corrections that are equally likely. */
  isGuess?: boolean
  /** Whether `line` can be sent as is. If not, the user has to fill in a placeholder or correct a value. */
  isComplete: boolean
  /** What the button opens before running the command. */
  opens: NonNullable<HintRule['opens']> | 'nothing'
}

/** How a corrected command differs from the one that the user typed. */
export interface Difference {
  /** The arguments that are new or have another value. */
  changed: Arguments
  /** The names of the typed arguments that are dropped, except for those that a new argument replaces. */
  removed: readonly string[]
  /** Whether a changed value takes the place of something that the user typed. */
  isReplacement: boolean
}

export interface RepairedHint {
  error: MessageError
  suggestions: Suggestion[]
}

/** Argument values as text, by argument name. Includes `cluster`, `at` and `explain`. */
export type Arguments = Readonly<Record<string, string>>

/** What we know about the rejected command, and the rule for its error code. */
interface Refusal {
  entry: Entry
  typed: Arguments
  rule: HintRule
  /** The typed arguments that a correction must not carry over, such as those that caused the error. */
  invalid: readonly string[]
}

/**
 * Merges the user's arguments into the error's `hint` and fills in its `commands`. Also returns the suggested commands
 * that can become buttons.
 */
export function repairHint(error: MessageError, refused: RefusedLine | undefined, catalogue: Catalogue): RepairedHint {
  const refusal = refused && {
    entry: refused.entry,
    typed: omit(toArguments(refused.given), refused.isPastDue ? ['at'] : []),
    rule: findHintRule(refused.entry.file, error.code),
    invalid: Object.keys(error.fields ?? {}),
  }
  const suggest = (written: string): Suggestion | undefined => suggestLine(written, refusal, catalogue)

  // A hint is either just a command line, or a text that mentions commands, or it names an argument to add.
  const wholeHintSuggestion = error.hint.includes('`') ? undefined : suggest(error.hint)
  const withCommands = wholeHintSuggestion
    ? { hint: wholeHintSuggestion.line, found: [wholeHintSuggestion] }
    : repairText(error.hint, suggest, catalogue)
  const hasNoCommand = withCommands.found.length === 0
  const { hint, found } = refusal && hasNoCommand ? repairArgument(withCommands.hint, refusal, catalogue) : withCommands

  const unique = [...new Map(found.map((suggestion) => [suggestion.line, suggestion])).values()]
  const suggestions = unique.filter(({ isComplete, opens }) => isComplete || opens === 'form')
  return { error: { ...error, hint, commands: listCompleteLines(suggestions, hint) }, suggestions }
}

/** Suggests the typed command with the argument that ends the hint, as in "Choose that node: node:pve2". */
function repairArgument(hint: string, refusal: Refusal, catalogue: Catalogue): { hint: string; found: Suggestion[] } {
  const argument = /(?:^|: )([a-z]+:\S+)$/.exec(hint)?.[1]
  if (argument === undefined) return { hint, found: [] }

  // Keep the argument that caused the error, such as `user:`, because the added one makes it valid.
  const suggestion = suggestLine(`${refusal.entry.path} ${argument}`, { ...refusal, invalid: [] }, catalogue)
  if (!suggestion?.difference) return { hint, found: [] }

  const isWholeHint = hint === argument && suggestion.opens === 'nothing'
  return { hint: isWholeHint ? suggestion.line : hint, found: [suggestion] }
}

/** Returns the suggested commands that appear in the hint's text and need no further arguments. */
export const listCompleteLines = (suggestions: readonly Suggestion[], hint: string): string[] =>
  suggestions.filter(({ isComplete, line }) => isComplete && hint.includes(line)).map(({ line }) => line)

/**
 * Rewrites the commands in a hint's text, both in backticks and in plain sentences. If the text has any backticks,
 * `found` only contains the commands inside them.
 */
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
    // Work backwards so that the offsets stay valid. Only rewrite a command that fills its clause after a colon
    // (`isSetOff`).
    for (const { line, start, isSetOff } of findLinesInProse(prose, 'hint', catalogue).reverse()) {
      const suggestion = isSetOff ? suggest(line) : undefined
      if (!suggestion) continue

      inProse.unshift(suggestion)
      if (suggestion.line === line) continue
      // Add backticks to show where the command ends, because a typed value may contain spaces or commas.
      repaired = `${repaired.slice(0, start)}\`${suggestion.line}\`${repaired.slice(start + line.length)}`
    }
    return repaired
  }

  // Splitting on a capture group leaves the prose at the even indexes and the code at the odd ones.
  const parts = text.split(/`([^`\n]+)`/)
  const hint = parts.map((part, index) => (index % 2 === 0 ? repairProse(part) : repairCode(part))).join('')
  return { hint, found: parts.length > 1 ? inCode : inProse }
}

/** Builds the suggestion for one command in a hint. Returns `undefined` for other text, such as a shell command. */
function suggestLine(written: string, refusal: Refusal | undefined, catalogue: Catalogue): Suggestion | undefined {
  const found = findCommand(written, catalogue)
  const hinted = found && parseHintedArguments(found)
  if (!hinted) return undefined

  // Override a warning on the typed command if it allows that. Shared errors suggest `ha add 105 anyway:true`, which
  // would leave out the group of `ha group set web guests:105`.
  const isOtherOverride = refusal && 'anyway' in hinted.values && found.entry.file !== refusal.entry.file
  if (isOtherOverride && findArg(refusal.entry.command.args, 'anyway'))
    return suggestLine(writeArguments(refusal.entry, { ...refusal.typed, anyway: 'true' }), refusal, catalogue)

  // If the suggestion corrects the rejected command, merge the user's arguments into those of the hint.
  const { entry } = found
  const isCorrection = refusal !== undefined && replacesRejectedCommand(entry, hinted.values, refusal)
  const merged = isCorrection ? mergeArguments(entry, hinted.values, refusal) : { ...hinted.values }
  // Keep the typed `cluster:`, or the suggested command would run in the channel's default cluster.
  const cluster = entry.command.scope !== 'cluster' ? undefined : refusal?.typed.cluster
  if (cluster !== undefined) merged.cluster ??= cluster

  // Write the line, keeping the hint's own wording if the arguments are unchanged.
  const isAsWritten = !hinted.repeatsArgument && hasSameArguments(merged, hinted.values)
  const prefix = prefixPattern.exec(written)?.[0] ?? ''
  const line = isAsWritten ? written : prefix + writeArguments(entry, merged)

  // A name that the user typed in capitals looks like a placeholder, but is a real value.
  const isUnfilled = (name: string): boolean => hasPlaceholder(merged[name]!) && merged[name] !== refusal?.typed[name]
  const filled = omit(merged, Object.keys(merged).filter(isUnfilled))
  const isComplete = hasSameArguments(filled, merged) && isAccepted(line, catalogue)

  const opens = chooseOpens({ entry, values: filled, isComplete, isCorrection }, refusal)
  const suggestion: Suggestion = { entry, written, line, values: filled, isComplete, opens }
  if (!isCorrection) return suggestion

  const isSameCommand = entry.file === refusal.entry.file
  if (isSameCommand) suggestion.difference = findDifference(merged, refusal)
  // A label's "instead" can stand for one dropped argument, but the title of another command stands for none.
  const unnamedCount = listRemoved(merged, refusal).length - (suggestion.difference?.removed.length ?? 0)
  suggestion.dropsArguments = unnamedCount > (isSameCommand ? 1 : 0)
  return suggestion
}

/** Compares a correction's arguments with the typed ones. Returns `undefined` if they mean the same. */
function findDifference(merged: Arguments, refusal: Refusal): Difference | undefined {
  const { entry, typed, rule } = refusal
  const changedNames = Object.keys(merged).filter((name) => !isSameValue(entry, name, typed[name], merged[name]!))
  const dropped = listRemoved(merged, refusal)
  if (changedNames.length + dropped.length === 0) return undefined

  // "Use Debian 13 instead" already says that the template is dropped. What a rule removes is always named.
  const isSwap = changedNames.length > 0 && dropped.length > 0 && !rule.removes && !dropped.includes('at')
  return {
    changed: pick(merged, changedNames),
    removed: isSwap ? [] : dropped,
    isReplacement: isSwap || changedNames.some((name) => name in typed),
  }
}

/** Returns whether a hint's value only spells the typed one differently, as `true` does for `yes`. */
function isSameValue({ command }: Entry, name: string, typed: string | undefined, hinted: string): boolean {
  const schema = findArg(command.args, name)
  if (typed === undefined || schema === undefined) return typed === hinted

  // Hints refer to the typed guest by its VMID.
  if (describeArg(schema).kind === 'guest' && /^\d+$/.test(hinted)) return true
  const normalize = (value: string): string => JSON.stringify(schema.safeParse(value).data ?? value).toLowerCase()
  return normalize(typed) === normalize(hinted)
}

const prefixPattern = /^\/?pve /

export const withoutPrefix = (line: string): string => line.replace(prefixPattern, '')

/** Returns the command that a line starts with, or `undefined` if there is none. */
export function findCommand(line: string, catalogue: Catalogue): Found | undefined {
  try {
    return catalogue.findExact(tokenize(withoutPrefix(line)))
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}

/** Parses the arguments of a suggested command. Returns `undefined` if the command doesn't accept them. */
function parseHintedArguments({ entry, rest }: Found): { values: Arguments; repeatsArgument: boolean } | undefined {
  const { given, faults } = readArguments(rest, entry.command)
  if (faults.length === 0) return { values: toArguments(given), repeatsArgument: false }
  if (faults.some(({ code }) => code !== 'twice')) return undefined

  // An argument can appear twice: in `{line} wipe:true`, the typed line may already contain `wipe:false`. The
  // correction at the end wins.
  const correction = readArguments(rest.slice(-1), entry.command).given
  return { values: { ...toArguments(given), ...toArguments(correction) }, repeatsArgument: true }
}

/**
 * Returns whether a suggested command replaces the rejected one, and so should inherit its arguments. Other suggestions
 * are a preparatory step or only display something.
 */
function replacesRejectedCommand({ file, command }: Entry, hinted: Arguments, { entry, rule }: Refusal): boolean {
  if (file !== entry.file) return file === rule.replacement
  if (rule.isEarlierStep) return false
  if (rule.removes) return true
  // In `access grant … may:power`, the ellipsis already stands for the typed arguments.
  if (Object.values(hinted).includes('…')) return false

  // Without certain arguments, some commands only list things (`node network pve1`, `oncall rotation`), whereas
  // `ceph setup` makes a change even without arguments.
  const changingArgument = findChangingArgument(command.args)
  if (changingArgument !== undefined) return changingArgument in hinted
  return Object.keys(hinted).length > 0 || command.risk === 'endangers' || command.risk === 'destroys'
}

/** Returns the typed arguments in their original order, with the hint's changes and additions applied. */
function mergeArguments({ command }: Entry, hinted: Arguments, refusal: Refusal): Record<string, string> {
  const { typed, rule, invalid } = refusal
  const known = [...Object.keys(command.args.shape), 'cluster', 'explain']
  if (readsAt(command)) known.push('at')
  const unwanted = [...(rule.removes ?? []), ...invalid].filter((name) => !(name in hinted))

  // If the user listed several guests, the hint's `guest` is the one that caused the error. It must not replace the
  // first guest in the list.
  const keptNames = [...(rule.keeps ?? [])]
  if ('guests' in typed) keptNames.push('guest')
  const kept = pick(typed, keptNames)
  const merged = { ...omit(pick(typed, known), unwanted), ...hinted, ...kept }

  // Drop typed arguments that conflict with the hint's choice, such as `template:` if the hint has `image:`.
  const listExcluded = (values: Arguments): readonly string[] => command.dependentArguments?.(values).hidden ?? []
  const hasConflict = listExcluded(merged).some((name) => name in merged)
  return hasConflict ? omit(merged, listExcluded(hinted)) : merged
}

/** Returns the names of the typed arguments that are missing from `merged`. */
function listRemoved(merged: Arguments, { typed }: Refusal): string[] {
  // A value that reappears under another name wasn't removed: `template:` in `vm create` is `source:` in `vm clone`.
  const newValues = Object.values(omit(merged, Object.keys(typed)))
  return Object.keys(typed).filter((name) => !(name in merged) && !newValues.includes(typed[name]!))
}

/** Decides whether a suggestion's button opens a form, asks for confirmation, or does neither. */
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
  // Ask before another command overrides a warning, because it may do less than the user asked for.
  if (refusal && !isCorrection && 'anyway' in values) return 'confirmation'
  return refusal?.rule.opens ?? 'nothing'
}

export function toArguments({ values, at, cluster, explain }: GivenArguments): Arguments {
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

/** Matches a placeholder that the user must fill in: `ADDRESS`, `to:NODE`, `NAME.iso`, `{name}` or `…`. */
const placeholderPattern = /…|\{\w+\}|(?:^|[\s:=/])(?:[A-ZÁÉÍÓÚÑ]{2,}\d?(?=$|[\s:=/,])|(?:NAME|NOMBRE)\.)/u

const hasPlaceholder = (text: string): boolean => placeholderPattern.test(text)

/**
 * Returns whether `line` is a command with valid arguments. Missing arguments are fine, because the command then opens
 * its form.
 */
export function isAccepted(line: string, catalogue: Catalogue): boolean {
  const found = findCommand(line, catalogue)
  if (!found) return false

  const { command } = found.entry
  const { given, faults } = readArguments(found.rest, command)
  if (faults.length > 0) return false

  const opensForm = found.rest.length === 0 || listMissingArguments(given, command).length > 0
  return opensForm || argumentFaults(given, command).length === 0
}

/** Returns whether a command line can be sent as is, with no placeholder left to fill in. */
export const isComplete = (line: string, catalogue: Catalogue): boolean =>
  !hasPlaceholder(line) && isAccepted(line, catalogue)
