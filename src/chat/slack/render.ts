import type { ActionsBlock, Button, KnownBlock } from '@slack/types'
import type { Language } from '../../core/language.ts'
import { type Action, buttonId, iconOf, type Message, type Requested } from '../../core/message.ts'
import { type CardLook, excerptFor, isShellField, linkChannels, progressText } from '../cards.ts'
import { forInlineCode, isDetail, plainValues } from '../marks.ts'
import { mrkdwn, section, smallText, TextBudget } from './budget.ts'
import { detailBlocks, fieldBlocks, shellBlock } from './fields.ts'
import { tableBlocks } from './table.ts'
import { cut, cutCode, cutEscaped, plainText } from './texts.ts'

/** Slack's limits: docs.slack.dev/reference/block-kit. */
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
}
/** `chat.update` takes 4000 bytes of text. */
const longestPlainBytes = 3900

export interface Rendered {
  /** What notifications show. */
  text: string
  blocks: KnownBlock[]
}

/** A card as Block Kit, within all limits. Every text is escaped, since people and guests can write anything. */
export function render(message: Message, card: string, { language, simulated }: CardLook): Rendered {
  const { error, text, progress, fields = [], table, log = [], image } = message
  const budget = new TextBudget()
  const title = `${iconOf(message)} ${message.title}`
  const foot: KnownBlock[] = actionBlocks(message, card)
  if (message.request) foot.unshift(requestBlock(message.request, budget))
  if (simulated !== undefined) foot.push(smallText(`*${simulated}*`))

  const blocks = [
    section(`*${budget.escaped(title.replaceAll('*', '∗'), limits.title)}*`),
    ...errorBlocks(error, budget),
    ...(text ? [section(budget.escaped(text, limits.section))] : []),
    ...(progress
      ? [section(progressText(progress) + (progress.label ? ` ${budget.escaped(progress.label, 200)}` : ''))]
      : []),
    ...fieldBlocks(
      fields.filter((field) => !isShellField(field) && !isDetail(field)),
      language,
      budget,
    ),
    ...fields.filter(isShellField).map((field) => shellBlock(field, language, budget)),
    ...(table ? tableBlocks(table, language) : []),
    ...detailBlocks(fields.filter(isDetail), language, budget),
    ...(log.length > 0 ? [logBlock(message, language, budget)] : []),
    ...imageBlocks(image),
  ]
  return { text: cutCode(title, 300), blocks: [...blocks.slice(0, limits.blocks - foot.length), ...foot] }
}

/** A card as text, for when Slack refuses its blocks. */
export function renderPlain(message: Message): Rendered {
  const { title, text, error, request } = message
  const lines = [`${iconOf(message)} ${title}`, error?.says, error?.hint, text, ...plainValues(message)]
  const body = lines.filter(Boolean).join('\n')
  const foot = request ? `\n${writePlainRequest(request)}` : ''

  for (let most = limits.section; ; most = Math.floor(most * 0.8)) {
    const whole = linkChannels(cutEscaped(body, most), error) + foot
    if (Buffer.byteLength(whole) <= longestPlainBytes) return { text: whole, blocks: [] }
  }
}

/** Slack reads no markup in `plain_text`, so a name stays as it is. */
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
  const most = Math.min(2500, budget.left)
  return section(budget.codeLines(message.log ?? [], most, (lines, room) => excerptFor(message)(lines, room, language)))
}

function errorBlocks(error: Message['error'], budget: TextBudget): KnownBlock[] {
  if (!error) return []
  return [
    section(budget.escaped(error.says, limits.section)),
    ...(error.raw ? [section(budget.codeBlock(error.raw, 1500))] : []),
    section(`→ ${linkChannels(budget.escaped(error.hint, 1000), error)}`),
  ]
}

/** Slack fetches a picture from its address. A picture inside the message is uploaded instead (files.ts). */
function imageBlocks(image: Message['image']): KnownBlock[] {
  if (!image || !/^https:\/\/\S{1,2990}$/.test(image.url)) return []
  return [{ type: 'image', image_url: image.url, alt_text: plainText(image.alt, 1000).text }]
}

function actionBlocks(message: Message, card: string): ActionsBlock[] {
  const actions = message.actions ?? []
  if (actions.length === 0) return []
  return [
    { type: 'actions', elements: actions.slice(0, limits.buttons).map((action) => button(action, message, card)) },
  ]
}

function button(action: Action, message: Message, card: string): Button {
  const { id, label, style } = action
  const text = id === 'form.submit' ? `${label}…` : label // opens a dialog
  return {
    type: 'button',
    action_id: buttonId(action, card),
    value: card,
    text: plainText(text, limits.button),
    ...(style === undefined ? {} : { style }),
    ...(style === 'danger' ? { confirm: confirmation(label, message.title) } : {}),
  }
}

/** Slack asks again before it sends the click. `No` is the same word in Spanish. */
const confirmation = (label: string, title: string) => ({
  title: plainText(label, limits.confirmTitle),
  text: plainText(title, limits.confirmText),
  confirm: plainText(label, limits.confirmButton),
  deny: plainText('No', limits.confirmButton),
  style: 'danger' as const,
})
