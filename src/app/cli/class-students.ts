/**
 * Prepares the student records before `quorum class` opens. It reads the teacher's class list, merges it with the
 * students that are already stored, and prints anything that needs the teacher's attention.
 */
import { classSizes } from '../../config/schema.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { ListFault } from '../../features/course/class-list/list-faults.ts'
import { hasClassList, isListed, type Listing, listIdentifiers } from '../../features/course/class-list/listing.ts'
import { mergeClassList } from '../../features/course/class-list/merge-list.ts'
import { type ListEntry, readClassList } from '../../features/course/class-list/read-list.ts'
import {
  isStudent,
  StudentFiles,
  type StudentRecord,
  studentsFolder,
} from '../../features/course/classroom/student-files.ts'
import { describeUnloadedLessons } from '../../features/course/classroom/unloaded-lessons.ts'
import type { Lesson } from '../../features/course/lesson.ts'
import { CliError } from '../cli-error.ts'

const texts = defineTexts({
  en: {
    read: 'Students on the class list: {count}',
    closed: 'Students on the class list: {count}. No other name can join.',
    tooSmall: 'The class list has {count} students, but --size is {size}. Leave --size out.',
    byName: 'Found by name, with their progress:{matches}',
    unlisted:
      'In the class but not on its list: {names}. They keep their progress and personal PINs, but are in no file for Moodle or Canvas. Add them to the list, or use "class remove NAME".',
    unidentified:
      'Without an identifier, and so in no file for Moodle or Canvas: {names}. Add an ID number or an email to the list.',
    giveFolder: 'If the folder has moved, start once with --lessons FOLDER.',
    damaged:
      'The file of a student cannot be read, and is renamed to {file}.damaged. Restore it from a copy if you have one.',
  },
  es: {
    read: 'Estudiantes en la lista de la clase: {count}',
    closed: 'Estudiantes en la lista de la clase: {count}. No puede entrar ningún otro nombre.',
    tooSmall: 'La lista de la clase tiene {count} estudiantes, pero --size es {size}. Omite --size.',
    byName: 'Encontrados por su nombre, con su progreso:{matches}',
    unlisted:
      'En la clase, pero no en su lista: {names}. Conservan su progreso y su PIN personal, pero no van en los archivos para Moodle o Canvas. Agrégalos a la lista o usa «clase quitar NOMBRE».',
    unidentified:
      'Sin identificador, así que no van en los archivos para Moodle o Canvas: {names}. Agrega a la lista un número de ID o un correo.',
    giveFolder: 'Si la carpeta cambió de lugar, inicia una vez con --lessons CARPETA.',
    damaged:
      'No se puede leer el archivo de un estudiante; ahora se llama {file}.damaged. Restáuralo de una copia si la tienes.',
  },
})

export interface ClassList {
  file: string
  entries: ListEntry[]
}

interface Options {
  /** The `--size` option, if the teacher gave one. */
  size?: number
  language: Language
}

/**
 * Reads a class list from a file.
 * @throws CliError if the file is invalid (with the line and the cause), or has more students than `size`
 */
export function readList(file: string, { size, language }: Options): ClassList {
  const entries = explainFault(file, language, () => readClassList(file))
  if (size !== undefined && size < entries.length)
    throw new CliError(interpolate(texts[language].tooSmall, { count: entries.length, size }))
  return { file, entries }
}

export function printList({ entries }: ClassList, language: Language): void {
  const listings = entries.map(({ listing }) => listing)
  console.log(interpolate(texts[language].read, { count: listings.length }))
  for (const listing of listings) console.log(`  ${describeListing(listing)}`)
  warnOfUnidentified(listings, language)
}

/**
 * Merges the class list, if there is one, into the stored students. No bot may be running on this folder.
 * @returns the number of places in the class
 * @throws CliError if the list conflicts with the stored students, in which case nothing is saved
 */
export async function prepareStudents(
  folder: string,
  { list, lessons, size, language }: Options & { list: ClassList | undefined; lessons: readonly Lesson[] },
): Promise<number> {
  const strings = texts[language]
  const files = new StudentFiles(studentsFolder(folder), (file) =>
    console.error(interpolate(strings.damaged, { file })),
  )
  const stored = (await files.readRecords()).filter(isStudent)

  const unloaded = describeUnloadedLessons(stored, lessons, language)
  if (unloaded) console.error(`${unloaded} ${strings.giveFolder}`)

  const students = list ? await storeList(list, stored, files, language) : stored
  if (!hasClassList(students)) return size ?? classSizes.usual

  reportList(students, language)
  return size ?? Math.max(classSizes.usual, students.length)
}

async function storeList(
  { file, entries }: ClassList,
  stored: readonly StudentRecord[],
  files: StudentFiles,
  language: Language,
): Promise<StudentRecord[]> {
  const { students, matchesByName } = explainFault(file, language, () => mergeClassList(stored, entries, language))
  for (const student of students) await files.saveRecord(student)

  const matches = matchesByName.map(
    ({ student, listing }) => `\n  ${describeListing(student.listing ?? student)} → ${describeListing(listing)}`,
  )
  if (matches.length > 0) console.log(interpolate(texts[language].byName, { matches: matches.join('') }))
  return students
}

function reportList(students: readonly StudentRecord[], language: Language): void {
  const strings = texts[language]
  const listings = students.filter(isListed).map(({ listing }) => listing)
  console.log(interpolate(strings.closed, { count: listings.length }))
  warnOfUnidentified(listings, language)

  const unlisted = students.filter((student) => !isListed(student))
  if (unlisted.length > 0) console.error(interpolate(strings.unlisted, { names: joinNames(unlisted) }))
}

function warnOfUnidentified(listings: readonly Listing[], language: Language): void {
  const unidentified = listings.filter((listing) => listIdentifiers(listing).length === 0)
  if (unidentified.length > 0)
    console.error(interpolate(texts[language].unidentified, { names: joinNames(unidentified) }))
}

const joinNames = (people: readonly { name: string }[]): string => people.map(({ name }) => name).join(' · ')

const describeListing = (listing: Listing): string => [listing.name, ...listIdentifiers(listing)].join(' · ')

/** Runs `read`, converting a problem in the class list to an error message in the teacher's language. */
function explainFault<Result>(file: string, language: Language, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    throw error instanceof ListFault ? new CliError(error.describe(file, language)) : error
  }
}
