/**
 * Lays out a card's fields (name and value pairs) as Slack blocks.
 *
 * Slack shows up to ten `fields` of a section in two columns. That suits `Node: pve1`, but squeezes a sentence on a
 * phone. So consecutive short fields share a section, and each long field gets a section of its own.
 */
import type { KnownBlock, MrkdwnElement } from '@slack/types'
import { andMore } from '../../core/cards/name-list.ts'
import type { Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { timestampsAsText } from '../../core/time.ts'
import { firstLines, isLinkable } from '../cards.ts'
import { fieldText, markPrefix } from '../marks.ts'
import { mrkdwn, section, smallText, type TextBudget } from './budget.ts'

/** Slack's limits (docs.slack.dev/reference/block-kit). A name and its value together must fit 2000 characters. */
const limits = { textsInBlock: 10, name: 100, value: 1890, shell: 2850 }
const maxFields = 30
/** We omit the remaining fields once the budget has fewer characters left than this. */
const minRoomForField = 200
/** How many characters fit on two lines in a column that is half as wide as a phone. */
const maxColumnLength = 32

/** Lays out fields in their original order: short values in two columns, and longer ones at full width. */
export function fieldBlocks(fields: readonly Field[], language: Language, budget: TextBudget): KnownBlock[] {
  const blocks: KnownBlock[] = []
  // The fields of the last two-column section. It is already in `blocks`, so pushing here extends that section.
  let columns: MrkdwnElement[] = []
  let shownCount = 0

  for (const field of fields.slice(0, maxFields)) {
    if (budget.left < minRoomForField) break
    const text = `*${budget.escaped(field.name, limits.name)}*\n${writeValue(field, budget)}`
    shownCount += 1

    if (!fitsColumn(field)) {
      blocks.push(section(text))
      columns = []
    } else if (columns.length === 0 || columns.length === limits.textsInBlock) {
      columns = [mrkdwn(text)]
      blocks.push({ type: 'section', fields: columns })
    } else {
      columns.push(mrkdwn(text))
    }
  }

  if (shownCount < fields.length) blocks.push(section(andMore(fields.length - shownCount, language)))
  return blocks
}

/** Lays out the less important fields in small text. */
export function detailBlocks(details: readonly Field[], language: Language, budget: TextBudget): KnownBlock[] {
  const texts: MrkdwnElement[] = []
  for (const field of details.slice(0, maxFields)) {
    if (budget.left < minRoomForField) break
    texts.push(mrkdwn(`*${budget.escaped(field.name, limits.name)}* ${writeValue(field, budget)}`))
  }

  const blocks: KnownBlock[] = []
  for (let first = 0; first < texts.length; first += limits.textsInBlock) {
    blocks.push({ type: 'context', elements: texts.slice(first, first + limits.textsInBlock) })
  }
  if (texts.length < details.length) blocks.push(smallText(andMore(details.length - texts.length, language)))
  return blocks
}

export function shellBlock({ name, value }: Field, language: Language, budget: TextBudget): KnownBlock {
  const label = budget.escaped(name, limits.name)
  const lines = budget.codeLines(value.split('\n'), limits.shell, (all, room) => firstLines(all, room, language))
  return section(`*${label}*\n${lines}`)
}

function writeValue(field: Field, budget: TextBudget): string {
  if (isLinkable(field.url)) return markPrefix(field) + budget.link(field.url, field.short ?? field.value)
  return budget.escaped(fieldText(field), limits.value)
}

function fitsColumn({ name, value, short }: Field): boolean {
  const shown = timestampsAsText(short ?? value)
  const isSentence = shown.includes(' ') && /[.!?]$/.test(shown)
  return Math.max(shown.length, name.length) <= maxColumnLength && !shown.includes('\n') && !isSentence
}
