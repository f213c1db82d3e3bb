/**
 * Renders a card, Quorum's platform-neutral message, as Discord's "components v2": a coloured container with texts, a
 * picture, files and buttons.
 *
 * Discord refuses a whole message whose texts exceed 4000 characters together, and a card can hold a table of hundreds
 * of guests. So the texts are written from top to bottom against one budget, and a table or shell script that does not
 * fit is also attached as a file. Text from people and guests is escaped, and mentions are off.
 *
 * The first component carries an id derived from the card's key. Nobody sees it, but after a lost answer the sender
 * finds the message by it instead of posting again.
 */
import { createHash } from 'node:crypto'
import {
  type APIComponentInContainer,
  type APIMessageTopLevelComponent,
  ButtonStyle,
  ComponentType,
  MessageFlags,
  type RawFile,
} from 'discord.js'
import { andMore } from '../../core/cards/name-list.ts'
import type { Language } from '../../core/language.ts'
import {
  type Action,
  type Appearance,
  appearanceOf,
  asksBack,
  buttonId,
  type Field,
  iconOf,
  type Message,
  type Requested,
  stateIcons,
} from '../../core/message.ts'
import {
  type CardStyle,
  chooseLogExcerpt,
  firstLines,
  isLinkable,
  isShellField,
  linkChannels,
  progressText,
  readFileBytes,
} from '../cards.ts'
import { fieldText, forInlineCode, isDetail, markPrefix, plainValues } from '../marks.ts'
import { translate } from '../texts.ts'
import { buildMoreMenu } from './modal.ts'
import { alignedLines, tableText } from './table.ts'
import { code, codeOverhead, cut, escaped, plain, withoutPve } from './texts.ts'

/** Room that is kept for the line "and N more". */
const moreLineLength = 16
const buttonsPerRow = 5
const maxUrlLength = 2048
const maxAltLength = 1024

/** Discord's limit for all texts of a message together is 4000 characters. */
const maxTextLength = 3900

/** A text that is cut to less than this would say nothing. */
const minRoom = 20

/** Each part of a card is cut to this many characters. */
const limits = {
  title: 256,
  says: 800,
  raw: 1200,
  hint: 500,
  text: 2500,
  label: 200,
  fieldName: 100,
  field: 900,
  shell: 2500,
  person: 80,
  line: 500,
  shortSentence: 500,
  plainValues: 1500,
  button: 80,
  id: 100,
}

const colours: Record<Appearance, number> = {
  info: 0x5865f2,
  queued: 0x99aab5,
  running: 0x3498db,
  waiting: 0xf1c40f,
  ok: 0x2ecc71,
  warning: 0xe67e22,
  failed: 0xe74c3c,
  refused: 0x95a5a6,
  stale: 0x99aab5,
  offer: 0x95a5a6,
  acknowledged: 0x3498db,
}

export interface Rendered {
  flags: number
  components: APIMessageTopLevelComponent[]
  allowed_mentions: { parse: [] }
}

/** The id of the first component of a card's message, by which the message is found again. */
export const markerId = (card: string): number =>
  (createHash('sha256').update(card).digest().readUInt32BE() & 0x3fff_ffff) | 0x4000_0000

/** A card as Discord's components v2, within all limits. It notifies nobody. */
export function render(message: Message, card: string, { language, simulated }: CardStyle): Rendered {
  const components: APIComponentInContainer[] = [
    ...layOutTexts(message, language).parts.map(textDisplay),
    ...buildImageGallery(message),
    ...attachedFiles(message),
    ...buildMoreRow(message, card, language),
    ...buildButtonRows(message.actions ?? [], card),
  ]
  if (simulated !== undefined) components.push(textDisplay(footer(simulated)))

  return asMessage([
    { type: ComponentType.Container, id: markerId(card), accent_color: colours[appearanceOf(message)], components },
  ])
}

