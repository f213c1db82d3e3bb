/**
 * Handles the buttons on an incident's chat message (its card): Acknowledge, Note, Resolve, Hand over, Take over, and
 * suggested commands such as starting a guest.
 *
 * The card changes while users look at it, so a click may be out of date. We only run a suggested command if the
 * incident still suggests it, and we make sure that a double click on Acknowledge doesn't press the button that takes
 * its place.
 *
 * Each change carries the ID of the chat event, so a click that is redelivered after a crash is only applied once.
 */

import { isOrderCardKey } from '../../../core/cards/card-keys.ts'
import { UserError } from '../../../core/errors.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import { lineOfAction } from '../../../core/message.ts'
import type { OpenForm } from '../../../dialog/forms.ts'
import type { CardClicks, Click, DispatchServices } from '../../../orders/events.ts'
import { executeLine } from '../../../orders/flow/execute.ts'
import { readLocale } from '../../../orders/read-order.ts'
import { suggestFailback } from '../failback/displaced-guests.ts'
import { changeIncident } from '../incident-commands.ts'
import { type Incident, isOngoing, type PersonAction } from '../incidents.ts'
import { isPowerCut } from '../power-cut.ts'
import { mayClick, requireClickRight } from './click-rights.ts'
import {
  acceptHandoverAction,
  handOverAction,
  takeOverAction,
  toHandoverLine,
  toShowLine,
  toStepAction,
} from './incident-buttons.ts'
import { createRenderContext } from './incident-lines.ts'
import { describeSituation } from './incident-situation.ts'
import { incidentTitle } from './incident-title.ts'
import { askToResolve, closeQuestion, isResolveQuestion } from './resolve-question.ts'

const noteField = 'text'

/**
 * Returns the handler for a click on an incident's card, or `undefined` if the click is handled elsewhere. A change
 * needs no reply, because the card itself is updated in every channel.
 */
export const incidentClicks: CardClicks = async (click, locale, services) => {
  const { card, action, identity, event, target, values } = click
  const incident = await services.incidents.ofCard(card)
  if (!incident) return undefined

  // "Show log" is handled as an ordinary command button, since viewers may press it too.
  if (lineOfAction(action) === toShowLine(incident)) return undefined

  const { id } = incident
  const ownershipCommand = findOwnershipCommand(action, incident)
  // The command line of a suggested command's button. Undefined for the incident's own buttons.
  const offeredCommand = findOfferedCommand(action, incident, locale, services)
  const command = ownershipCommand === undefined ? (offeredCommand ?? lineOfAction(action)) : undefined

  // On a power cut's card, Abort and the command buttons belong to the automatic shutdown, which handles them.
  const isAbort = action === 'cancel' && !isResolveQuestion(click)
  if (isPowerCut(incident) && (isAbort || command !== undefined)) return undefined

  const change = async (personAction: Pick<PersonAction, 'kind'> & { text?: string; page?: string }) => {
    await changeIncident(
      id,
      { ...personAction, by: identity, once: event } as PersonAction,
      { target, card },
      locale,
      services,
    )
  }

  return {
    // `line` is the equivalent command, and `take` carries out the click. `isRepeatable` marks the buttons that only
    // run a command, which is safe to do twice.
    line: ownershipCommand ?? command ?? `${toCommandPath(action)} ${id}`,
    isRepeatable: command !== undefined || action === handOverAction,
    async take() {
      const need = { cluster: incident.cluster, command: toCommandPath(action), language: locale.language }
      await requireClickRight(click, need, services)
      if (isResolveQuestion(click)) {
        return answerQuestion(click, () => change({ kind: 'resolve' }), locale, services)
      }

      const isOffered = command === undefined || offeredCommand !== undefined
      const text = values?.[noteField]?.trim()
      // A note that has been written is no accident, however soon it follows the acknowledgement.
      const isAccident = !text && isDoubleClickOnNextButton(incident, click, services.oncall.now())
      if (!isOffered || isAccident) {
        throw new UserError('card-changed', { incident: id })
      }

      if (command !== undefined) return runCommand(command, click, incident, locale, services)
      if (action === takeOverAction) return change({ kind: 'take' })
      if (action === handOverAction) return executeLine(toHandoverLine(incident), click, locale, services)
      if (action === acceptHandoverAction) return change({ kind: 'accept', page: incident.handover?.page ?? '' })
      switch (action) {
        case 'ack':
          return change({ kind: 'ack' })
        case 'note':
          // Without a text, run the `incident note` command, which asks for one.
          return text ? change({ kind: 'note', text }) : executeLine(`incident note ${id}`, click, locale, services)
        case 'resolve':
          return isOngoing(incident) ? askToResolve(click, incident, locale, services) : change({ kind: 'resolve' })
        default:
          throw new UserError('not-a-decision')
      }
    },
  }
}

