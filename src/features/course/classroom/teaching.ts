/**
 * The service through which the teacher's `class` commands reach all students of the course, and their check that the
 * caller is a teacher.
 */

import type { Caller, Services } from '../../../core/command.ts'
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import type { ListedMessage } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { ExamState } from '../exam/attempt.ts'
import type { Lesson } from '../lesson.ts'
import type { StudentRecord } from './student-files.ts'

export interface ClassSwitch {
  verb: 'cut' | 'restore'
  what: 'power' | 'network'
  node: string
}

/** Who does something to the class. A repeated event has the same `once`, so students get one card for it. */
export interface TeacherAct {
  teacher: Identity
  once: string
}

export interface SwitchResult {
  changedCount: number
  /** These students are in a challenge or an exam. */
  leftOutNames: string[]
  failedNames: string[]
}

export interface ClosingResult {
  handedInNames: string[]
  /** The clusters of these students did not answer, so their exams are still open. */
  failedNames: string[]
}

/** Each method tells the students whom it concerns. */
export interface ExamControl {
  state(): ExamState
  open(act: TeacherAct): Promise<void>
  /** Hands in the exams that count, and withdraws the retakes that have not begun. Practice goes on. */
  close(act: TeacherAct): Promise<ClosingResult>
  /** Makes the student's next exam count, also while the exam is closed. */
  allowRetake(student: Identity, act: TeacherAct): Promise<void>
}

export interface Teaching {
  /** The number of students that the class has room for. */
  size: number
  /** In the order of the course. */
  lessons: readonly Lesson[]
  exam: ExamControl
  isTeacher(identity: Identity): Promise<boolean>
  /** Sorted by name. */
  students(): StudentRecord[]
  /** Makes the change in the cluster of every student who is not being graded, and gives them a card about it. */
  switchAll(change: ClassSwitch, act: TeacherAct): Promise<SwitchResult>
  /** Posts the text in the conversation of every student, without starting their clusters. Returns their number. */
  announce(text: string, act: TeacherAct): Promise<number>
  /** The lines and cards of a student's course that have changed after `seq`, oldest change first. */
  readChat(student: Identity, seq: number): Promise<ListedMessage[]>
  /** Deletes the student's cluster and progress. */
  remove(identity: Identity): Promise<void>
}

export async function requireTeacher({ teaching }: Services, { identity }: Caller): Promise<Teaching> {
  if (!teaching) throw teacherError('no-class')
  if (!(await teaching.isTeacher(identity))) throw teacherError('not-a-teacher', { identity })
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
      hint: 'An admin can add {identity} to classroom.teachers in quorum.yaml.',
    },
  },
  es: {
    'no-class': {
      says: 'El curso está desactivado.',
      hint: 'Un administrador puede activarlo con la clave classroom en quorum.yaml.',
    },
    'not-a-teacher': {
      says: 'Solo los docentes pueden usar este comando.',
      hint: 'Un administrador puede agregar {identity} a classroom.teachers en quorum.yaml.',
    },
  },
})

const teacherError = createErrorFactory(teacherErrors.en)
