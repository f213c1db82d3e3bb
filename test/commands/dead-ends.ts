/**
 * Checks that the bot's advice never leads to a dead end.
 *
 * Replies often suggest a next command, in a button or in a hint such as "start it with `vm start web1`".
 * `SuggestionWalk` sends a command, then every command that the reply suggests, and so on. It records a fault if a
 * command fails, if a reply shows an unfilled placeholder, or if a suggestion is rejected with no way forward.
 */
import { type Action, type Message, opensForm } from '../../src/core/message.ts'
import { linesIn } from '../syntax/suggested-lines.ts'
import { type CommandHarness, catalogue } from './fixtures/harness.ts'

const commands = catalogue.entries.filter(({ path, file }) => path === file).map(({ command }) => command)
export const exampleLines = commands.flatMap((command) => command.examples.map(({ input }) => input))

const exampleGuest = /(?<= )(?:web1|db1|app1|dns1|ha1)(?= |$)/
/** One example for each command that acts on an existing guest. */
const guestExamples = commands.flatMap((command) => {
  const example = command.examples.find(({ input, refuses }) => !refuses && exampleGuest.test(input))
  return example && !/ create /.test(example.input) ? [example.input] : []
})
/** Returns `ha add` and the example of each guest command, rewritten to target this guest. */
export const examplesAbout = ({ vmid }: { vmid: number }) => [
  `ha add ${vmid}`,
  ...guestExamples.map((line) => line.replace(exampleGuest, String(vmid))),
]

/** What a user would type for placeholders such as `STORAGE`. We skip suggestions that have any other placeholder. */
const usualPlaceholders: Record<string, string> = { STORAGE: 'Storage', SIZE: '+1G', NODES: 'pve1,pve2,pve3' }

/**
 * Errors that aren't dead ends, because the user next has to choose from a list of snapshots or failed checks, or from
 * a diagnosis.
 */
const refusalsWithChoice = ['has-snapshots', 'migrate-snapshots', 'checks-failed', 'node-offline', 'guest-node-offline']

/**
 * Errors that are expected from the undo command that a plan suggests. The job hasn't run, so there is nothing to undo.
 */
const nothingToUndo = ['already-running', 'is-armed', 'host-is-on', 'host-is-cut-off', 'not-drained']

/** Returns whether the command was accepted, and is now queued or waiting for a decision. */
const isPlan = ({ state }: Message) => state === 'queued' || state === 'waiting'

/** Returns whether the command deletes a rule that the plan lists among its changes, as in the field `NAME: Guests`. */
function deletesPlannedRule(line: string, card: Message): boolean {
  const rule = /^ha unrule (\S+)$/.exec(line)?.[1]
  return rule !== undefined && isPlan(card) && (card.fields ?? []).some(({ name }) => name.startsWith(`${rule}:`))
}

/** The errors for a guest's name that doesn't exist, or that can't be looked up because a node is offline. */
const unknownGuest = /^(?:unknown-guest|guest-names-unknown)/

/**
 * Follows suggested commands recursively. No job is ever run, so every command sees the same cluster. Only a draft (an
 * HA group without guests) is stored at once, and is there for the commands that follow.
 */
export class SuggestionWalk {
  /** The reply to each command that we have sent. */
  readonly cards = new Map<string, Message>()
  readonly faults = new Set<string>()
  /** Every suggestion that was rejected, even if the rejection offered a way forward. */
  readonly refusedOffers = new Set<string>()
  readonly #visited = new Set<string>()
  readonly #harness: CommandHarness
  readonly #language: string
  readonly #placeholders: Record<string, string>

  constructor(harness: CommandHarness, language: string, placeholders = usualPlaceholders) {
    this.#placeholders = placeholders
    this.#language = language
    this.#harness = harness
  }

