/**
 * Builds the cards (chat messages) that answer a line which is no exact command.
 *
 * A question is answered at once, with the exact command below the answer so that people learn it. A change is only
 * offered: the card shows its command and a button, and nothing runs until that is clicked.
 */

import type { Answer } from '../../core/command.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { type Abridged, type Action, commandButton, type Message, offerCode } from '../../core/message.ts'
import type { Template } from '../../core/placeholders.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { formatDueTime } from '../../orders/schedule.ts'
import type { Preview } from './preview.ts'
import { resolverTexts } from './texts.ts'

export type Offer = Exclude<Preview, { kind: 'refused' }>

export const buttonOf = ({ reading: { line } }: Offer): Action => commandButton(line, line)

/** An answer with the line that asks for it exactly, and with buttons for the other readings. */
export function withExactLine(answer: Answer, line: string, others: readonly Offer[], language: Language): Answer {
  const note = interpolate(resolverTexts[language].exactLine, { line })
  const withNote = <Part extends Abridged>(part: Part): Part => ({
    ...part,
    text: [part.text, note].filter(Boolean).join('\n'),
  })

  const annotated = withNote(answer)
  if (answer.abridged) annotated.abridged = withNote(answer.abridged)
  return withButtons(annotated, others)
}

export function withButtons(answer: Answer, offers: readonly Offer[]): Answer {
  const existing = answer.actions ?? []
  const added = offers.map(buttonOf).filter(({ id }) => !existing.some((action) => action.id === id))
  return added.length === 0 ? answer : { ...answer, actions: [...existing, ...added] }
}

/** Asks before anything runs. A program that reads the card sees a refusal, since nothing was done. */
export function offerCard(offers: readonly Offer[], clusterArgument: string, language: Language): Message {
  const texts = resolverTexts[language]
  const commands = offers.map(({ reading }) => reading.line + clusterArgument)
  const [only] = offers

  const isSingleChange = offers.length === 1 && only !== undefined && only.kind !== 'answer' && only.reading.isChange
  if (isSingleChange) {
    const { question, says, label } = phraseOffer(only, language)
    const button = commandButton(only.reading.line, only.kind === 'form' ? texts.openForm : label)
    // The title of some plans is a question already.
    const title = shortTitle(only.title).replace(/^¿|\?$/g, '')
    return {
      title: interpolate(question, { title }),
      state: 'refused',
      error: { code: offerCode, says, hint: commands[0]!, commands },
      actions: [{ ...button, style: 'primary' }],
    }
  }

  const rows = offers.map(
    ({ reading }, index) => `\`${commands[index]}\`: ${reading.entry.command.text[language].summary}`,
  )
  return {
    title: texts.which,
    state: 'refused',
    error: { code: offerCode, says: texts.unsure, hint: rows.join('\n'), commands },
    actions: offers.map(buttonOf),
  }
}

/** The offer of a change for later says when that is. */
function phraseOffer(
  { order }: Offer,
  language: Language,
): { question: Template<'title'>; says: string; label: string } {
  const texts = resolverTexts[language]
  if (order.dueAtMs === undefined) return { question: texts.question, says: texts.notRun, label: texts.run }

  const time = formatDueTime(order.dueAtMs, { language, tz: order.tz })
  return { question: texts.laterQuestion, says: interpolate(texts.notScheduled, { time }), label: texts.schedule }
}
