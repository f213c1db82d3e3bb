import { join } from 'node:path'
import type { Config } from '../../config.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { requestEach } from '../../core/parallel.ts'
import { Access, holds, type Identity, type Membership } from '../../core/roles.ts'
import { conversationOf } from '../../features/course/classroom/conversation.ts'
import { notice } from '../../features/course/classroom/notices.ts'
import type { HardwareChange } from '../../features/course/classroom/starting-state.ts'
import {
  languageOf,
  newClusterId,
  StudentFiles,
  type StudentRecord,
} from '../../features/course/classroom/student-files.ts'
import type { Teaching } from '../../features/course/classroom/teaching.ts'
import type { Lesson } from '../../features/course/lesson.ts'
import type { Host } from './installation.ts'
import { Seat } from './seat.ts'

type NewStudent = Pick<StudentRecord, 'identity' | 'name' | 'chatLanguage' | 'personalPin'>

/**
 * Knows who may study and teach, and keeps the seats of a class. A seat is one student's record and simulated cluster. The seats
 * are loaded by `open` and dropped by `close`.
 */
export class Registry implements Teaching {
  readonly size: number
  readonly lessons: readonly Lesson[]
  isOpen = false
  readonly #host: Host
  readonly #files: StudentFiles
  readonly #seats = new Map<Identity, Seat>()
  /** Students are viewers here and teachers admins. Neither gives a role in the installation. */
  readonly #courseAccess: Access
  /** A set in Redis, from which other bot processes learn whose direct messages are simulated. */
  readonly #enrolledKey: string

  constructor(host: Host, { students, teachers, size }: NonNullable<Config['classroom']>, membership: Membership) {
    const { config, log, prefix } = host.runtime
    const grants = [
      { role: 'viewer', who: students },
      { role: 'admin', who: teachers },
    ] as const

    this.size = size
    this.lessons = host.lessons
    this.#host = host
    this.#courseAccess = new Access(grants, config.people, membership)
    this.#enrolledKey = `${prefix}:classroom:students`
    this.#files = new StudentFiles(join(host.folder, 'students'), (file, error) =>
      log.error({ file, error: error.name }, 'the file of a student cannot be read; renamed to .damaged'),
    )
  }

  async open(): Promise<void> {
    for (const record of await this.#files.readRecords()) {
      this.#seats.set(record.identity, new Seat(this.#host, this.#files, record))
      await this.#host.runtime.queueRedis.sadd(this.#enrolledKey, record.identity)
    }
    this.isOpen = true
  }

  async close(): Promise<void> {
    this.isOpen = false
    await this.#forEachSeat((seat) => seat.close())
    this.#seats.clear()
  }

  async maintain(nowMs: number): Promise<void> {
    await this.#forEachSeat((seat) => seat.maintain(nowMs))
  }

  seatOf = (identity: Identity): Seat | undefined => this.#seats.get(identity)

  students = (): StudentRecord[] =>
    [...this.#seats.values()].map(({ record }) => record).sort((a, b) => a.name.localeCompare(b.name))

  async isEnrolled(identity: Identity): Promise<boolean> {
    if (this.#seats.has(identity)) return true
    return (await this.#host.runtime.queueRedis.sismember(this.#enrolledKey, identity)) === 1
  }

  async isTeacher(identity: Identity): Promise<boolean> {
    const place = { channel: identity, everything: true }
    if (holds(await this.#courseAccess.roleOf(identity, place), 'admin')) return true
    return holds(await this.#host.runtime.access.roleOf(identity, place), 'admin')
  }

  async mayStudy(identity: Identity): Promise<boolean> {
    const hasJoinedByPin = this.seatOf(identity)?.record.personalPin !== undefined
    if (hasJoinedByPin) return true

    const courseRole = await this.#courseAccess.roleOf(identity, { channel: identity })
    return holds(courseRole, 'viewer') || this.isTeacher(identity)
  }

  /** The seat is taken before anything is awaited, so that students who join at the same moment cannot overfill the class. */
  async enroll(student: NewStudent): Promise<Seat | 'class-full'> {
    const existingSeat = this.seatOf(student.identity)
    if (existingSeat) return existingSeat
    if (this.#seats.size >= this.size) return 'class-full'

    const record: StudentRecord = {
      ...student,
      progress: { results: {} },
      clusterId: newClusterId(),
      startingState: { scenario: 'cluster', steps: [] },
    }
    const seat = new Seat(this.#host, this.#files, record)
    this.#seats.set(record.identity, seat)

    await this.#files.saveRecord(record)
    await this.#host.runtime.queueRedis.sadd(this.#enrolledKey, record.identity)
    return seat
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
    await outbox.put({ ...card, message: notice('removed', language), order: CardStage.final })

    this.#seats.delete(identity)
    await queueRedis.srem(this.#enrolledKey, identity)
  }

  async changeAll(change: HardwareChange): ReturnType<Teaching['changeAll']> {
    const seatCount = this.#seats.size
    const failedNames = await this.#forEachSeat((seat) => seat.use((lab) => lab.student.cluster.change(change)))
    return { changedCount: seatCount - failedNames.length, failedNames }
  }

  /** One student's failure is logged and stops nobody else. Returns the names of those for whom `work` has failed. */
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
