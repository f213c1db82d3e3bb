/**
 * Defines the `at:` argument, which schedules a job for later, as in `vm stop web1 at:22:00`.
 *
 * Commands don't declare this argument, so we derive from a command's definition whether it supports it. There are
 * three special cases:
 * - Most commands that can't be scheduled still parse `at:`, so that they can reject it with a reason.
 * - A command such as `backup schedule` declares its own `at`, which is unrelated to this one.
 * - A storage or node may be called `at`, in which case `at:32G` is a disk and not a time.
 */
import type { z } from 'zod'
import type { Command } from '../core/command.ts'
import { arg, describeArg, takesLocalFile } from '../core/values/args.ts'
import { type Argument, isFreeText } from './typed-value.ts'

export const atArgument: Argument = { name: 'at', schema: arg.time() }

/** The reasons why a command can't be scheduled. Each is also the code of the resulting error. */
type AtObstacle = 'at-only-answers' | 'at-acts-at-once' | 'at-needs-person' | 'at-planned-once' | 'at-has-schedule'

/** Returns the reason why a command can't be scheduled, or `undefined` if there is none. */
export function findAtObstacle(command: Command): AtObstacle | undefined {
  const { risk, workers = [], args } = command
  if (risk === 'reads') return 'at-only-answers'
  if (workers.length === 0) return 'at-acts-at-once'
  if (workers.every(({ needsPerson }) => needsPerson === true)) return 'at-needs-person'
  if (takesLocalFile(args)) return 'at-planned-once'
  return 'when' in args.shape ? 'at-has-schedule' : undefined
}

/** Returns whether the command can be scheduled with `at:`. */
export const takesAt = (command: Command): boolean => readsAt(command) && findAtObstacle(command) === undefined

/**
 * Returns whether we parse `at:` as a scheduled time for this command, even if only to reject it. We don't if the
 * command has its own `at` argument, or if it ends in free text such as a note or a search term.
 */
export function readsAt({ args, positionals = [], risk }: Command): boolean {
  if (atArgument.name in args.shape) return false

  const last = positionals.at(-1)
  if (last === undefined) return true

  const takesRestOfLine = ['text', 'command'].includes(describeArg(args.shape[last]).kind)
  return !takesRestOfLine || (risk !== 'reads' && !isFreeText(last))
}

/** Matches a volume ID, such as `at:iso/a.iso` or `at:vm-100-disk-0`. */
const volumePattern = /^[^:=]+:(?:(?:iso|vztmpl|backup|import|snippets|\d{3,})\/|(?:vm|base|subvol|basevol)-\d)/
/** Matches a node with a priority, such as `at:2` or `at:2,pve1:1`. */
const rankPattern = /^[^:=]+:\d+(?:,|$)/
/** Matches a new disk, such as `at:32G`. */
const diskPattern = /^[^:=]+:[\d.,]+(?:[kmgt]i?b?)?$/i

/**
 * Returns whether `at:…` could refer to a storage or node called `at`, as a volume, a new disk or a node with a
 * priority.
 */
export function isNameWithValue(text: string, { args }: Command): boolean {
  if (volumePattern.test(text)) return true
  if (rankPattern.test(text)) {
    // This argument identifies the HA commands that accept nodes with priorities.
    const ranksNodes = 'restricted' in args.shape
    if (ranksNodes) return true
  }
  return (
    diskPattern.test(text) && Object.values<z.ZodType>(args.shape).some((schema) => describeArg(schema).kind === 'disk')
  )
}
