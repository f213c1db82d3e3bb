/**
 * Runs the bot or worker of `quorum lab` (Quorum on a simulated cluster) as a child process, and defines the IPC
 * messages that it exchanges with the parent.
 *
 * They are separate processes so that a user can kill one and watch its jobs continue, and so that a new build can
 * restart both while the simulated cluster keeps its state.
 */

import { type ChildProcess, fork } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { UpsConfig } from '../config/assemble.ts'
import type { ClockSample } from './lab-time.ts'

/** The child's settings. They are sent over IPC so that no secret ends up in a file or in the environment. */
export interface LabSettings {
  cluster: {
    endpoints: string[]
    act: { id: string; secret: string }
    read: { id: string; secret: string }
    access: { id: string; secret: string }
    ca: string
    ups: UpsConfig
    runsQuorumOn: { guest: number } | undefined
  }
  hosts: { name: string; endpoint: string }[]
  /** Used only by the worker. */
  rootPassword: string
  /** The URL of the simulator's control API. */
  control: string
  /** The port of the web page where users enter secrets. The worker needs it to build links. */
  linkPort: number
  redisUrl: string | undefined
  prefix: string
  /** How many times the lab has been reset. */
  resets?: number
  /** The file for the bot's and worker's JSON logs, which keeps them out of the terminal. */
  logFile: string
}

/** Updates the child's simulated clock after a speed change. The first message also contains the `LabSettings`. */
export interface ClockMessage {
  clock: ClockSample
}

export interface ReadyMessage {
  /** The web chat's URL. Only the bot sends this. */
  chatUrl?: string | undefined
}

/**
 * Asks the bot to discard what it knows about the cluster, after a lab reset. The bot replies with a `ReadyMessage`.
 */
export const forgetMessage = 'forget'

const restartAfterMs = 300
/** The longer restart delay for a child that exited before it was ready, such as after saving a file with a bug. */
const retryAfterMs = 3000
/** How long a child gets to exit after SIGTERM before we send SIGKILL. */
const killAfterMs = 4000

/** Supervises the lab's bot or worker process, restarting it whenever it exits. */
export class LabChild {
  /**
   * Resolves when the child is first ready, with the web chat's URL if it is the bot. Rejects if the first start fails.
   */
  readonly ready: Promise<string | undefined>
  readonly #name: 'lab-bot' | 'lab-worker'
  readonly #settings: LabSettings
  readonly #readClock: () => ClockSample
  #process!: ChildProcess
  /** The last process that reported ready. It differs from `#process` while a new one is starting. */
  #readyProcess: ChildProcess | undefined
  #isStopping = false
  #isRestarting = false

  constructor(name: 'lab-bot' | 'lab-worker', settings: LabSettings, readClock: () => ClockSample) {
    this.#name = name
    this.#settings = settings
    this.#readClock = readClock
    this.ready = new Promise((resolve, reject) => this.#start(resolve, reject))
  }

  /** Forks the child. `resolve` and `reject` settle `ready`, so they have no effect after the first start. */
  #start(resolve: (chatUrl: string | undefined) => void, reject: (error: Error) => void): void {
    let isReady = false

    const program = join(import.meta.dirname, '../cli.js')
    const logDescriptor = openSync(this.#settings.logFile, 'a')
    this.#process = fork(program, [this.#name], { stdio: ['ignore', logDescriptor, 'inherit', 'ipc'] })
    closeSync(logDescriptor)

    this.#process.send({ ...this.#settings, clock: this.#readClock() } satisfies LabSettings & ClockMessage)
    this.#process.on('message', ({ chatUrl }: ReadyMessage) => {
      isReady = true
      this.#readyProcess = this.#process
      resolve(chatUrl)
    })

    this.#process.on('exit', (code) => {
      if (this.#isStopping) return
      if (!isReady) reject(new Error(`${this.#name} ended with ${code} before it was ready`))

      const waitMs = isReady || this.#isRestarting ? restartAfterMs : retryAfterMs
      setTimeout(() => {
        if (!this.#isStopping) this.#start(resolve, reject)
      }, waitMs)
      this.#isRestarting = false
    })
  }

  sendClock(): void {
    if (this.#process.connected) this.#process.send({ clock: this.#readClock() } satisfies ClockMessage)
  }

  /** Sends `forgetMessage` and waits for the bot's reply. If the bot is starting or exits, retries once it is ready. */
  async forgetCluster(): Promise<void> {
    while (!this.#isStopping) {
      const child = this.#process
      if (this.#readyProcess !== child || !child.connected) {
        await delay(restartAfterMs)
        continue
      }

      child.send(forgetMessage)
      const result = await new Promise<'answered' | 'ended'>((resolve) => {
        const onExit = (): void => resolve('ended')
        child.once('exit', onExit).once('message', () => {
          child.off('exit', onExit)
          resolve('answered')
        })
      })
      if (result === 'answered') return
    }
  }

  /** Kills the process without waiting for its jobs, and doesn't restart it. */
  kill(): Promise<void> {
    this.#process.kill('SIGKILL')
    return this.stop()
  }

  /** Terminates the process, which makes the `exit` handler start a new one. */
  restart(): void {
    this.#isRestarting = true
    this.#terminate(this.#process)
  }

  stop(): Promise<void> {
    this.#isStopping = true
    return this.#terminate(this.#process)
  }

  #terminate(child: ChildProcess): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve()

    return new Promise((resolve) => {
      const timer = setTimeout(() => child.kill('SIGKILL'), killAfterMs)
      child.once('exit', () => {
        clearTimeout(timer)
        resolve()
      })
      child.kill('SIGTERM')
    })
  }
}