  async follow(line: string): Promise<void> {
    if (this.#visited.has(line)) return
    this.#visited.add(line)
    const card = await this.#type(line)
    if (card.error && card.state === 'failed') this.faults.add(`${line} fails: ${card.error.says}`)
    // Look for `{name}`, `undefined` and `NaN` in the text. Placeholders in API paths, like `/{node}`, are fine.
    const unfilled = /(?<!\/)\{[a-z]\w*\}|\bundefined\b|\bNaN\b/.exec(textsOf(card).join(' '))
    if (unfilled) this.faults.add(`${line} shows ${unfilled[0]}`)
    // These replies list the names and syntax of commands, which aren't suggestions.
    if (/^(?:help|doctor show:all)/.test(line)) return
    // Ignore the table of `doctor`, which lists the commands that it has checked. Its advice is in the fields.
    const advice = line === 'doctor' ? { ...card, table: { columns: [], rows: [] } } : card
    const suggestions = suggestionsOf(advice, this.#placeholders)
    for (const next of suggestions) {
      const { error } = await this.#type(next)
      if (error && isPlan(card) && nothingToUndo.includes(error.code)) continue
      // A plan may suggest deleting the rule that it creates. Its job hasn't run, so that rule doesn't exist yet.
      if (error?.code === 'ha-no-rule' && deletesPlannedRule(next, card)) continue
      // A reply may suggest making a clone and then moving it. The clone's job hasn't run, so that guest doesn't exist.
      if (error && unknownGuest.test(error.code) && (await this.#movesSuggestedClone(next, suggestions))) continue
      // A button that opens an HA group's form submits the current settings, which the user is then meant to change.
      if (
        error?.code === 'ha-nothing-to-change' &&
        card.actions?.some((button) => button.line === next && opensForm(button.id))
      )
        continue
      // Don't blame a corrected command for a second, different error, which the original command had too.
      const isSecondFault = card.error && card.error.code !== error?.code && commandOf(next) === commandOf(line)
      if (error && !isSecondFault) this.refusedOffers.add(`${line} → ${next}: ${error.code}`)
      if (error && !isSecondFault && !(await this.#leadsToChange(next, [])))
        this.faults.add(`${line} → ${next}: ${error.code}`)
      await this.follow(next)
    }
  }

  /**
   * Returns whether the command, or a chain of suggestions starting from it, leads to an accepted change, a form or a
   * choice. `trail` has the commands on the way here, to avoid cycles.
   */
  async #leadsToChange(line: string, trail: string[]): Promise<boolean> {
    if (trail.includes(line)) return false
    const card = await this.#type(line)
    if (!card.error) return card.form !== undefined || isPlan(card)
    if (refusalsWithChoice.includes(card.error.code)) return true
    for (const next of suggestionsOf(card, this.#placeholders))
      if (await this.#leadsToChange(next, [...trail, line])) return true
    return false
  }

  /** Returns whether the command moves a guest that one of `suggestions` clones, and that clone is accepted. */
  async #movesSuggestedClone(line: string, suggestions: readonly string[]): Promise<boolean> {
    const guest = /^vm (?:migrate|disk move) (\S+)/.exec(line)?.[1]
    const clone = suggestions.find(
      (other) => other.startsWith('vm clone ') && other.split(' ').includes(`name:${guest}`),
    )
    return clone !== undefined && isPlan(await this.#type(clone))
  }

  async #type(line: string): Promise<Message> {
    if (!this.cards.has(line)) {
      this.cards.set(line, await this.#harness.say(line, 'admin', this.#language))
      this.#harness.forgetLanguages()
      this.#harness.outbox.cards.clear()
    }
    return this.cards.get(line)!
  }
}

const commandOf = (line: string) => line.split(' ', 2).join(' ')

export const textsOf = ({ title, text = '', fields = [], table, error }: Message): string[] => [
  title,
  text,
  ...fields.map(({ value }) => value),
  ...(table?.rows.flat() ?? []),
  error?.says ?? '',
  error?.hint ?? '',
]

/** Collects the commands that a reply suggests in its buttons, error and text, with placeholders filled in. */
function suggestionsOf(card: Message, placeholders: Record<string, string>): string[] {
  const inTexts = textsOf(card).flatMap((text) => linesIn({ text, isHint: text === card.error?.hint }, catalogue))
  // Skip the Edit button on an error. It opens a form in which the user adds the missing value.
  const isEdit = ({ id, label }: Action) => card.error !== undefined && opensForm(id) && label.startsWith('Edit')
  const lines = [
    ...(card.actions ?? []).filter((action) => !isEdit(action)).flatMap(({ line }) => line ?? []),
    ...(card.error?.commands ?? []),
    ...inTexts.filter(({ whole }) => whole).map(({ line }) => line),
  ]
  const filled = lines.map((line) =>
    line.replace(/^\/pve | \(.*/g, '').replace(/\b[A-Z]{2,}\b/g, (word) => placeholders[word] ?? word),
  )
  const isEndOfAnother = (line: string) => filled.some((other) => other.endsWith(`:${line}`))
  return [...new Set(filled)].filter((line) => !notForTyping.test(line) && !isEndOfAnother(line))
}

/**
 * Matches suggestions that we can't send: those with an unfilled placeholder, shell commands, and the status text
 * `node offline`, which only looks like a command.
 */
const notForTyping = /[ :][A-Z]{2,}\b|…|^quorum \w|^node offline$/
