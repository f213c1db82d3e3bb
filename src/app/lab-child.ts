/**
 * Runs the bot or the worker of `quorum lab` as a child process, and defines the messages that it exchanges with the
 * lab.
 *
 * They are separate processes so that a person can kill one and watch its jobs go on, and so that a new build can
 * restart both while the simulated cluster keeps its state.
 */

import { type ChildProcess, fork } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { UpsConfig } from '../config/assemble.ts'
import type { ClockSample } from './lab-time.ts'

/** Sent to the child over its private channel, so that no secret is in a file or in the environment. */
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
  control: string
  /** The port of the page where people enter secrets. The worker needs it for its links. */
  linkPort: number
  redisUrl: string | undefined
  prefix: string
  /** How often the lab has been reset. */
  resets?: number
  /** The JSON log of bot and worker goes here, so that the terminal stays readable. */
  logFile: string
}

/** The first message to a child has the settings too; later ones only report a new speed of the clock. */
export interface ClockMessage {
  clock: ClockSample
}

export interface ReadyMessage {
  /** Address of the web chat, from the bot. */
  chatUrl?: string | undefined
}

/** Asks the bot to forget the cluster. It answers with a `ReadyMessage`. */
export const forgetMessage = 'forget'

const restartAfterMs = 300
/** This wait follows an exit before the child was ready, such as from a mistake in a file that was just saved. */
const retryAfterMs = 3000
const killAfterMs = 4000

/** The bot or the worker of the lab, as a process that is started again whenever it ends. */
export class LabChild {
  /** The address of the web chat if this is the bot. Rejects if the first start fails. */
  readonly ready: Promise<string | undefined>
  readonly #name: 'lab-bot' | 'lab-worker'
  readonly #settings: LabSettings
  readonly #readClock: () => ClockSample
  #process!: ChildProcess
  #readyProcess: ChildProcess | undefined
  #isStopping = false
  #isRestarting = false

  constructor(name: 'lab-bot' | 'lab-worker', settings: LabSettings, readClock: () => ClockSample) {
    this.#name = name
    this.#settings = settings
    this.#readClock = readClock
    this.ready = new Promise((resolve, reject) => this.#start(resolve, reject))
  }

  /** After the first start `resolve` and `reject` have no effect. */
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

  /** Resolves when the bot has done it. One that is just starting is asked when it is ready. */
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

  /** Ends the process without waiting for its jobs. It is not started again. */
  kill(): Promise<void> {
    this.#process.kill('SIGKILL')
    return this.stop()
  }

  /** Ends the process; it is started again because it has ended. */
  restart(): void {
    this.#isRestarting = true
    this.#end(this.#process)
  }

  stop(): Promise<void> {
    this.#isStopping = true
    return this.#end(this.#process)
  }

  #end(child: ChildProcess): Promise<void> {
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
