/**
 * The chat-neutral form of everything that Quorum shows. Slack, Discord and the web chat each render it in their own
 * way.
 *
 * A message has two kinds of reader. Programs read its JSON through the web chat's API, so keys and values are a
 * contract. People may see less: `abridged` and the marks on fields and cells change what is shown, never the values.
 *
 * A message that is edited as its state changes is called a card.
 */
import type { TimestampStyle } from './time.ts'

/**
 * A time in any text of a message is written by `timestampMarkup` (time.ts), so that each reader sees it in their own
 * zone.
 */
export interface Message {
  title: string
  state: State
  text?: string
  /** The words of a person. They are shown as they are: nothing in them is markup, a mention or a command. */
  quote?: string
  fields?: Field[]
  table?: Table
  progress?: Progress
  /** The last lines of a Proxmox task log, oldest first. */
  log?: string[]
  /** People do not see `log`, because the card has a button that shows it. */
  isLogForPrograms?: true
  actions?: Action[]
  form?: Form
  image?: { alt: string; url: string }
  /** Texts to keep or to paste elsewhere, such as a report; a chat attaches them. */
  files?: AttachedFile[]
  /** The id of the card that this line belongs to. */
  thread?: string
  job?: string
  incident?: string
  /** On the card of an incident. `state` says how bad it is, which an acknowledgement does not change. */
  incidentState?: 'open' | 'acknowledged' | 'resolved'
  /** ISO 8601: when the running countdown to a shutdown ends. It is real time also in the lab, whose cards show simulated times. */
  countdownEndsAt?: string
  /** The number of the lesson whose text this is; 0 for the exam. A page that shows the lesson next to the chat does not repeat it. */
  lesson?: number
  event?: { kind: string; cluster: string } & Record<string, unknown>
  error?: MessageError
  /**
   * The id of the card that replaces this one, as a job's card replaces the offer after a typed "yes". People see only
   * the new card. This one is kept because programs expect an answer to each line.
   */
  replacedBy?: string
  /** On the card of a change: who asked for it. */
  request?: Requested
  /** On the card of a job: its command in English and without arguments, such as `cluster join`. */
  command?: string
  /** The command that the first button runs, if that button is the site's next step. */
  nextStep?: string
  /** What people see in place of these parts, where the whole does not fit a phone. Programs go on reading the whole. */
  abridged?: Abridged
  /** Something harmless could not be read, so people see the state `ok` as `info`. */
  isPartlyUnknown?: true
}

export type Abridged = Pick<Message, 'text' | 'fields' | 'table' | 'actions'>

export function forPeople(message: Message): Message {
  const { abridged, text: _text, fields: _fields, table: _table, ...rest } = message
  const shown: Message = abridged ? { ...rest, ...abridged } : { ...message }

  if (shown.fields) shown.fields = shown.fields.filter(({ isForPrograms }) => !isForPrograms)
  if (shown.isLogForPrograms) delete shown.log
  if (shown.error?.isForPrograms) delete shown.error
  if (shown.isPartlyUnknown && shown.state === 'ok') shown.state = 'info'
  return shown
}

/** For a field or an error that an earlier release answered with, and that people no longer see. */
export const forPrograms = <Part extends Field | MessageError>(part: Part): Part => ({ ...part, isForPrograms: true })

/** For a card that had a `text` in an earlier release, and whose title now says it all. People do not see it twice. */
export function withTextForPrograms(card: Message): Message {
  if (card.text !== undefined) return card

  // The buttons are not copied, so that people also see those that are added later.
  const { actions: _actions, ...parts } = card
  return { ...card, text: card.title, abridged: rewriteParts(parts, (text) => text) }
}

/** Changes the text, the value of each field and each cell of the table. The buttons stay. */
export function rewriteParts({ text, fields, table, actions }: Abridged, rewrite: (text: string) => string): Abridged {
  const parts: Abridged = {}
  if (text !== undefined) parts.text = rewrite(text)
  if (fields) parts.fields = fields.map((field) => ({ ...field, value: rewrite(field.value) }))
  if (table) parts.table = { ...table, rows: table.rows.map((row) => row.map((cell) => rewrite(cell))) }
  if (actions) parts.actions = actions
  return parts
}

/** Both are plain text, so a name never becomes a mention. */
export interface Requested {
  /** The person's name. */
  by: string
  /** The command, without secrets. */
  line: string
}

/** What went wrong and the next step. */
export interface MessageError {
  code: string
  says: string
  hint: string
  /** The lines in `hint` that can be sent as they are; everything else in it is text. */
  commands?: string[]
  /** What is wrong with single arguments, by name: a form shows it at the field. */
  fields?: Record<string, string>
  /** Proxmox's own line. */
  raw?: string
  isForPrograms?: true
}

/** The code of a card that offers the commands which an inexact line may mean. */
export const offerCode = 'unknown-command-near'

/** The code of a card that asks what a word of an inexact line means. */
export const questionCode = 'unknown-meaning'

/** Such a card is `refused` for programs, since nothing was done. For people it is a question. */
export const asksBack = ({ error }: Pick<Message, 'error'>): boolean =>
  error?.code === offerCode || error?.code === questionCode

