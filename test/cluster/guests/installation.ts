/**
 * Helpers for end-to-end tests that send commands through the web chat and then inspect the simulated cluster.
 *
 * The bot replies to a command with a card, which is a message that it keeps editing until the command has finished.
 * `Channel` sends a command, presses Confirm and Approve when needed, and returns the final card.
 */
import { expect } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { type TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'

export const sshKey = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKl3tUSFZv+/Z7ePgf31Tgdk6NpyVZg4ndS8HItV6/T+'

export const fieldOf = ({ fields = [] }: Message, name: string) => fields.find((field) => field.name === name)?.value

/** Returns the guests straight from the simulator's state. A guest's `process` is undefined unless it is running. */
export function guestsOf({ sim: { cluster } }: TestInstallation) {
  return [...cluster.nodes[0]!.config.guests.values()].map((config) => ({
    ...config,
    config,
    name: String(config.keys.name ?? config.keys.hostname),
    process: cluster.nodes.find(({ name }) => name === config.node)!.processes.get(config.vmid),
  }))
}

export const tasksOf = ({ sim }: TestInstallation, type: string) =>
  sim.cluster.nodes.flatMap(({ tasks }) => tasks.filter((task) => task.type === type))

/** A finished card. `decisions` lists the `confirm` and `approve` buttons that we had to press on the way. */
export type EndedCard = Message & { id: string; decisions: string[] }

let channelCount = 0

/** A new web chat channel in which `user` sends and confirms commands, and the user `operator` approves them. */
export class Channel {
  readonly name = `daily-${++channelCount}`
  /** Every version of the cards that we saw while waiting for them to finish. */
  readonly seenRevisions = new Set<Message>()
  readonly #chat: Chat
  readonly #user: string
  readonly #endTimeoutMs: number

  constructor(chat: Chat, user = 'admin', endTimeoutMs = 90_000) {
    this.#chat = chat
    this.#user = user
    this.#endTimeoutMs = endTimeoutMs
  }

  cards = async (): Promise<Listed[]> =>
    (await this.#chat.messages(this.name)).filter(({ author }) => author === 'quorum')

  card = (predicate: (message: Message) => boolean): Promise<Listed> =>
    this.#chat.card(predicate, String(predicate), this.name, 40_000)

  /** Sends a command and returns its card once it has finished or shows a form. */
  type = async (line: string): Promise<EndedCard> => this.#follow(await this.#chat.ask(this.#user, line, this.name))

  /** Like `type`, but also asserts that the command succeeded. */
  async done(line: string): Promise<EndedCard> {
    const card = await this.type(line)
    expect(card.state, `${line}: ${JSON.stringify(card)}`).toBe('ok')
    return card
  }

  /** Presses the button with this label, and returns the card that responds to it once that has finished. */
  async press(card: Pick<EndedCard, 'id' | 'actions'>, label: string, user = this.#user): Promise<EndedCard> {
    const button = card.actions?.find((action) => action.label === label)
    if (!button) throw new Error(`no button ${label}: ${JSON.stringify(card)}`)
    const click = () => this.#chat.click(user, card.id, button.id)
    return this.#follow(await this.#chat.waitForAnswer(click, label, this.name))
  }

  async #follow(id: string): Promise<EndedCard> {
    const decisions = new Map<string, string>()
    const pollCard = async () => {
      const { message } = (await this.cards()).find((card) => card.id === id)!
      this.seenRevisions.add(message)
      const button = message.actions?.find((action) => action.id === 'confirm' || action.id === 'approve')
      if (button && !decisions.has(`${button.id} ${button.plan}`)) {
        decisions.set(`${button.id} ${button.plan}`, button.id)
        await this.#chat.click(button.id === 'confirm' ? this.#user : 'operator', id, button.id)
      }
      return (message.form || !['queued', 'running', 'waiting'].includes(message.state)) && message
    }
    const message = await until(pollCard, 'the end of the card', this.#endTimeoutMs)
    expect(JSON.stringify(message), 'a placeholder that was not filled').not.toMatch(/\{[a-z]\w*\}/i)
    return { ...message, id, decisions: [...decisions.values()] }
  }
}
