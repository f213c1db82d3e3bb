/**
 * Defines `Message`, the platform-neutral format of everything that Quorum shows. Slack, Discord and the web chat each
 * render it in their own way. A message that we edit as its state changes is called a card.
 */
import type { Role } from './roles.ts'
import type { TimestampStyle } from './time.ts'

/**
 * A chat message. Format any time in its texts with `timestampMarkup` (time.ts), so that each reader sees it in their
 * own time zone.
 *
 * This is the content only. Where it appears, such as in which thread, is up to its `Card`. A feature that needs a key
 * of its own in the web chat's API adds it with `declare module`.
 */
export interface Message {
  title: string
  state: State
  /**
   * Set if the card asks what a free-text message meant. An `offer` proposes commands, and a `question` asks about a
   * word. Nothing has run yet, so the state is `waiting`. The first paragraph of `text` says so and names the commands.
   */
  kind?: 'offer' | 'question'
  text?: string
  /** Text written by a user. It is shown verbatim, and never interpreted as markup, a mention or a command. */
  quote?: string
  fields?: Field[]
  table?: Table
  progress?: Progress
  /** The last lines of a Proxmox task log, oldest first. */
  log?: string[]
  actions?: Action[]
  form?: Form
  image?: { alt: string; url: string }
  /** Files that the chat attaches, for content to save or paste elsewhere, such as a report. */
  files?: AttachedFile[]
  job?: string
  incident?: string
  /** The status of the incident on this card. `state` is its severity, which an acknowledgement doesn't change. */
  incidentState?: 'open' | 'acknowledged' | 'resolved'
  /**
   * When Quorum goes ahead with what the card announces, unless a user cancels it (ISO 8601). This is real time even in
   * the lab, where cards show simulated times.
   */
  countdownEndsAt?: string
  event?: { kind: string; cluster: string } & Record<string, unknown>
  error?: MessageError
  /**
   * The ID of the card that replaces this one. For example, a job's card replaces the offer after a user types "yes".
   * The chat shows only the new card.
   */
  replacedBy?: string
  /** On the card of a change, who requested it and with which command. */
  request?: Requested
  /** On a job's card, the command's English name without arguments, such as `cluster join`. */
  command?: string
}

type Parts = Pick<Message, 'text' | 'fields' | 'table'>

/** Applies `rewrite` to the text, each field's value and each table cell. */
export function rewriteParts({ text, fields, table }: Parts, rewrite: (text: string) => string): Parts {
  const parts: Parts = {}
  if (text !== undefined) parts.text = rewrite(text)
  if (fields) parts.fields = fields.map((field) => ({ ...field, value: rewrite(field.value) }))
  if (table) parts.table = { ...table, rows: table.rows.map((row) => row.map((cell) => rewrite(cell))) }
  return parts
}

/** Who requested a change, and how. Both fields are plain text, so a name never turns into a mention. */
export interface Requested {
  /** The requester's name. */
  by: string
  /** The command line, with secrets removed. */
  line: string
}

/** An error as shown on a card: what went wrong (`says`) and what to do next (`hint`). */
export interface MessageError {
  code: string
  says: string
  hint: string
  /** The commands in `hint` that can be sent as they are. The rest of `hint` is plain text. */
  commands?: string[]
  /** Errors for individual arguments, by argument name. A form shows each one next to its field. */
  fields?: Record<string, string>
  /** The original message from Proxmox. */
  raw?: string
}

/** Returns whether the card asks the user to clarify their message. */
export const asksBack = ({ kind }: Pick<Message, 'kind'>): boolean => kind !== undefined

/**
 * The state of a card. `waiting` means that it is waiting for a confirmation, an approval or some other action by a
 * user. `stale` means that we couldn't refresh the data that it shows.
 */
export type State = 'info' | 'queued' | 'running' | 'waiting' | 'ok' | 'warning' | 'failed' | 'refused' | 'stale'

/** The icon for each state, shared by all chats that can't show colours. */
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

