/** Reads folders of lesson files. A file with a fault is left out, and the others are still read. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { hasUndecodedBytes, readTextFile, withLineFeeds } from '../../../config/text-file.ts'
import { type Lesson, maxLessons } from '../lesson.ts'
import { type ParsedLesson, parseLesson, toLessonFault } from './parse-lesson.ts'
import type { LessonFaultCode } from './texts.ts'
import { describeLessonFault } from './values.ts'

export const builtInFolder = fileURLToPath(new URL('../syllabus/', import.meta.url))

const maxBytes = 256 * 1024
const extension = /\.ya?ml$/i

export type LessonFileResult = ParsedLesson & { file: string }

/** The number in front only gives the order, so that lessons can be renumbered without a loss of progress. */
const nameOfLesson = (file: string): string =>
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
    const parsed = readLessonFile(join(builtInFolder, file), { id: nameOfLesson(file), isBuiltIn: true })
    if ('faults' in parsed) throw new Error(`${file}: ${JSON.stringify(parsed.faults)}`)
    return parsed.lesson
  })
  return builtInLessons
}

/** Reads a teacher's lessons, in the order of their file names. */
export function readOwnLessons(folder: string): LessonFileResult[] {
  let files: string[]
  try {
    files = listLessonFiles(folder)
  } catch {
    return [refuseWhole(folder, 'no-folder')]
  }
  if (files.length === 0) return [refuseWhole(folder, 'no-files')]

  const freePlaceCount = maxLessons - readBuiltInLessons().length
  return files.map((name, index) => {
    const file = join(folder, name)
    if (index >= freePlaceCount) return refuseWhole(file, 'too-many-lessons', { limit: maxLessons })

    const namesake = files.slice(0, index).find((other) => nameOfLesson(other) === nameOfLesson(name))
    if (namesake) return refuseWhole(file, 'same-name', { file: namesake })

    // The prefix keeps the progress apart from that of a built-in lesson with the same name.
    return { file, ...readLessonFile(file, { id: `own:${nameOfLesson(name)}`, isBuiltIn: false }) }
  })
}

function refuseWhole(
  file: string,
  code: LessonFaultCode,
  values: Record<string, string | number> = {},
): LessonFileResult {
  return { file, faults: [{ line: 1, path: '', says: describeLessonFault(code, values) }] }
}

function readLessonFile(path: string, identity: Pick<Lesson, 'id' | 'isBuiltIn'>): ParsedLesson {
  // Opening a named pipe would wait without end.
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile()
  const read = isFile ? readTextFile(path, maxBytes) : ({ cause: 'unreadable' } as const)
  if ('cause' in read) return { faults: [toLessonFault({ line: 1, column: 1, path: '', code: read.cause })] }

  // Notepad's "ANSI" is Windows-1252 in Spanish and English.
  const isAnsi = hasUndecodedBytes(read.text)
  return parseLesson(isAnsi ? decodeWindows1252(readFileSync(path)) : read.text, identity)
}

/** Without `stream`, some versions of Node decode this encoding as Latin-1, which lacks curly quotes and dashes. */
function decodeWindows1252(bytes: Buffer): string {
  return withLineFeeds(new TextDecoder('windows-1252').decode(bytes, { stream: true }))
}
