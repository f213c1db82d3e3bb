/** Types for a simulated node's systemd journal. `../logs/journal.ts` writes the entries. */

export interface JournalEntry {
  /** Increases in the order of writing, which can differ from the order of `time`. */
  serial: number
  bootId: string
  /** The time in seconds, according to the node's own clock. */
  time: number
  program: string
  pid: number | undefined
  unit: string | undefined
  text: string
}

export interface Journal {
  /** Sorted by time, oldest first. */
  entries: JournalEntry[]
  /** How many entries remain when old ones are dropped. */
  keptEntries: number
  lastSerial: number
  bootId: string
  /** The time up to which recurring messages, such as cron's, have been added. */
  recurredUntil: number
}
