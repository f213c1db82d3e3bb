/**
 * Builds Slack's text blocks while keeping the whole message within a length limit.
 *
 * Besides limiting each block, Slack rejects a message that is too long in total. Escaping makes text longer (`<`
 * becomes `&lt;`), so the budget counts what is actually sent. `mrkdwn` is Slack's own markup format.
 */
import type { KnownBlock, MrkdwnElement } from '@slack/types'
import { timestampsAsText } from '../../core/time.ts'
import { cutCode, cutEscaped, escapeText, unescapeText } from './texts.ts'

const maxLinkLabelLength = 200

/** Builds a text element. `verbatim` stops Slack from automatically turning words into links or mentions. */
export const mrkdwn = (text: string): MrkdwnElement => ({ type: 'mrkdwn', text, verbatim: true })

export const section = (text: string): KnownBlock => ({ type: 'section', text: mrkdwn(text) })

export const smallText = (text: string): KnownBlock => ({ type: 'context', elements: [mrkdwn(text)] })

/** Tracks the characters left in a message. Each text is truncated to what the earlier ones have left. */
export class TextBudget {
  /** The remaining characters. Slack doesn't document its limit, but it accepted 11,000 when we tried. */
  left = 9000

  /** Escapes and truncates text. Like the other methods, it subtracts the resulting text from `left`. */
  escaped = (text: string, maxLength: number): string => this.#take(cutEscaped, text, maxLength)

  codeBlock = (text: string, maxLength: number): string =>
    `\`\`\`${this.#take(cutCode, text.replaceAll('```', "'''"), maxLength)}\`\`\``

  /** Builds a code block from the lines that `choose` keeps. It receives them escaped, so it counts like Slack. */
  codeLines(lines: readonly string[], maxLength: number, choose: (lines: string[], room: number) => string): string {
    const escaped = lines.map((line) => escapeText(timestampsAsText(line)))
    return this.codeBlock(unescapeText(choose(escaped, Math.min(maxLength, this.left))), maxLength)
  }

  link(url: string, label: string): string {
    const link = `<${escapeText(url)}|${cutCode(label.replace(/\s+/g, ' '), maxLinkLabelLength)}>`
    this.left -= link.length
    return link
  }

  #take(cut: (text: string, maxLength: number) => string, text: string, maxLength: number): string {
    const shortened = cut(text, Math.max(1, Math.min(maxLength, this.left))) || '–'
    this.left -= shortened.length
    return shortened
  }
}
