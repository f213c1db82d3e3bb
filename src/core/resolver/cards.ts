/** The cards that answer an inexact line. */

import { shortTitle } from '../cards/order-card.ts'
import type { Answer } from '../command.ts'
import { fill, type Language } from '../language.ts'
import { type Abridged, type Action, commandButton, type Message, offerCode } from '../message.ts'
import type { Preview } from './preview.ts'
import { resolverTexts } from './texts.ts'

export type Offer = Exclude<Preview, { kind: 'refused' }>

export const buttonOf = ({ reading: { line } }: Offer): Action => commandButton(line, line)

/** An answer with the line that asks for it exactly, and with buttons for the other readings. */
export function withExactLine(answer: Answer, line: string, others: readonly Offer[], language: Language): Answer {
  const note = fill(resolverTexts[language].exactLine, { line })
  const withNote = <Part extends Abridged>(part: Part): Part => ({
    ...part,
    text: [part.text, note].filter(Boolean).join('\n'),
  })

  const taught = withNote(answer)
  if (answer.abridged) taught.abridged = withNote(answer.abridged)
  return withButtons(taught, others)
}

export function withButtons(answer: Answer, offers: readonly Offer[]): Answer {
  const own = answer.actions ?? []
  const added = offers.map(buttonOf).filter(({ id }) => !own.some((action) => action.id === id))
  return added.length === 0 ? answer : { ...answer, actions: [...own, ...added] }
}

/** Asks before anything runs. For a program it is a refusal as before, since nothing was done. */
export function offerCard(offers: readonly Offer[], clusterArgument: string, language: Language): Message {
  const texts = resolverTexts[language]
  const commands = offers.map(({ reading }) => reading.line + clusterArgument)
  const [only] = offers

  if (offers.length === 1 && only && only.kind !== 'answer' && only.reading.isChange) {
    const button = commandButton(only.reading.line, only.kind === 'form' ? texts.openForm : texts.run)
    return {
      title: fill(texts.question, { title: shortTitle(only.title) }),
      state: 'refused',
      error: { code: offerCode, says: texts.notRun, hint: commands[0]!, commands },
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
