import { randomUUID } from 'node:crypto'
import type { Services } from '../core/command.ts'
import { Refused } from '../core/errors.ts'
import { redact } from '../core/redact.ts'
import type { Installation } from '../messaging/remote-answers.ts'
import { answerQuestions, RemoteAnswers, type Topic } from '../messaging/remote-answers.ts'
import type { Clusters, Proxmox, Volume } from '../proxmox/port.ts'

declare module '../core/services.ts' {
  interface Services {
    /**
     * Lists the contents of storages with the token of a worker. To the read token Proxmox shows no backups, and gives no error:
     * seeing one needs `VM.Backup`, which also allows restoring it.
     */
    volumes(cluster: string): Pick<Proxmox, 'storageContents'>
  }
}

const topic: Topic = { queue: 'volume-lists', freshMs: 15_000, waitMs: 10_000, checkEveryMs: 25 }

interface Question {
  cluster: string
  node: string
  storage: string
  content: string | undefined
  /** Makes each question a new one: a backup must be listed as soon as it is made. */
  id: string
}

type Listed = { volumes: Volume[] } | { error: string }

/** In a worker: answers the signed questions of `openVolumeLists`. */
export const answerVolumeLists = (
  installation: Installation,
  clusters: Pick<Clusters, 'get'>,
  onError: (error: Error) => void,
) =>
  answerQuestions<string, Listed>(
    topic,
    installation,
    async (sealed) => {
      const question = installation.seal.unwrap<Question>(topic.queue, 'question', sealed)
      if (!question) return { error: 'not signed by this installation' }
      try {
        return {
          volumes: await clusters
            .get(question.cluster)
            .storageContents(question.node, question.storage, question.content),
        }
      } catch (error) {
        return { error: redact((error as Error).message) }
      }
    },
    { concurrency: 16, onError },
  )

/** The service `volumes` of the bot. */
export function openVolumeLists(installation: Installation): Pick<Services, 'volumes'> & { close(): Promise<void> } {
  const answers = new RemoteAnswers<string, Listed>(topic, installation)
  return {
    close: answers.close,
    volumes: (cluster) => ({
      async storageContents(node, storage, content, o) {
        const question: Question = { cluster, node, storage, content, id: randomUUID() }
        const listed = await answers.ask(installation.seal.wrap(topic.queue, 'question', question), o?.signal)
        if (listed && 'volumes' in listed) return listed.volumes
        throw new Refused('storages-unread', { storages: storage }, { raw: listed?.error })
      },
    }),
  }
}
