/**
 * Renders a card (Quorum's platform-neutral message) in Slack's Block Kit.
 *
 * Slack rejects the whole message if any text or the number of blocks exceeds its limit, so we truncate every part. We
 * lay out the buttons and the line that shows the requester first, so that a long log or table can't push them out. If
 * Slack still rejects the blocks, `renderFallbacks` provides the main content as text.
 */
import type { ActionsBlock, Button, KnownBlock } from '@slack/types'
import { omitRepeatedParts } from '../../core/cards/shown-error.ts'
import type { Language } from '../../core/language.ts'
import { type Action, buttonId, iconOf, type Message, type Requested } from '../../core/message.ts'
import { type CardStyle, chooseLogExcerpt, isShellField, linkChannels, progressText } from '../cards.ts'
import { forInlineCode, isDetail, plainValues } from '../marks.ts'
import { mrkdwn, section, smallText, TextBudget } from './budget.ts'
import { detailBlocks, fieldBlocks, shellBlock } from './fields.ts'
import { tableBlocks } from './table.ts'
import { cut, cutCode, cutEscaped, plainText } from './texts.ts'

/** The maximum size of each part, within Slack's limits (docs.slack.dev/reference/block-kit). */
const limits = {
  title: 250,
  section: 3000,
  person: 80,
  line: 500,
  button: 75,
  buttons: 10,
  confirmTitle: 100,
  confirmText: 300,
  confirmButton: 30,
  blocks: 48,
  notification: 300,
  progressLabel: 200,
  log: 2500,
  rawError: 1500,
  hint: 1000,
  alt: 1000,
}
/** Our limit for a plain-text message. `chat.update` accepts 4000 bytes of text. */
const maxPlainBytes = 3900

export interface Rendered {
  /** The text that notifications show. */
  text: string
  blocks: KnownBlock[]
}

/** Renders a card within all of Slack's limits. Escapes all text, because users and guests can write anything. */
export function render(message: Message, card: string, { language, simulated }: CardStyle): Rendered {
  // Slack also limits the total text of a message. Each call on `budget` truncates its text to the characters that are
  // left.
  const budget = new TextBudget()
  const title = `${iconOf(message)} ${message.title}`

  // Render the footer first, so that a long body can't use up its share of the budget.
  const footer: KnownBlock[] = actionBlocks(message, card)
  if (message.request) footer.unshift(requestBlock(message.request, budget))
  if (simulated !== undefined) footer.push(smallText(`*${simulated}*`))

  // Replace `*` with a lookalike, because a real asterisk would end the bold markup early.
  const heading = section(`*${budget.escaped(title.replaceAll('*', '∗'), limits.title)}*`)
  const blocks = [heading, ...bodyBlocks(message, language, budget)].slice(0, limits.blocks - footer.length)
  return { text: cutCode(title, limits.notification), blocks: [...blocks, ...footer] }
}

function bodyBlocks(message: Message, language: Language, budget: TextBudget): KnownBlock[] {
  const { text, quote, progress, fields = [], table, log = [], image } = message
  const blocks = errorBlocks(omitRepeatedParts(message), budget)

  if (text) blocks.push(section(budget.escaped(text, limits.section)))
  if (quote) blocks.push({ type: 'section', text: plainText(quote, limits.section) })
  if (progress) {
    const label = progress.label ? ` ${budget.escaped(progress.label, limits.progressLabel)}` : ''
    blocks.push(section(progressText(progress) + label))
  }

  const mainFields = fields.filter((field) => !isShellField(field) && !isDetail(field))
  blocks.push(...fieldBlocks(mainFields, language, budget))
  for (const field of fields.filter(isShellField)) blocks.push(shellBlock(field, language, budget))

  if (table) blocks.push(...tableBlocks(table, language))
  blocks.push(...detailBlocks(fields.filter(isDetail), language, budget))
  if (log.length > 0) blocks.push(logBlock(message, language, budget))
  blocks.push(...imageBlocks(image))
  return blocks
}

/** Returns the fallbacks for when Slack rejects a card's blocks: its text with the buttons, then the text alone. */
export function renderFallbacks(message: Message, card: string): { withButtons?: Rendered; plain: Rendered } {
  const plain = renderPlain(message)
  const buttons = actionBlocks(message, card)

  // Only offer the buttons if the text is complete, so that nobody approves a truncated plan.
  const isWhole =
    plain.text.length <= limits.section && plain.text.startsWith(escapePlainBody(message, 2 * limits.section))
  if (buttons.length === 0 || !isWhole) return { plain }
  return { withButtons: { text: plain.text, blocks: [section(plain.text), ...buttons] }, plain }
}

