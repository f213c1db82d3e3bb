import type { StartContext } from './context.ts'

/** A node that a person has to power on, and why. */
export interface NodeForPerson {
  node: string
  reason: string
}

/** The round of the step `nodes` that stores whether the request was posted. */
const postedRound = 2

/** Asks a person to power nodes on. It is one message, which notifies once and is edited as the nodes appear. */
export class PowerRequest {
  readonly #context: StartContext
  #isPosted = false

  constructor(context: StartContext) {
    this.#context = context
  }

  async ask(nodes: readonly NodeForPerson[]): Promise<void> {
    if (nodes.length === 0) return

    const { step, says, say } = this.#context
    const namesByReason = new Map<string, string[]>()
    for (const { node, reason } of nodes) namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), node])
    const reasons = [...namesByReason].map(([reason, names]) => `${names.join(', ')}: ${reason}`)

    if (!this.#isPosted) await step('nodes', async () => true, postedRound)
    this.#isPosted = true

    const title = say('pressPower', { nodes: nodes.map(({ node }) => node).join(', ') })
    await says('person', { title, state: 'waiting', text: [...reasons, say('goesOn')].join('\n') })
  }

  /** Says that nothing is left to do, if this run or one before a crash has asked. */
  async withdraw(): Promise<void> {
    const { step, says, say } = this.#context
    const wasPosted = await step('nodes', async () => this.#isPosted, postedRound)
    if (wasPosted || this.#isPosted) await says('person', { title: say('allOn'), state: 'ok' })
  }
}
