/**
 * Remembers in local files which jobs have ended, so that nobody who can write to Redis can run one again.
 *
 * There is one file for each day, with lines of the form `JOB-ID ok`. All processes of a host share the files, and each
 * reads only what was appended since it last looked. A file is kept for as long as a signed order could still start its
 * jobs.
 *
 * Lines are read and appended synchronously. Each job waits for several of them before its first request, and a line
 * takes less time than the three or four turns in Node's thread pool that an asynchronous call needs.
 */
import { appendFileSync, closeSync, openSync, readSync, statSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventLifetimeMs } from '../messaging/inbox.ts'

const dayMs = 24 * 3600_000
/** An order that is older is not started any more. */
export const orderLifetimeMs = dayMs
/** A job that has caused a task is continued for longer, as tasks may take days. */
export const startedOrderLifetimeMs = 7 * dayMs
/** As long as a signed message or order could start the job again, and two days more for clocks that differ. */
const keepDays = (startedOrderLifetimeMs + eventLifetimeMs) / dayMs + 2

export class EndedJobs {
  readonly #folder: string
  readonly #now: () => number
  readonly #days = new Map<string, { bytesRead: number; jobs: Map<string, string> }>()
  #openDay = ''

  /** @param name of the folder below `dataDir` */
  constructor(dataDir: string, now: () => number, name = 'ended-jobs') {
    this.#folder = join(dataDir, name)
    this.#now = now
  }

  /** @param state one word: `ok`, `failed`, `cancelled` */
  async add(id: string, state: string): Promise<void> {
    const day = formatDay(this.#now())
    if (day !== this.#openDay) await this.#startDay(day)
    // The leading line break ends an incomplete line that a crash or a full disk may have left.
    appendFileSync(join(this.#folder, day), `\n${id} ${state}\n`, { mode: 0o600 })
  }

  /** How a job has ended. Undefined if its end is not known here. */
  async of(id: string): Promise<string | undefined> {
    const now = this.#now()
    // The search begins with tomorrow, since the clock of another process may be a little ahead.
    for (let daysAgo = -1; daysAgo < keepDays; daysAgo++) {
      const day = formatDay(now - daysAgo * dayMs)
      const mayStillGrow = daysAgo < 2
      if (mayStillGrow || !this.#days.has(day)) this.#readNewLines(day)

      const state = this.#days.get(day)?.jobs.get(id)
      if (state !== undefined) return state
    }
    return undefined
  }

  /** Deletes the files that are too old. */
  async #startDay(day: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const oldest = formatDay(this.#now() - keepDays * dayMs)
    const expiredFiles = (await readdir(this.#folder)).filter((file) => /^\d{4}-\d\d-\d\d$/.test(file) && file < oldest)
    for (const file of expiredFiles) {
      await rm(join(this.#folder, file), { force: true })
      this.#days.delete(file)
    }
    this.#openDay = day
  }

  #readNewLines(day: string): void {
    const { bytesRead, jobs } = this.#days.get(day) ?? { bytesRead: 0, jobs: new Map<string, string>() }
    const added = readFrom(join(this.#folder, day), bytesRead)
    const completeLines = added.slice(0, added.lastIndexOf('\n') + 1)

    for (const line of completeLines.split('\n')) {
      const [id, state] = line.split(' ')
      if (id && state) jobs.set(id, state)
    }
    this.#days.set(day, { bytesRead: bytesRead + Buffer.byteLength(completeLines), jobs })
  }
}

/** A cache, because every request of the web chat needs the names of about a dozen days. */
const dayNames = new Map<number, string>()

function formatDay(ms: number): string {
  const dayNumber = Math.floor(ms / dayMs)
  const name = dayNames.get(dayNumber) ?? new Date(ms).toISOString().slice(0, 10)
  dayNames.set(dayNumber, name)
  return name
}

/** The text of a file from a byte position on. It is empty if the file does not exist. */
function readFrom(path: string, position: number): string {
  // Every request of the web chat asks, and mostly nothing was added. This costs far less than opening the file.
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size <= position) return ''

  let file: number
  try {
    file = openSync(path, 'r')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw error
  }

  try {
    const bytes = Buffer.alloc(size - position)
    const bytesRead = readSync(file, bytes, 0, bytes.length, position)
    return bytes.toString('utf8', 0, bytesRead)
  } finally {
    closeSync(file)
  }
}
