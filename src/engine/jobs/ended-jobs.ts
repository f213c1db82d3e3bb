/**
 * Records in local files which jobs have finished, so that an attacker who can write to Redis can't run a job again.
 *
 * There is one file per day, with lines such as `JOB-ID ok`. All processes on a host share the files, and each process
 * only reads what has been appended since its last read. A file is kept for as long as a signed order could still start
 * one of its jobs.
 *
 * We read and append synchronously on purpose. Each job waits for several of these operations before its first request,
 * and a synchronous call is faster than the three or four trips through Node's thread pool that an asynchronous one
 * needs.
 */
import { appendFileSync, closeSync, openSync, readSync, statSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventLifetimeMs } from '../messaging/inbox.ts'

const dayMs = 24 * 3600_000
/** The maximum age at which an order can still be started. */
export const orderLifetimeMs = dayMs
/** The maximum age of a job that has already started a Proxmox task. This is longer because tasks can take days. */
export const startedOrderLifetimeMs = 7 * dayMs
/**
 * How many days a file is kept: for as long as a signed message or order could restart a job, plus two days to allow
 * for clock differences.
 */
const keepDays = (startedOrderLifetimeMs + eventLifetimeMs) / dayMs + 2

export class EndedJobs {
  readonly #folder: string
  readonly #now: () => number
  readonly #days = new Map<string, { bytesRead: number; jobs: Map<string, string> }>()
  #openDay = ''

  /** @param name The name of the folder under `dataDir` that holds the files. */
  constructor(dataDir: string, now: () => number, name = 'ended-jobs') {
    this.#folder = join(dataDir, name)
    this.#now = now
  }

  /**
   * Records that a job has finished.
   * @param state The job's result as a single word, such as `ok`, `failed` or `cancelled`.
   */
  async add(id: string, state: string): Promise<void> {
    const day = formatDay(this.#now())
    if (day !== this.#openDay) await this.#startDay(day)
    // Start with a line break, in case a crash or a full disk has left an incomplete line.
    appendFileSync(join(this.#folder, day), `\n${id} ${state}\n`, { mode: 0o600 })
  }

  /** Returns the job's recorded result, or `undefined` if there is none on this host. */
  async of(id: string): Promise<string | undefined> {
    const now = this.#now()
    // Start with tomorrow's file, because another process's clock may be slightly ahead.
    for (let daysAgo = -1; daysAgo < keepDays; daysAgo++) {
      const day = formatDay(now - daysAgo * dayMs)
      // Only the files of tomorrow, today and yesterday can still be written to. Older ones are read once and cached.
      const mayStillGrow = daysAgo < 2
      if (mayStillGrow || !this.#days.has(day)) this.#readNewLines(day)

      const state = this.#days.get(day)?.jobs.get(id)
      if (state !== undefined) return state
    }
    return undefined
  }

  /** Prepares for the first write of a day by creating the folder and deleting expired files. */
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

/** Caches formatted dates by day number, because every web chat request needs the file names of about a dozen days. */
const dayNames = new Map<number, string>()

function formatDay(ms: number): string {
  const dayNumber = Math.floor(ms / dayMs)
  const name = dayNames.get(dayNumber) ?? new Date(ms).toISOString().slice(0, 10)
  dayNames.set(dayNumber, name)
  return name
}

/** Returns the file's text from the given byte offset, or an empty string if the file doesn't exist. */
function readFrom(path: string, position: number): string {
  // Check the size first, which is much cheaper than opening the file. This runs on every web chat request, and usually
  // nothing has been appended.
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