/** `waiting`: for a confirmation, an approval or a person. `stale`: what it shows could not be read again. */
export type State = 'info' | 'queued' | 'running' | 'waiting' | 'ok' | 'warning' | 'failed' | 'refused' | 'stale'

/** The same in every chat that shows no colours. */
export const stateIcons: Record<State, string> = {
  info: 'ℹ️',
  queued: '🕓',
  running: '⏳',
  waiting: '✋',
  ok: '✅',
  warning: '⚠️',
  failed: '❌',
  refused: '⛔',
  stale: '❔',
}

/** What gives a card its icon and colour. */
export type Appearance = State | 'offer' | 'acknowledged'

type Appearing = Pick<Message, 'state' | 'error' | 'incidentState' | 'countdownEndsAt'>

/** An acknowledgement does not stop the countdown to a shutdown, so that card goes on looking urgent. */
export function appearanceOf(message: Appearing): Appearance {
  if (asksBack(message)) return 'offer'
  return message.incidentState === 'acknowledged' && !message.countdownEndsAt ? 'acknowledged' : message.state
}

const icons: Record<Appearance, string> = { ...stateIcons, offer: '💬', acknowledged: '👀' }

export const iconOf = (message: Appearing): string => icons[appearanceOf(message)]

/** How a value is shown to people. A program reads the value itself, which a mark never changes. */
export interface Mark {
  /** A coloured dot before the value. */
  tone?: Tone
  /** A bar before the value: how much of a resource is used, from 0 to 100. */
  percent?: number
  /** Shown in place of the value, such as the first characters of an ID. */
  short?: string
}

/** `good`: running or online. `off`: stopped on purpose. `busy`: on its way to another state. */
export type Tone = 'good' | 'warning' | 'bad' | 'off' | 'busy' | 'unknown'

export const toneIcons: Record<Tone, string> = {
  good: '🟢',
  warning: '🟠',
  bad: '🔴',
  off: '⚪',
  busy: '🔵',
  unknown: '❔',
}

/** Made by `tableOf` and shown through `arrangeTable` (table.ts). */
export interface Table {
  columns: string[]
  rows: string[][]
  /** Indexes of the columns that people see first. The others follow in their own order. */
  leadingColumns?: number[]
  /** The mark of each cell, in the shape of `rows`. */
  marks?: Mark[][]
}

export interface Field extends Mark {
  /** A `detail` is of secondary interest, so it is shown small and after the others. */
  weight?: 'detail'
  name: string
  value: string
  /** Makes `value` the label of a link. Only `https:` is linked. */
  url?: string
  /** Makes `value` the label of a link to another card, if that is on the same chat platform. */
  link?: CardLink
  isForPrograms?: true
}

/** Where a card is shown. */
export interface CardLink {
  card: string
  target: Target
  /** The card in whose thread it is. */
  thread?: string | undefined
}

/** A list with this field, or an empty one if there is no value. */
export const optionalField = (name: string, value: string | 0 | false | undefined): Field[] =>
  value ? [{ name, value }] : []

export interface AttachedFile {
  /** With its ending: `report.md`. */
  name: string
  text: string
  /** The bytes of a file that is no text, such as a workbook. `text` is then only its preview. */
  base64?: string
}

/** `percent`: 0-100 of the whole job. */
export interface Progress {
  step: number
  of: number
  percent?: number
  /** 0-100 of the step, while its Proxmox task reports it. The chats do not draw it, as it restarts with each step. */
  stepPercent?: number
  label?: string
}

export const actionIds = [
  'confirm',
  'cancel',
  'approve',
  'reject',
  'ack',
  'note',
  'resolve',
  'retry',
  'log',
  'form.submit',
  'form.cancel',
] as const
/** `run.vm.start.102` runs `vm start 102` as if the person had typed it in the card's thread. */
export type ActionId = (typeof actionIds)[number] | `run.${string}`

/** Whether an action id that a platform hands in can be one of ours; whether the card has it is checked at the click. */
export const isActionId = (id: string): id is ActionId =>
  (actionIds as readonly string[]).includes(id) || /^run(?:\.[\w-]{1,40}){2,5}$/.test(id)

/**
 * What a chat platform keeps of a button and hands back with a click: `ACTION:CARD`, and the plan that it agrees to. At most
 * 100 characters, which is what Discord takes.
 */
export const buttonId = ({ id, plan }: Pick<Action, 'id' | 'plan'>, card: string): string =>
  `${id}:${card}${plan === undefined ? '' : `|${plan}`}`

/** Reads what `buttonId` has written. Other text gives no result. */
export function readButtonId(text: string): { action: ActionId; card: string; plan?: string } | undefined {
  const [, action = '', card = '', plan] = /^([^:]*):([^|]*)(?:\|(.*))?$/s.exec(text) ?? []
  if (!isActionId(action)) return undefined
  return plan === undefined ? { action, card } : { action, card, plan }
}

export const runAction = (line: string): ActionId => `run.${line.replaceAll(' ', '.')}`

