/**
 * Chooses the buttons of an incident, for its own card and for the reply to `incident show`.
 *
 * A card has room for four, so each button has a rank, and those that don't fit are left to their commands, such as
 * `incident note`. In a channel the four are shared by all readers. If the card has one reader, such as a direct
 * message, we first drop the buttons that are meant for others.
 */
import type { Step } from '../../../cluster/ha/prediction/dead-node-step.ts'
import {
  type Action,
  type ActionId,
  type ButtonUsers,
  commandButton,
  maxButtons,
  runAction,
} from '../../../core/message.ts'
import { guestsStillDown } from '../affected.ts'
import { suggestFailback } from '../failback/displaced-guests.ts'
import { findPendingHandover } from '../handover.ts'
import { type Incident, isActive } from '../incidents.ts'
import { isNodeOrClusterFailure } from '../outage.ts'
import { readPowerCutCard } from '../power-cut.ts'
import type { RenderContext } from './incident-lines.ts'
import { describeSituation } from './incident-situation.ts'
import { isScreenStep } from './screen-buttons.ts'

export const takeOverAction = runAction('incident take')
export const handOverAction = runAction('page handover')
export const acceptHandoverAction = runAction('page accept')

export const toShowLine = ({ id }: Incident): string => `incident show ${id}`
export const toHandoverLine = ({ id }: Incident): string => `page handover:true incident:${id}`

/** Returns the ID of the button for a suggested command. */
export const toStepAction = ({ line, label }: Step): ActionId => commandButton(line, label).id

/** A button of an incident, with the command that does the same. */
interface IncidentButton extends Step {
  id: ActionId
  offeredTo: ButtonUsers
  style?: Action['style']
}

const operators: ButtonUsers = { role: 'operator' }

/**
 * Returns the buttons of the incident's own card, whose clicks incident-clicks.ts handles.
 * @param hasLog whether to offer the log lines that `incident show` has, if there is room
 */
export function listCardButtons(incident: Incident, context: RenderContext, { hasLog }: { hasLog: boolean }): Action[] {
  // Put the UPS rule's Abort first, so that it can't move under the pointer during a double click on Acknowledge.
  const powerCutButtons = readPowerCutCard(incident, context)?.actions ?? []
  const isAbortHighlighted = powerCutButtons.some(({ style }) => style)
  const buttons = [...powerCutButtons]
  for (const { id, label, style, offeredTo } of chooseButtons(incident, context, maxButtons - buttons.length)) {
    const button: Action = { id, label }
    if (style && !isAbortHighlighted) button.style = style
    // A direct message needs no condition, because it is only sent to someone who may respond.
    if (!context.isReader) button.offeredTo = offeredTo
    buttons.push(button)
  }

  if (hasLog && buttons.length < maxButtons)
    buttons.push(commandButton(toShowLine(incident), context.strings.incidents.showLog))
  return buttons
}

/** Returns the same buttons for any other card, where each runs its command. */
export function listCommandButtons(
  incident: Incident,
  context: RenderContext,
  clusterNames: readonly string[],
): Action[] {
  return chooseButtons(incident, context, maxButtons).map(({ line, label, offeredTo, style }) => {
    const wholeLine = clusterNames.length > 1 ? `${line} cluster:${incident.cluster}` : line
    const button: Action = { ...commandButton(wholeLine, label), offeredTo }
    if (style) button.style = style
    return button
  })
}

/** Returns the `count` most important buttons in the order in which they are shown, with at most one highlighted. */
function chooseButtons(incident: Incident, context: RenderContext, count: number): IncidentButton[] {
  if (incident.state === 'resolved') return listResolvedButtons(incident, context)

  const { id } = incident
  const { actions } = context.strings
  const toButton = (action: 'ack' | 'note' | 'resolve'): IncidentButton => ({
    id: action,
    label: actions[action],
    line: `incident ${action} ${id}`,
    offeredTo: operators,
  })
  const [note, resolve] = [toButton('note'), toButton('resolve')]
  const acknowledge = incident.state === 'open' ? [toButton('ack')] : []
  const steps = describeSituation(incident, context).commands.map((step) => ({
    ...step,
    id: toStepAction(step),
    offeredTo: operators,
  }))
  const ownership = listOwnershipButtons(incident, context).filter(({ offeredTo }) => isForReader(offeredTo, context))
  const dueResolve = awaitsResolve(incident) ? [resolve] : []

  // A guest's screen is only a look at it, so it doesn't take the place of Note.
  const { screens = [], remedies = [] } = Object.groupBy(steps.slice(1), (step) =>
    isScreenStep(step) ? 'screens' : 'remedies',
  )

  const ranked = [acknowledge, steps.slice(0, 1), dueResolve, ownership, remedies, note, screens, resolve].flat()
  const chosen = [...new Set(ranked)].slice(0, count)
  // Put the ownership buttons last. If "Take over" were where Acknowledge was, a colleague who clicks Acknowledge a
  // moment too late would take over the incident.
  const shown = [...acknowledge, ...steps, note, resolve, ...ownership].filter((button) => chosen.includes(button))
  // Only highlight what the card advises. After a node failure a screen is only on offer, and while guests are down,
  // Resolve would give up on them.
  const advisedSteps = isNodeOrClusterFailure(incident) ? steps.filter((step) => !isScreenStep(step)) : steps
  const advisedResolve = guestsStillDown(incident).length === 0 ? dueResolve : []
  const acceptance = ownership.filter((button) => button.id === acceptHandoverAction)
  const [highlighted] = [...acknowledge, ...advisedSteps, ...advisedResolve, ...acceptance]
  return shown.map((button) => (button === highlighted ? { ...button, style: 'primary' } : button))
}

/** Returns whether only a user can end the incident, or only guests that a user may choose to leave off are left. */
function awaitsResolve({ problems }: Incident): boolean {
  const active = problems.filter(isActive)
  return active.length === 0 || active.some(({ byHand }) => byHand)
}

/** Returns the only button of a resolved incident, which moves recovered guests back to the node they came from. */
function listResolvedButtons(incident: Incident, { strings }: RenderContext): IncidentButton[] {
  const failback = suggestFailback(incident, strings)
  return failback ? [{ ...failback, id: toStepAction(failback), offeredTo: operators, style: 'primary' }] : []
}

/** Returns the buttons that change who owns the incident. While a handover is pending, it replaces "Take over". */
function listOwnershipButtons(incident: Incident, { strings }: RenderContext): IncidentButton[] {
  const { handOver, takeOver, acceptHandover } = strings.incidents
  const owner = incident.state === 'acknowledged' ? incident.ack?.by : undefined
  const recipient = findPendingHandover(incident)?.accounts[0]
  // For the recipient of a handover, taking the incident accepts the handover.
  const line = `incident take ${incident.id}`

  const buttons: IncidentButton[] = []
  if (owner !== undefined) {
    const offeredTo = { ...operators, user: owner }
    buttons.push({ id: handOverAction, label: handOver, line: toHandoverLine(incident), offeredTo })
  }
  if (recipient !== undefined)
    buttons.push({
      id: acceptHandoverAction,
      label: acceptHandover,
      line,
      offeredTo: { ...operators, user: recipient },
    })
  else if (owner !== undefined)
    buttons.push({ id: takeOverAction, label: takeOver, line, offeredTo: { ...operators, except: owner } })
  return buttons
}

function isForReader({ user, except }: ButtonUsers, { isReader }: RenderContext): boolean {
  if (!isReader) return true
  if (user !== undefined) return isReader(user)
  return except === undefined || !isReader(except)
}
