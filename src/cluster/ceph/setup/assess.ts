/**
 * Describes what setting up Ceph on a set of disks would provide and cost, and whether another kind of storage would
 * suit the cluster better. `ceph plan` and `ceph setup` show these texts. The calculations are in sizing.ts.
 *
 * Ceph runs one OSD per disk and keeps three copies of all data on different nodes. So three nodes with 1 TB each
 * provide 1 TB of usable space, and if one node fails, the third copy has nowhere to go.
 *
 * A "shortage" is hardware that doesn't meet Ceph's needs, and changes the recommendation. A "risk" is only a warning,
 * such as sharing a network with corosync, whose heartbeats decide which nodes belong to the cluster.
 */

import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { StorageConfig } from '../../../proxmox/port.ts'
import { type ChosenDisk, describeDisk, isSameDisk } from './disks.ts'
import { carriesCorosync, copyCount, isOwnCephStorage } from './layout.ts'
import {
  estimateMemory,
  judgeCardSpeed,
  listOsdNodes,
  nearFullRatio,
  osdSizeBytes,
  rawBytes,
  recoverableBytesWithoutDisk,
  recoverableBytesWithoutNode,
  type SizedOsd,
  usableBytes,
} from './sizing.ts'
import type { Survey, SurveyedNode } from './survey.ts'
import type { SetupTexts } from './texts.ts'

/** If Ceph can use less than this fraction of the raw space, we warn that the nodes are uneven in size. */
const minUsedRatio = 0.9

/** Returns the OSDs that are down although their disks are still in their nodes, for example after a reinstall. */
function listKeptOsds({ osds, disks }: Survey): Survey['osds'] {
  return osds.filter(
    (osd) => !osd.isUp && disks.some(({ node, osdIds }) => node === osd.node && osdIds.includes(osd.id)),
  )
}

/**
 * Returns the OSDs that Ceph will have after the setup: those that are in now, those that come back once Ceph is
 * reinstalled on their node, and one for each new disk.
 */
export function osdsAfter(survey: Survey, disks: ChosenDisk[]): SizedOsd[] {
  const nodesWithoutCeph = survey.nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const returningOsds = listKeptOsds(survey).filter(({ node }) => nodesWithoutCeph.includes(node))
  const existingOsds = survey.osds.filter((osd) => osd.isIn || returningOsds.includes(osd))
  return [...existingOsds.map((osd) => ({ node: osd.node, sizeBytes: osdSizeBytes(osd) })), ...disks]
}

const joinNodeNames = (nodes: SurveyedNode[]): string => nodes.map(({ name }) => name).join(', ')

export const listDisks = (disks: ChosenDisk[]): string =>
  disks.map((disk) => `${disk.node}: ${describeDisk(disk)}`).join('\n')

export function describeSpace(osds: SizedOsd[], texts: SetupTexts): Field {
  const usable = usableBytes(osds)
  const sizes = {
    usable: formatSize(usable),
    raw: formatSize(rawBytes(osds)),
    limit: formatSize(usable * nearFullRatio),
  }
  return { name: texts.fields.space, value: interpolate(texts.space, sizes) }
}

/**
 * Describes what would happen if a node or a disk failed. Makes no prediction if existing data may have fewer than
 * three copies, or if the pools have a custom layout.
 */
export function describeLosses(survey: Survey, osds: SizedOsd[], texts: SetupTexts): Field[] {
  const hasStoppedOsd = survey.osds.some(({ isUp }) => !isUp)
  const hasPoolWithFewCopies = survey.pools.some(({ size }) => size < copyCount)
  if (hasStoppedOsd || hasPoolWithFewCopies) {
    return [{ name: texts.fields.nodeLoss, value: texts.mayLackCopies }]
  }
  if (!survey.hasPlainLayout) return [{ name: texts.fields.nodeLoss, value: texts.dependsOnPools }]

  const describeRecovery = (bytes: number): string =>
    bytes > 0 ? interpolate(texts.recovers, { size: formatSize(bytes) }) : texts.staysDegraded
  return [
    { name: texts.fields.nodeLoss, value: describeRecovery(recoverableBytesWithoutNode(osds)) },
    { name: texts.fields.diskLoss, value: describeRecovery(recoverableBytesWithoutDisk(osds)) },
  ]
}

export function describeMemory({ nodes }: Survey, osds: SizedOsd[], texts: SetupTexts): Field {
  const lines = nodes.map((node) => {
    const { neededBytes, spareBytes } = estimateMemory(node, osds)
    return interpolate(texts.memory, {
      node: node.name,
      needed: formatSize(neededBytes),
      spare: formatSize(spareBytes),
    })
  })
  return { name: texts.fields.memory, value: lines.join('\n') }
}

