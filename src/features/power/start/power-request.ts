/**
 * Asks a person to press the power buttons of the nodes that `cluster start` cannot power on.
 *
 * The request is one message in the job's thread, which notifies once and is edited as the nodes appear. A step stores
 * that it was posted, so that a job which resumes after a crash with all nodes on still marks it as done.
 */
import type { StartContext } from './context.ts'

/** A node that a person has to power on, and why. */
export interface NodeForPerson {
  node: string
  reason: string
}

/** The iteration of the step `nodes` that stores whether the request was posted. */
const postedIteration = 2

export class PowerRequest {
  readonly #context: StartContext
  #isPosted = false

  constructor(context: StartContext) {
    this.#context = context
  }

  async ask(nodes: readonly NodeForPerson[]): Promise<void> {
    if (nodes.length === 0) return

    const { runStep, postInThread, translate } = this.#context
    const namesByReason = new Map<string, string[]>()
    for (const { node, reason } of nodes) namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), node])
    const reasons = [...namesByReason].map(([reason, names]) => `${names.join(', ')}: ${reason}`)

    if (!this.#isPosted) await runStep('nodes', async () => true, postedIteration)
    this.#isPosted = true

    const title = translate('pressPower', { nodes: nodes.map(({ node }) => node).join(', ') })
    await postInThread('person', { title, state: 'waiting', text: [...reasons, translate('goesOn')].join('\n') })
  }

  /** Says that nothing is left to do, if this run or one before a crash has asked. */
  async withdraw(): Promise<void> {
    const { runStep, postInThread, translate } = this.#context
    const wasPosted = await runStep('nodes', async () => this.#isPosted, postedIteration)
    if (wasPosted || this.#isPosted) await postInThread('person', { title: translate('allOn'), state: 'ok' })
  }
}
