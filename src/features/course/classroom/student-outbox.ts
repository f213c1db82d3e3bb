/**
 * Delivers the chat messages (cards) of one student's lab, a private installation of Quorum that manages their
 * simulated cluster.
 *
 * The lab runs the ordinary commands and jobs, which address their cards to channels and users as usual. This outbox
 * redirects every card to the student's own conversation, so nothing simulated is ever posted to anyone else. Teachers
 * can still read that conversation.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import type { Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import { BullOutbox } from '../../../engine/messaging/outbox.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { conversationOf } from './conversation.ts'
import { hideEarlierButtons } from './newest-card.ts'
import { languageOf, type StudentRecord } from './student-files.ts'
import { wordForStudent } from './student-wording.ts'

/** What the outbox needs from the student's lab. */
interface Lab {
  /** Replaces the simulator's internal cluster name and loopback URLs with those that the student should see. */
  present(message: Message, language: Language): Message
  saveCluster(): Promise<void>
}

export class StudentOutbox extends BullOutbox {
  readonly #student: StudentRecord
  readonly #lab: Lab

  constructor(
    student: StudentRecord,
    { queueRedis, prefix, recordCrypto }: { queueRedis: Redis; prefix: string; recordCrypto: RecordCrypto },
    lab: Lab,
  ) {
    super(queueRedis, prefix, recordCrypto)
    this.#student = student
    this.#lab = lab
  }

  /** Rewords the card for a student and sends it to them, dropping its original recipient and origin. */
  override async put({ onlyTo, origin, ...card }: Card): Promise<boolean> {
    // Save first, or a crash could undo a change that the chat has called done.
    if (isResultOfJob(card)) await this.#lab.saveCluster()

    const student = this.#student.identity
    const language = card.language ?? languageOf(this.#student)
    const message = this.#lab.present(wordForStudent(card.message, language, card.key), language)
    const readdressed = { ...card, language, message, target: conversationOf(student), student }

    await hideEarlierButtons(readdressed, this.#student, this)
    return super.put(isAnswerToCommand(card) ? withoutThread(readdressed) : readdressed)
  }
}

const isResultOfJob = ({ message: { job, state } }: Card): boolean =>
  job !== undefined && ['ok', 'warning', 'failed'].includes(state)

/** The key of a command's own reply is `c-` followed by the ID of the request. */
const isAnswerToCommand = ({ key }: Card): boolean => /^c-\w+$/.test(key)

/**
 * Takes a card out of its thread. Otherwise a student who moves through the course by clicking buttons would end up
 * doing all of it in the thread of the first card.
 */
const withoutThread = ({ thread: _thread, ...card }: Card): Card => card