export function describeNetwork({ nodes }: Survey, network: string, texts: SetupTexts): Field {
  const speeds = nodes.map(judgeCardSpeed)
  const worstSpeed = (['slow', 'unknown'] as const).find((speed) => speeds.includes(speed)) ?? 'fast'
  return { name: texts.fields.network, value: `${network}. ${texts.speeds[worstSpeed]}` }
}

/**
 * Returns one sentence if there are too few nodes or disks. Otherwise returns one for each other shortage: network
 * speed and memory.
 */
export function findShortages(survey: Survey, osds: SizedOsd[], { shortages }: SetupTexts): string[] {
  const osdNodes = listOsdNodes(osds)
  if (osdNodes.length < copyCount) {
    if (survey.nodes.length < copyCount) return [interpolate(shortages.nodes, { count: survey.nodes.length })]
    const nodesWithoutOsd = survey.nodes.filter(({ name }) => !osdNodes.includes(name))
    return [interpolate(shortages.disks, { nodes: joinNodeNames(nodesWithoutOsd) })]
  }

  const sentences: string[] = []
  const slowNodes = survey.nodes.filter((node) => judgeCardSpeed(node) === 'slow')
  if (slowNodes.length > 0) sentences.push(interpolate(shortages.network, { nodes: joinNodeNames(slowNodes) }))

  const lowMemoryNodes = survey.nodes.filter((node) => {
    const { neededBytes, spareBytes } = estimateMemory(node, osds)
    return neededBytes > spareBytes
  })
  if (lowMemoryNodes.length > 0) sentences.push(interpolate(shortages.memory, { nodes: joinNodeNames(lowMemoryNodes) }))
  return sentences
}

/** Returns warnings about a setup that will work, but not as well as it could. */
export function findRisks(survey: Survey, disks: ChosenDisk[], network: string, { risks }: SetupTexts): string[] {
  const osds = osdsAfter(survey, disks)
  const usesHdd = survey.disks.some((disk) => disk.type === 'hdd' && disks.some((chosen) => isSameDisk(chosen, disk)))
  // For example, nodes with 1, 1 and 4 TB can only use 3 of their 6 TB.
  const areNodesUneven = usableBytes(osds) * copyCount < rawBytes(osds) * minUsedRatio

  const warnings: string[] = []
  if (!survey.hasPlainLayout) warnings.push(risks.customLayout)
  if (carriesCorosync(survey, network)) warnings.push(interpolate(risks.corosync, { network }))
  if (usesHdd) warnings.push(risks.hdd)
  if (areNodesUneven) warnings.push(risks.uneven)
  return warnings
}

/** Explains, for each node, how to start the OSDs that are down although their disks are still there. */
export function describeKeptOsds(survey: Survey, texts: SetupTexts): string[] {
  return survey.nodes.flatMap(({ name: node }) => {
    const keptOsds = listKeptOsds(survey).filter((osd) => osd.node === node)
    if (keptOsds.length === 0) return []
    return [interpolate(texts.keptOsds, { node, osds: keptOsds.map(({ id }) => `osd.${id}`).join(', ') })]
  })
}

export interface Recommendation {
  choice: keyof SetupTexts['recommendations']
  /** The names of the shared storages, other than the cluster's own Ceph, that can already hold guest disks. */
  arrays: string[]
}

function isSharedGuestStorage(storage: StorageConfig): boolean {
  if (!storage.shared || storage.disabled) return false
  return storage.content.includes('images') && !isOwnCephStorage(storage)
}

/**
 * Recommends a kind of storage. An existing Ceph is kept, a standalone host should form a cluster first, and a one-node
 * cluster should stay on local storage. Otherwise we recommend Ceph if the hardware is sufficient, then an existing
 * shared storage, then ZFS with replication.
 */
export function recommend(survey: Survey, shortages: string[]): Recommendation {
  const arrays = survey.storages.filter(isSharedGuestStorage).map(({ storage }) => storage)

  if (survey.osds.length > 0) return { choice: 'existing', arrays }
  if (survey.corosyncAddresses.length === 0) return { choice: 'cluster', arrays }
  if (!hasSecondNode(survey.nodes)) return { choice: 'local', arrays }
  if (shortages.length === 0) return { choice: 'ceph', arrays }
  return { choice: arrays.length > 0 ? 'array' : 'zfs', arrays }
}
