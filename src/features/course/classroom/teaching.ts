/**
 * Defines `Teaching`, the service through which the teacher's `class` commands act on all students of the Proxmox
 * course. Each of these commands calls `requireTeacher` to get the service and check the caller's permission.
 */

import type { Caller, Services } from '../../../core/command.ts'
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import type { ListedMessage } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { ExamState } from '../exam/attempt.ts'
import type { Lesson } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

/** A request to cut or restore one node's power or network in every student's simulated cluster. */
export interface ClassSwitch {
  verb: 'cut' | 'restore'
  what: 'power' | 'network'
  node: string
}

/** Identifies a teacher's action. `once` is an idempotency key, so a repeated event posts no second message. */
export interface TeacherAct {
  teacher: Identity
  once: string
}

export interface SwitchResult {
  changedCount: number
  /** The students who were skipped because they are in a challenge or an exam. */
  leftOutNames: string[]
  failedNames: string[]
}

export interface ClosingResult {
  handedInNames: string[]
  /** The students whose cluster didn't respond. Their exams are still open. */
  failedNames: string[]
}

/** The teacher's control over the exam. Each change notifies the students that it affects. */
export interface ExamControl {
  state(): ExamState
  open(act: TeacherAct): Promise<void>
  /** Hands in all running graded exams and withdraws unused retakes. Practice exams continue. */
  close(act: TeacherAct): Promise<ClosingResult>
  /** Makes the student's next exam a graded one, even while the exam is closed. */
  allowRetake(student: Identity, act: TeacherAct): Promise<void>
}

export interface Teaching {
  /** The maximum number of students in the class. */
  size: number
  /** All lessons, in course order. */
  lessons: readonly Lesson[]
  exam: ExamControl
  isTeacher(identity: Identity): Promise<boolean>
  /** Returns all students, sorted by name, but no teacher who is trying out the course. */
  students(): StudentRecord[]
  /** Applies the change to the cluster of every student who isn't being graded, and notifies them. */
  switchAll(change: ClassSwitch, act: TeacherAct): Promise<SwitchResult>
  /** Posts the text to every student without starting their clusters. Returns the number of students. */
  announce(text: string, act: TeacherAct): Promise<number>
  /** Returns the messages in a student's course that changed after sequence number `seq`, oldest change first. */
  readChat(student: Identity, seq: number): Promise<ListedMessage[]>
  /** Deletes the student's cluster and progress. */
  remove(identity: Identity): Promise<void>
}

/** Returns the `Teaching` service, or throws a user error if the course is off or the caller isn't a teacher. */
export async function requireTeacher({ teaching }: Services, { identity }: Caller): Promise<Teaching> {
  if (!teaching) throw teacherError('no-class')
  if (!(await teaching.isTeacher(identity))) throw teacherError('not-a-teacher')
  return teaching
}

export const teacherErrors = defineTexts({
  en: {
    'no-class': {
      says: 'The course is switched off.',
      hint: 'An admin can switch it on with the key classroom in quorum.yaml.',
    },
    'not-a-teacher': {
      says: 'Only teachers can use this command.',
      hint: 'To see your own lessons and grades: `/pve learn progress`',
    },
  },
  es: {
    'no-class': {
      says: 'El curso está desactivado.',
      hint: 'Un administrador puede activarlo con la clave classroom en quorum.yaml.',
    },
    'not-a-teacher': {
      says: 'Solo los docentes pueden usar este comando.',
      hint: 'Para ver tus propias lecciones y notas: `/pve learn progress`',
    },
  },
})

const teacherError = createErrorFactory(teacherErrors.en)
