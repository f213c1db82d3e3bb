/**
 * Answers the bot's questions that need root's password: measuring hosts, and testing logins.
 *
 * Only a worker that was started with `--root` has that password. The bot puts each question into a queue in Redis
 * while it plans a command, and waits briefly for the answer.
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
  #workers: { close(): Promise<void> }[] | undefined

  constructor(runtime: Runtime, rootOf: (cluster: string) => RootAccess, writers: Writers) {
    this.#runtime = runtime
    this.#rootOf = rootOf
    this.#writers = writers
  }

  /** Starts to serve both queues. It does nothing the second time, or after `close`. */
  start(): void {
    const queues = { ...this.#runtime, redis: this.#runtime.queueRedis, now: Date.now }
    const warn = (error: Error): void => queues.log.warn({ error: error.message }, 'root checks')

    this.#workers ??= [
      answerHostMeasurements({
        ...queues,
        look: (cluster, names) => createHostMeasurer(this.#rootOf(cluster), this.#writers)(cluster, names),
      }),
      answerRootChecks(queues, (cluster, nodes) => createRootChecker(this.#rootOf(cluster))(cluster, nodes), warn),
    ]
  }

  /** Each queue costs a connection and regular checks. Where only these services ask, it is served from their first question on. */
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
    this.#workers ??= []
    for (const worker of this.#workers) await worker.close()
  }
}
