/**
 * Lets the teacher open and close a class's exam, and allow a student to retake it.
 *
 * The state is a single word in a file next to the students' files, so it survives a restart and is included in
 * backups. A class begins with the exam closed, so that a casual try is no grade.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Identity } from '../../core/roles.ts'
import type { BullOutbox } from '../../engine/messaging/outbox.ts'
import { endExamNotice } from '../../features/course/classroom/exam-notice.ts'
import { isStudent, type StudentRecord, studentsFolder } from '../../features/course/classroom/student-files.ts'
import { examClosedCard, examNoticeCard, type TeacherCard } from '../../features/course/classroom/teacher-cards.ts'
import type { ClosingResult, ExamControl, TeacherAct } from '../../features/course/classroom/teaching.ts'
import { type ExamState, findRunningAttempt, isInCountedExam, willCount } from '../../features/course/exam/attempt.ts'
import { handIn } from '../../features/course/exam/hand-in.ts'
import { inspectExamCluster } from '../../features/course/exam/inspect.ts'
import { scenarioOf } from '../../features/course/exam/scenario.ts'
import type { Seat } from './seat.ts'

const statePath = (folder: string): string => join(studentsFolder(folder), 'exam.state')

/** Returns the exam's state. A missing or corrupt file counts as `closed`, so that no attempt is graded by accident. */
export function readExamState(folder: string): ExamState {
  const stored = existsSync(statePath(folder)) ? readFileSync(statePath(folder), 'utf8').trim() : undefined
  return stored === 'open' || stored === 'automatic' ? stored : 'closed'
}

function saveExamState(folder: string, state: ExamState): void {
  const path = statePath(folder)
  mkdirSync(studentsFolder(folder), { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.new`, state, { mode: 0o600, flush: true })
  renameSync(`${path}.new`, path)
}

/**
 * Stores the exam's state if the class has none. Call it before the first student is saved.
 *
 * A new class gets `closed`. Students without a state were stored by an earlier release, in which their first attempt
 * counted, so their class is migrated to `automatic`. The store's format number can't tell the two apart, because these
 * files outlive the lab's Redis.
 */
export function ensureExamState(folder: string): void {
  if (existsSync(statePath(folder))) return

  const files = existsSync(studentsFolder(folder)) ? readdirSync(studentsFolder(folder)) : []
  const hasStudents = files.some((name) => name.endsWith('.json'))
  saveExamState(folder, hasStudents ? 'automatic' : 'closed')
}

/** Access to the enrolled students. A `Seat` holds one student's record and simulated cluster. */
interface Seats {
  /** Runs `work` for every student, and returns the names of those for whom it failed. */
  forEach(work: (seat: Seat) => Promise<void>): Promise<string[]>
  find(identity: Identity): Seat | undefined
  /**
   * Posts a message to a student. `write` builds it in their language, and `act` identifies the teacher's command, so
   * that repeating it posts no duplicate. Returns the card's key.
   */
  post(student: StudentRecord, write: TeacherCard, act: TeacherAct): Promise<string>
  save(seat: Seat): Promise<void>
  outbox: BullOutbox
}

export class ClassExam implements ExamControl {
  readonly #folder: string
  readonly #seats: Seats

  constructor(folder: string, seats: Seats) {
    this.#folder = folder
    this.#seats = seats
  }

  state = (): ExamState => readExamState(this.#folder)

  /** Opens the exam, and notifies the students whose next attempt will be graded. */
  async open(act: TeacherAct): Promise<void> {
    saveExamState(this.#folder, 'open')
    await this.#seats.forEach(async (seat) => {
      if (willCount(seat.record.progress, 'open')) await this.#notify(seat, 'open', act)
    })
  }

  /** Closes the exam, withdraws the notices that it counts, and hands in every graded attempt in progress. */
  async close(act: TeacherAct): Promise<ClosingResult> {
    saveExamState(this.#folder, 'closed')

    const handedInNames: string[] = []
    const failedNames = await this.#seats.forEach(async (seat) => {
      const { record } = seat
      await endExamNotice(record, 'closed', this.#seats.outbox)
      if ((await endCountedExam(seat)) === 'had-none') return

      if (isStudent(record)) handedInNames.push(record.name)
      await this.#seats.post(record, examClosedCard(record.progress), act)
    })
    return { handedInNames: handedInNames.sort(), failedNames }
  }

  async allowRetake(identity: Identity, act: TeacherAct): Promise<void> {
    const seat = this.#seats.find(identity)
    if (!seat) throw new Error('the student has been removed')

    await seat.use(({ student }) => student.saveProgress({ ...student.progress(), mayRetake: true }))
    await this.#notify(seat, 'retake', act)
  }

  /** Tells the student that their next exam counts, and stores which card says so. */
  async #notify(seat: Seat, kind: 'open' | 'retake', act: TeacherAct): Promise<void> {
    const { record } = seat
    const key = await this.#seats.post(record, examNoticeCard(kind), act)
    if (key !== record.examNotice) await endExamNotice(record, 'replaced', this.#seats.outbox)

    record.examNotice = key
    await this.#seats.save(seat)
  }
}

/**
 * Hands in the student's graded attempt, if one is in progress, and withdraws a retake that hasn't been started.
 * @throws Error if the student's cluster can't be read
 */
async function endCountedExam(seat: Seat): Promise<'handed-in' | 'had-none'> {
  // Wait for the student's queued commands, since one sent before the deadline may still start an exam. Checking the
  // record first means that we don't start the clusters of students with nothing to hand in.
  const { progress } = await seat.queue.run(async () => seat.record)
  if (!isInCountedExam(progress) && !progress.mayRetake) return 'had-none'

  return seat.use(async ({ student, services }) => {
    // Save the progress without `mayRetake`, which withdraws the retake.
    const { mayRetake: _withdrawn, ...current } = student.progress()
    await student.saveProgress(current)
    if (!isInCountedExam(current)) return 'had-none'

    const attempt = findRunningAttempt(current)!
    const inspection = await inspectExamCluster(scenarioOf(attempt), student, services)
    if (inspection === 'unreadable') throw new Error('the cluster of an exam did not answer')

    await handIn(student, { ...attempt, isHandedInByTeacher: true }, inspection.problems)
    return 'handed-in'
  })
}
