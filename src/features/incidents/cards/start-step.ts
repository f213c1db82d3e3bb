/** Builds the one button that starts all the guests which an outage has left stopped. */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { maxVmidsLength } from '../../../cluster/guests/selection.ts'
import type { Step } from '../../../cluster/ha/prediction/dead-node-step.ts'
import { interpolate } from '../../../core/language.ts'
import type { AffectedGuest } from '../incidents.ts'
import { countGuests, getGuestName } from './guest-sentences.ts'
import type { RenderContext } from './incident-lines.ts'

type StoppedGuest = Pick<AffectedGuest, 'guest' | 'name'>

/**
 * Returns the step that starts the guests, or no step if there are none. If their VMIDs don't fit in one command, it
 * starts as many as fit, and the card offers the others once those run.
 */
export function listStartStep(guests: readonly StoppedGuest[], context: RenderContext): Step[] {
  const { start } = context.strings.incidents
  const [first, second] = guests
  if (!first) return []
  if (!second) return [{ line: writeStartLine(first), label: interpolate(start, { guest: getGuestName(first) }) }]

  const vmids = guests.map(({ guest }) => vmidOfSid(guest))
  const fittingList = `${vmids.join()},`.slice(0, maxVmidsLength).replace(/,\d*$/, '')
  const started = guests.slice(0, fittingList.split(',').length)
  // With a filter, `vm start` also selects containers.
  return [
    { line: `vm start vmids:${fittingList}`, label: interpolate(start, { guest: countGuests(started, context) }) },
  ]
}

/** Returns the command that starts one guest, such as `ct start 102` for `ct:102`. */
export const writeStartLine = ({ guest }: StoppedGuest): string => guest.replace(':', ' start ')
