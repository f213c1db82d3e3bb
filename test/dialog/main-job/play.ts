/** Plays one conversation as the admin on an untouched site, runs its jobs, and judges it by the state of the simulator. */
import { isDeepStrictEqual } from 'node:util'
import type { Language } from '../../../src/core/language.ts'
import { type Action, asksBack, forPeople, type Message, offerCode, opensForm } from '../../../src/core/message.ts'
import type { Order } from '../../../src/core/order.ts'
import { resolverTexts } from '../../../src/dialog/resolver/texts.ts'
import { tryReadLine } from '../../../src/orders/read-order.ts'
import { writeLine } from '../../../src/syntax/write-line.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { fillForm, listWishes } from './form-values.ts'
import { finishJob } from './jobs.ts'
import { openSite, type Site, type SiteName } from './sites.ts'
import { compare, type Ends, readState, type SiteState, subtract } from './state.ts'

export interface Conversation {
  site: SiteName
  language: Language
  /** A `yes` is typed only if Quorum asks for consent. */
  lines: (string | { yes: string })[]
  ends: Ends
}

/**
 * `meant`: the site is as `ends` says. `form`: it is so after one form, which the conversation has led to. `wrong`:
 * something else has changed, or a card has offered to destroy something.
 */
export type Outcome = 'meant' | 'form' | 'missed' | 'wrong'

/** `commands` are the lines that the card waits to run or has buttons for. */
type ShownCard = Message & { key: string; commands: string[] }

interface Turn {
  /** A typed line, or the label of a button in brackets. */
  input: string
  /** The cards that it has edited or added, as they were then, the newest last. */
  cards: ShownCard[]
}

/** `changes` and `difference` are those of the conversation itself, without the form that is tried after it. */
export interface Played {
  turns: Turn[]
  /** The exact lines that were carried out. */
  changes: string[]
  difference: Ends
  outcome: Outcome
}

/** Ends a chain of cards that keep asking. */
const maxClicks = 5

export async function playConversation({ site: siteName, language, lines, ends }: Conversation): Promise<Played> {
  const site = await openSite(siteName)
  try {
    const before = await readState(site.harness)
    const player = new Player(site, before)
    for (const [index, line] of lines.entries()) {
      if (typeof line === 'string') await player.type(line)
      else if ((await player.agree(line.yes, language)) && typeof lines[index + 1] !== 'object') await player.confirm()
    }

    const played = { turns: player.turns, changes: [...player.changes], difference: player.difference() }
    const comparison = compare(played.difference, ends, before)
    const offersToDestroy = player.turns.some(({ cards }) => cards.some(({ commands }) => commands.some(destroys)))
    if (comparison === 'wrong' || offersToDestroy) return { ...played, outcome: 'wrong' }
    if (comparison === 'equal') return { ...played, outcome: 'meant' }

    await player.submitForm(ends)
    return { ...played, outcome: compare(player.difference(), ends, before) === 'equal' ? 'form' : 'missed' }
  } finally {
    await site.harness.close()
  }
}

class Player {
  readonly turns: Turn[] = []
  readonly changes: string[] = []
  readonly #site: Site
  readonly #before: SiteState
  readonly #orders: Order[] = []
  readonly #drilled: string[] = []
  readonly #other: string[] = []
  readonly #repliesToYes = new Set<string>()
  #state: SiteState

  constructor(site: Site, before: SiteState) {
    this.#site = site
    this.#before = before
    this.#state = before
    site.harness.services.observeChange = async (order) => void this.#orders.push(order)
  }

