/**
 * Keeps track of a class: who may study or teach, and each student's `Seat`, which holds their record and simulated
 * cluster.
 *
 * It also carries out the teacher's class-wide actions. For example, `class cut` makes the same node fail in every
 * student's cluster, except for students who are in the middle of graded work.
 *
 * Only the bot that is hosting the class has the seats, between `open` and `close`. Other bots find out who is enrolled
 * from a set in Redis.
 */

import type { Config } from '../../config.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { directTargetOf } from '../../core/direct-messages.ts'
import type { ListedMessage } from '../../core/message.ts'
import { requestEach } from '../../core/parallel.ts'
import { Access, type Identity, type Membership } from '../../core/roles.ts'
import { addCutNode, isBeingGraded, judgeRecovery } from '../../features/course/classroom/class-cut.ts'
import { conversationOf } from '../../features/course/classroom/conversation.ts'
import { hideEarlierButtons } from '../../features/course/classroom/newest-card.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import {
  createRecord,
  isStudent,
  languageOf,
  type NewStudent,
  StudentFiles,
  type StudentRecord,
  studentsFolder,
  teacherIdentity,
} from '../../features/course/classroom/student-files.ts'
import { announcementCard, switchCard, type TeacherCard } from '../../features/course/classroom/teacher-cards.ts'
import type { ClassSwitch, SwitchResult, TeacherAct, Teaching } from '../../features/course/classroom/teaching.ts'
import { listUnloadedLessons } from '../../features/course/classroom/unloaded-lessons.ts'
import type { Lesson } from '../../features/course/lesson.ts'
import { ClassExam, ensureExamState } from './class-exam.ts'
import type { Host } from './installation.ts'
import { Seat } from './seat.ts'
import { StudentChats } from './student-chats.ts'

const unloadedLessonsWarning =
  'students have grades in lessons that are not loaded, so grades and means lack them; put the files back in the folder of classroom.lessons, and restart'

export class Registry implements Teaching {
  readonly size: number
  readonly lessons: readonly Lesson[]
  readonly chats: StudentChats
  readonly exam: ClassExam
  /** Whether this process is currently hosting the class. */
  isOpen = false
  readonly #host: Host
  readonly #files: StudentFiles
  readonly #seats = new Map<Identity, Seat>()
  /**
   * The course's own roles, in which students are viewers and teachers are admins. They grant nothing on real clusters.
   */
  readonly #courseAccess: Access
  /** The key of the Redis set of enrolled students, which tells other bots whose direct messages go to a simulator. */
  readonly #enrolledKey: string

  constructor(host: Host, { students, teachers, size }: NonNullable<Config['classroom']>, membership: Membership) {
    const { config, log, prefix } = host.runtime
    const grants = [
      { role: 'viewer', who: students },
      { role: 'admin', who: teachers },
    ] as const

    this.size = size
    this.lessons = host.lessons
    this.chats = new StudentChats(host.runtime)
    this.exam = new ClassExam(host.folder, {
      forEach: (work) => this.#forEachSeat(work),
      find: (identity) => this.seatOf(identity),
      post: (student, write, act) => this.#postForTeacher(student, write, act),
      save: ({ queue, record }) => queue.run(() => this.#files.saveRecord(record)),
      outbox: host.runtime.outbox,
    })
    this.#host = host
    this.#courseAccess = new Access(grants, config.people, membership)
    this.#enrolledKey = `${prefix}:classroom:students`
    this.#files = new StudentFiles(studentsFolder(host.folder), (file, error) =>
      log.error({ file, error: error.name }, 'the file of a student cannot be read; renamed to .damaged'),
    )
  }

