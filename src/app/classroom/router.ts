/**
 * Decides for each line and click whether it is about the installation's clusters or a student's.
 *
 * One bot can serve real clusters and the course, and `vm stop web` looks the same for both. So the place decides: a
 * course channel and the direct messages of an enrolled student are practice, except in the thread of a real alert. For
 * a click, the card decides. What belongs to the class goes to its own inbox, and everything else to the commands.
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
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { decline, findCommandGroup } from './answers.ts'
import { classPrefixOf, hostClass } from './hosting.ts'
import type { Host } from './installation.ts'
import { Registry } from './registry.ts'

declare module '../../core/services.ts' {
  interface Services {
    /** The installation offers the course, so greetings and help lead to it. */
    hasCourse?: boolean
    /** It exists only where the course is switched on. */
    teaching?: Teaching
    /** Only the services of a student's lab have it. Their jobs, incidents and drills are that student's own. */
    student?: Student
  }
}

export interface Router {
  /** Absent while the course is switched off. */
  registry?: Registry
  handleLine(typed: TypedLine): Promise<void>
  click(clicked: Click): Promise<void>
  /** Whether what this person types in this place must stay away from the installation's clusters. */
  isPractice(speaker: LineOrigin): Promise<boolean>
  /** Finds the services of a student's cluster, if this process runs it. */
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
  const hosting = await hostClass(host, registry, classInbox)

  async function isPractice(speaker: LineOrigin): Promise<boolean> {
    if (isCourseChannel(speaker.target)) return true
    if (!isInOwnConversation(speaker) || !(await registry.isEnrolled(speaker.identity))) return false

    const isInThreadOfRealAlert = (await services.alerts?.clusterOfThread(speaker)) !== undefined
    return !isInThreadOfRealAlert
  }

  /** `quorum class` has no cluster but those of its students. */
  function needsMissingCluster(line: string): boolean {
    if (services.clusterNames.length > 0) return false
    const entry = guessCommand(line, services.catalogue)
    return entry !== undefined && entry.command.cluster !== false
  }

  const isClassLine = (line: string): boolean =>
    courseGroups.includes(findCommandGroup(line, services)) || needsMissingCluster(line)

  async function isClassQuestion(card: string): Promise<boolean> {
    const pending = await services.pendingOrders.find(originalCard(card))
    return pending?.order.path.startsWith('class ') === true
  }

  /** Takes a typed "yes" or "no" to a question of a `class` command as a click, because only the class can carry it out. */
  async function findClassDecision(typed: TypedLine): Promise<Click | undefined> {
    const answer = await findTypedAnswer(typed, services)
    return answer && (await isClassQuestion(answer.click.card)) ? answer.click : undefined
  }

  return {
    registry,
    isPractice,
    servicesOf: async (student) => (await registry.seatOf(student)?.open())?.services,
    async handleLine(typed): Promise<void> {
      if (isClassLine(typed.text) || (await isPractice(typed))) return classInbox.said(typed)

      const decision = await findClassDecision(typed)
      if (decision) await classInbox.clicked(decision)
      else await dispatch.handleLine(typed)
    },
    /** The card decides, not the place: a real alert in a student's direct messages keeps its real buttons. */
    async click(clicked): Promise<void> {
      const card = await services.outbox.find(clicked.card)
      if (card?.student !== undefined) return classInbox.clicked(clicked)

      const line = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
      if (line !== undefined && isClassLine(line)) return classInbox.said({ ...clicked, text: line })

      if (await isClassQuestion(clicked.card)) return classInbox.clicked(clicked)

      await dispatch.click(clicked)
    },
    async close(): Promise<void> {
      await classInbox.close()
      await hosting.close()
    },
  }
}

/** The cards and channels of a course that has ended must not begin to act on a real cluster. */
function withoutCourse(services: DispatchServices): Router {
  const dispatch = new Dispatch(services)
  const isOwnChannel = ({ identity, target }: LineOrigin): boolean =>
    isCourseChannel(target) && target === conversationOf(identity)

  return {
    isPractice: async (speaker) => isOwnChannel(speaker),
    servicesOf: async () => undefined,
    handleLine: (typed) => (isOwnChannel(typed) ? decline(typed, services, 'course-off') : dispatch.handleLine(typed)),
    async click(clicked): Promise<void> {
      const card = await services.outbox.find(clicked.card)
      if (card?.student === undefined) await dispatch.click(clicked)
      else await decline(clicked, services, 'course-off')
    },
    close: async () => {},
  }
}
