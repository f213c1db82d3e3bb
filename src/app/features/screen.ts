/**
 * Lets `vm screen` and `vm key` use a VM's console.
 *
 * The bot's API token has no console access, so the bot sends a signed request through a Redis queue. A worker performs
 * the visit (one console session) with its own token and sends back the result.
 */
import { answerQuestions, RemoteAnswers, type Topic } from '../../engine/messaging/remote-answers.ts'
import { openConsoleLocks } from '../../features/screen/console-locks.ts'
import {
  type ConsoleRequest,
  type ConsoleResult,
  type Screens,
  visitConsole,
  visitTimeoutMs,
} from '../../features/screen/console-visit.ts'
import { startDeadline } from '../../proxmox/http/deadline.ts'
import type { Runtime } from '../runtime.ts'
import type { Feature } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    screens: Screens
  }
}

/** The request queue's settings. The bot waits 1.5 seconds longer than a visit may take. */
const topic: Topic = { queue: 'screens', freshMs: 60_000, waitMs: visitTimeoutMs + 1500, checkIntervalMs: 50 }

/** Limits memory use: reading a screen at the maximum size takes about 60 MB. */
const maxParallelVisits = 3

const toRemoteStore = (runtime: Runtime) => ({ ...runtime, redis: runtime.queueRedis, now: Date.now })

export const screenFeature = {
  services({ runtime, onClose }) {
    const answers = new RemoteAnswers<string, ConsoleResult | undefined>(topic, toRemoteStore(runtime))
    onClose(answers.close)

    const screens: Screens = {
      visit(request) {
        const question = runtime.recordCrypto.wrap(topic.queue, 'question', request)
        // Extend the timeout if the cluster has been responding slowly.
        const stretch = runtime.nodes.get(request.cluster)?.pace.stretch('call', request.guest.node)
        const deadline = startDeadline(topic.waitMs, undefined, stretch)
        return answers.ask(question, undefined, deadline.signal).finally(deadline.end)
      },
      pictures: runtime.pictures,
    }
    return { screens }
  },

  startInWorker({ runtime, services, writers, isAlone }) {
    const locks = openConsoleLocks(runtime.queueRedis, runtime.prefix, runtime.ended)
    const visit = (request: ConsoleRequest): Promise<ConsoleResult> =>
      visitConsole(request, { ...locks, proxmox: writers.get(request.cluster), pictures: runtime.pictures })

    // On a student's simulated cluster, this worker also plans the commands, so they can skip the queue.
    if (isAlone) {
      services.screens.visit = visit
      return {}
    }

    return answerQuestions<string, ConsoleResult | undefined>(
      topic,
      toRemoteStore(runtime),
      async (signed) => {
        const request = runtime.recordCrypto.unwrap<ConsoleRequest>(topic.queue, 'question', signed)
        return request && visit(request)
      },
      { concurrency: maxParallelVisits, onError: (error) => runtime.log.warn({ error: error.message }, 'screens') },
    )
  },
} satisfies Feature
