import { CardStage } from '../../core/cards/outbox.ts'
import { Dispatch } from '../../core/dispatch.ts'
import { Unavailable } from '../../core/errors.ts'
import type { Click, DispatchServices, TypedLine } from '../../core/events.ts'
import { localeOf, localeOfLine } from '../../core/orders/read-order.ts'
import { conversationOf, isCourseChannel, isInOwnConversation } from '../../features/course/classroom/conversation.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import { expandReply } from '../../features/course/student-replies.ts'
import { answerLine, groupOf, refuse } from './answers.ts'
import type { Host } from './installation.ts'
import type { Registry } from './registry.ts'
import type { Seat } from './seat.ts'

/** A student who sends more at once would take the places of the others in the inbox. */
const mostWaitingEvents = 15

/** Takes the lines and clicks of the class: a teacher's go to the `class` commands, a student's to their own lab. */
export class ClassDispatch {
  readonly #services: DispatchServices
  readonly #registry: Registry
  readonly #teachers: Dispatch

  constructor({ services }: Host, registry: Registry) {
    this.#services = services
    this.#registry = registry
    // Results are best asked for in private, so these commands are taken outside the configured channels too.
    const channels = { ...services.channels, taken: () => undefined }
    this.#teachers = new Dispatch({ ...services, channels, teaching: registry })
  }

  async say(said: TypedLine): Promise<void> {
    const { identity } = said
    const services = this.#services
    const group = groupOf(said.text, services)
    if (group === 'class') return this.#teachers.say(said)
    if (!(await this.#registry.mayStudy(identity))) return refuse(said, services, 'not-a-student', { identity })
    if (group === 'doctor') return refuse(said, services, 'no-doctor')
    if (group !== 'learn' && !this.#registry.seatOf(identity)) return refuse(said, services, 'not-started')
    const seat = this.#registry.seatOf(identity) ?? (await this.#enroll(said))
    if (seat === 'class-full') return refuse(said, services, seat, { size: this.#registry.size })
    const event = isInOwnConversation(said) ? said.event : await this.#pointToConversation(said)
    const { thread, ...line } = { ...said, event, text: expandReply(said.text), target: conversationOf(identity) }
    await this.#runInLab(seat, line, (dispatch) => dispatch.say(line))
  }

  async click(clicked: Click): Promise<void> {
    const { identity } = clicked
    const services = this.#services
    const card = await services.outbox.find(clicked.card)
    if (card?.student === undefined) return this.#teachers.click(clicked)
    if (card.student !== identity) return refuse(clicked, services, 'not-your-cluster')
    if (!(await this.#registry.mayStudy(identity))) return refuse(clicked, services, 'not-a-student', { identity })
    const line = card.message.actions?.find(({ id }) => id === clicked.action)?.line ?? ''
    if (groupOf(line, services) === 'doctor') return refuse(clicked, services, 'no-doctor')
    const seat = this.#registry.seatOf(identity)
    if (!seat) return refuse(clicked, services, 'not-started')
    await this.#runInLab(seat, clicked, (dispatch) => dispatch.click({ ...clicked, target: card.target }))
  }

  async #enroll(said: TypedLine): Promise<Seat | 'class-full'> {
    const { identity } = said
    const { access, outbox } = this.#services
    const { language } = await localeOfLine(said, this.#services)
    const name = access.nameOf(identity).replace(/^web:/, '')
    const seat = await this.#registry.enroll({ identity, name, chatLanguage: language })
    const target = conversationOf(identity)
    if (seat === 'class-full' || isCourseChannel(target)) return seat
    const card = { key: `welcome-${seat.record.clusterId}`, target, language, student: identity }
    await outbox.put({ ...card, message: notice('direct-is-practice', language), order: CardStage.final })
    return seat
  }

  /** Says where the answer to a line is. Returns a new event id for that answer, because an event has only one card. */
  async #pointToConversation(said: TypedLine): Promise<string> {
    const target = conversationOf(said.identity)
    const code = isCourseChannel(target) ? 'moved-to-channel' : 'moved-to-direct'
    await answerLine(said, this.#services, (language) =>
      notice(code, language, { channel: target.slice('web:'.length) }),
    )
    return `${said.event}:moved`
  }

  async #runInLab(seat: Seat, event: TypedLine | Click, run: (dispatch: Dispatch) => Promise<void>): Promise<void> {
    const services = this.#services
    const { language } = await localeOf(event, services)
    if (seat.queue.waitingCount >= mostWaitingEvents)
      return refuse(event, services, 'too-many-lines', { count: mostWaitingEvents })
    try {
      await seat.use((lab) => lab.handle(language, (own) => run(new Dispatch(own))))
    } catch (error) {
      // The inbox hands the event in again when Redis is back.
      if (error instanceof Unavailable) throw error
      await refuse(event, services, 'lab-failed', { incident: services.report(error, { student: event.identity }) })
    }
  }
}
