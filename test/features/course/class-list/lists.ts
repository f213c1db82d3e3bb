/** Sample class lists in the formats that learning platforms export, and helpers to load them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mergeClassList } from '../../../../src/features/course/class-list/merge-list.ts'
import { type ListEntry, readClassList } from '../../../../src/features/course/class-list/read-list.ts'
import type { StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'

/** A participant list from a Spanish Moodle with four fictional students, two of whom are called Luis Vera. */
export const sampleListPath = 'test/features/course/class-list/moodle-es.csv'

/** A Canvas gradebook, including the two settings rows and the test student that Canvas adds. */
export const canvasList = `Student,ID,SIS User ID,SIS Login ID,Section,Quiz (77),Current Score
,,,,,Manual Posting,
    Points Possible,,,,,10.00,(read only)
"Pérez Mora, Ana",501,0102345678,aperez,Redes A,9.00,90.00
"Vera, Luis",502,0103456789,lvera,Redes A,,
"Student, Test",599,,4c96f8dbf95063694a3d07b5f26dd8587cba9abb,Redes A,,
`

export function readList(contents: string | Buffer): ListEntry[] {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-list-'))
  try {
    writeFileSync(join(folder, 'list.csv'), contents)
    return readClassList(join(folder, 'list.csv'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Returns the students that a class has after starting with this list, given those that were already `stored`. */
export const loadList = (text: string, stored: readonly StudentRecord[] = []): StudentRecord[] =>
  mergeClassList(stored, readList(text), 'en').students