/** Determines a card's icon and colour. */
export type Appearance = State | 'offer' | 'acknowledged'

type AppearanceFields = Pick<Message, 'state' | 'kind' | 'incidentState' | 'countdownEndsAt'>

/**
 * Returns how a card should look. An acknowledged incident still looks urgent during a countdown, because
 * acknowledging it doesn't stop the countdown.
 */
export function appearanceOf(message: AppearanceFields): Appearance {
  if (asksBack(message)) return 'offer'
  return message.incidentState === 'acknowledged' && !message.countdownEndsAt ? 'acknowledged' : message.state
}

const icons: Record<Appearance, string> = { ...stateIcons, offer: '💬', acknowledged: '👀' }

export const iconOf = (message: AppearanceFields): string => icons[appearanceOf(message)]

/** Hints for how to display a value in the chat. */
export interface Mark {
  /** Shows a coloured dot before the value. */
  tone?: Tone
  /** Shows a usage bar before the value, filled from 0 to 100. */
  percent?: number
  /** An abbreviation to show instead of an ID, a time or a size, such as the first characters of the ID. */
  short?: string
}

/**
 * The meaning of a coloured dot. `good` is running or online, `off` is stopped on purpose, and `busy` is changing
 * state.
 */
export type Tone = 'good' | 'warning' | 'bad' | 'off' | 'busy' | 'unknown'

export const toneIcons: Record<Tone, string> = {
  good: '🟢',
  warning: '🟠',
  bad: '🔴',
  off: '⚪',
  busy: '🔵',
  unknown: '❔',
}

/** A table in a message. Build it with `tableOf` and lay it out with `arrangeTable` (both in table.ts). */
export interface Table {
  columns: string[]
  rows: string[][]
  /** The display hints for each cell, indexed like `rows`. */
  marks?: Mark[][]
}

export interface Field extends Mark {
  /** Marks the field as secondary, so that it is shown in small print after the others. */
  weight?: 'detail'
  name: string
  value: string
  /** Turns `value` into a link to this URL. Only `https:` URLs are linked. */
  url?: string
  /** Turns `value` into a link to another card, if that card is on the same chat platform. */
  link?: CardLink
}

/** The location of a card, for linking to it. */
export interface CardLink {
  card: string
  target: Target
  /** The key of the parent card, if the card is in a thread. */
  thread?: string | undefined
}

/** Returns a list with one field, or an empty list if `value` is falsy, for spreading into `fields`. */
export const optionalField = (name: string, value: string | 0 | false | undefined): Field[] =>
  value ? [{ name, value }] : []

export interface AttachedFile {
  /** The file name including its extension, such as `report.md`. */
  name: string
  text: string
  /** The contents of a binary file, such as a workbook. If this is set, `text` is only a preview. */
  base64?: string
}

