/**
 * Loads the lessons of a class: the built-in ones and the teacher's own files.
 *
 * A file can be well-formed and still ask for an impossible start, such as a VM on a storage that does not exist. So
 * each starting state is tried on a simulated cluster. A file with a fault is left out, so that the class goes on.
 * A mistake that still lets students work, such as a mistyped command in a hint, is only a warning: leaving that lesson
 * out would take its grades out of the gradebook.
 */
import type { Language } from '../../core/language.ts'
import type { Lesson, LessonTask } from '../../features/course/lesson.ts'
import { arrangeCourse, readOwnLessons } from '../../features/course/lessons/lesson-folder.ts'
import {
  type LessonFault,
  listOncePerPlace,
  type StartTrial,
  type Trials,
} from '../../features/course/lessons/parse-lesson.ts'
import { listStartingSteps, toStartingState } from '../../features/course/lessons/start-steps.ts'
import { checkGoal } from '../../features/course/run-check.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { createProxmox } from '../../proxmox/client.ts'
import { loadCatalogue, type Runtime } from '../runtime.ts'

export type FileFault = LessonFault & { file: string }

export interface LoadedLessons {
  /** In the order of the course. */
  lessons: readonly Lesson[]
  /** Their files are left out. */
  faults: FileFault[]
  /** Their lessons stay in the course. */
  warnings: FileFault[]
}

const maxFaultsPerFile = 20

/** @param folder the teacher's lessons, if there are any */
export async function loadLessons(folder: string | undefined): Promise<LoadedLessons> {
  const ownLessons: Lesson[] = []
  const faults: FileFault[] = []
  const warnings: FileFault[] = []

  for (const result of folder === undefined ? [] : readOwnLessons(folder)) {
    const inFile = (found: readonly LessonFault[]): FileFault[] =>
      found.slice(0, maxFaultsPerFile).map((fault) => ({ ...fault, file: result.file }))

    const fileFaults = 'faults' in result ? result.faults : await tryStarts(result.trials.starts)
    faults.push(...inFile(fileFaults))
    if ('faults' in result || fileFaults.length > 0) continue

    ownLessons.push(result.lesson)
    warnings.push(...inFile(await findWarnings(result.trials)))
  }
  return { lessons: arrangeCourse(ownLessons), faults, warnings }
}

/** Loads the lessons of an installation, and logs their faults. Without the course it has none. */
export async function loadConfiguredLessons({ config, log }: Runtime): Promise<readonly Lesson[]> {
  if (!config.classroom) return []

  const { lessons, faults, warnings } = await loadLessons(config.classroom.lessons)
  for (const fault of faults) log.error({ fault: describeFileFault(fault, 'en') }, 'a lesson file is left out')
  for (const fault of warnings) log.warn({ fault: describeFileFault(fault, 'en') }, 'a lesson file has a mistake')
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

async function findWarnings({ commands, challenges }: Trials): Promise<LessonFault[]> {
  const catalogue = await loadCatalogue()
  const warnings = commands.filter(({ line }) => !tryReadLine(line, catalogue)).map((trial) => trial.faultIfUnknown)

  for (const { task, faultIfMet } of challenges) {
    if (!(await isMetAtStart(task))) continue
    warnings.push(faultIfMet)
    break
  }
  return listOncePerPlace(warnings)
}

/** Runs `learn check` for a student who has done nothing. A start that cannot be built is not met. */
async function isMetAtStart(task: LessonTask): Promise<boolean> {
  const { StepFailed, startSimulation } = await import('./simulation.ts')
  const { switchesOf } = await import('./run-step.ts')
  const sim = await startSimulation(task.start).catch((error) => {
    if (!(error instanceof StepFailed)) throw error
  })
  if (!sim) return false

  const { endpoints, readToken, ca } = sim
  const proxmox = createProxmox({ cluster: 'trial', endpoints, auth: { token: readToken }, tls: { ca } })
  try {
    const cluster = { proxmox: () => proxmox, nodes: () => sim.cluster.nodes.map(switchesOf), history: () => [] }
    return (await checkGoal(task, { cluster, progress: () => ({ results: {} }) })).length === 0
  } finally {
    await proxmox.close()
    await sim.close()
  }
}

/** In the form that editors jump to: `backups.yaml:12: checks[0].state must be …`. */
export function describeFileFault({ file, line, path, says }: FileFault, language: Language): string {
  return [`${file}:${line}:`, path, says[language]].filter(Boolean).join(' ')
}
