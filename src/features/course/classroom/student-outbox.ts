/**
 * Delivers the cards of one student's lab, the private installation of Quorum with their simulated cluster.
 *
 * Its commands, jobs and incidents are the ordinary ones, and address their cards to channels and people as usual. This
 * outbox readdresses every card to that student, so nothing simulated is posted to anybody else. Teachers can still
 * read the student's course.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import type { Message } from '../../../core/message.ts'
import { BullOutbox } from '../../../engine/messaging/outbox.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { conversationOf } from './conversation.ts'
import { languageOf, type StudentRecord } from './student-files.ts'
import { wordForStudent } from './student-wording.ts'

export class StudentOutbox extends BullOutbox {
  readonly #student: StudentRecord
  readonly #present: (message: Message) => Message

  constructor(
    student: StudentRecord,
    { queueRedis, prefix, recordCrypto }: { queueRedis: Redis; prefix: string; recordCrypto: RecordCrypto },
    present: (message: Message) => Message,
  ) {
    super(queueRedis, prefix, recordCrypto)
    this.#student = student
    this.#present = present
  }

  override put({ onlyTo, origin, ...card }: Card): Promise<boolean> {
    const student = this.#student.identity
    const language = card.language ?? languageOf(this.#student)
    const message = this.#present(wordForStudent(card.message, language, card.key))
    const readdressed = { ...card, language, message, target: conversationOf(student), student }
    return super.put(isAnswerToCommand(card) ? withoutThread(readdressed) : readdressed)
  }
}

const isAnswerToCommand = ({ key }: Card): boolean => /^c-\w+$/.test(key)

/** A course that is followed by its buttons would otherwise take place in the thread of its first card. */
function withoutThread({ thread, ...card }: Card): Card {
  const { thread: _, ...message } = card.message
  return { ...card, message }
}