/** A job's progress. It is at step `step` out of `of`, and `percent` (0-100) refers to the whole job. */
export interface Progress {
  step: number
  of: number
  percent?: number
  /**
   * The current step's progress (0-100), while its Proxmox task reports one. Chats don't draw it, because it restarts
   * with each step.
   */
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
/** Identifies a button. `run.vm.start.102` runs `vm start 102` as if the user had typed it in the card's thread. */
export type ActionId = (typeof actionIds)[number] | `run.${string}`

/**
 * Returns whether an ID from a chat platform has the form of an `ActionId`. Whether the card really has that button is
 * checked when the click is handled.
 */
export const isActionId = (id: string): id is ActionId =>
  (actionIds as readonly string[]).includes(id) || /^run(?:\.[\w-]{1,40}){2,5}$/.test(id)

/**
 * Builds the ID that a chat platform stores with a button and sends back when it is clicked: `ACTION:CARD`, or
 * `ACTION:CARD|PLAN` if the button agrees to a plan. It must fit in Discord's limit of 100 characters.
 */
export const buttonId = ({ id, plan }: Pick<Action, 'id' | 'plan'>, card: string): string =>
  `${id}:${card}${plan === undefined ? '' : `|${plan}`}`

/**
 * Parses an ID built by `buttonId`. Returns `undefined` if the text doesn't start with a valid action ID and a colon.
 */
export function readButtonId(text: string): { action: ActionId; card: string; plan?: string } | undefined {
  const [, action = '', card = '', plan] = /^([^:]*):([^|]*)(?:\|(.*))?$/s.exec(text) ?? []
  if (!isActionId(action)) return undefined
  return plan === undefined ? { action, card } : { action, card, plan }
}

/** Builds the action ID for a command line, such as `run.vm.start.102` for `vm start 102`. */
export const runAction = (line: string): ActionId => `run.${line.replaceAll(' ', '.')}`

/** Returns the command line encoded in a `run.` action ID, or `undefined` for any other action. */
export const lineOfAction = (action: ActionId): string | undefined =>
  action.startsWith('run.') ? action.slice('run.'.length).replaceAll('.', ' ') : undefined

/**
 * Builds a button that runs a command. It grants no permissions: we check the role of whoever clicks it, just as if
 * they had typed the command.
 */
export function commandButton(line: string, label: string): Action {
  const readableId = runAction(line)
  if (isActionId(readableId) && readableId.length <= maxActionIdLength) return { id: readableId, label, line }

  // The command doesn't fit in an action ID, so identify it by its first two words and a checksum.
  const checksum = [...line].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) >>> 0, 0)
  const words = line.split(' ', 2).map((word) => word.replace(/[^\w-]/g, '_').slice(0, 40))
  return { id: runAction([...words, checksum.toString(36)].join(' ')), label, line }
}

/**
 * Builds a button that opens a command's form, prefilled from `line`, or goes straight to its confirmation (see
 * `needsForm`). Clicking it doesn't change anything yet.
 */
export const formButton = (line: string, label: string): Action => ({ ...commandButton(`form ${line}`, label), line })

/**
 * Returns whether a button opens a form. We go by the ID, because Slack and Discord don't leave us enough time to look
 * up the card for every click.
 */
export const opensForm = (action: ActionId): boolean => action.startsWith('run.form.')

/**
 * Builds a button for a change that Quorum suggests. It shows the plan and asks for confirmation, even if the typed
 * command would run immediately.
 */
export const proposalButton = (line: string, label: string): Action => ({
  ...commandButton(`plan ${line}`, label),
  line,
})

export const isProposal = (action: ActionId): boolean => action.startsWith('run.plan.')

/** Keeps action IDs short enough to leave room for the card's key in `buttonId`. */
const maxActionIdLength = 60

/** The most buttons that a card may have. More would look alike, and push its text off a phone's screen. */
export const maxButtons = 4

/** A button on a card. */
export interface Action {
  id: ActionId
  label: string
  /** The command line that the button runs. */
  line?: string
  /**
   * The hash of the plan that the button agrees to. Clicks send it back, so users can't agree to a plan they haven't
   * seen.
   */
  plan?: string
  /** Highlights the button. A card has one highlighted button. */
  style?: 'primary' | 'danger'
  /**
   * Who the button is for. A chat that knows its reader hides the button from everybody else. It grants nothing,
   * because each click is checked anyway. If omitted, it is for everybody whose role allows its command.
   */
  offeredTo?: ButtonUsers
}

/** The users of a button. If `user` isn't set, they must meet each of the other conditions. */
export interface ButtonUsers {
  /** The lowest role that can use the button, if that isn't the role of its command. */
  role?: Role
  /** Users with this role or a higher one have no use for the button, such as admins for "Ask an admin". */
  below?: Role
  /** The identity of the only user, such as the recipient of a handover. */
  user?: string
  /** The identity of a user who has no use for the button, such as an incident's owner for "Take over". */
  except?: string
}

export interface Form {
  id: string
  fields: FormField[]
}

