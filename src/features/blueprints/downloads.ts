/**
 * Plans the `downloads` section of a blueprint (a YAML file that describes a cluster), which lists the ISOs, container
 * templates and disk images that the storages should have.
 *
 * Each file is downloaded by a Proxmox node, not by Quorum. The file name determines the content type (`debian-12.iso`
 * is `iso`), which must be enabled on the target storage. Existing files are compared by name only.
 */

import { detectContentType, downloadLine, parseChecksum } from '../../cluster/storage/download.ts'
import { decideUnpacking } from '../../cluster/storage/packed-files.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, done, impossible, type StepTitle, todo } from './step.ts'

/** `realUrl` is set if `url` is a stand-in (see hidden-urls.ts). It must not be shown or stored. */
type Download = Blueprint['downloads'][number] & { realUrl?: string }

/** Plans one step for each file. If the file already exists, its step is marked as done. */
export function downloadSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  return blueprint.downloads.map((download) => planDownload(download, blueprint, current))
}

/** Returns the volume ID that the downloaded file will have, such as `local:iso/debian-12.iso`. */
export function downloadVolid({ to, name }: Download): string {
  return `${to}:${detectContentType(name)}/${name}`
}

function planDownload(download: Download, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const { to: storage, url, name } = download
  const volid = downloadVolid(download)
  const title: StepTitle = { kind: 'download', values: { volid } }
  if (current.files.get(storage)?.includes(volid)) return done(title)

  // The storage must either be available now or be added by an earlier step.
  const existing = current.ha.storages.find((entry) => entry.storage === storage && entry.status === 'available')
  const planned = blueprint.storage.find(({ id }) => id === storage)
  if (!existing && !planned) return impossible(title, 'unreadable', { storage })

  // The schema only accepts file names whose extension maps to a content type, so this is never undefined.
  const content = detectContentType(name)!
  const allowedContent: readonly string[] = existing?.content ?? planned?.content ?? [content]
  // A `ceph` storage only holds guest disks, never files.
  const acceptsFile = planned?.type !== 'ceph' && allowedContent.includes(content)
  if (!acceptsFile) return impossible(title, 'not-taken', { storage, content })

  // Proxmox can decompress some files while downloading them. The result has an `ending` if the file is compressed and
  // Proxmox can't unpack it.
  const unpacking = decideUnpacking(new URL(download.realUrl ?? url), name, current.version)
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
