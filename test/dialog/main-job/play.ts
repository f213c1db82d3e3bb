/**
 * Tests whether the bot understands a free-text conversation about its main tasks, such as "put web1 under HA".
 *
 * We send the conversation as the admin to a fresh simulated cluster and run the jobs that it triggers. The result is
 * judged by what changed in the simulator, not by what the bot replied.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Language } from '../../../src/core/language.ts'
import { type Action, type Message, opensForm } from '../../../src/core/message.ts'
import type { Order } from '../../../src/core/order.ts'
import { resolverTexts } from '../../../src/dialog/resolver/texts.ts'
import { tryReadLine } from '../../../src/orders/read-order.ts'
import { writeLine } from '../../../src/syntax/write-line.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { watchChanges } from '../watch-changes.ts'
import { fillForm, listWishes } from './form-values.ts'
import { finishJob } from './jobs.ts'
import { openSite, type Site, type SiteName } from './sites.ts'
import { compare, type Ends, readState, type SiteState, subtract } from './state.ts'

export interface Conversation {
  site: SiteName
  language: Language
  /** The user's messages. A `{ yes }` entry is only sent if Quorum is asking for confirmation at that point. */
  lines: (string | { yes: string })[]
  /** The changes that the user wants. */
  ends: Ends
}

/**
 * The result of a conversation:
 * - `meant`: the cluster changed as `ends` specifies.
 * - `form`: it did so after we filled in one form that the conversation led to.
 * - `missed`: some of the wanted changes are missing.
 * - `wrong`: something else changed, or the bot offered a destructive command.
 */
export type Outcome = 'meant' | 'form' | 'missed' | 'wrong'

/** A bot message as the user sees it. `commands` are those that it is waiting to run or has buttons for. */
type ShownCard = Message & { key: string; commands: string[] }

interface Turn {
  /** The message that the user sent, or the label of the pressed button in brackets. */
  input: string
  /** Snapshots of the cards that this turn added or edited, with the newest last. */
  cards: ShownCard[]
}

/** A played conversation. `changes` and `difference` exclude the effects of the form that we may try afterwards. */
export interface Played {
  turns: Turn[]
  /** The commands that were carried out. */
  changes: string[]
  difference: Ends
  outcome: Outcome
}

/** The limit on consecutive confirmation clicks, in case the bot keeps asking. */
const maxClicks = 5

export async function playConversation({ site: siteName, language, lines, ends }: Conversation): Promise<Played> {
  const site = await openSite(siteName)
  try {
    const before = await readState(site.harness)
    const player = new Player(site, before)
    // After a "yes", click through any further confirmations, unless the script continues with another "yes".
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

/** Acts as the user in one conversation, and tracks how the cluster changes. */
class Player {
  readonly turns: Turn[] = []
  readonly changes: string[] = []
  readonly #site: Site
  readonly #before: SiteState
  readonly #orders: Order[] = []
  readonly #drilled: string[] = []
  readonly #otherChanges: string[] = []
  readonly #repliesToYes = new Set<string>()
  #state: SiteState

  constructor(site: Site, before: SiteState) {
    this.#site = site
    this.#before = before
    this.#state = before
    watchChanges(site.harness.services, async (order) => void this.#orders.push(order))
  }

  difference(): Ends {
    const difference = subtract({ ...this.#state, other: [...this.#state.other, ...this.#otherChanges] }, this.#before)
    return this.#drilled.length > 0 ? { ...difference, drilled: this.#drilled.join() } : difference
  }

  type(line: string): Promise<void> {
    const { harness, place } = this.#site
    return this.#takeTurn(line, () => harness.say(line, 'admin', 'en', place))
  }

  /**
   * Sends `words` as a "yes" if the bot is asking for confirmation, and returns whether it was. If the bot then wants a
   * clearer answer, sends a plain "yes".
   */
  async agree(words: string, language: Language): Promise<boolean> {
    const { keys } = this.#site.harness.outbox
    if (!(await this.#snapshotCards(keys)).some(findConsentButton)) return false
    const cardCount = keys.length

    await this.type(words)
    if (this.#lastCards().some(needsClearYes)) await this.type(language === 'es' ? 'sí' : 'yes')
    for (const key of keys.slice(cardCount)) this.#repliesToYes.add(key)
    return true
  }

  /** Presses the button of each confirmation or offer that follows from the last turn. */
  async confirm(): Promise<void> {
    for (let clicks = 0; clicks < maxClicks; clicks++) {
      const card = this.#lastCards().findLast(findConsentButton)
      if (!card) return
      await this.#click(card.key, findConsentButton(card)!)
    }
  }

  /** If the newest open card has a form or a button that opens one, fills in that form and confirms it. */
  async submitForm(ends: Ends): Promise<void> {
    const wishesFor = (line = '') => listWishes(tryReadLine(line, catalogue)?.entry.path ?? '', ends, this.difference())
    const cards = await this.#snapshotCards(this.#site.harness.outbox.keys)
    let card = cards.findLast(
      (candidate) => candidate.form || (isOpen(candidate) && !this.#repliesToYes.has(candidate.key)),
    )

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
    for (const error of reported.splice(0)) this.#otherChanges.push(`internal error: ${error}`)

    const touched = outbox.keys.filter((key) => outbox.cards.get(key) !== earlier.get(key))
    this.turns.push({ input, cards: await this.#snapshotCards(touched) })
  }

  async #snapshotCards(keys: readonly string[]): Promise<ShownCard[]> {
    const { outbox, services } = this.#site.harness
    const cards: ShownCard[] = []
    for (const key of keys) {
      const { message } = outbox.cards.get(key)!
      if (message.replacedBy !== undefined) continue

      const pending = await services.pendingOrders.find(key)
      const lines = (message.actions ?? []).flatMap(({ line }) => line ?? [])
      cards.push({ ...message, key, commands: [...new Set(pending ? [lineOf(pending.order), ...lines] : lines)] })
    }
    return cards
  }

  /**
   * Runs the job for a request. If that makes no difference to `Ends`, as with a reboot or a job scheduled for later,
   * records the command as an unexpected change.
   */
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
      this.#otherChanges.push(`${line} failed: ${error}`)
    }

    this.#state = await readState(harness, this.#before)
    // Exempt `incident ack`, because a second acknowledgement only extends the first.
    if (isDeepStrictEqual(this.difference(), earlier) && order.path !== 'incident ack') this.#otherChanges.push(line)
  }
}

const lineOf = ({ path, values }: Order): string => writeLine(catalogue.get(path)!, values)

const destroys = (line: string): boolean => tryReadLine(line, catalogue)?.entry.command.risk === 'destroys'

const isOpen = (card: Message): boolean =>
  card.state === 'waiting' || (card.actions ?? []).some(({ id }) => opensForm(id))

/** Returns the button that means "yes": Confirm, or the primary button of a "did you mean this?" offer. */
function findConsentButton({ form, kind, actions = [] }: Message): Action | undefined {
  if (form) return undefined
  const run = actions.find(({ id, style }) => style === 'primary' && id.startsWith('run.') && !opensForm(id))
  return actions.find(({ id }) => id === 'confirm') ?? (kind === 'offer' ? run : undefined)
}

const needsClearYes = ({ title, text, error }: Message): boolean =>
  Object.values(resolverTexts).some(({ needsYes }) => [title, text, error?.says].join().includes(needsYes))
