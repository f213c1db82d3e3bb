/**
 * Stores the course's students and their simulated clusters as files in the data folder. We don't use Redis, because
 * the lab starts with an empty Redis every time and grades must survive that.
 *
 * Each student has a JSON file, named after a hash of their account, and a second file with their saved cluster. Files
 * are written under a temporary name and then renamed, so a crash never leaves a partial file.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { type Language, languages } from '../../../core/language.ts'
import type { Identity } from '../../../core/roles.ts'
import type { Listing } from '../class-list/listing.ts'
import type { ClassCut } from './class-cut.ts'
import { studentIdOf } from './conversation.ts'
import type { StartingState } from './starting-state.ts'
import type { OrderedChange, Transcript } from './student.ts'

export interface StudentRecord {
  identity: Identity
  /** The display name. If the class list has two students of this name, it includes an ID: `Ana Pérez (0102)`. */
  name: string
  /** The student's entry in the class list that the teacher imported, if any. */
  listing?: Listing
  /** The language of the student's chat client or browser when they last sent a message. */
  chatLanguage: Language
  /** The language that the student chose with the `language` command. */
  chosenLanguage?: Language
  /** The PIN with which a student of `quorum class` signs in again. Unset until a listed student first joins. */
  personalPin?: string
  progress: Transcript
  /** The ID of the current cluster. Every reset generates a new one, so data about the old cluster can't apply. */
  clusterId: string
  /** The state in which the current cluster started. */
  startingState: StartingState
  /** The changes that the student has requested on the current cluster. */
  changes?: OrderedChange[]
  /** The latest failure that the teacher caused in this student's cluster with `class cut`. */
  classCut?: ClassCut
  /** Set for a teacher who is only trying out the course, and so is in no list of students. */
  isTeacher?: boolean
  /** The key of the card that has the course's buttons. */
  newestCard?: string
  /** The key of the card that says that the student's next exam counts, for as long as that is true. */
  examNotice?: string | undefined
}

export const languageOf = (record: StudentRecord): Language => record.chosenLanguage ?? record.chatLanguage

export const studentsFolder = (dataFolder: string): string => join(dataFolder, 'students')

export const newClusterId = (): string => randomBytes(8).toString('hex')

/** The identity of the teacher in `quorum class`. They get a student record too if they try out a lesson. */
export const teacherIdentity = 'web:teacher'

export const isStudent = ({ identity, isTeacher }: NewStudent): boolean => identity !== teacherIdentity && !isTeacher

const generatedPrefix = 'web:student-'

/** Returns the student's chat account, or `undefined` if their identity is a generated one. */
export const findAccount = ({ identity }: Pick<StudentRecord, 'identity'>): Identity | undefined =>
  identity.startsWith(generatedPrefix) ? undefined : identity

/** Generates a random identity. Students of `quorum class` need one because they have no chat account. */
export const newStudentIdentity = (): Identity => generatedPrefix + randomBytes(6).toString('hex')

export type NewStudent = Pick<StudentRecord, 'identity' | 'name' | 'chatLanguage' | 'personalPin' | 'isTeacher'>

export function createRecord(student: NewStudent): StudentRecord {
  const startingState: StartingState = { scenario: 'cluster', steps: [] }
  return { ...student, progress: { results: {} }, clusterId: newClusterId(), startingState }
}

/** A minimal check that a file holds a student record. `clusterId` is restricted because it becomes a file name. */
const requiredFields = z.object({
  identity: z.string(),
  name: z.string(),
  chatLanguage: z.enum(languages),
  progress: z.object({ results: z.object({}) }),
  clusterId: z.string().regex(/^\w+$/),
})

export class StudentFiles {
  readonly #folder: string
  readonly #warn: (file: string, error: Error) => void

  constructor(folder: string, warn: (file: string, error: Error) => void) {
    this.#folder = folder
    this.#warn = warn
  }

  #recordPath = (identity: Identity): string => join(this.#folder, `${studentIdOf(identity)}.json`)
  #clusterPath = (clusterId: string): string => join(this.#folder, `${clusterId}.cluster`)

  /**
   * Reads all student records. A damaged file is reported and renamed to `*.damaged`, so that the rest of the class can
   * continue and nothing overwrites it.
   */
  async readRecords(): Promise<StudentRecord[]> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const records: StudentRecord[] = []
    for (const name of await readdir(this.#folder)) {
      if (!name.endsWith('.json')) continue
      const path = join(this.#folder, name)
      const text = await readFile(path, 'utf8')
      try {
        const record = JSON.parse(text)
        requiredFields.parse(record)
        records.push(record)
      } catch (error) {
        this.#warn(path, error as Error)
        await rename(path, `${path}.damaged`)
      }
    }
    return records
  }

  saveRecord = (record: StudentRecord): Promise<void> =>
    this.#writeAtomically(this.#recordPath(record.identity), JSON.stringify(record))
  deleteRecord = (identity: Identity): Promise<void> => rm(this.#recordPath(identity), { force: true })

  readCluster = (clusterId: string): Promise<Buffer> => readFile(this.#clusterPath(clusterId))
  saveCluster = (clusterId: string, bytes: Buffer): Promise<void> =>
    this.#writeAtomically(this.#clusterPath(clusterId), bytes)
  deleteCluster = (clusterId: string): Promise<void> => rm(this.#clusterPath(clusterId), { force: true })

  /** Writes to a temporary file and renames it, so a killed process leaves either the old file or the new one. */
  async #writeAtomically(path: string, contents: string | Buffer): Promise<void> {
    await writeFile(`${path}.new`, contents, { mode: 0o600, flush: true })
    await rename(`${path}.new`, path)
  }
}