/** Returns the command that is equivalent to a button that changes who owns the incident, or `undefined` for others. */
function findOwnershipCommand(action: Click['action'], incident: Incident): string | undefined {
  if (action === handOverAction) return toHandoverLine(incident)
  return action === takeOverAction || action === acceptHandoverAction ? `incident take ${incident.id}` : undefined
}

function toCommandPath(action: Click['action']): string {
  if (action === handOverAction) return 'page'
  if (action === acceptHandoverAction) return 'incident take'
  // The ID of a command's button begins with the command's two words.
  return lineOfAction(action)?.split(' ', 2).join(' ') ?? `incident ${action}`
}

/**
 * Runs a suggested command in the incident's cluster. We pass on when the incident saw the guest, so that the command
 * is rejected if the VMID now belongs to a newer guest.
 */
function runCommand(
  command: string,
  click: Click,
  { cluster, affected, problems, openedAt }: Incident,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const line = services.clusterNames.length > 1 ? `${command} cluster:${cluster}` : command

  // The command ends with its VMIDs, so `vm start 100` and `vm start vmids:100,101` match `vm:100` and `died vm:100`.
  const vmids = new Set(command.split(/[ :]/).at(-1)!.split(','))
  const isSubject = (name: string): boolean => vmids.has(name.split(':').at(-1)!)
  const downTimes = affected.filter(({ guest }) => isSubject(guest)).flatMap(({ downSince }) => downSince ?? [])
  const downSince = downTimes.sort().at(-1)
  const seenAt = downSince ?? problems.findLast(({ key }) => isSubject(key))?.at ?? openedAt
  return executeLine(line, click, locale, services, Math.floor(Date.parse(seenAt) / 1000))
}

/** Handles the user's answer to the question whether to resolve an incident whose problem isn't over. */
async function answerQuestion(
  click: Click,
  resolve: () => Promise<void>,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { action, identity } = click
  const { acts, resolveCancelled } = services.strings[locale.language].incidents
  if (action === 'cancel') return closeQuestion(click, resolveCancelled, locale, services)
  if (action !== 'confirm') throw new UserError('not-a-decision')

  await resolve()
  const who = createRenderContext(services.strings, services.access, locale).nameOf(identity)
  await closeQuestion(click, interpolate(acts.resolve, { who }), locale, services)
}

/** Returns the command of a button, or `undefined` if it has none or the incident no longer suggests it. */
function findOfferedCommand(
  action: Click['action'],
  incident: Incident,
  locale: Locale,
  { strings, access }: DispatchServices,
): string | undefined {
  const context = createRenderContext(strings, access, locale)
  const steps =
    incident.state === 'resolved'
      ? [suggestFailback(incident, context.strings) ?? []].flat()
      : describeSituation(incident, context).commands
  return steps.find((step) => toStepAction(step) === action)?.line
}

/** Two clicks within this time count as a double click. */
const doubleClickMs = 2000

/**
 * Returns whether this click is probably the second half of a double click on Acknowledge. The card changes after the
 * first click, so the second may hit the button that took its place.
 */
function isDoubleClickOnNextButton({ timeline }: Incident, { identity, action, event }: Click, now: number): boolean {
  const lastOwnEntry = timeline.findLast(({ act }) => act?.by === identity)
  if (lastOwnEntry?.act?.kind !== 'ack' || action === 'ack' || lastOwnEntry.act.once === event) return false

  // Only a click can be part of a double click. A typed acknowledgement has the key of its reply's card as its ID.
  const wasTyped = isOrderCardKey(lastOwnEntry.act.once ?? '')
  return !wasTyped && Math.abs(now - Date.parse(lastOwnEntry.at)) < doubleClickMs
}

type NoteClick = Pick<Click, 'card' | 'identity' | 'target' | 'locales'>

export type NoteForm = (click: NoteClick) => Promise<OpenForm | undefined>

/**
 * Builds the dialog that asks for the text of a note. Returns `undefined` if the incident is unknown or the user may
 * not write notes. The click is then handled like any other, and the reply to it explains why.
 */
export async function noteForm(click: NoteClick, services: DispatchServices): Promise<OpenForm | undefined> {
  const { access, incidents, strings } = services
  const { card } = click
  const incident = await incidents.ofCard(card)
  if (!incident || !(await mayClick(click, incident.cluster, services))) return undefined

  const locale = await readLocale(click, services)
  const { incidents: texts, actions } = strings[locale.language]
  const title = incidentTitle(incident, createRenderContext(strings, access, locale))
  return {
    card,
    action: 'note',
    title: texts.noteTitle,
    text: interpolate(texts.noteAsk, { incident: incident.id, title }),
    fields: [{ name: noteField, label: texts.note, hint: texts.noteHint, type: 'text', required: true }],
    completes: [],
    labels: { submit: actions.note, cancel: actions['form.cancel'] },
  }
}