function escapePlainBody(message: Message, maxLength: number): string {
  const { title, text, quote, error } = message
  // Keep the whole hint, because this text may be shown without the buttons.
  const says = omitRepeatedParts(message)?.says
  const lines = [`${iconOf(message)} ${title}`, says, error?.hint, text, quote, ...plainValues(message)]
  return linkChannels(cutEscaped(lines.filter(Boolean).join('\n'), maxLength), error)
}

/** Renders a card's main content as text without blocks, shortening it until it fits `maxPlainBytes`. */
export function renderPlain(message: Message): Rendered {
  const { request } = message
  const footer = request ? `\n${writePlainRequest(request)}` : ''

  for (let maxLength = limits.section; ; maxLength = Math.floor(maxLength * 0.8)) {
    const plainBody = escapePlainBody(message, maxLength) + footer
    if (Buffer.byteLength(plainBody) <= maxPlainBytes) return { text: plainBody, blocks: [] }
  }
}

/** Shows who requested what. The name is `plain_text`, so that Slack doesn't interpret any markup in it. */
function requestBlock({ by, line }: Requested, budget: TextBudget): KnownBlock {
  const person = plainText(`${cut(by, limits.person)}:`, limits.person + 1)
  const command = inlineCode(line)
  budget.left -= person.text.length + command.length
  return { type: 'context', elements: [person, mrkdwn(command)] }
}

const writePlainRequest = ({ by, line }: Requested): string =>
  `${cutEscaped(forInlineCode(by), limits.person)}: ${inlineCode(line)}`

const inlineCode = (text: string): string => `\`${cutCode(forInlineCode(text), limits.line) || '–'}\``

function logBlock(message: Message, language: Language, budget: TextBudget): KnownBlock {
  const maxLength = Math.min(limits.log, budget.left)
  // The excerpt is the end of a task's log, or the beginning of an export whose full text is attached as a file.
  return section(
    budget.codeLines(message.log ?? [], maxLength, (lines, room) => chooseLogExcerpt(message)(lines, room, language)),
  )
}

function errorBlocks(error: Message['error'], budget: TextBudget): KnownBlock[] {
  if (!error) return []

  const blocks: KnownBlock[] = []
  if (error.says) blocks.push(section(budget.escaped(error.says, limits.section)))
  if (error.raw) blocks.push(section(budget.codeBlock(error.raw, limits.rawError)))
  if (error.hint) blocks.push(section(`→ ${linkChannels(budget.escaped(error.hint, limits.hint), error)}`))
  return blocks
}

/** Builds an image block if Slack can fetch the image's URL. Embedded pictures are uploaded by `files.ts`. */
function imageBlocks(image: Message['image']): KnownBlock[] {
  if (!image || !/^https:\/\/\S{1,2990}$/.test(image.url)) return []
  return [{ type: 'image', image_url: image.url, alt_text: plainText(image.alt, limits.alt).text }]
}

function actionBlocks(message: Message, card: string): ActionsBlock[] {
  const actions = message.actions ?? []
  if (actions.length === 0) return []

  const elements = actions.slice(0, limits.buttons).map((action) => renderButton(action, message, card))
  return [{ type: 'actions', elements }]
}

function renderButton(action: Action, message: Message, card: string): Button {
  const { id, label, style } = action
  const opensDialog = id === 'form.submit'
  const text = plainText(opensDialog ? `${label}…` : label, limits.button)

  const button: Button = { type: 'button', action_id: buttonId(action, card), value: card, text }
  if (style !== undefined) button.style = style
  if (style === 'danger' && !opensDialog) button.confirm = buildConfirmDialog(label, message.title)
  return button
}

/** Builds the confirmation that Slack shows before it sends the click. `No` is the same in Spanish. */
const buildConfirmDialog = (label: string, title: string) => ({
  title: plainText(label, limits.confirmTitle),
  text: plainText(title, limits.confirmText),
  confirm: plainText(label, limits.confirmButton),
  deny: plainText('No', limits.confirmButton),
  style: 'danger' as const,
})
