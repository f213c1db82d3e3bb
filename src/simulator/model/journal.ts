/** The entries of a node's systemd journal. logs/journal.ts writes them. */

export interface JournalEntry {
  /** Counts up in the order of writing. */
  serial: number
  bootId: string
  /** Seconds on the node's own clock. */
  time: number
  program: string
  pid: number | undefined
  unit: string | undefined
  text: string
}

export interface Journal {
  /** Oldest first. */
  entries: JournalEntry[]
  keptEntries: number
  lastSerial: number
  bootId: string
  /** Recurring messages have been written up to this time. */
  recurredUntil: number
}