  async open(): Promise<void> {
    ensureExamState(this.#host.folder)
    for (const record of await this.#files.readRecords()) {
      this.#seats.set(record.identity, new Seat(this.#host, this.#files, record))
      await this.#host.runtime.queueRedis.sadd(this.#enrolledKey, record.identity)
    }
    this.isOpen = true

    const lessons = listUnloadedLessons(this.students(), this.lessons)
    if (lessons.length > 0) this.#host.runtime.log.warn({ lessons }, unloadedLessonsWarning)
  }

  async close(): Promise<void> {
    this.isOpen = false
    this.#noteRecoveries()
    await this.#forEachSeat((seat) => seat.close())
    this.#seats.clear()
  }

  /** Saves the running clusters and stops those that haven't been used for a while. Called periodically. */
  async maintain(nowMs: number): Promise<void> {
    this.#noteRecoveries()
    const failedNames = await this.#forEachSeat((seat) => seat.maintain(nowMs))
    if (failedNames.length > 0) throw new Error(`the clusters of ${failedNames.length} students could not be saved`)
  }

  seatOf = (identity: Identity): Seat | undefined => this.#seats.get(identity)

  students(): StudentRecord[] {
    this.#noteRecoveries()
    const records = [...this.#seats.values()].map(({ record }) => record)
    return records.filter(isStudent).sort((a, b) => a.name.localeCompare(b.name))
  }

  nameOf = (identity: Identity): string => this.#host.runtime.access.nameOf(identity)

  readChat = (student: Identity, seq: number): Promise<ListedMessage[]> => this.chats.read(student, seq)

  async isEnrolled(identity: Identity): Promise<boolean> {
    if (this.#seats.has(identity)) return true
    return (await this.#host.runtime.queueRedis.sismember(this.#enrolledKey, identity)) === 1
  }

  /** Returns whether the user is listed as a teacher or is an admin of the whole installation. */
  async isTeacher(identity: Identity): Promise<boolean> {
    const scope = { channel: directTargetOf(identity), everything: true }
    if (await this.#courseAccess.may(identity, 'admin', scope)) return true
    return this.#host.runtime.access.may(identity, 'admin', scope)
  }

  /** Returns whether the user may take the course as a teacher, and not because they are one of its students. */
  async isOnlyTeacher(identity: Identity): Promise<boolean> {
    const scope = { channel: directTargetOf(identity) }
    if (await this.#courseAccess.may(identity, 'admin', scope)) return true

    // An admin whom `classroom.students` covers is both, as in the lab.
    const isListedAsStudent = await this.#courseAccess.may(identity, 'viewer', scope)
    return !isListedAsStudent && this.isTeacher(identity)
  }

  async mayStudy(identity: Identity): Promise<boolean> {
    const hasJoinedByPin = this.seatOf(identity)?.record.personalPin !== undefined
    if (hasJoinedByPin) return true

    const isListedAsStudent = await this.#courseAccess.may(identity, 'viewer', { channel: directTargetOf(identity) })
    return isListedAsStudent || this.isTeacher(identity)
  }

  /**
   * Returns the student's seat, creating it if needed. The seat is reserved before the first `await`, so that students
   * who join at the same moment can't overfill the class.
   */
  async enroll(student: NewStudent): Promise<Seat | 'class-full'> {
    const existingSeat = this.seatOf(student.identity)
    if (existingSeat) return existingSeat

    if (isStudent(student) && this.students().length >= this.size) return 'class-full'

    const record = createRecord(student)
    const seat = new Seat(this.#host, this.#files, record)
    this.#seats.set(record.identity, seat)

    await this.#files.saveRecord(record)
    await this.#host.runtime.queueRedis.sadd(this.#enrolledKey, record.identity)
    return seat
  }

  /**
   * Records that a student from the class list has joined. The record is updated before the first `await`, so that if
   * two users claim it at the same moment, only one succeeds.
   */
  async noteFirstJoin(record: StudentRecord, joined: Pick<NewStudent, 'personalPin' | 'chatLanguage'>): Promise<void> {
    Object.assign(record, joined)
    await this.seatOf(record.identity)?.queue.run(() => this.#files.saveRecord(record))
  }

  async remove(identity: Identity): Promise<void> {
    const seat = this.seatOf(identity)
    if (!seat) return

    const { outbox, queueRedis } = this.#host.runtime
    const language = languageOf(seat.record)
    await seat.delete()

    const card = {
      key: `removed-${seat.record.clusterId}`,
      target: conversationOf(identity),
      language,
      student: identity,
    }
    await outbox.put({ ...card, message: notice('removed', language), stage: CardStage.final })

    this.#seats.delete(identity)
    await queueRedis.srem(this.#enrolledKey, identity)
  }

  /** Posts the teacher's announcement to every student, and returns the number of students. */
  async announce(text: string, act: TeacherAct): Promise<number> {
    const students = this.students()
    await requestEach(students, (student) => this.#postForTeacher(student, announcementCard(text), act))
    return students.length
  }

  /** Cuts or restores a node in every student's cluster, and notifies the affected students. */
  async switchAll(change: ClassSwitch, act: TeacherAct): Promise<SwitchResult> {
    let changedCount = 0
    const leftOutNames: string[] = []

    const failedNames = await this.#forEachSeat(async (seat) => {
      if ((await this.#switchSeat(seat, change)) === 'left-out') {
        if (isStudent(seat.record)) leftOutNames.push(seat.record.name)
        return
      }
      if (isStudent(seat.record)) changedCount += 1
      await this.#postForTeacher(seat.record, switchCard(change), act)
    })
    return { changedCount, leftOutNames: leftOutNames.sort(), failedNames }
  }

  async #switchSeat(seat: Seat, { verb, what, node }: ClassSwitch): Promise<'changed' | 'left-out'> {
    const { record } = seat
    if (isBeingGraded(record.progress)) return 'left-out'

    return seat.use(async (lab) => {
      // Check again, because a command that was queued before this change may have started a challenge.
      if (isBeingGraded(record.progress)) return 'left-out'

      await lab.student.cluster.change({ kind: `${verb}-${what}`, node })
      if (verb === 'cut') {
        record.classCut = addCutNode(record, node)
        await this.#files.saveRecord(record)
      }
      return 'changed'
    })
  }

  /**
   * Posts a message from the teacher. It bypasses the student's lab, so it doesn't start their cluster and the commands
   * in it don't count as hints. Returns the card's key.
   */
  async #postForTeacher(student: StudentRecord, write: TeacherCard, { teacher, once }: TeacherAct): Promise<string> {
    const { outbox, access } = this.#host.runtime
    const { identity } = student
    const language = languageOf(student)
    const teacherName = teacher === teacherIdentity ? undefined : access.nameOf(teacher)

    const card = {
      key: `teacher-${this.#host.services.hash([once, identity])}`,
      target: conversationOf(identity),
      language,
      student: identity,
      message: write(language, teacherName),
      stage: CardStage.final,
    }
    await hideEarlierButtons(card, student, outbox)
    await outbox.put(card)
    return card.key
  }

  /**
   * Updates the students' records with the nodes that are back after a `class cut`. A record is saved with its next
   * change, or when the student's lab stops.
   */
  #noteRecoveries(): void {
    for (const { record, runningLab } of this.#seats.values()) {
      const { classCut } = record
      // Only a running cluster that hasn't been reset since the cut can recover from it.
      if (!classCut || !runningLab || runningLab.isReplaced || judgeRecovery(record) !== 'down') continue

      const backNodes = runningLab.state().nodes.filter(({ online, network }) => online && network === 'up')
      classCut.downNodes = classCut.downNodes.filter((node) => !backNodes.some(({ name }) => name === node))
    }
  }

  /**
   * Runs `work` for every student, and returns the names of those for whom it failed. A failure is logged and doesn't
   * affect the others.
   */
  async #forEachSeat(work: (seat: Seat) => Promise<void>): Promise<string[]> {
    const failedNames: string[] = []
    await requestEach([...this.#seats.values()], (seat) =>
      work(seat).catch((error) => {
        this.#host.runtime.report(error, { student: seat.record.identity })
        failedNames.push(seat.record.name)
      }),
    )
    return failedNames
  }
}
