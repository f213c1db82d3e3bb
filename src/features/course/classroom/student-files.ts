/**
 * Stores the students of the course and their simulated clusters as files in the data folder.
 *
 * They are not in Redis, because the lab begins with an empty Redis each time and grades must outlast that. Each
 * student has one JSON file, named by a hash of their account, and one file with the saved cluster. A file is written
 * under another name and then renamed, so a crash never leaves half of one.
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
  /** Where a class list has two people of one name, it ends with an identifier: `Ana Pérez (0102)`. */
  name: string
  /** What the class list says of the student. */
  listing?: Listing
  /** The language of the student's chat program or browser when they last wrote. */
  chatLanguage: Language
  /** What the student has chosen with `language`. */
  chosenLanguage?: Language
  /** Students of `quorum class` sign in again with it. Somebody on the class list has none before they first join. */
  personalPin?: string
  progress: Transcript
  /** Each reset begins a cluster with a new id, so that nothing stored about the one before can be taken for it. */
  clusterId: string
  /** The state in which that cluster began. */
  startingState: StartingState
  /** What the student has ordered on that cluster. */
  changes?: OrderedChange[]
  /** The latest `class cut` that has reached the student. */
  classCut?: ClassCut
}

export const languageOf = (record: StudentRecord): Language => record.chosenLanguage ?? record.chatLanguage

export const studentsFolder = (dataFolder: string): string => join(dataFolder, 'students')

export const newClusterId = (): string => randomBytes(8).toString('hex')

/** The teacher of `quorum class`, who has a record too after trying a lesson. */
export const teacherIdentity = 'web:teacher'

/** The students of `quorum class` have no accounts, so each gets a random one. */
export const newStudentIdentity = (): Identity => `web:student-${randomBytes(6).toString('hex')}`

export type NewStudent = Pick<StudentRecord, 'identity' | 'name' | 'chatLanguage' | 'personalPin'>

export function createRecord(student: NewStudent): StudentRecord {
  const startingState: StartingState = { scenario: 'cluster', steps: [] }
  return { ...student, progress: { results: {} }, clusterId: newClusterId(), startingState }
}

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

  /** A damaged file is reported and put aside, so that the rest of the class goes on and nothing overwrites it. */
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

  /** A process that is killed leaves either the old file or the new one. */
  async #writeAtomically(path: string, contents: string | Buffer): Promise<void> {
    await writeFile(`${path}.new`, contents, { mode: 0o600, flush: true })
    await rename(`${path}.new`, path)
  }
}
