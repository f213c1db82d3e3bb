/**
 * Ties a form to the object that it was filled from. The form behind "Change web" shows the nodes of the HA group
 * `web`. If the user could pick the group `db` in it, `db` would get the nodes of `web`.
 *
 * Such a form offers only its own object, and a submission that names another is rejected.
 */
import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import type { FormField } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { DispatchServices } from './events.ts'

/** The argument that names the object whose current values a form shows. */
export const objectArgument = 'name'

/**
 * Returns whether a field has a value from the object. An optional list of nodes starts with the group's current ones.
 */
function isFilledFromObject(fields: readonly FormField[], { args }: Command): boolean {
  return fields.some(({ name, value }) => {
    const { lists, required } = describeArg(findArg(args, name)!)
    return value !== undefined && lists === 'rankedNodes' && !required
  })
}

/** Returns the fields with the object as the only option of its field, if another field was filled from that object. */
export function fixObject(fields: FormField[], command: Command): FormField[] {
  if (!isFilledFromObject(fields, command)) return fields

  return fields.map((field) => {
    const { name, value, options } = field
    if (name !== objectArgument || value === undefined) return field
    const label = options?.find((option) => option.value === value)?.label ?? value
    return { ...field, type: 'select', options: [{ value, label }] }
  })
}

/**
 * Returns the error for a submission that names another object than the form was filled from, as a list of one, and
 * otherwise an empty list.
 * @param shown the order whose form the user has seen
 * @param filled that order with the submitted values
 */
export async function listObjectFaults(shown: Order, filled: Order, services: DispatchServices): Promise<UserError[]> {
  const name = shown.values[objectArgument]
  if (name === undefined || filled.values[objectArgument] === name) return []

  const command = services.catalogue.commandAt(shown.path)
  const fields = (await services.outbox.find(shown.card))?.message.form?.fields ?? []
  if (!isFilledFromObject(fields, command)) return []
  return [new UserError('form-of-other-object', { arg: objectArgument, name })]
}
