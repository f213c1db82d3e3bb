/**
 * Works out the user's progress in the guided tour of the lab (a simulated cluster).
 *
 * We derive the progress from the channel's messages and the cluster's state. That way the tour survives a reload,
 * accepts a command that was typed instead of clicked, and starts over after a lab reset. For example, the
 * message `/pve ha add web1 group:web` followed by a successful card completes that step.
 */
import { asksBack, type Message } from '../../../../core/message.ts'
import type { ChatMessage, Lab } from '../wire.ts'
import { stepsByScenario, type TourStep, testedNode } from './tour-steps.ts'

/**
 * The state of a step. `unnoticed` means that the node is off but Quorum hasn't opened an incident yet. `moving` means
 * that HA has yet to move web1 to that node.
 */
type StepState = 'ready' | 'running' | 'confirmation' | 'approval' | 'unnoticed' | 'moving' | 'failed' | 'done'

export interface OpenStep {
  state: Exclude<StepState, 'done'>
  step: TourStep
  number: number
  stepCount: number
}

export type TourProgress = OpenStep | { state: 'finished' } | { state: 'not-offered' }

/**
 * Returns the first step that isn't done, ignoring messages from before the lab was last started or reset.
 * @param allMessages the first message of each thread, oldest first
 * @param doneCount how many steps are known to be done, although `allMessages` may be too recent to show it
 */
export function findTourProgress(allMessages: readonly ChatMessage[], lab: Lab, doneCount = 0): TourProgress {
  const steps = stepsByScenario[lab.scenario]
  if (!steps) return { state: 'not-offered' }

  const messages = allMessages.filter(({ at = '' }) => Date.parse(at) >= lab.startedAt * 1000)
  for (const [index, planned] of steps.entries()) {
    if (index < doneCount) continue

    const { state, step } = evaluateStep(planned, messages, lab)
    if (state !== 'done') return { state, step, number: index + 1, stepCount: steps.length }
  }
  return { state: 'finished' }
}

export const isTestedNodeOff = ({ nodes }: Lab): boolean =>
  nodes.some(({ name, power }) => name === testedNode && power === 'off')

/**
 * Returns the state of a step, and the variant of the step to show. We check for a running or finished command before
 * adapting the step to the lab, because that command itself changes the lab.
 */
function evaluateStep(planned: TourStep, messages: ChatMessage[], lab: Lab): { state: StepState; step: TourStep } {
  const isAwaitingUser = (state: StepState): boolean => state === 'ready' || state === 'failed'

  // First evaluate the step's original command.
  const plannedState = evaluatorsByKind[planned.kind](planned, messages, lab)
  // A reply such as "pve2 is already a member" doesn't quote its command, so the command appears to be unanswered.
  const isUnanswered = plannedState === 'running' && !messages.some(({ message }) => isInProgress(message))
  if (isUnanswered && planned.isReached?.(lab)) return { state: 'done', step: planned }
  if (!isAwaitingUser(plannedState)) return { state: plannedState, step: planned }
  if (planned.isReached?.(lab)) return { state: 'done', step: planned }

  // The original command is yet to succeed. Switch to a variant if the lab's state calls for one, and evaluate that.
  const cards = messages.map(({ message }) => message)
  const step = planned.adapt?.(lab, cards) ?? planned
  const state = evaluatorsByKind[step.kind](step, messages, lab)
  return { state: state === 'ready' && planned.awaitsMove?.(lab) ? 'moving' : state, step }
}

/** For each kind of step, a function that derives the step's state from the messages and the lab. */
const evaluatorsByKind: Record<TourStep['kind'], (step: TourStep, messages: ChatMessage[], lab: Lab) => StepState> = {
  job(step, messages) {
    // Also look for the cards, because a command in a pasted block has a card but no user message of its own.
    const isCardForStep = ({ message }: ChatMessage): boolean => isCommandOf(step, message.request?.line ?? '')
    const isAnswer = (later: ChatMessage): boolean =>
      isCardForStep(later) || later.message.state === 'refused' || asksBack(later.message)

    // Get the state of each attempt from the first reply to it. One success is enough, and otherwise the last one
    // counts.
    const attempts = messages.flatMap((message, index) =>
      isUserMessageFor(step, message) || isCardForStep(message)
        ? stateFromReply(messages.slice(index).find(isAnswer)?.message)
        : [],
    )
    return attempts.includes('done') ? 'done' : (attempts.at(-1) ?? 'ready')
  },

  'power-cut'(_step, messages, lab) {
    if (findNodeIncident(messages)) return 'done'
    return isTestedNodeOff(lab) ? 'unnoticed' : 'ready'
  },

  acknowledge(step, messages) {
    // Check all of the incident's cards, because the reply to the command can arrive before the original is edited.
    const incident = findNodeIncident(messages)?.incident
    const isAcknowledged = ({ message }: ChatMessage): boolean =>
      message.incident === incident && message.incidentState !== undefined && message.incidentState !== 'open'
    if (messages.some(isAcknowledged)) return 'done'
    const last = messages.at(-1)
    return last && isUserMessageFor(step, last) ? 'running' : 'ready'
  },
}

/** An offer that the user has ignored stays `waiting`, although nothing is under way. */
const isInProgress = (card: Message): boolean =>
  ['queued', 'running', 'waiting'].includes(card.state) && !asksBack(card)

/** Maps the bot's reply to a step state. If there is no reply yet, the command counts as running. */
function stateFromReply(card: Message | undefined): StepState {
  if (!card) return 'running'
  // HA already has the requested settings, so the step's goal is met.
  if (card.error?.code === 'ha-nothing-to-change') return 'done'

  const hasButton = (id: string): boolean => card.actions?.some((action) => action.id === id) ?? false
  if (hasButton('approve')) return 'approval'
  if (hasButton('confirm')) return 'confirmation'
  if (isInProgress(card)) return 'running'

  // A cancelled job also ends with a warning, but unlike a finished one it has a log button.
  const isFinishedWithWarning = card.state === 'warning' && card.job !== undefined && !hasButton('log')
  return card.state === 'ok' || isFinishedWithWarning ? 'done' : 'failed'
}

const isUserMessageFor = (step: TourStep, { author, message }: ChatMessage): boolean =>
  author !== 'quorum' && isCommandOf(step, message.title)

/**
 * Returns whether `line` is the step's command. It matches both languages, since the user may have switched, and
 * ignores the optional `/pve` prefix and a drill's `accept:` argument.
 */
function isCommandOf({ en, es }: TourStep, line: string): boolean {
  const normalize = (text: string): string => text.replace(/^\/pve | (?:accept|aceptar):\S+$/g, '')
  return [en.button, es.button].map(normalize).includes(normalize(line))
}

const findNodeIncident = (messages: ChatMessage[]): Message | undefined =>
  messages.find(({ message }) => message.incidentState && message.event?.node === testedNode)?.message