/** The command that a `run.` action runs; undefined for all others. */
export const lineOfAction = (action: ActionId): string | undefined =>
  action.startsWith('run.') ? action.slice('run.'.length).replaceAll('.', ' ') : undefined

/** A button that runs a command. It gives no rights: the role of the person who clicks is checked as if they had typed it. */
export function commandButton(line: string, label: string): Action {
  const readable = runAction(line)
  if (isActionId(readable) && readable.length <= maxActionIdLength) return { id: readable, label, line }

  // The line does not fit into an id, so its first two words and a checksum stand for it.
  const checksum = [...line].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) >>> 0, 0)
  const words = line.split(' ', 2).map((word) => word.replace(/[^\w-]/g, '_').slice(0, 40))
  return { id: runAction([...words, checksum.toString(36)].join(' ')), label, line }
}

/** A button that opens the form of a command with the values of `line`, or its confirmation (`needsForm`). It changes nothing by itself. */
export const formButton = (line: string, label: string): Action => ({ ...commandButton(`form ${line}`, label), line })

/** The id tells it, because Slack and Discord leave no time to look up the card of every click. */
export const opensForm = (action: ActionId): boolean => action.startsWith('run.form.')

/** A button for a change that Quorum proposes. It shows the plan and asks, even if the typed command would run at once. */
export const proposalButton = (line: string, label: string): Action => ({
  ...commandButton(`plan ${line}`, label),
  line,
})

export const isProposal = (action: ActionId): boolean => action.startsWith('run.plan.')

/** Leaves room for the key of the card in `buttonId`. */
const maxActionIdLength = 60

export interface Action {
  id: ActionId
  label: string
  /** The command that it runs. */
  line?: string
  /** Hash of the plan that the button agrees to. A click brings it back: nobody agrees to a plan that they have not seen. */
  plan?: string
  style?: 'primary' | 'danger'
}

export interface Form {
  id: string
  fields: FormField[]
}

export interface FormField {
  name: string
  label: string
  /** The rule or the default of the value, as plain text below the label. */
  hint?: string
  type: 'text' | 'secret' | 'number' | 'boolean' | 'select'
  required: boolean
  options?: { value: string; label: string }[]
  /** Several options can be chosen. The value has commas between them. */
  isMultiple?: boolean
  /** What the field shows before anyone types. */
  value?: string
  /** It is not among the few fields that a form begins with. */
  isAdvanced?: boolean
}

export const listChosen = ({ value, isMultiple }: FormField): string[] => {
  if (!value) return []
  return isMultiple ? value.split(',') : [value]
}

/** The value of a field with these options chosen. Of `pve1` and `pve1:2`, which rank one node, the higher counts. */
export function joinChosen(values: readonly string[]): string {
  const ascending = values.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  return [...new Map(ascending.map((value) => [value.split(':')[0], value])).values()].join(',')
}

/** Where a message goes: `web:general`, `slack:C0123`, `discord:456`. */
export type Target = string

/** A time in the text of a listed message. */
export interface ListedTime {
  /** As it is in the message, with its zone: `17 Dec, 03:12 GMT-5`. */
  text: string
  /** ISO 8601. */
  at: string
  style: TimestampStyle
}

/** A message of a web channel in its newest state, as the web chat's API lists it. */
export interface ListedMessage {
  id: string
  /** Every new message and every edit takes the channel's next number. */
  seq: number
  channel: string
  threadId?: string
  /** The identity of who said it; `quorum` for ours. */
  author: string
  message: Message
  /** The times that its texts name, the longest text first; absent: none. */
  times?: ListedTime[]
  /** From 1. */
  revision: number
  /** When it was first posted, ISO 8601. */
  at: string
  /** Shown to this person only, where the chat knows who is reading. */
  onlyTo?: string
}

/** Adds a field for programs and for people, who may see an abridged card. */
export function withField<Card extends Partial<Message>>(card: Card, field: Field): Card {
  const marked = { ...card, fields: [...(card.fields ?? []), field] }
  if (card.abridged) marked.abridged = { ...card.abridged, fields: [...(card.abridged.fields ?? []), field] }
  return marked
}

/** Lists the ids of the buttons that programs or people see on a card. */
export function listActionIds({ actions = [], abridged }: Message): ActionId[] {
  return [...actions, ...(abridged?.actions ?? [])].map(({ id }) => id)
}

/** Hides buttons from people. Programs still find them in `actions`, as in earlier releases. */
export function withHiddenActions(message: Message, ids: readonly ActionId[]): Message {
  const { text, fields, table, actions = message.actions ?? [] } = message.abridged ?? message

  const abridged: Abridged = { actions: actions.filter(({ id }) => !ids.includes(id)) }
  if (text !== undefined) abridged.text = text
  if (fields) abridged.fields = fields
  if (table) abridged.table = table
  return { ...message, abridged }
}

/** Changes the fields of a card, and those of its abridged form. */
export function rewriteFields(message: Message, change: (fields: Field[]) => Field[]): Message {
  const { fields = [], abridged } = message
  const changed: Message = { ...message, fields: change(fields) }
  if (abridged) changed.abridged = { ...abridged, fields: change(abridged.fields ?? []) }
  return changed
}
