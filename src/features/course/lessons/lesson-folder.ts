/**
 * Loads the course's lessons from folders of YAML files: the built-in lessons, and any that a teacher has written.
 *
 * If a teacher's file has mistakes, we return its validation errors ("faults") and carry on with the other files. A
 * mistake in a built-in lesson is a bug, so that throws.
 *
 * Students' progress is stored under the lesson's ID, which is based on its file name without the number. For example,
 * `04-network.yaml` has the ID `network`.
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

/** Strips the extension and the leading number, so that lessons can be renumbered without losing progress. */
const toLessonName = (file: string): string =>
  file
    .replace(extension, '')
    .replace(/^\d+[-_. ]+/, '')
    .normalize()

/** Lists the YAML files in numeric order, skipping the hidden copies that macOS and editors create. */
function listLessonFiles(folder: string): string[] {
  const files = readdirSync(folder).filter((file) => extension.test(file) && !/^[.~]/.test(file))
  return files.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
}

let builtInLessons: readonly Lesson[] | undefined

/** Returns the built-in lessons in course order. They are read once and then cached. */
export function readBuiltInLessons(): readonly Lesson[] {
  builtInLessons ??= listLessonFiles(builtInFolder).map((file) => {
    const parsed = readLessonFile(join(builtInFolder, file), { id: toLessonName(file), isBuiltIn: true })
    if ('faults' in parsed) throw new Error(`${file}: ${JSON.stringify(parsed.faults)}`)
    return parsed.lesson
  })
  return builtInLessons
}

/**
 * Returns the whole course, with the teacher's lessons inserted before the last built-in one, which prepares for the
 * exam. This keeps the teacher's first lesson at number 14, which classes and their exports rely on.
 */
export function arrangeCourse(ownLessons: readonly Lesson[]): Lesson[] {
  return readBuiltInLessons().toSpliced(-1, 0, ...ownLessons)
}

const folderFaults: Record<string, 'no-folder' | 'not-a-folder'> = { ENOENT: 'no-folder', ENOTDIR: 'not-a-folder' }

/** Reads a teacher's lessons in file name order. Each result has either the lesson or the file's errors. */
export function readOwnLessons(folder: string): LessonFileResult[] {
  let files: string[]
  try {
    files = listLessonFiles(folder)
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    return [rejectFile(folder, folderFaults[code] ?? 'unreadable-folder')]
  }
  if (files.length === 0) return [rejectFile(folder, 'no-files')]

  const maxOwnLessons = maxLessons - readBuiltInLessons().length
  return files.map((name, index) => {
    const file = join(folder, name)
    if (index >= maxOwnLessons) return rejectFile(file, 'too-many-lessons', { limit: maxLessons })

    const duplicate = files.slice(0, index).find((other) => toLessonName(other) === toLessonName(name))
    if (duplicate) return rejectFile(file, 'same-name', { file: duplicate })

    return { file, ...readLessonFile(file, { id: ownLessonPrefix + toLessonName(name), isBuiltIn: false }) }
  })
}

/** Builds the result for an error that concerns a whole file or folder. `values` fills in its message. */
function rejectFile<Code extends LessonFaultCode>(
  file: string,
  code: Code,
  ...values: FaultArguments<Code>
): LessonFileResult {
  return { file, faults: [{ line: 1, path: '', says: describeLessonFault(code, ...values) }] }
}

function readLessonFile(path: string, identity: Pick<Lesson, 'id' | 'isBuiltIn'>): ParsedLesson {
  // Only read regular files, because opening a named pipe would block forever.
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile()
  // `allowsAnsi` also accepts a file that Windows has saved in its legacy encoding instead of UTF-8.
  const result = isFile ? readTextFile(path, maxBytes, { allowsAnsi: true }) : ({ cause: 'unreadable' } as const)
  if ('cause' in result) return { faults: [toLessonFault({ line: 1, column: 1, path: '', code: result.cause })] }
  return parseLesson(result.text, identity)
}
