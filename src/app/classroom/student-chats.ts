/**
 * Records the students' chats so that their teachers can read them.
 *
 * In the web chat, the student's channel already is that record. Quorum can't read direct messages back from Slack or
 * Discord, so for those we copy the course's commands and replies, and nothing else, into a web channel.
 */
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import type { ListedMessage } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { ChannelLog } from '../../engine/messaging/channel-log.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import { courseChannelOf, studentIdOf } from '../../features/course/classroom/conversation.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import { languageOf, type StudentRecord } from '../../features/course/classroom/student-files.ts'
import type { TypedLine } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import type { Runtime } from '../runtime.ts'

export class StudentChats {
  readonly #runtime: Runtime
  readonly #log: ChannelLog

  constructor(runtime: Runtime) {
    const { requestRedis, subscriber, prefix, recordCrypto, now } = runtime
    this.#runtime = runtime
    this.#log = new ChannelLog(requestRedis, subscriber, prefix, recordCrypto, now)
  }

  /**
   * Returns the student's messages after sequence number `seq`. Buttons and forms are removed, so that the reader can't
   * act on the student's behalf.
   */
  async read(student: Identity, seq: number): Promise<ListedMessage[]> {
    const messages = await this.#log.after(courseChannelOf(student), seq)
    return messages.map(({ onlyTo: _onlyTo, audience: _audience, ...listed }) => {
      const { actions: _actions, form: _form, ...message } = listed.message
      return { ...listed, message }
    })
  }

  /** Copies what a student typed in Slack or Discord. The first time, also tells them that teachers can read it. */
  async copyLine(student: StudentRecord, { event, text }: TypedLine): Promise<void> {
    const { identity } = student
    if (identity.startsWith('web:')) return

    const { outbox, recordCrypto } = this.#runtime
    const channel = courseChannelOf(identity)
    const key = `readers-${studentIdOf(identity)}`
    if (!(await this.#log.has(channel, key))) {
      const language = languageOf(student)
      const message = notice('teacher-reads', language)
      await outbox.put({ key, target: identity, language, student: identity, message, stage: CardStage.final })
    }

    const message = { title: shortTitle(text), state: 'info' } as const
    await this.#log.write(channel, { id: `m-${recordCrypto.name(event)}`, author: identity, message })
  }

  /** Wraps a Slack or Discord sender so that it also copies every message that it posts or edits for a student. */
  follow(sender: ChatSender): ChatSender {
    if (sender.platform === 'web') return sender

    const post = sender.post.bind(sender)
    const edit = sender.edit.bind(sender)
    return Object.assign(sender, {
      post: (...call: Parameters<typeof post>) => this.#copyCard(call[0]).then(() => post(...call)),
      edit: (...call: Parameters<typeof edit>) => this.#copyCard(call[0]).then((): unknown => edit(...call)),
    })
  }

  async #copyCard({ key, student, message }: Card): Promise<void> {
    if (student !== undefined) await this.#log.write(courseChannelOf(student), { id: key, author: 'quorum', message })
  }
}