/** The most important texts of a card. `to`: the id of the person whom they concern; they see a mention, which notifies nobody. */
export function renderShort(
  message: Message,
  card: string,
  to: string | undefined,
  { simulated }: CardStyle,
): Rendered {
  const { title, error, text } = message
  const mention = to === undefined ? '' : `<@${to}> `
  const lines = [`${mention}${iconOf(message)} ${escaped(title, 200)}`]
  for (const sentence of [error?.says, error?.hint ?? text]) {
    if (sentence !== undefined) lines.push(linkChannels(escaped(sentence, limits.shortSentence), error))
  }

  // With `to`, a private card is shown in a public channel, so its values are left out.
  if (to === undefined) {
    if (message.quote) lines.push(codeBlock(message.quote, limits.hint + codeOverhead))
    const values = plainValues(message).join('\n')
    if (values !== '') lines.push(escaped(values, limits.plainValues))
    if (message.request) lines.push(writeRequestLine(message.request))
  }

  if (simulated !== undefined) lines.push(footer(simulated))

  const actions = keepsButtonsWhenShort(message, to) ? message.actions : []
  return asMessage([{ ...textDisplay(lines.join('\n')), id: markerId(card) }, ...buildButtonRows(actions ?? [], card)])
}

/**
 * Nobody must agree to a plan of which something was left out. Of private cards in a channel, only an offer has buttons,
 * and the refusal that can ask somebody with the missing role.
 */
export function keepsButtonsWhenShort(message: Message, to?: string): boolean {
  const hasAllValues = plainValues(message).join('\n').length <= (to === undefined ? limits.plainValues : 0)
  if (asksBack(message)) return hasAllValues
  if (to !== undefined) return message.error?.code === 'not-allowed'

  const hasWholeText = (message.text ?? '').length <= limits.shortSentence
  return message.state !== 'waiting' || (hasAllValues && hasWholeText)
}

/**
 * The title as an ordinary message, to be edited into the card: a push notification shows nothing of components v2. The row
 * is there to carry the mark, by which the message is found if the edit fails.
 */
export function renderPush(message: Message, card: string, { simulated }: CardStyle): object {
  const placeholder = {
    type: ComponentType.Button,
    style: ButtonStyle.Secondary,
    custom_id: 'wait',
    label: '…',
    disabled: true,
  }
  return {
    content: [`${iconOf(message)} ${escaped(plain(message.title), limits.title)}`, simulated]
      .filter(Boolean)
      .join(' · '),
    components: [{ type: ComponentType.ActionRow, id: markerId(card), components: [placeholder] }],
    allowed_mentions: { parse: [] },
  }
}

/** Begins the `custom_id` of the button that shows a direct message to its recipient; the key of the card follows. */
export const revealButton = 'reveal:'

/** Stands in a channel for a direct message that Discord has refused. It says nothing of what the message contains. */
export function renderNotice(card: string, person: string, { language }: CardStyle): Rendered {
  const label = translate('show', [language])
  return asMessage([
    {
      ...textDisplay(`<@${person}> ${stateIcons.waiting} ${translate('noDirectMessage', [language])}`),
      id: markerId(card),
    },
    {
      type: ComponentType.ActionRow,
      components: [{ type: ComponentType.Button, style: ButtonStyle.Primary, custom_id: revealButton + card, label }],
    },
  ])
}

const footer = (simulated: string) => `-# **${simulated}**`

/** Discord reads neither markdown nor mentions between backticks. */
function writeRequestLine({ by, line }: Requested): string {
  const command = cut(withoutPve(forInlineCode(plain(line))), limits.line) || '–'
  return `-# ${escaped(forInlineCode(by), limits.person)}: \`${command}\``
}

const asMessage = (components: APIMessageTopLevelComponent[]): Rendered => ({
  flags: MessageFlags.IsComponentsV2,
  components,
  allowed_mentions: { parse: [] },
})

const textDisplay = (content: string) => ({ type: ComponentType.TextDisplay as const, content })

/** Collects texts within Discord's limit for one message. Each is cut to the room that the ones before it have left. */
class TextBudget {
  readonly parts: string[] = []
  room: number

  constructor(room: number) {
    this.room = room
  }

  add(write: (room: number) => string): void {
    const part = this.room > minRoom ? write(this.room) : ''
    if (part === '') return

    this.parts.push(part)
    this.room -= part.length
  }

