import { expect } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { type TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'

export const sshKey = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKl3tUSFZv+/Z7ePgf31Tgdk6NpyVZg4ndS8HItV6/T+'

export const fieldOf = ({ fields = [] }: Message, name: string) => fields.find((field) => field.name === name)?.value

/** The guests of the simulated cluster as they really are. */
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

/** A card that has ended. `decisions`: what it has asked for on the way. */
export type EndedCard = Message & { id: string; decisions: string[] }

let channels = 0

/** A channel of the web chat of its own, in which one person orders and confirms, and another one approves. */
export class Channel {
  readonly name = `daily-${++channels}`
  /** What the cards have said while they were followed. */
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

  card = (fits: (message: Message) => boolean): Promise<Listed> =>
    this.#chat.card(fits, String(fits), this.name, 40_000)

  /** Types a line and resolves with the end of its card. */
  type = async (line: string): Promise<EndedCard> => this.#follow(await this.#chat.ask(this.#user, line, this.name))

  /** The same for a line that must succeed. */
  async done(line: string): Promise<EndedCard> {
    const card = await this.type(line)
    expect(card.state, `${line}: ${JSON.stringify(card)}`).toBe('ok')
    return card
  }

  /** Presses the button with this label and resolves with the end of the card that answers it. */
  async press(card: Pick<EndedCard, 'id' | 'actions'>, label: string, user = this.#user): Promise<EndedCard> {
    const button = card.actions?.find((action) => action.label === label)
    if (!button) throw new Error(`no button ${label}: ${JSON.stringify(card)}`)
    const click = () => this.#chat.click(user, card.id, button.id)
    return this.#follow(await this.#chat.waitForAnswer(click, label, this.name))
  }

  async #follow(id: string): Promise<EndedCard> {
    const decisions = new Map<string, string>()
    const findEnd = async () => {
      const { message } = (await this.cards()).find((card) => card.id === id)!
      this.seenRevisions.add(message)
      const asked = message.actions?.find((action) => action.id === 'confirm' || action.id === 'approve')
      if (asked && !decisions.has(`${asked.id} ${asked.plan}`)) {
        decisions.set(`${asked.id} ${asked.plan}`, asked.id)
        await this.#chat.click(asked.id === 'confirm' ? this.#user : 'operator', id, asked.id)
      }
      return (message.form || !['queued', 'running', 'waiting'].includes(message.state)) && message
    }
    const message = await until(findEnd, 'the end of the card', this.#endTimeoutMs)
    expect(JSON.stringify(message), 'a placeholder that was not filled').not.toMatch(/\{[a-z]\w*\}/i)
    return { ...message, id, decisions: [...decisions.values()] }
  }
}
