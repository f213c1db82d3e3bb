/** Lets the bot read storage contents through a worker, because Proxmox shows no disks to the bot's read token. */

import { randomUUID } from 'node:crypto'
import type { Services } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import type { Installation } from '../../engine/messaging/remote-answers.ts'
import { answerQuestions, RemoteAnswers, type Topic } from '../../engine/messaging/remote-answers.ts'
import type { Clusters, Proxmox, Volume } from '../../proxmox/port.ts'
import type { TokenRights } from '../access/rights.ts'

const topic: Topic = { queue: 'volume-lists', freshMs: 15_000, waitMs: 10_000, checkIntervalMs: 25 }

/** The contents of a storage, the configuration in a backup, or the permissions of the token that lists them. */
type Subject =
  | { node: string; storage: string; content: string | undefined }
  | { node: string; volid: string }
  | { token: 'act' }

/** `id` makes each question a new one: a backup must be listed as soon as it is made. */
type Question = Subject & { cluster: string; id: string }

type Listed =
  | { volumes: Volume[] }
  | { config: string }
  | { permissions: TokenRights['permissions'] }
  | { error: string }

/** Answers pass through Redis, so they have only what a plan needs: no notes, cloud-init passwords or environment. */
const plannedLine =
  /^(?:(?:(?:ide|sata|scsi|virtio|mp|net|usb|hostpci|virtiofs|efidisk|tpmstate)\d+|rootfs|name|hostname|memory|boot|bootdisk|smbios1):.*|lxc\.[\w.-]+ *[:=]|\[.*)/gm

async function readSubject(proxmox: Proxmox, subject: Subject): Promise<Listed> {
  if ('token' in subject) return { permissions: await proxmox.permissions() }
  if ('storage' in subject) {
    return { volumes: await proxmox.storageContents(subject.node, subject.storage, subject.content) }
  }

  const lines = (await proxmox.backupConfig(subject.node, subject.volid)).match(plannedLine) ?? []
  return { config: lines.join('\n') }
}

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
      const question = installation.recordCrypto.unwrap<Question>(topic.queue, 'question', sealed)
      if (!question) return { error: 'not signed by this installation' }
      try {
        return await readSubject(clusters.get(question.cluster), question)
      } catch (error) {
        return { error: redact((error as Error).message) }
      }
    },
    { concurrency: 16, onError },
  )

/** The service `volumes` of the bot. */
export function openVolumeLists(installation: Installation): Pick<Services, 'volumes'> & { close(): Promise<void> } {
  const answers = new RemoteAnswers<string, Listed>(topic, installation)

  const ask = (cluster: string, subject: Subject, signal: AbortSignal | undefined): Promise<Listed | undefined> => {
    const question: Question = { ...subject, cluster, id: randomUUID() }
    return answers.ask(installation.recordCrypto.wrap(topic.queue, 'question', question), signal)
  }
  const toRefusal = (storages: string, listed: Listed | undefined): UserError =>
    new UserError('storages-unread', { storages }, { raw: listed && 'error' in listed ? listed.error : undefined })

  return {
    close: answers.close,
    volumes: (cluster) => ({
      async storageContents(node, storage, content, options) {
        const listed = await ask(cluster, { node, storage, content }, options?.signal)
        if (listed && 'volumes' in listed) return listed.volumes
        throw toRefusal(storage, listed)
      },
      async permissions(options) {
        const listed = await ask(cluster, { token: 'act' }, options?.signal)
        if (listed && 'permissions' in listed) return listed.permissions
        throw toRefusal(cluster, listed)
      },
      async backupConfig(node, volid, options) {
        const listed = await ask(cluster, { node, volid }, options?.signal)
        if (listed && 'config' in listed) return listed.config
        throw toRefusal(volid, listed)
      },
    }),
  }
}
