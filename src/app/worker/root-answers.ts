/**
 * Handles the bot's requests that need the root password: inspecting standalone hosts, and testing root logins.
 *
 * Only a worker that was started with `--root` has that password. While the bot plans a command, it puts each request
 * (a "question") into a Redis queue and waits briefly for a worker's answer.
 */
import { answerHostMeasurements } from '../../cluster/nodes/host-measurements.ts'
import { answerRootChecks } from '../../cluster/nodes/root-access.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { RootAccess } from '../../proxmox/port.ts'
import type { openWriters } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'
import { createRootChecker } from './check-root.ts'
import { createHostMeasurer } from './measure-hosts.ts'

type Writers = ReturnType<typeof openWriters>

export class RootAnswers {
  readonly #runtime: Runtime
  readonly #rootOf: (cluster: string) => RootAccess
  readonly #writers: Writers
  /** The queue consumers. Undefined until `start` or `close` is called. */
  #workers: { close(): Promise<void> }[] | undefined

  constructor(runtime: Runtime, rootOf: (cluster: string) => RootAccess, writers: Writers) {
    this.#runtime = runtime
    this.#rootOf = rootOf
    this.#writers = writers
  }

  /** Starts consuming both queues. Does nothing if it has been called before, or after `close`. */
  start(): void {
    const queueOptions = { ...this.#runtime, redis: this.#runtime.queueRedis, now: Date.now }
    const warn = (error: Error): void => queueOptions.log.warn({ error: error.message }, 'root checks')

    this.#workers ??= [
      answerHostMeasurements({
        ...queueOptions,
        look: (cluster, names) => createHostMeasurer(this.#rootOf(cluster), this.#writers)(cluster, names),
      }),
      answerRootChecks(
        queueOptions,
        (cluster, nodes) => createRootChecker(this.#rootOf(cluster))(cluster, nodes),
        warn,
      ),
    ]
  }

  /**
   * Modifies `services` so that their first request calls `start`. Each queue costs a connection and regular polling,
   * so use this instead of `start` if nothing else sends requests.
   */
  startWithFirstQuestionOf(services: DispatchServices): void {
    const { measureHosts, checkRootAccess } = services
    services.measureHosts = (...question) => {
      this.start()
      return measureHosts(...question)
    }
    services.checkRootAccess = (...question) => {
      this.start()
      return checkRootAccess(...question)
    }
  }

  async close(): Promise<void> {
    // Setting the list keeps a later `start` from doing anything.
    this.#workers ??= []
    for (const worker of this.#workers) await worker.close()
  }
}
