/** One of the two people of the story. They type, read and press buttons through the routes that the web chat's page uses. */
import type { ActionId, Message, State } from '../../src/core/message.ts'
import { ChannelView } from '../fixtures/channel-view.ts'
import { isAnswer, type Listed } from '../fixtures/web-chat.ts'
import type { Session } from './installation.ts'
import { StepFailure, waitFor } from './verdict.ts'

const unfinishedStates: State[] = ['queued', 'running', 'waiting']

export const hasEnded = ({ state }: Message): boolean => !unfinishedStates.includes(state)

export const hasButton = ({ actions = [] }: Message, id: ActionId): boolean =>
  actions.some((action) => action.id === id)

const chatIntervalMs = 100

interface Surroundings {
  colleague: Session
  signal: AbortSignal | undefined
  showProgress(line: string): void
}

interface Following {
  /** Is called with each look at the unfinished card, before any button is pressed. */
  onLook?(card: Message): Promise<void>
  minutes?: number
}

export class Admin {
  readonly #session: Session
  readonly #surroundings: Surroundings
  readonly #channel: ChannelView<Listed>
  readonly #pressed = new Set<string>()

  constructor(session: Session, surroundings: Surroundings) {
    const { url, name, cookie } = session
    this.#session = session
    this.#surroundings = surroundings
    this.#channel = new ChannelView(() => `${url}/api/messages?channel=${name}`, { cookie })
  }

  /** The same person, who goes on after Ctrl-C. */
  uninterrupted(): Admin {
    return new Admin(this.#session, { ...this.#surroundings, signal: undefined })
  }

  /** Types a command, agrees to it, and returns its last card. */
  async carryOut(line: string, following?: Following): Promise<Message> {
    return this.finish(await this.type(line), following)
  }

  /** Returns the id of the answer as soon as there is one, so that the next line is typed ahead. */
  async type(line: string): Promise<string> {
    const findAnswer = await this.paste([line])
    return findAnswer(0)
  }

  /** Sends the lines as one message. The result waits for the answer to a line, and returns its id. */
  async paste(lines: string[]): Promise<(index: number) => Promise<string>> {
    const earlierIds = new Set((await this.readChannel()).map(({ id }) => id))
    this.#surroundings.signal?.throwIfAborted()
    for (const line of lines) this.#surroundings.showProgress(`/pve ${line}`)
    const text = lines.map((line) => `/pve ${line}`).join('\n')
    await post(this.#session, 'messages', { channel: this.#session.name, text })

    return (index) =>
      this.#waitFor('an answer', async () => {
        const answers = (await this.readChannel()).filter((listed) => isAnswer(listed) && !earlierIds.has(listed.id))
        return answers.sort((a, b) => a.at.localeCompare(b.at))[index]?.id
      })
  }

  /** Confirms a card, has the colleague approve it, and follows it to its end. */
  finish(id: string, { onLook, minutes }: Following = {}): Promise<Message> {
    const agree = async (card: Message) => {
      await onLook?.(card)
      await this.#press(this.#session, id, card, 'confirm')
      await this.#press(this.#surroundings.colleague, id, card, 'approve')
    }
    return this.#follow(id, agree, minutes)
  }

  /** Presses Cancel as soon as the card has that button, and follows the card to its end. */
  cancel(id: string, { onLook, minutes }: Following = {}): Promise<Message> {
    const withdraw = async (card: Message) => {
      await this.#press(this.#session, id, card, 'cancel')
      await onLook?.(card)
    }
    return this.#follow(id, withdraw, minutes)
  }

  /** Returns the card when it fits, or has ended. */
  watch(id: string, fits: (card: Message) => boolean | Promise<boolean>, minutes?: number): Promise<Message> {
    const look = async () => {
      const card = (await this.readChannel()).find((listed) => listed.id === id)!.message
      return (hasEnded(card) || (await fits(card))) && card
    }
    return this.#waitFor('a card to go on', look, minutes)
  }

  async readChannel(): Promise<Listed[]> {
    await this.#channel.update()
    return this.#channel.messages
  }

  async #follow(id: string, act: (card: Message) => Promise<void>, minutes?: number): Promise<Message> {
    const { showProgress } = this.#surroundings
    const actAndGoOn = async (card: Message) => {
      if (card.progress?.label) showProgress(`  ${card.progress.label}`)
      await act(card)
      return false
    }
    const card = await this.watch(id, actAndGoOn, minutes)
    showProgress(`  ${card.title}`)
    return card
  }

  /** A button is pressed again only if the plan has changed. */
  async #press(session: Session, messageId: string, card: Message, actionId: ActionId): Promise<void> {
    const action = card.actions?.find(({ id }) => id === actionId)
    const key = `${messageId} ${actionId} ${action?.plan}`
    if (!action || this.#pressed.has(key)) return

    this.#pressed.add(key)
    await post(session, 'actions', { messageId, actionId, plan: action.plan })
  }

  #waitFor<T>(what: string, find: () => Promise<T | undefined | false>, minutes?: number): Promise<T> {
    return waitFor(what, find, { signal: this.#surroundings.signal, intervalMs: chatIntervalMs, minutes })
  }
}

async function post({ url, cookie }: Session, route: string, body: object): Promise<void> {
  const headers = { cookie, 'content-type': 'application/json' }
  const reply = await fetch(`${url}/api/${route}`, { method: 'POST', headers, body: JSON.stringify(body) })
  const text = await reply.text()
  if (!reply.ok) throw new StepFailure(`The web chat answered ${reply.status} at /api/${route}.`, text)
}
