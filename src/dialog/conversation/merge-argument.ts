/**
 * Merges the value from a follow-up message into one argument of the previous request (see amend-values.ts).
 *
 * A value is stored as text: a comma-separated list whose items may have a sign, such as `web1,db` or `+pve3,-pve1`. A
 * single value such as `+10G` is a list with one item. A new value normally replaces the old one, but a list can also
 * gain or lose items.
 */

/** What the follow-up as a whole means for each of its arguments. */
export interface MergeRules {
  /** The value that the message retracts, in lower case, such as `web1` in "not web1". */
  denied: string | undefined
  /** Whether the previous request is still waiting for an answer, or was rejected. */
  isOpen: boolean
  /** Whether the message adds to a list, as in "and db". */
  isAddition: boolean
  /** Whether the message has a value for `nodes`. */
  setsNodes: boolean
}

interface Item {
  /** `+` adds an item or raises an amount, and `-` does the opposite. An item without a sign is an absolute value. */
  sign: '+' | '-' | ''
  value: string
}

/** The names of the arguments whose lists a follow-up can extend. */
const listArguments = ['guest', 'guests', 'host', 'nodes']

/** Returns the argument's value after the follow-up, or `undefined` if none of its items would remain. */
export function mergeArgument(
  name: string,
  oldValue: string | undefined,
  newValue: string | undefined,
  rules: MergeRules,
): string | undefined {
  const items = mergeItems(name, parseItems(oldValue), parseItems(newValue), rules)
  return items.length === 0 ? undefined : [...new Set(items.map(formatItem))].join()
}

/**
 * Keeps, edits, extends or replaces the earlier items. For example, `web1` followed by "and db" gives `web1,db`, and
 * `pve1,pve2` followed by "drop pve2" gives `pve1` while the request is still open.
 */
function mergeItems(name: string, earlier: Item[], given: Item[], rules: MergeRules): Item[] {
  const kept = earlier.filter(({ value }) => value.toLowerCase() !== rules.denied)
  if (given.length === 0) return kept

  // While a complete list of nodes is still awaiting confirmation, "add pve3" edits that list.
  const earlierSign = earlier.at(-1)?.sign ?? ''
  const isCompleteList = earlier.length > 0 && earlierSign === ''
  const isDifference = name === 'nodes' && given[0]!.sign !== ''
  if (rules.isOpen && isCompleteList && isDifference) return applyDifference(kept, given)

  // Inherit the previous value's sign, so that "25G" after "add 10G" is also an increment. Several nodes keep their own
  // signs, since "pve1 and pve2" without signs is a complete list.
  const keepsOwnSigns = rules.setsNodes && given.length > 1
  const signed = keepsOwnSigns ? given : given.map(({ sign, value }) => ({ sign: sign || earlierSign, value }))

  const hasDeniedItem = kept.length < earlier.length
  const extendsList = listArguments.includes(name) && (rules.isAddition || hasDeniedItem)
  return extendsList ? [...kept, ...signed] : signed
}

/** Removes the difference's `-` items from a list, and appends its `+` items without their sign. */
function applyDifference(list: Item[], difference: Item[]): Item[] {
  const removed = difference.filter(({ sign }) => sign === '-').map(({ value }) => value)
  const added = difference.filter(({ sign }) => sign === '+').map(({ value }): Item => ({ sign: '', value }))
  return [...list.filter((item) => !removed.includes(formatItem(item))), ...added]
}

const parseItems = (text: string | undefined): Item[] => text?.split(',').map(parseItem) ?? []

function parseItem(text: string): Item {
  const sign = text[0]
  return sign === '+' || sign === '-' ? { sign, value: text.slice(1) } : { sign: '', value: text }
}

const formatItem = ({ sign, value }: Item): string => sign + value