export interface FormField {
  name: string
  label: string
  /** Plain text shown below the label, which describes the valid values or the default. */
  hint?: string
  type: 'text' | 'secret' | 'number' | 'boolean' | 'select'
  required: boolean
  /** Set if only the value of another field makes this one required. The user can still change that value. */
  isConditional?: boolean
  options?: FormOption[]
  /** Set if several options can be selected. `value` is then a comma-separated list. */
  isMultiple?: boolean
  /** Set if each selected option has a priority, as in `pve1:2,pve2`. An option without a number has priority 0. */
  isRanked?: boolean
  /** Set for a text that may have several lines. */
  isMultiline?: boolean
  /** The field's initial value. */
  value?: string
  /** The value that applies if the field is left empty, where that is known. The hint states it too. */
  default?: string
  /** Set if the field isn't one of the few that the form shows first. */
  isAdvanced?: boolean
}

export interface FormOption {
  value: string
  label: string
  /** Set if the option is selected and the form can't deselect it, such as a guest that is already in a group. */
  isFixed?: boolean
}

/** Returns the priority of each selected option of a field that `isRanked`. */
export function readPriorities(value = ''): Map<string, number> {
  const items = value.split(',').filter(Boolean)
  return new Map(items.map((item) => [item.split(':')[0]!, Number(item.split(':')[1]) || 0]))
}

/** Writes one item of a ranked field's value, such as `pve1:2`. */
export const withPriority = (name: string, priority: number): string => (priority === 0 ? name : `${name}:${priority}`)

/** Returns the values of the options that are selected in a field. */
export const listChosen = ({ value, isMultiple }: FormField): string[] => {
  if (!value) return []
  return isMultiple ? value.split(',') : [value]
}

/**
 * Joins the selected options into a field's value. If several have the same name with different priorities, such as
 * `pve1` and `pve1:2`, only the highest is kept.
 */
export function joinChosen(values: readonly string[]): string {
  const ascending = values.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  // The map keeps the last value for each name, which is the one with the highest priority.
  return [...new Map(ascending.map((value) => [value.split(':')[0], value])).values()].join(',')
}

/** The destination of a message, such as `web:general`, `slack:C0123` or `discord:456`. */
export type Target = string

/** A time that appears in the text of a `ListedMessage`. */
export interface ListedTime {
  /** The time as it appears in the message, including its zone, such as `17 Dec, 03:12 GMT-5`. */
  text: string
  /** The same time in ISO 8601 format. */
  at: string
  style: TimestampStyle
}

/** The latest version of a message in a web chat channel, as returned by the web chat's API. */
export interface ListedMessage {
  id: string
  /** The channel's sequence number, which goes up with every new message and every edit. */
  seq: number
  channel: string
  threadId?: string
  /** The author's identity, or `quorum` for our own messages. */
  author: string
  message: Message
  /** The times that appear in the message, longest text first. Omitted if there are none. */
  times?: ListedTime[]
  /** The version of the message, starting at 1. */
  revision: number
  /** When the message was first posted (ISO 8601). */
  at: string
  /** The only user who sees the message, provided that the chat knows who is reading. */
  onlyTo?: string
}

/** What a message is about. A reader's role must cover all of it, so `{}` is only for roles without such limits. */
export interface Audience {
  /** The only cluster that the message is about. */
  cluster?: string | undefined
  /** The pools of all the guests that the message names. */
  pools?: readonly string[] | undefined
  /** The user whose request the message answers, who reads it whatever their role covers. */
  asker?: string | undefined
  /** The role that other readers need. Defaults to viewer. */
  role?: Role | undefined
}

/** A web chat message as it is stored, with what decides who reads it. */
export interface StoredMessage extends ListedMessage {
  /** If omitted, only its author and roles that aren't limited to clusters or pools read the message. */
  audience?: Audience
  /** For a message among a user's direct messages, the channel in which they asked without having a role there. */
  typedIn?: string
}

/** A new or edited message, before the web chat's log has given it a number and a time. */
export type MessageEntry = Omit<StoredMessage, 'seq' | 'channel' | 'times' | 'revision' | 'at'>

export function withField<Card extends Partial<Message>>(card: Card, field: Field): Card {
  return { ...card, fields: [...(card.fields ?? []), field] }
}
