/**
 * Lets a requester confirm a change by typing the name of its target, if nobody else could approve it and the
 * configuration has `approvals.solo: name`.
 *
 * The name is derived from the plan and the arguments, so commands need no code for this. We store it with the pending
 * order and ask for it in a form with a single field.
 */
import type { ChangePlan } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { interpolate } from '../core/language.ts'
import type { FormField } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import { foldName } from '../core/roles.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { DispatchServices } from './events.ts'
import { GuestPayload } from './order-guests.ts'

/**
 * The name of the form field. No command has an argument with this name, so a command's own form submission can't pass
 * as the confirmation if it is redelivered after a crash.
 */
const fieldName = 'targetName'

/** Matches a user mention, such as `<@U123|ana>` in Slack or `<@!42>` in Discord, and captures the account ID. */
const mentionPattern = /^<@!?(\w+)(?:\|[^<>]*)?>$/
/** Matches a name that is easy to type: up to 80 letters, digits, spaces and common punctuation marks. */
const typeablePattern = /^[\p{L}\p{N}][\p{L}\p{N}_.,@:/+'’ -]{0,79}$/u

/**
 * Returns the name that the requester must type. This is the first typeable name among the plan's guest, the command's
 * first argument and the cluster, or else the command's path.
 */
export async function findTargetName(order: Order, plan: ChangePlan, services: DispatchServices): Promise<string> {
  const guest = plan.kind === 'job' ? GuestPayload.safeParse(plan.job.payload).data : undefined
  const names = [guest?.name, await readFirstArgument(order, services), order.cluster]
  return names.find((name) => name !== undefined && typeablePattern.test(name)) ?? order.path
}

/** Returns the value of the command's first positional argument, with a user mention resolved to the account's name. */
async function readFirstArgument(
  { path, values, target }: Order,
  { catalogue, searchAccounts }: DispatchServices,
): Promise<string | undefined> {
  const { args, positionals: [first = ''] = [] } = catalogue.commandAt(path)
  const schema = findArg(args, first)
  // Skip choice arguments, such as the mode of `ha disarm`. They say how to act, not what to act on.
  if (!schema || describeArg(schema).kind === 'choice') return undefined

  const value = values[first]?.trim().replace(/^@/, '')
  const accountId = mentionPattern.exec(value ?? '')?.[1]
  if (accountId === undefined) return value

  const accounts = await searchAccounts(target.split(':')[0]!, accountId)
  return accounts.find(({ id }) => id === accountId)?.names[0] ?? accountId
}

export const nameField = (name: string, { common }: Strings): FormField => ({
  name: fieldName,
  label: common.soloNameLabel,
  hint: interpolate(common.soloNameHint, { name }),
  type: 'text',
  required: true,
})

/**
 * Returns an error unless the submitted form contains the expected name. The comparison ignores case, because phones
 * capitalize the first letter.
 */
export function findNameFault(name: string, values: Readonly<Record<string, string>> = {}): UserError | undefined {
  const isSame = foldName(values[fieldName]?.trim() ?? '') === foldName(name)
  return isSame ? undefined : new UserError('solo-wrong-name', { name, arg: fieldName })
}
