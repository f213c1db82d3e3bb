/**
 * Routes each chat message and click either to the real clusters or to a student's simulated cluster.
 *
 * One bot can serve both real clusters and the course, and `vm stop web` looks the same in either case. So we go by
 * where it was typed: a course channel or an enrolled student's direct messages mean practice, except in the thread of
 * a real alert. For a click, we go by the chat message (card) that has the button. Class events are forwarded to the
 * class's own inbox queue, and everything else is dispatched as a normal command.
 */

import { originalCard } from '../../core/cards/card-keys.ts'
import type { Identity, Membership } from '../../core/roles.ts'
import { findTypedAnswer } from '../../dialog/conversation/open-question.ts'
import { Dispatch } from '../../dialog/dispatch.ts'
import { guessCommand } from '../../dialog/resolver/guess-line.ts'
import { Inbox } from '../../engine/messaging/inbox.ts'
import {
  conversationOf,
  isCourseChannel,
  isInOwnConversation,
  type LineOrigin,
} from '../../features/course/classroom/conversation.ts'
import type { Student } from '../../features/course/classroom/student.ts'
import type { Teaching } from '../../features/course/classroom/teaching.ts'
import type { Click, DispatchServices, Line, Timer } from '../../orders/events.ts'
import { type ParsedLine, parseLine } from '../../syntax/parse-line.ts'
import { decline, groupOf } from './answers.ts'
import { classPrefixOf, hostClass } from './hosting.ts'
import type { Host } from './installation.ts'
import { Registry } from './registry.ts'

declare module '../../core/services.ts' {
  interface Services {
    /** Whether the installation offers the course, in which case greetings and help mention it. */
    hasCourse?: boolean
    /** The teacher's controls for the class. Only set if the course is enabled. */
    teaching?: Teaching
    /** Only set in a student's lab, where the job, incident and drill services are also that student's own. */
    student?: Student
  }
}

export interface Router {
  /** The class's students. `undefined` if the course is disabled. */
  registry?: Registry
  handleLine(line: Line): Promise<void>
  click(clicked: Click): Promise<void>
  handleTimer(timer: Timer): Promise<void>
  /** Returns whether this user's input in this channel is practice, and so must not reach the real clusters. */
  isPractice(speaker: LineOrigin): Promise<boolean>
  /** Returns the services for a student's cluster, or `undefined` if this process doesn't host that student. */
  servicesOf(student: Identity): Promise<DispatchServices | undefined>
  close(): Promise<void>
}

const courseGroups = ['learn', 'class']

export async function openRouter(host: Host, membership: Membership): Promise<Router> {
  const { services, runtime } = host
  if (!runtime.config.classroom) return withoutCourse(services)

  const dispatch = new Dispatch({ ...services, hasCourse: true })
  const registry = new Registry(host, runtime.config.classroom, membership)
  const classInbox = new Inbox(runtime.queueRedis, classPrefixOf(host), runtime.recordCrypto)
  const hosting = await hostClass(host, registry)

  async function isPractice(speaker: LineOrigin): Promise<boolean> {
    if (isCourseChannel(speaker.target)) return true
    if (!isInOwnConversation(speaker) || !(await registry.isEnrolled(speaker.identity))) return false

    const isInThreadOfRealAlert = (await services.alerts?.clusterOfThread(speaker)) !== undefined
    return !isInThreadOfRealAlert
  }

  /** Returns whether the line is a command of the course, or needs a cluster while there is no real one. */
  function isClassLine(parsed: ParsedLine): boolean {
    const entry = guessCommand(parsed, services.catalogue)
    if (!entry) return false

    // `quorum class` runs without any real cluster.
    const needsMissingCluster = entry.command.scope === 'cluster' && services.clusterNames.length === 0
    return needsMissingCluster || courseGroups.some((group) => group === groupOf(entry))
  }

  /** Returns whether the card is waiting for the user to answer or confirm a `class` command. */
  async function isClassQuestion(card: string): Promise<boolean> {
    const pending = await services.pendingOrders.find(originalCard(card))
    return pending?.order.path.startsWith('class ') === true
  }

  /** Converts a typed "yes" or "no" for a pending `class` command into a click, since only the class can handle it. */
  async function findClassDecision(line: Line): Promise<Click | undefined> {
    const answer = await findTypedAnswer(line, services)
    return answer && (await isClassQuestion(answer.click.card)) ? answer.click : undefined
  }

  return {
    registry,
    isPractice,
    servicesOf: async (student) => (await registry.seatOf(student)?.open())?.services,
    async handleLine(line): Promise<void> {
      const { typed, parsed } = line
      if (isClassLine(parsed) || (await isPractice(typed))) return classInbox.said(typed)

      const decision = await findClassDecision(line)
      if (decision) await classInbox.clicked(decision)
      else await dispatch.handleLine(typed, parsed)
    },
    /**
     * Routes by the card rather than the channel, so that a real alert in a student's direct messages keeps working.
     */
    async click(clicked): Promise<void> {
      const card = await services.outbox.find(clicked.card)
      if (card?.student !== undefined) return classInbox.clicked(clicked)

      const line = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
      // A button that runs a class command is forwarded as if the user had typed that command.
      if (line !== undefined && isClassLine(parseLine(line, services.catalogue)))
        return classInbox.said({ ...clicked, text: line })

      if (await isClassQuestion(clicked.card)) return classInbox.clicked(clicked)

      await dispatch.click(clicked)
    },
    async handleTimer(timer): Promise<void> {
      const card = await services.outbox.find(timer.card)
      if (card?.student !== undefined || (await isClassQuestion(timer.card))) await classInbox.startTimer(timer)
      else await dispatch.handleTimer(timer)
    },
    async close(): Promise<void> {
      await classInbox.close()
      await hosting.close()
    },
  }
}

/**
 * Returns the router for when the course is disabled. It rejects input from leftover course channels and cards, which
 * must not start acting on a real cluster.
 */
function withoutCourse(services: DispatchServices): Router {
  const dispatch = new Dispatch(services)
  const isOwnChannel = ({ identity, target }: LineOrigin): boolean =>
    isCourseChannel(target) && target === conversationOf(identity)

  return {
    isPractice: async (speaker) => isOwnChannel(speaker),
    servicesOf: async () => undefined,
    handleLine: (line) =>
      isOwnChannel(line.typed) ? decline(line, services, 'course-off') : dispatch.handleLine(line.typed, line.parsed),
    async click(clicked): Promise<void> {
      const card = await services.outbox.find(clicked.card)
      if (card?.student === undefined) await dispatch.click(clicked)
      else await decline(clicked, services, 'course-off')
    },
    async handleTimer(timer): Promise<void> {
      const card = await services.outbox.find(timer.card)
      if (card?.student === undefined) await dispatch.handleTimer(timer)
    },
    close: async () => {},
  }
}
