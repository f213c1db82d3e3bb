/**
 * Loads a class's lessons: the built-in ones and the teacher's own files.
 *
 * A lesson file can be well-formed and still describe an impossible starting state, such as a VM on a storage that
 * doesn't exist. So we try out each starting state on a simulated cluster. A file with an error is skipped, so that the
 * class can continue.
 *
 * A mistake that still lets students work, such as a mistyped command in a hint, is only a warning, because skipping
 * the lesson would remove its grades from the gradebook.
 */
import type { Language } from '../../core/language.ts'
import type { Lesson, LessonTask } from '../../features/course/lesson.ts'
import { arrangeCourse, readOwnLessons } from '../../features/course/lessons/lesson-folder.ts'
import {
  type CommandTrial,
  type LessonFault,
  listOncePerPlace,
  type StartTrial,
  type Trials,
} from '../../features/course/lessons/parse-lesson.ts'
import { listStartingSteps, toStartingState } from '../../features/course/lessons/start-steps.ts'
import { checkGoal } from '../../features/course/run-check.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { createProxmox } from '../../proxmox/client.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { readArguments } from '../../syntax/parse.ts'
import { loadCatalogue, type Runtime } from '../runtime.ts'

export type FileFault = LessonFault & { file: string }

export interface LoadedLessons {
  /** The lessons, in course order. */
  lessons: readonly Lesson[]
  /** Errors that caused a file to be skipped. */
  faults: FileFault[]
  /** Mistakes in lessons that were loaded anyway. */
  warnings: FileFault[]
}

const maxFaultsPerFile = 20

/** @param folder the folder with the teacher's lesson files, if there is one */
export async function loadLessons(folder: string | undefined): Promise<LoadedLessons> {
  const teacherLessons: Lesson[] = []
  const faults: FileFault[] = []
  const warnings: FileFault[] = []

  for (const result of folder === undefined ? [] : readOwnLessons(folder)) {
    const toFileFaults = (found: readonly LessonFault[]): FileFault[] =>
      found.slice(0, maxFaultsPerFile).map((fault) => ({ ...fault, file: result.file }))

    const fileFaults = 'faults' in result ? result.faults : await tryStarts(result.trials.starts)
    faults.push(...toFileFaults(fileFaults))
    if ('faults' in result || fileFaults.length > 0) continue

    teacherLessons.push(result.lesson)
    warnings.push(...toFileFaults(await findWarnings(result.trials)))
  }
  return { lessons: arrangeCourse(teacherLessons), faults, warnings }
}

/** Loads the lessons for quorum.yaml's `classroom` section and logs any problems. Returns none without that section. */
export async function loadConfiguredLessons({ config, log }: Runtime): Promise<readonly Lesson[]> {
  if (!config.classroom) return []

  const { lessons, faults, warnings } = await loadLessons(config.classroom.lessons)
  for (const fault of faults) log.error({ fault: describeFileFault(fault, 'en') }, 'a lesson file is left out')
  for (const fault of warnings) log.warn({ fault: describeFileFault(fault, 'en') }, 'a lesson file has a mistake')
  return lessons
}

/**
 * Builds each starting state on a simulator and returns the failures. Only a cluster can tell whether a storage exists
 * or has enough space.
 */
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

/**
 * Returns the parser's warnings, and more for commands that can't be parsed and for the first challenge that is already
 * solved at its start.
 */
async function findWarnings({ commands, challenges, warnings: parsed }: Trials): Promise<LessonFault[]> {
  const catalogue = await loadCatalogue()
  const warnings = [...parsed, ...commands.flatMap((trial) => findCommandFault(trial, catalogue) ?? [])]

  for (const { task, faultIfMet } of challenges) {
    if (!(await isMetAtStart(task))) continue
    warnings.push(faultIfMet)
    break
  }
  return listOncePerPlace(warnings)
}

/** Checks only the names of the command and its arguments, because a lesson may leave values to the student. */
function findCommandFault(trial: CommandTrial, catalogue: Catalogue): LessonFault | undefined {
  const read = tryReadLine(trial.line, catalogue)
  if (!read) return trial.faultIfUnknown

  const { faults } = readArguments(read.rest, read.entry.command)
  const unknown = faults.find(({ code }) => code === 'unknown-argument' || code === 'unknown-argument-near')
  return unknown && trial.describeUnknownArgument(String(unknown.values.given))
}

/**
 * Returns whether `learn check` would pass for a student who has done nothing, or `false` if the starting state can't
 * be built.
 */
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
    // Stand in for a student with no history and no results. `checkGoal` returns the problems that remain.
    const cluster = { proxmox: () => proxmox, nodes: () => sim.cluster.nodes.map(switchesOf), history: () => [] }
    return (await checkGoal(task, { cluster, progress: () => ({ results: {} }) })).length === 0
  } finally {
    await proxmox.close()
    await sim.close()
  }
}

/** Formats an error so that editors can jump to it: `backups.yaml:12: checks[0].state must be …`. */
export function describeFileFault({ file, line, path, says }: FileFault, language: Language): string {
  return [`${file}:${line}:`, path, says[language]].filter(Boolean).join(' ')
}
