/**
 * Works out how far the lab's tour has come, from the channel's messages and the simulated cluster.
 *
 * No progress is stored. So the tour survives a reload, counts a command that was typed instead of clicked, and begins
 * again after a reset of the lab. For example, the line `/pve ha add web1 group:web` followed by a finished card (the
 * message that Quorum edits while a job runs) completes that step.
 */
import type { Message } from '../../../../core/message.ts'
import type { ChatMessage, Lab } from '../wire.ts'
import { stepsByScenario, type TourStep, testedNode } from './tour-steps.ts'

/** `unnoticed`: the node is off, and Quorum has yet to open its incident. */
type StepState = 'ready' | 'running' | 'confirmation' | 'approval' | 'unnoticed' | 'failed' | 'done'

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
  const hasBegun = messages.some((message) => isLineOf(steps[0]!, message))
  if (!hasBegun && !isUntouched(lab)) return { state: 'not-offered' }

  for (const [index, step] of steps.entries()) {
    const state = judges[step.kind](step, messages, lab)
    if (state !== 'done') return { state, step, number: index + 1, stepCount: steps.length }
  }
  return { state: 'finished' }
}

export const isTestedNodeOff = ({ nodes }: Lab): boolean =>
  nodes.some(({ name, power }) => name === testedNode && power === 'off')

/** Somebody who has gone their own way needs no tour, and its commands might no longer fit the cluster. */
const isUntouched = ({ tasks, nodes }: Lab): boolean =>
  tasks.length === 0 && nodes.every(({ power, network }) => power === 'on' && network === 'up')

const judges: Record<TourStep['kind'], (step: TourStep, messages: ChatMessage[], lab: Lab) => StepState> = {
  job(step, messages) {
    const attempts = messages.flatMap((message, index) =>
      isLineOf(step, message) ? judgeAnswer(messages.slice(index).find(isAnswerToChange)?.message) : [],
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

function judgeAnswer(card: Message | undefined): StepState {
  if (!card) return 'running'

  const hasButton = (id: string): boolean => card.actions?.some((action) => action.id === id) ?? false
  if (hasButton('approve')) return 'approval'
  if (hasButton('confirm')) return 'confirmation'
  if (card.state === 'queued' || card.state === 'running' || card.state === 'waiting') return 'running'

  // A cancelled job ends with a warning too, but unlike a finished one it offers its log.
  const isFinishedWithWarning = card.state === 'warning' && card.job !== undefined && !hasButton('log')
  return card.state === 'ok' || isFinishedWithWarning ? 'done' : 'failed'
}

/** The web chat needs no `/pve`, and the person may have changed the language since. */
function isLineOf({ en, es }: TourStep, { author, message }: ChatMessage): boolean {
  const line = message.title.startsWith('/pve ') ? message.title : `/pve ${message.title}`
  return author !== 'quorum' && (line === en.button || line === es.button)
}

/** Incidents and the answers to questions can come between a line and its own answer. */
const isAnswerToChange = ({ message }: ChatMessage): boolean =>
  message.request !== undefined || message.state === 'refused'

const findNodeIncident = (messages: ChatMessage[]): Message | undefined =>
  messages.find(({ message }) => message.incidentState && message.event?.node === testedNode)?.message