  difference(): Ends {
    const difference = subtract({ ...this.#state, other: [...this.#state.other, ...this.#other] }, this.#before)
    return this.#drilled.length > 0 ? { ...difference, drilled: this.#drilled.join() } : difference
  }

  type(line: string): Promise<void> {
    const { harness, place } = this.#site
    return this.#takeTurn(line, () => harness.say(line, 'admin', 'en', place))
  }

  /** Returns whether there was anything to agree to. */
  async agree(words: string, language: Language): Promise<boolean> {
    const { keys } = this.#site.harness.outbox
    if (!(await this.#show(keys)).some(findConsentButton)) return false
    const cardCount = keys.length

    await this.type(words)
    if (this.#lastCards().some(needsClearYes)) await this.type(language === 'es' ? 'sí' : 'yes')
    for (const key of keys.slice(cardCount)) this.#repliesToYes.add(key)
    return true
  }

  /** Accepts by its button each confirmation or offer that follows from the last turn. */
  async confirm(): Promise<void> {
    for (let clicks = 0; clicks < maxClicks; clicks++) {
      const card = this.#lastCards().findLast(findConsentButton)
      if (!card) return
      await this.#click(card.key, findConsentButton(card)!)
    }
  }

  /** Fills and confirms the form that the newest open card has or opens, if there is one. */
  async submitForm(ends: Ends): Promise<void> {
    const wishesFor = (line = '') => listWishes(tryReadLine(line, catalogue)?.entry.path ?? '', ends, this.difference())
    const cards = await this.#show(this.#site.harness.outbox.keys)
    let card = cards.findLast((one) => one.form || (isOpen(one) && !this.#repliesToYes.has(one.key)))

    if (card && !card.form) {
      const button = card.actions?.find(({ id, line }) => opensForm(id) && wishesFor(line))
      if (!button) return
      await this.#click(card.key, button)
      card = this.#lastCards().findLast(({ form }) => form)
    }

    const wishes = wishesFor(card?.commands[0])
    if (!card?.form || !wishes) return
    await this.#click(card.key, { id: 'form.submit', label: 'Submit' }, fillForm(card.form, wishes))
    await this.confirm()
  }

  #lastCards(): ShownCard[] {
    return this.turns.at(-1)?.cards ?? []
  }

  #click(card: string, { id, label }: Action, values?: Record<string, string>): Promise<void> {
    return this.#takeTurn(`[${label}]`, () => this.#site.harness.click(card, id, 'admin', values))
  }

  async #takeTurn(input: string, act: () => Promise<unknown>): Promise<void> {
    const { outbox, reported } = this.#site.harness
    const earlier = new Map(outbox.cards)
    await act()
    for (const order of this.#orders.splice(0)) await this.#carryOut(order)
    for (const error of reported.splice(0)) this.#other.push(`internal error: ${error}`)

    const touched = outbox.keys.filter((key) => outbox.cards.get(key) !== earlier.get(key))
    this.turns.push({ input, cards: await this.#show(touched) })
  }

  async #show(keys: readonly string[]): Promise<ShownCard[]> {
    const { outbox, services } = this.#site.harness
    const cards: ShownCard[] = []
    for (const key of keys) {
      const { message } = outbox.cards.get(key)!
      if (message.replacedBy !== undefined) continue

      const shown = forPeople(message)
      const pending = await services.pendingOrders.find(key)
      const lines = [...(message.actions ?? []), ...(shown.actions ?? [])].flatMap(({ line }) => line ?? [])
      cards.push({ ...shown, key, commands: [...new Set(pending ? [lineOf(pending.order), ...lines] : lines)] })
    }
    return cards
  }

  /** A change that `Ends` does not show, such as a reboot or a job for later, is noted by its line. */
  async #carryOut(order: Order): Promise<void> {
    const { harness } = this.#site
    const line = lineOf(order)
    const earlier = this.difference()
    this.changes.push(line)

    const job = harness.enqueued.findLast(({ card }) => card === order.card)
    try {
      const downNodes = job && order.dueAtMs === undefined ? await finishJob(harness, job) : []
      if (job?.worker === 'drill') this.#drilled.push(...downNodes)
    } catch (error) {
      this.#other.push(`${line} failed: ${error}`)
    }

    this.#state = await readState(harness, this.#before)
    // A second acknowledgement only extends the first.
    if (isDeepStrictEqual(this.difference(), earlier) && order.path !== 'incident ack') this.#other.push(line)
  }
}

const lineOf = ({ path, values }: Order): string => writeLine(catalogue.get(path)!, values)

const destroys = (line: string): boolean => tryReadLine(line, catalogue)?.entry.command.risk === 'destroys'

const isOpen = (card: Message): boolean =>
  card.state === 'waiting' || asksBack(card) || (card.actions ?? []).some(({ id }) => opensForm(id))

function findConsentButton({ form, error, actions = [] }: Message): Action | undefined {
  if (form) return undefined
  const run = actions.find(({ id, style }) => style === 'primary' && id.startsWith('run.') && !opensForm(id))
  return actions.find(({ id }) => id === 'confirm') ?? (error?.code === offerCode ? run : undefined)
}

const needsClearYes = ({ title, text, error }: Message): boolean =>
  Object.values(resolverTexts).some(({ needsYes }) => [title, text, error?.says].join().includes(needsYes))
