/**
 * Builds Slack's text blocks within a limit for the whole message.
 *
 * Besides the limit of each block, Slack refuses a message that is too long in total. Escaping makes a text longer (`<`
 * becomes `&lt;`), so the budget counts what is actually sent. `mrkdwn` is Slack's own markup.
 */
import type { KnownBlock, MrkdwnElement } from '@slack/types'
import { timestampsAsText } from '../../core/time.ts'
import { cutCode, cutEscaped, escapeText, unescapeText } from './texts.ts'

const maxLinkLabelLength = 200

/** `verbatim`: Slack does not turn words of the text into links or mentions. */
export const mrkdwn = (text: string): MrkdwnElement => ({ type: 'mrkdwn', text, verbatim: true })

export const section = (text: string): KnownBlock => ({ type: 'section', text: mrkdwn(text) })

export const smallText = (text: string): KnownBlock => ({ type: 'context', elements: [mrkdwn(text)] })

/** Room for the text of a whole message: each text is cut to what the ones before it have left. */
export class TextBudget {
  /** Slack does not document its limit; 11,000 characters were accepted. */
  left = 9000

  escaped = (text: string, maxLength: number): string => this.#take(cutEscaped, text, maxLength)

  codeBlock = (text: string, maxLength: number): string =>
    `\`\`\`${this.#take(cutCode, text.replaceAll('```', "'''"), maxLength)}\`\`\``

  /** A code block of the lines that `choose` keeps. It gets them escaped, so that it counts what Slack counts. */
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
