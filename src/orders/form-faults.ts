/**
 * Finds the field of a form that a refusal is about, so that the form can stay open and mark it.
 *
 * Few errors name their argument, because the same code refuses the values of several commands. For the others we look
 * at what the error quotes and suggests, and plan the order again with one value changed at a time.
 */
import { UserError } from '../core/errors.ts'
import type { Order } from '../core/order.ts'
import { type ArgFacts, type ArgKind, describeArg, findArg } from '../core/values/args.ts'
import { listMissingArguments } from '../syntax/parse.ts'
import { parseLine } from '../syntax/parse-line.ts'
import type { Suggestion } from '../syntax/repair-hint.ts'
import type { DispatchServices } from './events.ts'
import { describeFaults, listSuggestions } from './form.ts'
import { planOrder } from './planning.ts'
import { readingOnce } from './read-once.ts'
import { locateOrder } from './rights.ts'

/** `untried` means that the order couldn't be planned, for a reason other than a refusal by its command. */
type Trial = UserError | 'accepted' | 'untried'

/** A form's value, with its argument. */
interface Entered extends ArgFacts {
  name: string
  value: string
}

/**
 * Returns the refusal's errors, each with its field as `arg`. Returns `undefined` if one of them isn't about a value of
 * the form, as when the cluster has no quorum.
 */
export async function traceToFields(
  refusal: UserError,
  order: Order,
  services: DispatchServices,
): Promise<UserError[] | undefined> {
  const faults: UserError[] = []
  for (const fault of [refusal, ...refusal.others]) {
    const arg = fault.values.arg ?? (await readingOnce(services, (caching) => findField(fault, order, caching)))
    if (arg === undefined) return undefined
    faults.push(UserError.unchecked(fault.code, { ...fault.values, arg }))
  }
  return faults
}

/** Plans the order, and returns the errors that are about its fields. */
export function listPlanFaults(order: Order, services: DispatchServices): Promise<UserError[]> {
  return readingOnce(services, async (caching) => {
    const trial = await tryPlan(order, caching)
    return (trial instanceof UserError && (await traceToFields(trial, order, caching))) || []
  })
}

async function findField(fault: UserError, order: Order, services: DispatchServices): Promise<string | undefined> {
  const entered = listEntered(order, services)
  const [given, secondGiven] = entered.filter(({ value }) => value === fault.values.given)
  if (given && !secondGiven) return given.name

  // Only the plan's own refusal can be traced, since a later step doesn't judge values. A missing role is no value.
  if (fault.code === 'not-allowed' || !isSameRefusal(await tryPlan(order, services), fault)) return undefined

  const error = describeFaults([fault], order, services)!
  const corrections = listSuggestions(error, order, services).filter(({ entry }) => entry.path === order.path)
  // A hint writes a guest by name, where the form has its VMID.
  const corrected = entered.find(({ name, value, kind }) =>
    corrections.some(({ values }) => kind !== 'guest' && name in values && values[name] !== value),
  )
  if (corrected) return corrected.name

  // A danger that a flag such as `wipe:true` accepts is explained on a card of its own, with the button for that flag.
  if (corrections.some((correction) => addsFlag(correction, order))) return undefined
  return findByTrial(fault, entered, order, services)
}

/** Returns the form's values, beginning with the details and ending with the main choices that they depend on. */
function listEntered({ path, values }: Order, { catalogue }: DispatchServices): Entered[] {
  const { args, mainArguments = [] } = catalogue.commandAt(path)
  const names = [...new Set([...mainArguments, ...Object.keys(args.shape)])].filter((name) => name in values)
  return names.toReversed().map((name) => ({ ...describeArg(findArg(args, name)!), name, value: values[name]!.trim() }))
}

function addsFlag({ entry, values }: Suggestion, order: Order): boolean {
  return Object.keys(values).some((name) => {
    const schema = findArg(entry.command.args, name)
    return schema && describeArg(schema).kind === 'boolean' && values[name] === 'true' && order.values[name] !== 'true'
  })
}

/**
 * Returns the field whose change gets the plan accepted. Otherwise returns a field that the error quotes, or one whose
 * change gets the plan as far as another error.
 */
async function findByTrial(
  fault: UserError,
  entered: readonly Entered[],
  order: Order,
  services: DispatchServices,
): Promise<string | undefined> {
  const changingRefusal: string[] = []
  for (const field of entered) {
    const { name } = field
    const values = changeValue(field, order, services)
    if (!values) continue

    const trial = await tryPlan({ ...order, values }, services)
    if (trial === 'accepted') return name
    if (trial !== 'untried' && !isSameRefusal(trial, fault)) changingRefusal.push(name)
  }

  // An error that quotes a guest or a node is about its state, which no other value in that field would repair.
  const quotedValues = Object.values(fault.values).map((value) => String(value).toLowerCase())
  const quoted = entered.find(
    ({ kind, value }) => !['guest', 'node', 'choice'].includes(kind) && quotedValues.includes(value.toLowerCase()),
  )
  return quoted?.name ?? (fault.values.guest === undefined ? changingRefusal[0] : undefined)
}

/** The kinds of required value for which we try another. None of them makes a plan contact another host. */
const replaceableKinds: readonly ArgKind[] = ['size', 'disk', 'newSize', 'word', 'name', 'snapshot']

/**
 * Returns the order's values without one of them. A required value is replaced with one from the command's examples
 * instead. Returns `undefined` if there is none.
 */
function changeValue(
  { name, kind, value }: Entered,
  order: Order,
  services: DispatchServices,
): Order['values'] | undefined {
  const command = services.catalogue.commandAt(order.path)
  const { [name]: _omitted, ...values } = order.values
  if (listMissingArguments({ values }, command).length === 0) return values
  if (!replaceableKinds.includes(kind)) return undefined

  const replacement = command.examples
    .filter(({ refuses }) => refuses === undefined)
    .map(({ input }) => parseLine(input, services.catalogue))
    .map((parsed) => (parsed.entry ? parsed.given.values[name] : undefined))
    .find((other) => other !== undefined && other !== value)
  return replacement === undefined ? undefined : { ...values, [name]: replacement }
}

const isSameRefusal = (trial: Trial, { code }: UserError): boolean => trial instanceof UserError && trial.code === code

async function tryPlan(order: Order, services: DispatchServices): Promise<Trial> {
  let located: Order | undefined
  try {
    located = await locateOrder(order, services)
    await planOrder(located, services)
    return 'accepted'
  } catch (thrown) {
    // A refusal by `locateOrder` is about the requester's pools. It must reach the dispatcher, which audits it.
    return located && thrown instanceof UserError ? thrown : 'untried'
  }
}
