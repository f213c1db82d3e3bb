import { contentOf, downloadLine, parseChecksum } from '../../cluster/storage/download.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { done, impossible, type Step, type StepTitle, todo } from './step.ts'

type Wanted = Blueprint['downloads'][number]

/** Steps that download files. A file that exists is not downloaded again. */
export const downloadSteps = (blueprint: Blueprint, current: ClusterFacts): Step[] =>
  blueprint.downloads.map((wanted) => downloadStep(wanted, blueprint, current))

/** The volume id that the file will have. */
export const volidOf = ({ to, name }: Wanted): string => `${to}:${contentOf(name)}/${name}`

function downloadStep(wanted: Wanted, { cluster, storage: planned }: Blueprint, current: ClusterFacts): Step {
  const { to: storage, url, name } = wanted
  const volid = volidOf(wanted)
  const content = contentOf(name)!
  const title: StepTitle = { kind: 'download', values: { volid } }
  if (current.files.get(storage)?.includes(volid)) return done(title)
  const existing = current.ha.storages.find((one) => one.storage === storage && one.status === 'available')
  const added = planned.find(({ id }) => id === storage)
  if (!existing && !added) return impossible(title, 'unreadable', { storage })
  const contents: readonly string[] = existing?.content ?? added?.content ?? [content]
  if (added?.type === 'ceph' || !contents.includes(content)) return impossible(title, 'not-taken', { storage, content })
  const node = existing?.node ?? added?.nodes?.[0] ?? cluster?.first ?? ''
  const checksum = wanted.checksum === undefined ? undefined : parseChecksum(wanted.checksum)
  return todo(title, {
    worker: 'storage-download',
    payload: { node, storage, content, name, from: { url }, checksum },
    command: `storage download ${url} storage:${storage} name:${name}${checksum ? ` checksum:${checksum.sum}` : ''}`,
    shell: downloadLine({ node, storage, content, name, url, checksum }),
  })
}
