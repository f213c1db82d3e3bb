/**
 * Reads the lessons of the course from folders of YAML files: the built-in ones, and those that a teacher has written.
 *
 * A teacher's file with a mistake is returned with its faults, and the others are still read. A mistake in a built-in
 * lesson is a bug, and throws. Progress is stored under the id of a lesson, which is its file name without the number:
 * `04-network.yaml` is `network`.
 */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readTextFile } from '../../../config/text-file.ts'
import { type Lesson, maxLessons, ownLessonPrefix } from '../lesson.ts'
import { type ParsedLesson, parseLesson, toLessonFault } from './parse-lesson.ts'
import type { LessonFaultCode } from './texts.ts'
import { describeLessonFault, type FaultArguments } from './values.ts'

export const builtInFolder = fileURLToPath(new URL('../syllabus/', import.meta.url))

const maxBytes = 256 * 1024
const extension = /\.ya?ml$/i

export type LessonFileResult = ParsedLesson & { file: string }

/** The number in front only gives the order, so that lessons can be renumbered without a loss of progress. */
const toLessonName = (file: string): string =>
  file
    .replace(extension, '')
    .replace(/^\d+[-_. ]+/, '')
    .normalize()

/** macOS and editors keep hidden copies next to a file. */
function listLessonFiles(folder: string): string[] {
  const files = readdirSync(folder).filter((file) => extension.test(file) && !/^[.~]/.test(file))
  return files.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
}

let builtInLessons: readonly Lesson[] | undefined

/** In the order of the course. */
export function readBuiltInLessons(): readonly Lesson[] {
  builtInLessons ??= listLessonFiles(builtInFolder).map((file) => {
    const parsed = readLessonFile(join(builtInFolder, file), { id: toLessonName(file), isBuiltIn: true })
    if ('faults' in parsed) throw new Error(`${file}: ${JSON.stringify(parsed.faults)}`)
    return parsed.lesson
  })
  return builtInLessons
}

/**
 * Puts a teacher's lessons before the last built-in one, which prepares for the exam. So the first of them is always
 * lesson 14, which is the number that classes and their exports know it by.
 */
export function arrangeCourse(ownLessons: readonly Lesson[]): Lesson[] {
  return readBuiltInLessons().toSpliced(-1, 0, ...ownLessons)
}

/** Reads a teacher's lessons, in the order of their file names. */
export function readOwnLessons(folder: string): LessonFileResult[] {
  let files: string[]
  try {
    files = listLessonFiles(folder)
  } catch {
    return [rejectFile(folder, 'no-folder')]
  }
  if (files.length === 0) return [rejectFile(folder, 'no-files')]

  const freePlaceCount = maxLessons - readBuiltInLessons().length
  return files.map((name, index) => {
    const file = join(folder, name)
    if (index >= freePlaceCount) return rejectFile(file, 'too-many-lessons', { limit: maxLessons })

    const duplicate = files.slice(0, index).find((other) => toLessonName(other) === toLessonName(name))
    if (duplicate) return rejectFile(file, 'same-name', { file: duplicate })

    return { file, ...readLessonFile(file, { id: ownLessonPrefix + toLessonName(name), isBuiltIn: false }) }
  })
}

function rejectFile<Code extends LessonFaultCode>(
  file: string,
  code: Code,
  ...values: FaultArguments<Code>
): LessonFileResult {
  return { file, faults: [{ line: 1, path: '', says: describeLessonFault(code, ...values) }] }
}

function readLessonFile(path: string, identity: Pick<Lesson, 'id' | 'isBuiltIn'>): ParsedLesson {
  // Opening a named pipe would wait without end.
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile()
  const result = isFile ? readTextFile(path, maxBytes, { allowsAnsi: true }) : ({ cause: 'unreadable' } as const)
  if ('cause' in result) return { faults: [toLessonFault({ line: 1, column: 1, path: '', code: result.cause })] }
  return parseLesson(result.text, identity)
}
