/**
 * Checks a lesson's goals about shared storage and Ceph on the student's simulated cluster.
 *
 * A guest can only start on another node if that node can reach its disks, so we only accept a storage that is shared
 * and configured on all three nodes.
 *
 * Each check returns a finding (created by `missing`) for everything that is still to do, with the commands that the
 * last hint reveals. An empty list means that the goal is met.
 */
import type { LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type GoalFinding, missing } from './finding.ts'
import { checkOnline } from './nodes.ts'
import { anyValue, type CheckOf } from './schema.ts'

/** The `storage add` options for the simulated NAS, used in the suggested command. */
const nasOptions = 'type:nfs server:172.16.1.20 export:/volume1/NASAccess'

/** Lists the shared storages. A directory storage is local to its node, even if it's marked as shared. */
const listShared = ({ storages }: LessonFacts): LessonFacts['storages'] =>
  storages.filter(({ shared, type }) => shared && type !== 'dir')

/** Returns the names of the shared storages that accept all of these content types on all three nodes. */
function listSuitable(content: readonly string[], facts: LessonFacts): string[] {
  const usable = listShared(facts).filter((entry) => content.every((kind) => entry.content.includes(kind)))
  const isOnAllNodes = (name: string): boolean =>
    nodeNames.every((node) => usable.some((entry) => entry.storage === name && entry.node === node))
  return [...new Set(usable.map(({ storage }) => storage))].filter(isOnAllNodes)
}

/**
 * Resolves a lesson's storage requirement to the names of the storages that satisfy it.
 * @param word `shared` for any shared storage for disk images, `ceph` for any Ceph pool, or a storage name.
 */
export function listStoragesMeantBy(word: string, facts: LessonFacts): string[] {
  if (word === 'shared') return listSuitable(['images'], facts)
  if (word === 'ceph') return facts.storages.filter(({ type }) => type === 'rbd').map(({ storage }) => storage)
  return [word]
}

export function checkStorage({ storage: name, content }: CheckOf<'storage'>, facts: LessonFacts): GoalFinding[] {
  const matchesName = (storage: string): boolean => name === anyValue || storage === name
  if (listSuitable(content, facts).some(matchesName)) return []

  const existing = listShared(facts).find(({ storage }) => matchesName(storage))
  if (!existing) {
    const storage = name === anyValue ? 'nas' : name
    const add = `storage add ${storage} ${nasOptions} content:${content.join(',')}`
    return [missing(name === anyValue ? 'noSharedStorage' : 'noStorage', { storage }, add)]
  }

  const { storage } = existing
  const allContent = [...new Set([...existing.content, ...content])].join(',')
  const update = `storage update ${storage} content:${allContent} nodes:${nodeNames.join(',')}`
  return [missing('unsuitable', { storage, content: content.join(', ') }, update)]
}

/**
 * Checks the state of Ceph. The goal `healthy` requires all OSDs (Ceph's per-disk daemons) to be up, and `rebuilt`
 * requires that a disk has been lost. Both require Ceph to be `clean`, meaning that all data has all its copies.
 */
export async function checkCeph(check: CheckOf<'ceph'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const offline = checkOnline(nodeNames, facts)
  if (offline.length > 0) return offline
  if (listStoragesMeantBy('ceph', facts).length === 0) return [missing('noCeph', {}, 'ceph setup vms')]

  const { proxmox, signal } = facts
  const [ceph, osds] = await Promise.all([proxmox.cephState('pve1', { signal }), proxmox.cephOsds('pve1', { signal })])
  const downOsds = osds.filter(({ isUp }) => !isUp).map(({ id, node = '?' }) => ({ id, node }))

  if (check.ceph === 'healthy' && downOsds.length > 0) {
    return downOsds.map((osd) => missing('osdDown', osd, `learn restore ${osd.node}`))
  }
  if (check.ceph === 'rebuilt' && !(await hasLostDisk(check.node, downOsds, facts))) {
    const { node } = check
    const cut = `learn cut ${node ?? 'pve2'} disk`
    return [node ? missing('noDiskLostOn', { node }, cut) : missing('noDiskLost', {}, cut)]
  }

  // Ceph can't restore the third copy on a node that has no working OSD left.
  const withoutSpare = downOsds.find((osd) => !osds.some(({ node, isUp }) => node === osd.node && isUp))
  if (withoutSpare) return [missing('noSpare', withoutSpare, `ceph osd replace ${withoutSpare.id}`)]

  // Ceph tracks its data in placement groups (PGs), each with states such as `active` and `clean`.
  const isClean = ceph.state === 'running' && ceph.status.pgStates.every(({ states }) => states.includes('clean'))
  return isClean ? [] : [missing('degraded', {})]
}

/**
 * Returns whether Ceph has lost a disk on `node`, or on any node if that's undefined. The OSD of a disk that has been
 * replaced is no longer listed, so we also look for the task that destroyed it.
 */
async function hasLostDisk(
  node: string | undefined,
  lostOsds: readonly { node: string }[],
  { proxmox, signal }: LessonFacts,
): Promise<boolean> {
  const replacements = (await proxmox.clusterTasks({ signal })).filter(({ type }) => type === 'cephdestroyosd')
  return [...lostOsds, ...replacements].some((loss) => node === undefined || loss.node === node)
}
