import { type Action, forPeople, type Message, opensForm } from '../../src/core/message.ts'
import { linesIn } from '../syntax/suggested-lines.ts'
import { type CommandHarness, catalogue } from './fixtures/harness.ts'

const commands = catalogue.entries.filter(({ path, file }) => path === file).map(({ command }) => command)
export const exampleLines = commands.flatMap((command) => command.examples.map(({ input }) => input))

const exampleGuest = /(?<= )(?:web1|db1|app1|dns1|ha1)(?= |$)/
const guestExamples = commands.flatMap((command) => {
  const example = command.examples.find(({ input, refuses }) => !refuses && exampleGuest.test(input))
  return example && !/ create /.test(example.input) ? [example.input] : []
})
export const examplesAbout = ({ vmid }: { vmid: number }) => [
  `ha add ${vmid}`,
  ...guestExamples.map((line) => line.replace(exampleGuest, String(vmid))),
]

/** What a person would put in place of a word in capitals. A line with another such word is not typed. */
const usualPlaceholders: Record<string, string> = { STORAGE: 'Storage', SIZE: '+1G', NODES: 'pve1,pve2,pve3' }

/** Their next step is a card from which a person has to choose: a list of snapshots, of failed checks, or a diagnosis. */
const refusalsWithChoice = ['has-snapshots', 'migrate-snapshots', 'checks-failed', 'node-offline']

/** A plan says how to undo it. Its job has not run here, so that line finds nothing to undo. */
const nothingToUndo = ['already-running', 'is-armed', 'host-is-on', 'not-drained']

const isPlan = ({ state }: Message) => state === 'queued' || state === 'waiting'

/** Types lines, then every line that their cards suggest, and so on. No job runs, so each line meets the same cluster. */
export class SuggestionWalk {
  readonly cards = new Map<string, Message>()
  readonly faults = new Set<string>()
  /** Each suggestion that is refused, even if that refusal leads on. */
  readonly refusedOffers = new Set<string>()
  readonly #visited = new Set<string>()
  readonly #stage: CommandHarness
  readonly #language: string
  readonly #placeholders: Record<string, string>

  constructor(harness: CommandHarness, language: string, placeholders = usualPlaceholders) {
    this.#placeholders = placeholders
    this.#language = language
    this.#stage = harness
  }

  async follow(line: string): Promise<void> {
    if (this.#visited.has(line)) return
    this.#visited.add(line)
    const card = await this.#type(line)
    const shownError = forPeople(card).error
    if (shownError && card.state === 'failed') this.faults.add(`${line} fails: ${shownError.says}`)
    const unfilled = /(?<!\/)\{[a-z]\w*\}|\bundefined\b|\bNaN\b/.exec(textsOf(card).join(' '))
    if (unfilled) this.faults.add(`${line} shows ${unfilled[0]}`)
    // These cards list the names and the syntax of commands, which are no advice.
    if (/^(?:help|doctor show:all)/.test(line)) return
    // The table of the doctor names the commands that it has checked. Its advice is in the fields.
    const advice = line === 'doctor' ? { ...card, table: { columns: [], rows: [] } } : card
    for (const next of suggestionsOf(advice, this.#placeholders)) {
      const { error } = await this.#type(next)
      if (error && isPlan(card) && nothingToUndo.includes(error.code)) continue
      // The form of a group begins with its present settings, which the person then changes.
      if (
        error?.code === 'ha-nothing-to-change' &&
        card.actions?.some((button) => button.line === next && opensForm(button.id))
      )
        continue
      // A corrected line can have a second fault, which was in the typed line too.
      const isSecondFault = card.error && card.error.code !== error?.code && commandOf(next) === commandOf(line)
      if (error && !isSecondFault) this.refusedOffers.add(`${line} → ${next}: ${error.code}`)
      if (error && !isSecondFault && !(await this.#leadsToChange(next, [])))
        this.faults.add(`${line} → ${next}: ${error.code}`)
      await this.follow(next)
    }
  }

  /** A suggested line may be refused only if that refusal leads on to a change that is accepted. */
  async #leadsToChange(line: string, trail: string[]): Promise<boolean> {
    if (trail.includes(line)) return false
    const card = await this.#type(line)
    if (!card.error) return card.form !== undefined || isPlan(card)
    if (refusalsWithChoice.includes(card.error.code)) return true
    for (const next of suggestionsOf(card, this.#placeholders))
      if (await this.#leadsToChange(next, [...trail, line])) return true
    return false
  }

  async #type(line: string): Promise<Message> {
    if (!this.cards.has(line)) {
      this.cards.set(line, await this.#stage.say(line, 'admin', this.#language))
      this.#stage.forgetLanguages()
      this.#stage.outbox.cards.clear()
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

function suggestionsOf(card: Message, placeholders: Record<string, string>): string[] {
  const inTexts = textsOf(card).flatMap((text) => linesIn({ text, isHint: text === card.error?.hint }, catalogue))
  // Edit on a refusal opens a form, in which the person adds the value that its line lacks.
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

/** A line with a place to fill, one for a shell, and a status that begins like a command. */
const notForTyping = /[ :][A-Z]{2,}\b|…|^quorum \w|^node offline$/
