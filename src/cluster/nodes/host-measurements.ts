/**
 * Lets the bot get the hardware facts of hosts that are not in a cluster yet, for `node check`.
 *
 * Quorum's API tokens do not exist on such a host, so reading it takes root's password, which only one kind of worker
 * process has. The bot sends its question through a queue in Redis, and that worker answers. Both ends are in this
 * file.
 */

import type { Log } from '../../core/log.ts'
import type { HostMeasurements } from '../../core/services.ts'
import { answerQuestions, RemoteAnswers, type RemoteStore, type Topic } from '../../engine/messaging/remote-answers.ts'
import type { Clusters } from '../../proxmox/port.ts'

const topic: Topic = { queue: 'host-looks', freshMs: 10_000, waitMs: 2500, checkIntervalMs: 50 }

interface Question {
  cluster: string
  names: readonly string[]
}

type MeasuringWorker = RemoteStore & {
  look(cluster: string, names: readonly string[]): Promise<HostMeasurements>
  log: Pick<Log, 'warn'>
}

/** Runs in a worker that may log in on hosts, and measures them for the processes that may not. */
export function answerHostMeasurements({ look: measureHosts, log, ...installation }: MeasuringWorker): {
  close(): Promise<void>
} {
  const measure = ({ cluster, names }: Question): Promise<HostMeasurements> => measureHosts(cluster, names)
  return answerQuestions<Question, HostMeasurements>(topic, installation, measure, {
    concurrency: 4,
    onError: (error) => log.warn({ error: error.message }, 'host looks'),
  })
}

/** Measures hosts that are not in a cluster yet, by way of a worker that may log in on them. */
export class HostMeasurer {
  readonly #answers: RemoteAnswers<Question, HostMeasurements>
  readonly #clusters: Pick<Clusters, 'get'> | undefined

  constructor(installation: RemoteStore, clusters?: Pick<Clusters, 'get'>) {
    this.#clusters = clusters
    this.#answers = new RemoteAnswers(topic, installation)
  }

  /** Undefined when no worker has answered in time. The worker's own limit is shorter. */
  readonly ask = (
    cluster: string,
    names: readonly string[],
    signal: AbortSignal,
  ): Promise<HostMeasurements | undefined> =>
    this.#answers.ask({ cluster, names }, signal, this.#clusters?.get(cluster).pace.signal('probe'))

  close = (): Promise<void> => this.#answers.close()
}
