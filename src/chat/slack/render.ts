import type { ActionsBlock, Button, KnownBlock } from '@slack/types'
import type { Language } from '../../core/language.ts'
import { type Action, buttonId, type Field, type Message, stateIcons } from '../../core/message.ts'
import { plainMoments } from '../../core/time.ts'
import { andMore, type CardLook, excerptFor, firstLines, isLinkable, isShellField, progressText } from '../cards.ts'
import { tableBlock } from './table.ts'
import { cutCode, cutEscaped, escapeText, plainText, unescapeText } from './text.ts'

/** Slack's limits: docs.slack.dev/reference/block-kit. */
const limits = {
  title: 250,
  section: 3000,
  fields: 10,
  field: 2000,
  shell: 2850,
  fieldName: 100,
  linkLabel: 200,
  button: 75,
  buttons: 10,
  confirmTitle: 100,
  confirmText: 300,
  confirmButton: 30,
  blocks: 48,
}
const mostFields = 30
/** Further fields are left out when less room than this remains. */
const leastForField = 200

export interface Rendered {
  /** What notifications show. */
  text: string
  blocks: KnownBlock[]
}

/** Room for the text of a whole message: each text is cut to what the ones before it have left. */
class TextBudget {
  /** Slack does not document its limit; 11,000 characters were accepted. */
  left = 9000

  escaped = (text: string, most: number): string => this.#take(cutEscaped, text, most)

  codeBlock = (text: string, most: number): string =>
    `\`\`\`${this.#take(cutCode, text.replaceAll('```', "'''"), most)}\`\`\``

  /** A code block of the lines that `choose` keeps. It gets them escaped, so that it counts what Slack counts. */
  codeLines(lines: readonly string[], most: number, choose: (lines: string[], room: number) => string): string {
    const escaped = lines.map((line) => escapeText(plainMoments(line)))
    return this.codeBlock(unescapeText(choose(escaped, Math.min(most, this.left))), most)
  }

  link(url: string, label: string): string {
    const link = `<${escapeText(url)}|${cutCode(label.replace(/\s+/g, ' '), limits.linkLabel)}>`
    this.left -= link.length
    return link
  }

  #take(cut: (text: string, most: number) => string, text: string, most: number): string {
    const kept = cut(text, Math.max(1, Math.min(most, this.left))) || '–'
    this.left -= kept.length
    return kept
  }
}

/** A card as Block Kit, within all limits. Every text is escaped, since people and guests can write anything. */
export function render(message: Message, card: string, { language, simulated }: CardLook): Rendered {
  const { error, text, progress, fields = [], table, log = [], image } = message
  const budget = new TextBudget()
  const title = `${stateIcons[message.state]} ${message.title}`
  const foot = [...actionBlocks(message, card), ...(simulated === undefined ? [] : [footer(simulated)])]
  const blocks = [
    section(`*${budget.escaped(title.replaceAll('*', '∗'), limits.title)}*`),
    ...errorBlocks(error, budget),
    ...(text ? [section(budget.escaped(text, limits.section))] : []),
    ...(progress
      ? [section(progressText(progress) + (progress.label ? ` ${budget.escaped(progress.label, 200)}` : ''))]
      : []),
    ...fieldBlocks(
      fields.filter((field) => !isShellField(field)),
      language,
      budget,
    ),
    ...fields.filter(isShellField).map((field) => shellBlock(field, language, budget)),
    ...(table && table.columns.length > 0 ? [tableBlock(table, language)] : []),
    ...(log.length > 0 ? [logBlock(message, language, budget)] : []),
    ...imageBlocks(image),
  ]
  return { text: cutCode(title, 300), blocks: [...blocks.slice(0, limits.blocks - foot.length), ...foot] }
}

/** The most important texts of a card, for when Slack refuses its blocks. */
export function renderPlain({ state, title, text, error }: Message): Rendered {
  const lines = [`${stateIcons[state]} ${title}`, error?.says, error?.hint, text]
  return { text: cutEscaped(lines.filter(Boolean).join('\n'), limits.section), blocks: [] }
}

/** `verbatim`: Slack does not turn words of the text into links or mentions. */
const mrkdwn = (text: string) => ({ type: 'mrkdwn' as const, text, verbatim: true })

const section = (text: string): KnownBlock => ({ type: 'section', text: mrkdwn(text) })

const footer = (text: string): KnownBlock => ({ type: 'context', elements: [mrkdwn(`*${text}*`)] })

function logBlock(message: Message, language: Language, budget: TextBudget): KnownBlock {
  const most = Math.min(2500, budget.left)
  return section(budget.codeLines(message.log ?? [], most, (lines, room) => excerptFor(message)(lines, room, language)))
}

/** Shell lines get the whole width of the card, where fields have half of it. */
function shellBlock({ name, value }: Field, language: Language, budget: TextBudget): KnownBlock {
  const head = budget.escaped(name, limits.fieldName)
  const lines = budget.codeLines(value.split('\n'), limits.shell, (all, room) => firstLines(all, room, language))
  return section(`*${head}*\n${lines}`)
}

function errorBlocks(error: Message['error'], budget: TextBudget): KnownBlock[] {
  if (!error) return []
  return [
    section(budget.escaped(error.says, limits.section)),
    ...(error.raw ? [section(budget.codeBlock(error.raw, 1500))] : []),
    section(`→ ${budget.escaped(error.hint, 1000)}`),
  ]
}

function fieldBlocks(fields: readonly Field[], language: Language, budget: TextBudget): KnownBlock[] {
  const shown: ReturnType<typeof mrkdwn>[] = []
  // The name, two stars and a line break come on top of the value.
  const longestValue = limits.field - limits.fieldName - 10
  for (const { name, value, url } of fields.slice(0, mostFields)) {
    if (budget.left < leastForField) break
    const head = budget.escaped(name, limits.fieldName)
    const body = isLinkable(url) ? budget.link(url, value) : budget.escaped(value, longestValue)
    shown.push(mrkdwn(`*${head}*\n${body}`))
  }
  const blocks: KnownBlock[] = []
  for (let i = 0; i < shown.length; i += limits.fields) {
    blocks.push({ type: 'section', fields: shown.slice(i, i + limits.fields) })
  }
  const more = fields.length - shown.length
  return more > 0 ? [...blocks, section(andMore(more, language))] : blocks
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
