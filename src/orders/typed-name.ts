/**
 * Lets a requester whom nobody else could approve agree to a change by typing the name of its target, where the
 * configuration says `approvals.solo: name`.
 *
 * The name follows from the plan and the arguments, so commands need no code for it. It is stored with the question,
 * and asked for in a form with one field.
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

/** No command has an argument of this name, so its own form, delivered again after a crash, cannot answer the question. */
const fieldName = 'targetName'

const mentionPattern = /^<@!?(\w+)(?:\|[^<>]*)?>$/
const typeablePattern = /^[\p{L}\p{N}][\p{L}\p{N}_.,@:/+'’ -]{0,79}$/u

/** The name of the plan's guest, else the command's first argument, else the cluster. */
export async function findTargetName(order: Order, plan: ChangePlan, services: DispatchServices): Promise<string> {
  const guest = plan.kind === 'run' ? GuestPayload.safeParse(plan.job.payload).data : undefined
  const names = [guest?.name, await readFirstArgument(order, services), order.cluster]
  return names.find((name) => name !== undefined && typeablePattern.test(name)) ?? order.path
}

async function readFirstArgument(
  { path, values, target }: Order,
  { catalogue, searchAccounts }: DispatchServices,
): Promise<string | undefined> {
  const { args, positionals: [first = ''] = [] } = catalogue.commandAt(path)
  const schema = findArg(args, first)
  // A choice, such as the mode of `ha disarm`, says how and not on what.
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

/** The refusal for a form that does not have the name. Case does not count, because phones capitalize the first letter. */
export function findNameFault(name: string, values: Readonly<Record<string, string>> = {}): UserError | undefined {
  const isSame = foldName(values[fieldName]?.trim() ?? '') === foldName(name)
  return isSame ? undefined : new UserError('solo-wrong-name', { name, arg: fieldName })
}
