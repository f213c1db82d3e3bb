/**
 * Keeps the buttons that lead through the course on a student's newest course card only.
 *
 * Buttons such as Check, Hint and the answers to a question lead to another card of the course, which offers the next
 * step itself. The earlier card's buttons are then used or out of date, whether the student pressed one or typed.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import type { Action } from '../../../core/message.ts'
import type { BullOutbox } from '../../../engine/messaging/outbox.ts'
import type { StudentRecord } from './student-files.ts'

const stepLine = /^learn (?:start|next|check|hint|answer|challenge|exam|progress)\b/

/** Returns a card's course buttons. Those of a refusal don't count, because a refusal leaves the student in place. */
function listStepButtons({ message: { actions = [], error } }: Card): Action[] {
  return error ? [] : actions.filter(({ line = '' }) => stepLine.test(line))
}

/** If `card` has course buttons, hides those of the previous such card. The record is saved with its next change. */
export async function hideEarlierButtons(card: Card, student: StudentRecord, outbox: BullOutbox): Promise<void> {
  const earlierKey = student.newestCard
  if (card.key === earlierKey || listStepButtons(card).length === 0) return
  student.newestCard = card.key

  const earlier = earlierKey === undefined ? undefined : await outbox.find(earlierKey)
  if (!earlier) return
  for (const { id } of listStepButtons(earlier)) await outbox.hideButton({ card: earlier.key, action: id })
}
