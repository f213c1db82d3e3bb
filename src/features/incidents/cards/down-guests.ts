/**
 * Sorts the guests that are down in an incident by what we expect of them, and chooses the advice for users. Only
 * applies while the cluster has quorum.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import type { Outlook } from '../../../cluster/ha/prediction/outlook.ts'
import { interpolate } from '../../../core/language.ts'
import { guestsStillDown } from '../affected.ts'
import type { AffectedGuest, Incident } from '../incidents.ts'
import { listCurrentEvents } from './current-events.ts'
import { getGuestName, isKnownStopped, joinSentences } from './guest-sentences.ts'
import type { RenderContext } from './incident-lines.ts'

/** The guests that are down. Each is in exactly one group. */
interface DownGuests {
  /** Not stopped but not working either, or HA is failing to start or move them. */
  troubled: AffectedGuest[]
  /** Not managed by HA and on an online node, so they may still start as it boots. */
  starting: AffectedGuest[]
  /** Stopped or on an offline node. The outlook of their node predicts what happens to them. */
  waiting: AffectedGuest[]
  /**
   * The others, for which we predict nothing. If a guest moved to a node that has failed too, that node's incident says
   * what happens next.
   */
  unexplained: AffectedGuest[]
}

export const lastKnownNode = ({ node, from }: AffectedGuest): string => node ?? from ?? ''

/** The events after which HA keeps trying, although we can no longer promise that it will succeed. */
const haFailureKinds = ['task.failed', 'guest.move-failed', 'guest.stuck']

export function groupDownGuests(incident: Incident, offlineNodes: readonly string[]): DownGuests {
  const groups: DownGuests = { troubled: [], starting: [], waiting: [], unexplained: [] }
  const failures = listCurrentEvents(incident).filter(({ kind }) => haFailureKinds.includes(kind))
  const failing = new Set(failures.map(({ guest }) => guest))
  for (const guest of guestsStillDown(incident)) groups[chooseGroup(guest, offlineNodes, failing)].push(guest)
  return groups
}

function chooseGroup(
  guest: AffectedGuest,
  offlineNodes: readonly string[],
  failing: ReadonlySet<string | undefined>,
): keyof DownGuests {
  if (guest.trouble) return 'troubled'
  if (offlineNodes.includes(lastKnownNode(guest))) return 'waiting'
  if (failing.has(guest.guest) && guest.haState !== 'error') return 'troubled'
  if (!guest.haState && !guest.stopped) return 'starting'
  return isKnownStopped(guest) ? 'waiting' : 'unexplained'
}

/** Returns what users should do. `nodeOutlooks` cover the offline nodes and the waiting guests. */
export function adviseOnDownGuests(
  { troubled, starting, unexplained }: DownGuests,
  nodeOutlooks: readonly Outlook[],
  incident: Incident,
  context: RenderContext,
): string {
  const { checkToken, waitForBoot } = context.strings.incidents
  const { nothingToDo } = context.strings.ha.outlook

  const troubleAdvice = troubled[0] ? adviseOnGuest(troubled[0], context) : ''
  const nodeAdvice = nodeOutlooks.map(({ action }) => action).filter((action) => action !== nothingToDo)
  const tokenAdvice = incident.hiddenGuests && nodeAdvice.length === 0 ? checkToken : ''
  const advice = joinSentences([troubleAdvice, ...new Set(nodeAdvice), tokenAdvice])
  // If there is no specific advice, fall back to waiting for the boot, then to `why`, and then to "nothing to do".
  if (advice !== '') return advice

  if (starting.length > 0) return waitForBoot
  return unexplained[0] ? adviseOnGuest(unexplained[0], context) : nothingToDo
}

export function adviseOnGuest(guest: AffectedGuest, { strings }: RenderContext): string {
  const { checkToken, askWhy } = strings.incidents
  if (guest.trouble?.kind === 'unlisted') return checkToken
  return interpolate(askWhy, { guest: getGuestName(guest), vmid: vmidOfSid(guest.guest) })
}
