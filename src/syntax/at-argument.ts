/**
 * The argument `at:`, which schedules a job for later, as in `vm stop web1 at:22:00`.
 *
 * Commands do not declare it, so whether one takes it is derived here from its definition. An `at` that a command does
 * declare, as `backup schedule` does, is its own argument. Most commands that cannot be scheduled still read it, so
 * that they can refuse with a reason. A storage or node can also be called `at`, which makes `at:32G` a disk and not a
 * time.
 */
import type { z } from 'zod'
import type { Command } from '../core/command.ts'
import { arg, describeArg } from '../core/values/args.ts'
import { type Argument, isFreeText } from './typed-value.ts'

export const atArgument: Argument = { name: 'at', schema: arg.time() }

/** Why a command takes no `at:`. Each reason is the code of its refusal. */
type AtObstacle = 'at-only-answers' | 'at-acts-at-once' | 'at-needs-person' | 'at-planned-once' | 'at-has-schedule'

export function findAtObstacle(command: Command): AtObstacle | undefined {
  const queuesJobs = command.workers !== undefined || command.examples.some(({ plans }) => plans !== undefined)
  if (command.risk === 'reads') return 'at-only-answers'
  if (!queuesJobs) return 'at-acts-at-once'
  if (command.needsPerson) return 'at-needs-person'
  if (command.isPlannedOnce) return 'at-planned-once'
  return 'when' in command.args.shape ? 'at-has-schedule' : undefined
}

/** Whether this command can be ordered for later. */
export const takesAt = (command: Command): boolean => readsAt(command) && findAtObstacle(command) === undefined

/**
 * Whether `at:` in a line of this command is the time of a job, be it only to refuse it. It is not where the command has an
 * argument of that name, nor where the line ends in the person's own words: a note, or something to look up.
 */
export function readsAt({ args, positionals = [], risk }: Command): boolean {
  if (atArgument.name in args.shape) return false

  const last = positionals.at(-1)
  if (last === undefined) return true

  const takesRestOfLine = ['text', 'command'].includes(describeArg(args.shape[last]).kind)
  return !takesRestOfLine || (risk !== 'reads' && !isFreeText(last))
}

const volumePattern = /^[^:=]+:(?:(?:iso|vztmpl|backup|import|snippets|\d{3,})\/|(?:vm|base|subvol|basevol)-\d)/
const rankPattern = /^[^:=]+:\d+(?:,|$)/
const diskPattern = /^[^:=]+:[\d.,]+(?:[kmgt]i?b?)?$/i

/** Whether `at:…` can be a volume or a new disk on a storage of that name, or a node of that name with its priority. */
export function isNameWithValue(text: string, { args }: Command): boolean {
  if (volumePattern.test(text)) return true
  if (rankPattern.test(text)) {
    const ranksNodes = 'nofailback' in args.shape || 'prefer' in args.shape || 'order' in args.shape
    if (ranksNodes) return true
  }
  return diskPattern.test(text) && Object.values<z.ZodType>(args.shape).some((one) => describeArg(one).kind === 'disk')
}
