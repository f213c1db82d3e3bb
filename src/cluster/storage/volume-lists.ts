/**
 * Lets the bot process read storage contents and the guest configurations inside backups, by asking a worker process.
 *
 * The bot only has a read-only API token, and Proxmox silently omits disks and backups from the lists that this token
 * gets. Workers have the token that can make changes, so the bot sends a request through a Redis queue and a worker
 * replies. Requests are signed, so that access to Redis alone isn't enough to use that token. This file contains both
 * sides.
 */
import { randomUUID } from 'node:crypto'
import type { Services } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { answerQuestions, RemoteAnswers, type RemoteStore, type Topic } from '../../engine/messaging/remote-answers.ts'
import { waitLimitsMs } from '../../proxmox/http/time-limits.ts'
import type { Clusters, Proxmox, Volume } from '../../proxmox/port.ts'
import type { TokenRights } from '../access/rights.ts'

const topic: Topic = { queue: 'volume-lists', freshMs: 15_000, waitMs: waitLimitsMs.usual, checkIntervalMs: 25 }

/** What to read: a storage's contents, the configuration in a backup, or the permissions of the worker's token. */
type Subject =
  { node: string; storage: string; content: string | undefined } | { node: string; volid: string } | { token: 'act' }

/** A request. The unique `id` bypasses the response cache, because a new backup must show up immediately. */
type Question = Subject & { cluster: string; id: string }

type Answer =
  { volumes: Volume[] } | { config: string } | { permissions: TokenRights['permissions'] } | { error: string }

/**
 * Matches the configuration lines that we return, such as `scsi0: …` or `memory: 2048`. Responses pass through Redis,
 * so we only include what commands need, and leave out notes, cloud-init passwords and environment variables.
 */
const relevantLinePattern =
  /^(?:(?:(?:ide|sata|scsi|virtio|mp|net|usb|hostpci|virtiofs|efidisk|tpmstate)\d+|rootfs|name|hostname|memory|boot|bootdisk|smbios1):.*|lxc\.[\w.-]+ *[:=]|\[.*)/gm

async function readSubject(proxmox: Proxmox, subject: Subject): Promise<Answer> {
  if ('token' in subject) return { permissions: await proxmox.permissions() }
  if ('storage' in subject) {
    return { volumes: await proxmox.storageContents(subject.node, subject.storage, subject.content) }
  }

  const lines = (await proxmox.backupConfig(subject.node, subject.volid)).match(relevantLinePattern) ?? []
  return { config: lines.join('\n') }
}

/** The worker's side: starts responding to the signed requests that `openVolumeLists` sends. */
export const answerVolumeLists = (
  installation: RemoteStore,
  clusters: Pick<Clusters, 'get'>,
  onError: (error: Error) => void,
) =>
  answerQuestions<string, Answer>(
    topic,
    installation,
    async (sealed) => {
      const question = installation.recordCrypto.unwrap<Question>(topic.queue, 'question', sealed)
      if (!question) return { error: 'not signed by this installation' }
      try {
        return await readSubject(clusters.get(question.cluster), question)
      } catch (error) {
        return { error: (error as Error).message }
      }
    },
    { concurrency: 16, onError },
  )

/** The bot's side: creates the `volumes` service, which sends its requests to a worker. */
export function openVolumeLists(
  installation: RemoteStore,
  clusters: Pick<Clusters, 'get'>,
): Pick<Services, 'volumes'> & { close(): Promise<void> } {
  const answers = new RemoteAnswers<string, Answer>(topic, installation)

  const ask = (cluster: string, subject: Subject, signal: AbortSignal | undefined): Promise<Answer | undefined> => {
    const question: Question = { ...subject, cluster, id: randomUUID() }
    return answers.ask(
      installation.recordCrypto.wrap(topic.queue, 'question', question),
      signal,
      clusters.get(cluster).pace.signal('usual'),
    )
  }
  const toUnreadError = (storages: string, answer: Answer | undefined): UserError =>
    new UserError('storages-unread', { storages }, { raw: answer && 'error' in answer ? answer.error : undefined })

  return {
    close: answers.close,
    volumes: (cluster) => ({
      async storageContents(node, storage, content, options) {
        const answer = await ask(cluster, { node, storage, content }, options?.signal)
        if (answer && 'volumes' in answer) return answer.volumes
        throw toUnreadError(storage, answer)
      },
      async permissions(options) {
        // `act` is the token that can make changes.
        const answer = await ask(cluster, { token: 'act' }, options?.signal)
        if (answer && 'permissions' in answer) return answer.permissions
        throw toUnreadError(cluster, answer)
      },
      async backupConfig(node, volid, options) {
        const answer = await ask(cluster, { node, volid }, options?.signal)
        if (answer && 'config' in answer) return answer.config
        throw toUnreadError(volid, answer)
      },
    }),
  }
}
