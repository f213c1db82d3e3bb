/**
 * Loads the lessons of a class: the built-in ones, and then the teacher's own files.
 *
 * A file can be well-formed and still ask for an impossible start, such as a VM on a storage that does not exist. So
 * each starting state is tried on a simulated cluster. A file with a fault is left out, so that the class goes on.
 */
import type { Language } from '../../core/language.ts'
import type { Lesson } from '../../features/course/lesson.ts'
import { readBuiltInLessons, readOwnLessons } from '../../features/course/lessons/lesson-folder.ts'
import type { LessonFault, StartTrial } from '../../features/course/lessons/parse-lesson.ts'
import { listStartingSteps, toStartingState } from '../../features/course/lessons/start-steps.ts'
import type { Runtime } from '../runtime.ts'

export type FileFault = LessonFault & { file: string }

export interface LoadedLessons {
  /** In the order of the course. */
  lessons: readonly Lesson[]
  faults: FileFault[]
}

const maxFaultsPerFile = 20

/** @param folder the teacher's lessons, if there are any */
export async function loadLessons(folder: string | undefined): Promise<LoadedLessons> {
  const lessons = [...readBuiltInLessons()]
  const faults: FileFault[] = []

  for (const result of folder === undefined ? [] : readOwnLessons(folder)) {
    const fileFaults = 'faults' in result ? result.faults : await tryStarts(result.trials)
    faults.push(...fileFaults.slice(0, maxFaultsPerFile).map((fault) => ({ ...fault, file: result.file })))
    if ('lesson' in result && fileFaults.length === 0) lessons.push(result.lesson)
  }
  return { lessons, faults }
}

/** Loads the lessons of an installation, and logs their faults. Without the course it has none. */
export async function loadConfiguredLessons({ config, log }: Runtime): Promise<readonly Lesson[]> {
  if (!config.classroom) return []

  const { lessons, faults } = await loadLessons(config.classroom.lessons)
  for (const fault of faults) log.error({ fault: describeFileFault(fault, 'en') }, 'a lesson file is left out')
  return lessons
}

/** Only a cluster knows whether a storage exists or has room, so each starting state is built once. */
async function tryStarts(trials: readonly StartTrial[]): Promise<LessonFault[]> {
  const { StepFailed, startSimulation } = await import('./simulation.ts')
  const faults: LessonFault[] = []

  for (const { start, describeRefusal } of trials) {
    try {
      await (await startSimulation(toStartingState(start))).close()
    } catch (error) {
      if (!(error instanceof StepFailed)) throw error
      faults.push(describeRefusal(listStartingSteps(start)[error.stepIndex]!.path, error.message))
    }
  }
  return faults
}

/** In the form that editors jump to: `backups.yaml:12: checks[0].state must be …`. */
export function describeFileFault({ file, line, path, says }: FileFault, language: Language): string {
  return [`${file}:${line}:`, path, says[language]].filter(Boolean).join(' ')
}
