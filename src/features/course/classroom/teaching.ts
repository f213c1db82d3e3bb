/** What the `class` commands share. */
import type { Asker, Services } from '../../../core/command.ts'
import { Refused } from '../../../core/errors.ts'
import type { Identity } from '../../../core/roles.ts'
import type { Lesson } from '../lesson.ts'
import type { HardwareChange } from './starting-state.ts'
import type { StudentRecord } from './student-files.ts'

export interface Teaching {
  /** The number of students that the class has room for. */
  size: number
  /** In the order of the course. */
  lessons: readonly Lesson[]
  isTeacher(identity: Identity): Promise<boolean>
  /** Sorted by name. */
  students(): StudentRecord[]
  /** Makes the change in the cluster of every student. */
  changeAll(change: HardwareChange): Promise<{ changedCount: number; failedNames: string[] }>
  /** Deletes the student's cluster and progress. */
  remove(identity: Identity): Promise<void>
}

export async function requireTeacher({ teaching }: Services, { identity }: Asker): Promise<Teaching> {
  if (!teaching) throw new Refused('no-class')
  if (!(await teaching.isTeacher(identity))) throw new Refused('not-a-teacher', { identity })
  return teaching
}

export const teacherRefusals = {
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
}
