/**
 * Handles the messages and clicks of a class. The teacher's `class` commands run here, and all other commands run in
 * their author's own lab (a simulated cluster with its own Quorum).
 *
 * Students type the same commands as real operators. These run in an ordinary `Dispatch`, but with the services of the
 * student's lab. A student's first `learn` command enrolls them. `doctor` is rejected, because it would inspect the
 * real installation's machine and Redis.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import { Unavailable } from '../../core/errors.ts'
import { Dispatch } from '../../dialog/dispatch.ts'
import { guessCommand, readLocaleForLine } from '../../dialog/resolver/guess-line.ts'
import { conversationOf, isCourseChannel, isInOwnConversation } from '../../features/course/classroom/conversation.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import { arrangeReport } from '../../features/course/exam/report-line.ts'
import { expandReply } from '../../features/course/student-replies.ts'
import type { Click, DispatchServices, Line, Timer, TypedLine } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'
import { parseLine } from '../../syntax/parse-line.ts'
import { answerLine, decline, groupOf } from './answers.ts'
import type { Host } from './installation.ts'
import type { Registry } from './registry.ts'
import type { Seat } from './seat.ts'

/** How many events a student can have queued. Any more would take up the other students' slots in the class inbox. */
const maxWaitingEvents = 15

/** Returns the event ID for a message that we redirect to the student's own conversation. */
const toMovedEvent = (event: string): string => `${event}:moved`

export class ClassDispatch {
  readonly #services: DispatchServices
  readonly #registry: Registry
  readonly #teachers: Dispatch

  constructor({ services }: Host, registry: Registry) {
    this.#services = services
    this.#registry = registry

    // Accept teachers' commands outside the configured channels too, since results are best requested in private.
    const channels = { ...services.channels, taken: () => undefined }
    this.#teachers = new Dispatch({ ...services, channels, teaching: registry })
  }

  async handleLine(typed: TypedLine): Promise<void> {
    const { identity } = typed
    const services = this.#services

    // The class has its own inbox, from which a line arrives as plain text.
    const parsed = parseLine(typed.text, services.catalogue)
    const line = { typed, parsed }

    const group = groupOf(guessCommand(parsed, services.catalogue))
    if (group === 'class') return this.#teachers.handleLine(typed, parsed)

    if (!(await this.#registry.mayStudy(identity))) return decline(line, services, 'not-a-student', { identity })
    if (group === 'doctor') return decline(line, services, 'no-doctor')
    if (group !== 'learn' && !this.#registry.seatOf(identity)) return decline(line, services, 'not-started')

    const seat = this.#registry.seatOf(identity) ?? (await this.#enroll(line))
    if (seat === 'class-full') return decline(line, services, seat, { size: this.#registry.size })

    // Roles can change, so look again with each line. The record is saved with its next change.
    seat.record.isTeacher = await this.#registry.isOnlyTeacher(identity)
    await this.#registry.chats.copyLine(seat.record, typed)

    // The lab always replies in the student's own conversation, so redirect a message that was typed elsewhere.
    const event = isInOwnConversation(typed) ? typed.event : await this.#pointToConversation(line)
    const { thread: _thread, ...typedInLab } = {
      ...typed,
      event,
      // `follows` lists the earlier lines of a pasted block. If this line was redirected, so were they.
      follows: event === typed.event ? typed.follows : typed.follows?.map(toMovedEvent),
      // Expand short replies such as "done" into commands, and normalize a fault report.
      text: arrangeReport(expandReply(typed.text)),
      target: conversationOf(identity),
    }
    const parsedInLab = typedInLab.text === typed.text ? parsed : parseLine(typedInLab.text, services.catalogue)
    const lineInLab = { typed: typedInLab, parsed: parsedInLab }
    await this.#runInLab(seat, lineInLab, (dispatch) => dispatch.handleLine(typedInLab, parsedInLab))
  }

  async click(clicked: Click): Promise<void> {
    const { identity } = clicked
    const services = this.#services

    const card = await services.outbox.find(clicked.card)
    // A card that doesn't belong to a student came from a teacher's command.
    if (card?.student === undefined) return this.#teachers.click(clicked)

    if (card.student !== identity) return decline(clicked, services, 'not-your-cluster')
    if (!(await this.#registry.mayStudy(identity))) return decline(clicked, services, 'not-a-student', { identity })

    const line = card.message.actions?.find(({ id }) => id === clicked.action)?.line ?? ''
    const entry = guessCommand(parseLine(line, services.catalogue), services.catalogue)
    if (groupOf(entry) === 'doctor') return decline(clicked, services, 'no-doctor')

    const seat = this.#registry.seatOf(identity)
    if (!seat) return decline(clicked, services, 'not-started')
    await this.#runInLab(seat, clicked, (dispatch) => dispatch.click({ ...clicked, target: card.target }))
  }

  /** Fires a timer in the lab of the card's student, however many of their events are queued. */
  async handleTimer(timer: Timer): Promise<void> {
    const { student, language = 'en' } = (await this.#services.outbox.find(timer.card)) ?? {}
    if (student === undefined) return this.#teachers.handleTimer(timer)
    if (!(await this.#registry.mayStudy(student))) return

    const seat = this.#registry.seatOf(student)
    await seat?.use((lab) => lab.handle(language, (labServices) => new Dispatch(labServices).handleTimer(timer)))
  }

  /** Enrolls the author. On Slack and Discord, also tells them that their direct messages are now for practice. */
  async #enroll(line: Line): Promise<Seat | 'class-full'> {
    const { identity } = line.typed
    const { access, outbox } = this.#services
    const { language } = await readLocaleForLine(line, this.#services)
    const name = access.nameOf(identity).replace(/^web:/, '')
    const isTeacher = await this.#registry.isOnlyTeacher(identity)
    const seat = await this.#registry.enroll({ identity, name, chatLanguage: language, isTeacher })

    const target = conversationOf(identity)
    if (seat === 'class-full' || isCourseChannel(target)) return seat

    const card = { key: `welcome-${seat.record.clusterId}`, target, language, student: identity }
    await outbox.put({ ...card, message: notice('direct-is-practice', language), stage: CardStage.final })
    return seat
  }

  /**
   * Tells the student where the reply will appear. Returns a new event ID for that reply, because each event can only
   * have one chat message.
   */
  async #pointToConversation(line: Line): Promise<string> {
    const { typed } = line
    const target = conversationOf(typed.identity)
    const code = isCourseChannel(target) ? 'moved-to-channel' : 'moved-to-direct'
    await answerLine(line, this.#services, (language) =>
      notice(code, language, { channel: target.slice('web:'.length) }),
    )
    return toMovedEvent(typed.event)
  }

  async #runInLab(seat: Seat, event: Line | Click, run: (dispatch: Dispatch) => Promise<void>): Promise<void> {
    const services = this.#services
    const sender = 'typed' in event ? event.typed : event
    const { language } = await readLocale(sender, services)
    if (seat.queue.waitingCount >= maxWaitingEvents)
      return decline(event, services, 'too-many-lines', { count: maxWaitingEvents })

    try {
      await seat.use((lab) => lab.handle(language, (labServices) => run(new Dispatch(labServices))))
    } catch (error) {
      // Rethrow outages, so that the inbox retries the event once Redis is back.
      if (error instanceof Unavailable) throw error
      if (seat.isClosed) return decline(event, services, 'not-started')
      await decline(event, services, 'lab-failed', { incident: services.report(error, { student: sender.identity }) })
    }
  }
}
