/** Lets `vm screen` and `vm key` use a VM's console through a worker, since the bot's token may not. */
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

const topic: Topic = { queue: 'screens', freshMs: 60_000, waitMs: visitTimeoutMs + 1500, checkIntervalMs: 50 }

/** A screen of the greatest size takes about 60 MB while it is read. */
const maxParallelVisits = 3

const toInstallation = (runtime: Runtime) => ({ ...runtime, redis: runtime.queueRedis, now: Date.now })

export const screenFeature = {
  services({ runtime, onClose }) {
    const answers = new RemoteAnswers<string, ConsoleResult | undefined>(topic, toInstallation(runtime))
    onClose(answers.close)

    const screens: Screens = {
      visit(request) {
        const question = runtime.recordCrypto.wrap(topic.queue, 'question', request)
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

    // A student's commands are planned by this worker, so it need not wait for questions.
    if (isAlone) {
      services.screens.visit = visit
      return {}
    }

    return answerQuestions<string, ConsoleResult | undefined>(
      topic,
      toInstallation(runtime),
      async (signed) => {
        const request = runtime.recordCrypto.unwrap<ConsoleRequest>(topic.queue, 'question', signed)
        return request && visit(request)
      },
      { concurrency: maxParallelVisits, onError: (error) => runtime.log.warn({ error: error.message }, 'screens') },
    )
  },
} satisfies Feature
