import { statSync } from 'node:fs'
import { appendFile, mkdir, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventLivesMs } from '../messaging/inbox.ts'

const dayMs = 24 * 3600_000
/** An order that is older is not started any more. */
export const orderLivesMs = dayMs
/** A job that has caused a task is continued for longer, as tasks may take days. */
export const begunOrderLivesMs = 7 * dayMs
/** As long as a signed message or order could start the job again, and two days more for clocks that differ. */
const keepDays = (begunOrderLivesMs + eventLivesMs) / dayMs + 2

/**
 * Remembers in files which jobs have ended, so that nobody who can write to Redis can run one again. There is one file for
 * each day. All processes of a host share them.
 */
export class EndedJobs {
  readonly #folder: string
  readonly #now: () => number
  readonly #days = new Map<string, { read: number; jobs: Map<string, string> }>()
  #openDay = ''

  /** @param name of the folder below `dataDir` */
  constructor(dataDir: string, now: () => number, name = 'ended-jobs') {
    this.#folder = join(dataDir, name)
    this.#now = now
  }

  /** @param state one word: `ok`, `failed`, `cancelled` */
  async add(id: string, state: string): Promise<void> {
    const day = dayOf(this.#now())
    if (day !== this.#openDay) await this.#startDay(day)
    // A line break also before it: after a crash or on a full disk, the file may end with an incomplete line.
    await appendFile(join(this.#folder, day), `\n${id} ${state}\n`, { mode: 0o600 })
  }

  /** How a job has ended. Undefined if its end is not known here. */
  async of(id: string): Promise<string | undefined> {
    const now = this.#now()
    // From tomorrow on, since the clock of another process may be a little ahead.
    for (let back = -1; back < keepDays; back++) {
      const state = (await this.#jobs(dayOf(now - back * dayMs), back < 2)).get(id)
      if (state !== undefined) return state
    }
    return undefined
  }

  /** Deletes the files that are too old. */
  async #startDay(day: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const oldest = dayOf(this.#now() - keepDays * dayMs)
    const old = (await readdir(this.#folder)).filter((file) => /^\d{4}-\d\d-\d\d$/.test(file) && file < oldest)
    for (const file of old) {
      await rm(join(this.#folder, file), { force: true })
      this.#days.delete(file)
    }
    this.#openDay = day
  }

  /** The ended jobs of a day. `grows`: read what was added since the last time. */
  async #jobs(day: string, grows: boolean): Promise<Map<string, string>> {
    const known = this.#days.get(day)
    if (known && !grows) return known.jobs
    const { read, jobs } = known ?? { read: 0, jobs: new Map<string, string>() }
    const added = await textFrom(join(this.#folder, day), read)
    const whole = added.slice(0, added.lastIndexOf('\n') + 1)
    for (const line of whole.split('\n')) {
      const [id, state] = line.split(' ')
      if (id && state) jobs.set(id, state)
    }
    this.#days.set(day, { read: read + Buffer.byteLength(whole), jobs })
    return jobs
  }
}

const dayOf = (ms: number) => new Date(ms).toISOString().slice(0, 10)

async function textFrom(path: string, position: number): Promise<string> {
  // Every request of the web chat asks, and mostly nothing was added. This costs far less than opening the file.
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) <= position) return ''
  const file = await open(path, 'r').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
  if (!file) return ''
  try {
    const { size } = await file.stat()
    const bytes = Buffer.alloc(Math.max(0, size - position))
    const { bytesRead } = await file.read(bytes, 0, bytes.length, position)
    return bytes.toString('utf8', 0, bytesRead)
  } finally {
    await file.close()
  }
}
