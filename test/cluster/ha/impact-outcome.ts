/** Reads the English card of `impact`, which has sentences for a few guests and a table for many. */
import type { Message } from '../../../src/core/message.ts'

/** The statements with which `impact` says that a guest doesn't run again soon, each with its outcome. */
const downStatements = [
  [/.* would stay down$/, 'stays down'],
  [/.* would be down until ([\w-]+) is back$/, 'down until $1 is back'],
  [/.*the effect on .* is unknown$/, 'unknown'],
] as const

/**
 * Returns what the card says would happen to a guest, in the words of the table, such as `restarts on pve2` or
 * `stays down`. An uncertain outcome has all that the card names, as in `restarts on pve2 or pve3, or stays down`.
 * Returns `undefined` if the card doesn't name the guest.
 */
export function readImpactOutcome(
  { title, text = '', fields = [], table }: Message,
  guest: string,
): string | undefined {
  const namesGuest = (words = '') => words.split(/[ ,]/).includes(guest)
  if (table) return table.rows.find(([name]) => namesGuest(name))?.[1]?.split(';')[0]

  const moves = [...text.matchAll(/HA would (restart|migrate) (.+?) (?:on|live to) (.+?)\./g)]
  const [, verb, , target] = moves.find(([, , names]) => namesGuest(names)) ?? []
  if (verb) return `${verb === 'restart' ? 'restarts on' : 'migrates live to'} ${target}`

  // A guest with a caveat has a field. Its result is in the field's name, unless the title has it.
  const field = fields.find(({ name }) => namesGuest(name))
  if (!field) return undefined
  const possibleNodes = /^It may run on (.+?), or stay down\./.exec(field.value)?.[1]
  if (possibleNodes) return `restarts on ${possibleNodes}, or stays down`

  for (const statement of [field.name, ...title.split('; ').filter(namesGuest)]) {
    const match = downStatements.find(([pattern]) => pattern.test(statement))
    if (match) return statement.replace(match[0], match[1])
  }
  const node = /(?:recover it on|then) ([\w-]+(?: or [\w-]+)*)/.exec(field.value)?.[1]
  // Return any other wording as it is, so that no test takes it for an outcome.
  return node === undefined ? field.value : `restarts on ${node}`
}
