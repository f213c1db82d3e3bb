/**
 * Asks a user to press the power buttons of the nodes that `cluster start` can't power on itself.
 *
 * The request is a single message in the job's thread, such as "Please power on pve2, pve3". It notifies users once,
 * and is edited as the nodes come back. The job stores the fact that it was posted, so that it can still mark the
 * message as done if it resumes after a crash and finds all nodes on.
 */
import { defineStep } from '../../../core/steps.ts'
import type { StartContext } from './context.ts'

/** A node that a user has to power on, and why. */
export interface NodeForPerson {
  node: string
  reason: string
}

/** Stores whether the request was posted. */
const postedStep = defineStep('nodes', 'posted').returning<boolean>()

export class PowerRequest {
  readonly #context: StartContext
  #isPosted = false

  constructor(context: StartContext) {
    this.#context = context
  }

  async ask(nodes: readonly NodeForPerson[]): Promise<void> {
    if (nodes.length === 0) return

    const { step, postInThread, translate } = this.#context
    const namesByReason = new Map<string, string[]>()
    for (const { node, reason } of nodes) namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), node])
    const reasons = [...namesByReason].map(([reason, names]) => `${names.join(', ')}: ${reason}`)

    if (!this.#isPosted) await step.run(postedStep, async () => true)
    this.#isPosted = true

    const title = translate('pressPower', { nodes: nodes.map(({ node }) => node).join(', ') })
    await postInThread('person', { title, state: 'waiting', text: [...reasons, translate('goesOn')].join('\n') })
  }

  /** Changes the message to "All nodes are on", if this run or one before a crash has posted it. */
  async withdraw(): Promise<void> {
    const { step, postInThread, translate } = this.#context
    // `step.run` returns the stored value if there is one, so this is true if an earlier run asked.
    const wasPosted = await step.run(postedStep, async () => this.#isPosted)
    if (wasPosted || this.#isPosted) await postInThread('person', { title: translate('allOn'), state: 'ok' })
  }
}
