/**
 * Plans the downloads of a blueprint (a YAML file that describes a cluster): the ISOs, container templates and disk
 * images that its storages should have.
 *
 * A node fetches each file itself. A Proxmox storage accepts only the content types that are enabled for it, and the
 * type of a file follows from its name. Files are compared by name only.
 */
import { detectContentType, downloadLine, parseChecksum } from '../../cluster/storage/download.ts'
import { decideUnpacking } from '../../cluster/storage/packed-files.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, done, impossible, type StepTitle, todo } from './step.ts'

type Download = Blueprint['downloads'][number]

/** Plans one step for each file. A file that exists is not downloaded again. */
export function downloadSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  return blueprint.downloads.map((download) => planDownload(download, blueprint, current))
}

/** The volume id that the file will have, such as `local:iso/debian-12.iso`. */
export function downloadVolid({ to, name }: Download): string {
  return `${to}:${detectContentType(name)}/${name}`
}

function planDownload(download: Download, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const { to: storage, url, name } = download
  const volid = downloadVolid(download)
  const title: StepTitle = { kind: 'download', values: { volid } }
  if (current.files.get(storage)?.includes(volid)) return done(title)

  // The storage may exist, or be added by an earlier step.
  const existing = current.ha.storages.find((entry) => entry.storage === storage && entry.status === 'available')
  const planned = blueprint.storage.find(({ id }) => id === storage)
  if (!existing && !planned) return impossible(title, 'unreadable', { storage })

  // The schema only lets file names through whose ending tells their content type.
  const content = detectContentType(name)!
  const allowedContent: readonly string[] = existing?.content ?? planned?.content ?? [content]
  const takesFile = planned?.type !== 'ceph' && allowedContent.includes(content)
  if (!takesFile) return impossible(title, 'not-taken', { storage, content })

  const unpacking = decideUnpacking(new URL(url), name, current.version)
  if ('ending' in unpacking) return impossible(title, 'stays-packed', { ending: unpacking.ending })
  const compression = unpacking.kind === 'unpacked' ? unpacking.compression : undefined

  const node = existing?.node ?? planned?.nodes?.[0] ?? blueprint.cluster?.first ?? ''
  const checksum = download.checksum === undefined ? undefined : parseChecksum(download.checksum)

  let command = `storage download ${url} storage:${storage} name:${name}`
  if (checksum) command += ` checksum:${checksum.sum}`

  return todo(title, {
    worker: 'storage-download',
    payload: { node, storage, content, name, from: { url }, checksum, compression },
    command,
    shell: downloadLine({ node, storage, content, name, url, checksum, compression }),
  })
}
