/**
 * Lets the bot get the hardware details of hosts that aren't in a cluster yet, for the `node check` command.
 *
 * Quorum's API tokens don't exist on such a host, so reading it requires the root password, which only one kind of
 * worker process has. The bot therefore sends its request through a Redis queue, and that worker responds. This file
 * has both ends: `HostMeasurer` asks and `answerHostMeasurements` answers.
 */

import type { Log } from '../../core/log.ts'
import type { HostMeasurements } from '../../core/services.ts'
import { answerQuestions, RemoteAnswers, type RemoteStore, type Topic } from '../../engine/messaging/remote-answers.ts'
import type { Clusters } from '../../proxmox/port.ts'

/** Answers are cached for `freshMs`. The bot checks for one every `checkIntervalMs`, by default for up to `waitMs`. */
const topic: Topic = { queue: 'host-looks', freshMs: 10_000, waitMs: 2500, checkIntervalMs: 50 }

interface Question {
  cluster: string
  names: readonly string[]
}

type MeasuringWorker = RemoteStore & {
  look(cluster: string, names: readonly string[]): Promise<HostMeasurements>
  log: Pick<Log, 'warn'>
}

/** Starts answering requests. Runs in a worker that may log in to hosts, on behalf of the processes that may not. */
export function answerHostMeasurements({ look: measureHosts, log, ...installation }: MeasuringWorker): {
  close(): Promise<void>
} {
  const measure = ({ cluster, names }: Question): Promise<HostMeasurements> => measureHosts(cluster, names)
  return answerQuestions<Question, HostMeasurements>(topic, installation, measure, {
    concurrency: 4,
    onError: (error) => log.warn({ error: error.message }, 'host looks'),
  })
}

/** Requests measurements of hosts that aren't in a cluster yet from a worker that may log in to them. */
export class HostMeasurer {
  readonly #answers: RemoteAnswers<Question, HostMeasurements>
  readonly #clusters: Pick<Clusters, 'get'> | undefined

  constructor(installation: RemoteStore, clusters?: Pick<Clusters, 'get'>) {
    this.#clusters = clusters
    this.#answers = new RemoteAnswers(topic, installation)
  }

  /** Returns the measurements, or `undefined` if no worker responded in time. The worker's own timeout is shorter. */
  readonly ask = (
    cluster: string,
    names: readonly string[],
    signal: AbortSignal,
  ): Promise<HostMeasurements | undefined> =>
    // The last argument is the cluster's own time limit for a probe, which replaces `waitMs` if we have it.
    this.#answers.ask({ cluster, names }, signal, this.#clusters?.get(cluster).pace.signal('probe'))

  close = (): Promise<void> => this.#answers.close()
}
