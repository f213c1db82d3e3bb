/** Starts child processes and creates temporary folders for a benchmark, and makes sure that they are cleaned up. */
import { type ChildProcess, fork, type Serializable, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'

/** The folder of the compiled benchmarks. The compiled product is in `../../src`. */
const here = import.meta.dirname
export const cli = join(here, '../../src/cli.js')
/** The CLI of another checkout to compare against, if `BENCH_BASELINE` names one. Run `npm run build` there first. */
export const baselineCli = process.env.BENCH_BASELINE && resolve(process.env.BENCH_BASELINE, 'dist/src/cli.js')
export const root = join(here, '../../..')

/** How long a process gets to exit after SIGTERM before we kill it. */
const exitTimeoutMs = 8000

/** Tracks what a benchmark has started. `end` closes it all in reverse order, even if the benchmark has failed. */
export class BenchInstallation {
  /** Prints a progress message for the user. */
  readonly say: (line: string) => void
  readonly #closers: (() => Promise<unknown>)[] = []
  #stopped = false

  constructor(say: (line: string) => void) {
    this.say = say
  }

  /**
   * Registers a cleanup function.
   * @throws if `stop` has been called, in which case the cleanup starts immediately
   */
  defer(close: () => Promise<unknown>): void {
    this.#closers.push(close)
    if (!this.#stopped) return
    void this.end()
    throw new Error('the bench was stopped')
  }

  async end(): Promise<void> {
    for (let close = this.#closers.pop(); close; close = this.#closers.pop()) {
      await close().catch((error) => this.say(`while cleaning up: ${error}`))
    }
  }

  /** Cleans up like `end`, and also prevents anything new from being started. */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.end()
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  async folder(): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), 'quorum-bench-'))
    this.defer(() => rm(folder, { recursive: true, force: true, maxRetries: 3 }))
    return folder
  }

  /** Starts a Node process with `env` added to a minimal environment. Its stdout is piped, for use with `lineWith`. */
  spawn(args: string[], env: Record<string, string>): ChildProcess {
    const child = spawn(process.execPath, args, {
      cwd: root,
      env: { ...bareEnvironment(), ...env },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    this.defer(() => ended(child))
    return child
  }

  /** Starts one of the helper programs listed in `run.ts`, and sends it `input` as an IPC message. */
  fork(program: string, input: Serializable): ChildProcess {
    const options = { cwd: root, env: bareEnvironment(), execArgv: [] }
    const child = fork(join(here, 'run.js'), ['--program', program], options)
    child.send(input)
    this.defer(() => ended(child))
    return child
  }
}

/**
 * Returns only `PATH` and `HOME`. A token or `REDIS_URL` from the caller's environment would change what we measure.
 */
const bareEnvironment = (): Record<string, string> => ({
  PATH: process.env.PATH ?? '',
  HOME: process.env.HOME ?? tmpdir(),
})

/** Stops a process with SIGTERM and waits for it to exit. Uses SIGKILL if that takes too long. */
export async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const exit = once(child, 'exit')
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), exitTimeoutMs)
  await exit
  clearTimeout(timer)
}

/** Waits for the first line of stdout that contains `text`, and returns it. Later lines are read and discarded. */
export async function lineWith(child: ChildProcess, text: string): Promise<string> {
  if (!child.stdout) throw new Error('the process was started without a pipe')
  const lines = createInterface({ input: child.stdout })
  return new Promise((resolve, reject) => {
    lines.on('line', (line) => line.includes(text) && resolve(line))
    child.once('exit', (code) => reject(new Error(`a process ended with ${code} before it said "${text}"`)))
  })
}

/** Waits for the next IPC message from a forked process. Rejects if the process exits first. */
export async function told<T>(child: ChildProcess): Promise<T> {
  const exited = new AbortController()
  const onExit = () => exited.abort(new Error('a program of the bench ended too early'))
  child.once('exit', onExit)
  try {
    const [message] = await once(child, 'message', { signal: exited.signal })
    return message as T
  } finally {
    child.off('exit', onExit)
  }
}
