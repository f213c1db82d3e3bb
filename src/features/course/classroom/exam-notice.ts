/** Ends the card that tells a student that their next exam counts, once that is no longer true. */
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { conversationOf } from './conversation.ts'
import { notice } from './notices.ts'
import { languageOf, type StudentRecord } from './student-files.ts'

/** Edits the student's card, if they have one, to say why it has ended. The record is saved with its next change. */
export async function endExamNotice(
  record: StudentRecord,
  reason: 'closed' | 'begun' | 'replaced',
  outbox: Outbox,
): Promise<void> {
  const { examNotice: key, identity } = record
  if (key === undefined) return

  const language = languageOf(record)
  const message = notice(`exam-${reason}`, language)
  const card = { key, target: conversationOf(identity), language, student: identity, message }
  await outbox.put({ ...card, stage: CardStage.final })
  record.examNotice = undefined
}