  addPlain(text: string | undefined, maxLength: number): void {
    if (text) this.add((room) => escaped(text, Math.min(maxLength, room)))
  }
}

/** Writes the texts of a card from top to bottom. */
function layOutTexts(message: Message, language: Language): { parts: string[]; isTableWhole: boolean } {
  const { error, quote, table, log, fields = [], progress, image } = message
  const request = message.request ? writeRequestLine(message.request) : ''
  const budget = new TextBudget(maxTextLength - request.length)

  budget.add(() => `**${iconOf(message)} ${escaped(message.title, limits.title)}**`)
  if (error) {
    const { says, raw, hint } = error
    budget.addPlain(says, limits.says)
    if (raw) budget.add((room) => codeBlock(raw, Math.min(limits.raw, room)))
    budget.add((room) => linkChannels(escaped(`→ ${hint}`, Math.min(limits.hint, room)), error))
  }
  budget.addPlain(message.text, limits.text)
  if (quote) budget.add((room) => codeBlock(quote, room))
  if (progress) budget.add(() => `${progressText(progress)} ${escaped(progress.label ?? '', limits.label)}`.trimEnd())

  const mainFields = fields.filter((field) => !isDetail(field))
  budget.add((room) => writeFieldLines(mainFields, writeFieldLine, room, language))

  // Details follow the table, but a long table must not take their room.
  const details = writeFieldLines(
    fields.filter(isDetail),
    writeDetailLine,
    table ? budget.room / 2 : budget.room,
    language,
  )
  const shownTable = table && tableText(table, budget.room - details.length, language)
  if (shownTable) budget.add(() => shownTable.text)
  budget.add(() => details)

  if (log?.length)
    budget.add((room) => codeBlock(chooseLogExcerpt(message)(log.map(plain), room - codeOverhead, language), room))

  const isImageHidden = image && !findPicture(message) && !isFetchableUrl(image.url)
  if (isImageHidden) budget.addPlain(image.alt, limits.label)

  if (request !== '') budget.parts.push(request)
  return { parts: budget.parts, isTableWhole: shownTable?.isWhole ?? true }
}

/** Adds the table and the shell lines as files if the card has no room for all of them. */
export function withOverflowFiles(message: Message, language: Language): Message {
  const { table, fields = [] } = message
  const { parts, isTableWhole } = layOutTexts(message, language)

  const files = [...(message.files ?? [])]
  if (table && !isTableWhole) files.push({ name: 'table.txt', text: alignedLines(table).join('\n') })

  const scripts = fields.filter(isShellField).map(({ value }) => plain(value))
  const isShown = (script: string): boolean => parts.some((part) => part.includes(script))
  if (!scripts.every(isShown)) files.push({ name: 'shell.txt', text: scripts.join('\n') })
  return { ...message, files }
}

function codeBlock(text: string, maxLength: number): string {
  const cutText = cut(plain(text).trimEnd(), maxLength - codeOverhead)
  return cutText.trim() === '' ? '' : code(cutText)
}

function writeFieldLines(
  fields: readonly Field[],
  write: typeof writeFieldLine,
  maxLength: number,
  language: Language,
): string {
  const lines: string[] = []
  let length = 0
  for (const [index, field] of fields.entries()) {
    const line = write(field, language)
    if (length + line.length + moreLineLength > maxLength) {
      lines.push(andMore(fields.length - index, language))
      break
    }
    lines.push(line)
    length += line.length + 1
  }
  return lines.join('\n')
}

function writeFieldLine(field: Field, language: Language): string {
  const { name, value, url } = field
  const head = `**${escaped(name, limits.fieldName)}**`
  if (isLinkable(url)) return `${head} ${markPrefix(field)}${writeLink(url, field.short ?? value)}`
  if (isShellField(field)) return `${head}\n${code(firstLines(plain(value).split('\n'), limits.shell, language))}`

  const text = fieldText(field)
  // Several lines are usually commands to copy.
  if (text.includes('\n')) return `${markPrefix(field)}${head}\n${codeBlock(field.short ?? value, limits.field)}`
  return `${head} ${escaped(text || '–', limits.field)}`
}

