/**
 * Checks a lesson's goals about shared storage and Ceph on the student's simulated cluster.
 *
 * A guest can start on another node only if that node reaches its disks, so a storage counts only if it is shared and
 * on all three nodes. Ceph shares the nodes' own disks, each run by a daemon called OSD. It is `clean` when all data
 * has all its copies, and `rebuilt` asks for that after a disk was lost. An empty list of findings means that the goal
 * is met.
 */
import type { LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type GoalFinding, missing } from './finding.ts'
import { checkOnline } from './nodes.ts'
import { any, type CheckOf } from './schema.ts'

const nasOptions = 'type:nfs server:172.16.1.20 export:/volume1/NASAccess'

/** A node's folder stays its own even if it is marked as shared. */
const listShared = ({ storages }: LessonFacts): LessonFacts['storages'] =>
  storages.filter(({ shared, type }) => shared && type !== 'dir')

/** The shared storages that accept this content on all three nodes. */
function listSuitable(content: readonly string[], facts: LessonFacts): string[] {
  const usable = listShared(facts).filter((entry) => content.every((kind) => entry.content.includes(kind)))
  const isOnAllNodes = (name: string): boolean =>
    nodeNames.every((node) => usable.some((entry) => entry.storage === name && entry.node === node))
  return [...new Set(usable.map(({ storage }) => storage))].filter(isOnAllNodes)
}

/** @param word `shared`, `ceph`, or the name of a storage */
export function listStoragesMeantBy(word: string, facts: LessonFacts): string[] {
  if (word === 'shared') return listSuitable(['images'], facts)
  if (word === 'ceph') return facts.storages.filter(({ type }) => type === 'rbd').map(({ storage }) => storage)
  return [word]
}

export function checkStorage({ storage: name, content }: CheckOf<'storage'>, facts: LessonFacts): GoalFinding[] {
  const isMeant = (storage: string): boolean => name === any || storage === name
  if (listSuitable(content, facts).some(isMeant)) return []

  const existing = listShared(facts).find(({ storage }) => isMeant(storage))
  if (!existing) {
    const storage = name === any ? 'nas' : name
    const add = `storage add ${storage} ${nasOptions} content:${content.join(',')}`
    return [missing(name === any ? 'noSharedStorage' : 'noStorage', { storage }, add)]
  }

  const { storage } = existing
  const allContent = [...new Set([...existing.content, ...content])].join(',')
  const update = `storage update ${storage} content:${allContent} nodes:${nodeNames.join(',')}`
  return [missing('unsuitable', { storage, content: content.join(', ') }, update)]
}

export async function checkCeph(check: CheckOf<'ceph'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const offline = checkOnline(nodeNames, facts)
  if (offline.length > 0) return offline
  if (listStoragesMeantBy('ceph', facts).length === 0) return [missing('noCeph', {}, 'ceph setup vms')]

  const { proxmox, signal } = facts
  const [ceph, osds] = await Promise.all([proxmox.cephState('pve1', { signal }), proxmox.cephOsds('pve1', { signal })])
  const lost = osds.filter(({ isUp }) => !isUp).map(({ id, node = '?' }) => ({ id, node }))

  if (check.ceph === 'healthy' && lost.length > 0) {
    return lost.map((osd) => missing('osdDown', osd, `learn restore ${osd.node}`))
  }
  if (check.ceph === 'rebuilt' && !(await hasLostDisk(check.node, lost, facts))) {
    const { node } = check
    const cut = `learn cut ${node ?? 'pve2'} disk`
    return [node ? missing('noDiskLostOn', { node }, cut) : missing('noDiskLost', {}, cut)]
  }

  const withoutSpare = lost.find((osd) => !osds.some(({ node, isUp }) => node === osd.node && isUp))
  if (withoutSpare) return [missing('noSpare', withoutSpare, `ceph osd replace ${withoutSpare.id}`)]

  const isClean = ceph.state === 'running' && ceph.status.pgStates.every(({ states }) => states.includes('clean'))
  return isClean ? [] : [missing('degraded', {})]
}

/** The OSD of a disk that was replaced is no longer listed, but the task that destroyed it is. */
async function hasLostDisk(
  node: string | undefined,
  lostOsds: readonly { node: string }[],
  { proxmox, signal }: LessonFacts,
): Promise<boolean> {
  const replacements = (await proxmox.clusterTasks({ signal })).filter(({ type }) => type === 'cephdestroyosd')
  return [...lostOsds, ...replacements].some((loss) => node === undefined || loss.node === node)
}
