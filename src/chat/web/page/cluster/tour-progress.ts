/**
 * Works out how far the lab's tour has come, from the channel's messages and the simulated cluster.
 *
 * No progress is stored. So the tour survives a reload, counts a command that was typed instead of clicked, and begins
 * again after a reset of the lab. For example, the line `/pve ha add web1 group:web` followed by a finished card
 * completes that step.
 */
import type { Message } from '../../../../core/message.ts'
import type { ChatMessage, Lab } from '../wire.ts'
import { stepsByScenario, type TourStep, testedNode } from './tour-steps.ts'

/** `unnoticed`: the node is off, and Quorum has yet to open its incident. `moving`: web1 is not on that node yet. */
type StepState = 'ready' | 'running' | 'confirmation' | 'approval' | 'unnoticed' | 'moving' | 'failed' | 'done'

export interface OpenStep {
  state: Exclude<StepState, 'done'>
  step: TourStep
  number: number
  stepCount: number
}

type TourProgress = OpenStep | { state: 'finished' } | { state: 'not-offered' }

/** @param allMessages the first message of each thread, oldest first */
export function findTourProgress(allMessages: readonly ChatMessage[], lab: Lab): TourProgress {
  const steps = stepsByScenario[lab.scenario]
  if (!steps) return { state: 'not-offered' }

  const messages = allMessages.filter(({ at = '' }) => Date.parse(at) >= lab.startedAt * 1000)
  for (const [index, planned] of steps.entries()) {
    const { state, step } = judgeStep(planned, messages, lab)
    if (state !== 'done') return { state, step, number: index + 1, stepCount: steps.length }
  }
  return { state: 'finished' }
}

export const isTestedNodeOff = ({ nodes }: Lab): boolean =>
  nodes.some(({ name, power }) => name === testedNode && power === 'off')

/** A command that is under way or done counts first, because it changes the lab to which its step would adapt. */
function judgeStep(planned: TourStep, messages: ChatMessage[], lab: Lab): { state: StepState; step: TourStep } {
  const needsButton = (state: StepState): boolean => state === 'ready' || state === 'failed'

  const plannedState = judges[planned.kind](planned, messages, lab)
  // "pve2 is already a member" does not quote its line, which then seems to be unanswered.
  const isUnanswered = plannedState === 'running' && !messages.some(({ message }) => isUnderWay(message))
  if (isUnanswered && planned.isReached?.(lab)) return { state: 'done', step: planned }
  if (!needsButton(plannedState)) return { state: plannedState, step: planned }
  if (planned.isReached?.(lab)) return { state: 'done', step: planned }

  const cards = messages.map(({ message }) => message)
  const step = planned.adapt?.(lab, cards) ?? planned
  const state = judges[step.kind](step, messages, lab)
  return { state: state === 'ready' && planned.awaitsMove?.(lab) ? 'moving' : state, step }
}

const judges: Record<TourStep['kind'], (step: TourStep, messages: ChatMessage[], lab: Lab) => StepState> = {
  job(step, messages) {
    // A line of a pasted block has a card, but no message of its own.
    const isCard = ({ message }: ChatMessage): boolean => isCommandOf(step, message.request?.line ?? '')
    const isAnswer = (later: ChatMessage): boolean => isCard(later) || later.message.state === 'refused'

    const attempts = messages.flatMap((message, index) =>
      isLineOf(step, message) || isCard(message) ? judgeAnswer(messages.slice(index).find(isAnswer)?.message) : [],
    )
    return attempts.includes('done') ? 'done' : (attempts.at(-1) ?? 'ready')
  },

  'power-cut'(_step, messages, lab) {
    if (findNodeIncident(messages)) return 'done'
    return isTestedNodeOff(lab) ? 'unnoticed' : 'ready'
  },

  acknowledge(step, messages) {
    // The answer to the command can come before the edit of the incident's own card.
    const incident = findNodeIncident(messages)?.incident
    const isTaken = ({ message }: ChatMessage): boolean =>
      message.incident === incident && message.incidentState !== undefined && message.incidentState !== 'open'
    if (messages.some(isTaken)) return 'done'
    return isLineOf(step, messages.at(-1)!) ? 'running' : 'ready'
  },
}

const isUnderWay = ({ state }: Message): boolean => state === 'queued' || state === 'running' || state === 'waiting'

function judgeAnswer(card: Message | undefined): StepState {
  if (!card) return 'running'
  if (card.error?.code === 'ha-nothing-to-change') return 'done'

  const hasButton = (id: string): boolean => card.actions?.some((action) => action.id === id) ?? false
  if (hasButton('approve')) return 'approval'
  if (hasButton('confirm')) return 'confirmation'
  if (isUnderWay(card)) return 'running'

  // A cancelled job ends with a warning too, but unlike a finished one it offers its log.
  const isFinishedWithWarning = card.state === 'warning' && card.job !== undefined && !hasButton('log')
  return card.state === 'ok' || isFinishedWithWarning ? 'done' : 'failed'
}

const isLineOf = (step: TourStep, { author, message }: ChatMessage): boolean =>
  author !== 'quorum' && isCommandOf(step, message.title)

/** The web chat needs no `/pve`, the person may have changed the language since, and a drill may accept any guests. */
function isCommandOf({ en, es }: TourStep, line: string): boolean {
  const normalize = (text: string): string => text.replace(/^\/pve | (?:accept|aceptar):\S+$/g, '')
  return [en.button, es.button].map(normalize).includes(normalize(line))
}

const findNodeIncident = (messages: ChatMessage[]): Message | undefined =>
  messages.find(({ message }) => message.incidentState && message.event?.node === testedNode)?.message