/** Small type ends with its line, so a detail has only one. */
function writeDetailLine(field: Field, language: Language): string {
  const value = (field.short ?? field.value).replaceAll('\n', ' · ')
  return `-# ${writeFieldLine({ ...field, short: value }, language)}`
}

function writeLink(url: string, label: string): string {
  // Discord does not render a link whose label contains a URL.
  if (label.includes('://')) return `<${url}>`
  // Between backticks nothing is escaped, so a bracket there could end the label.
  return `[${escaped(plain(label).replace(/[\s`]+/g, ' '), limits.label)}](${url})`
}

const isFetchableUrl = (url: string): boolean =>
  /^https?:\/\//.test(url) && URL.canParse(url) && url.length <= maxUrlLength

/** In base64: Discord's limit for a file is 10 MiB. */
const maxPictureBase64Length = 12_000_000

/** The picture that a message contains (`data:image/png;base64,…`). It is sent as a file, which the message names. */
function findPicture({ image }: Message): { name: string; data: Buffer; contentType: string } | undefined {
  const data = /^data:image\/(png|jpeg|gif);base64,([A-Za-z0-9+/=]+)$/.exec(image?.url ?? '')
  if (!data || data[2]!.length > maxPictureBase64Length) return undefined
  return { name: `picture.${data[1]}`, data: Buffer.from(data[2]!, 'base64'), contentType: `image/${data[1]}` }
}

/** The files that are sent with a message: its picture and its attached texts. */
export function filesOf(message: Message): RawFile[] {
  const picture = findPicture(message)
  const { files = [] } = message
  const texts = files.map((file) => {
    const contentType = file.base64 === undefined ? 'text/plain' : 'application/octet-stream'
    return { name: file.name, data: readFileBytes(file), contentType }
  })
  return picture ? [picture, ...texts] : texts
}

/** The message with the description of its picture instead of the picture. */
export function withoutFiles({ files: _, ...message }: Message): Message {
  return findPicture(message) ? { ...message, image: { alt: message.image!.alt, url: '' } } : message
}

const attachedFiles = ({ files = [] }: Message): APIComponentInContainer[] =>
  files.map(({ name }) => ({ type: ComponentType.File, file: { url: `attachment://${name}` } }))

function buildImageGallery(message: Message): APIComponentInContainer[] {
  const { image } = message
  const attached = findPicture(message)
  const url = attached ? `attachment://${attached.name}` : image?.url
  if (!image || url === undefined) return []
  if (!attached && !isFetchableUrl(url)) return []

  const description = cut(plain(image.alt), maxAltLength)
  const item = description ? { media: { url }, description } : { media: { url } }
  return [{ type: ComponentType.MediaGallery, items: [item] }]
}

/** Begins the `custom_id` of the menu "More options"; that of the button which opens the same form follows. */
export const moreMenu = 'more:'

function buildMoreRow({ form, actions }: Message, card: string, language: Language): APIComponentInContainer[] {
  const submit = actions?.find(({ id }) => id === 'form.submit')
  const menu = form && submit && buildMoreMenu(moreMenu + buttonId(submit, card), form.fields, language)
  return menu ? [{ type: ComponentType.ActionRow, components: [menu] }] : []
}

const buttonStyles = { primary: ButtonStyle.Primary, danger: ButtonStyle.Danger, plain: ButtonStyle.Secondary } as const

/** Discord takes five buttons in a row, and a card shows two rows. */
function buildButtonRows(actions: readonly Action[], card: string): APIComponentInContainer[] {
  const buttons = actions
    .filter((action) => buttonId(action, card).length <= limits.id)
    .map((action) => ({
      type: ComponentType.Button as const,
      style: buttonStyles[action.style ?? 'plain'],
      custom_id: buttonId(action, card),
      label: cut(plain(action.label), limits.button) || action.id,
    }))

  const rows = [buttons.slice(0, buttonsPerRow), buttons.slice(buttonsPerRow, 2 * buttonsPerRow)].filter(
    (row) => row.length > 0,
  )
  return rows.map((components) => ({ type: ComponentType.ActionRow, components }))
}
