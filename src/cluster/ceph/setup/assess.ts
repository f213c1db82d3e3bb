/**
 * Says in words what Ceph on some disks would give and cost, and whether another storage suits the cluster better.
 *
 * Ceph runs one daemon (an OSD) for each disk and keeps three copies of all data on different nodes. So three nodes
 * with 1 TB each give 1 TB of usable space, and after the loss of one node the third copy has nowhere to go. sizing.ts
 * has the arithmetic.
 *
 * A "shortage" is hardware that falls short of Ceph's needs, and changes the recommendation. A "risk" is only a
 * warning, such as sharing a network with corosync, whose heartbeats decide which nodes belong to the cluster.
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

/** If Ceph can fill less than this share of the raw space, the nodes count as uneven in size. */
const minUsedRatio = 0.9

/** Returns the OSDs that are down although their disks are in their nodes, as after a reinstall. */
function listKeptOsds({ osds, disks }: Survey): Survey['osds'] {
  return osds.filter(
    (osd) => !osd.isUp && disks.some(({ node, osdIds }) => node === osd.node && osdIds.includes(osd.id)),
  )
}

/**
 * Returns the OSDs that hold data now, those that return with a node that gets its packages again, and the new ones.
 */
export function osdsAfter(survey: Survey, disks: ChosenDisk[]): SizedOsd[] {
  const nodesWithoutCeph = survey.nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const returning = listKeptOsds(survey).filter(({ node }) => nodesWithoutCeph.includes(node))
  const counted = survey.osds.filter((osd) => osd.isIn || returning.includes(osd))
  return [...counted.map((osd) => ({ node: osd.node, sizeBytes: osdSizeBytes(osd) })), ...disks]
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

/** Describes the loss of a node and of a disk. It promises nothing if some existing data has fewer than three copies. */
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

/** What the hardware lacks for Ceph, as sentences. */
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

/** Warnings about a setup that works, but worse than it could. */
export function findRisks(survey: Survey, disks: ChosenDisk[], network: string, { risks }: SetupTexts): string[] {
  const osds = osdsAfter(survey, disks)
  const usesHdd = survey.disks.some((disk) => disk.type === 'hdd' && disks.some((chosen) => isSameDisk(chosen, disk)))
  const areNodesUneven = usableBytes(osds) * copyCount < rawBytes(osds) * minUsedRatio

  const warnings: string[] = []
  if (!survey.hasPlainLayout) warnings.push(risks.customLayout)
  if (carriesCorosync(survey, network)) warnings.push(interpolate(risks.corosync, { network }))
  if (usesHdd) warnings.push(risks.hdd)
  if (areNodesUneven) warnings.push(risks.uneven)
  return warnings
}

/** Says for each node how to start the OSDs that are down although their disks are there, as after a reinstall. */
export function describeKeptOsds(survey: Survey, texts: SetupTexts): string[] {
  return survey.nodes.flatMap(({ name: node }) => {
    const keptOsds = listKeptOsds(survey).filter((osd) => osd.node === node)
    if (keptOsds.length === 0) return []
    return [interpolate(texts.keptOsds, { node, osds: keptOsds.map(({ id }) => `osd.${id}`).join(', ') })]
  })
}

export interface Recommendation {
  choice: keyof SetupTexts['recommendations']
  /** The shared storages that can already hold the disks of guests. */
  arrays: string[]
}

function isSharedGuestStorage(storage: StorageConfig): boolean {
  if (!storage.shared || storage.disabled) return false
  return storage.content.includes('images') && !isOwnCephStorage(storage)
}

export function recommend(survey: Survey, shortages: string[]): Recommendation {
  const arrays = survey.storages.filter(isSharedGuestStorage).map(({ storage }) => storage)

  if (survey.osds.length > 0) return { choice: 'existing', arrays }
  if (survey.corosyncAddresses.length === 0) return { choice: 'cluster', arrays }
  if (!hasSecondNode(survey.nodes)) return { choice: 'local', arrays }
  if (shortages.length === 0) return { choice: 'ceph', arrays }
  return { choice: arrays.length > 0 ? 'array' : 'zfs', arrays }
}
