/**
 * Estimates the usable space, memory needs and network speed of a planned Ceph cluster.
 *
 * Each copy of the data must be on a different node, so the raw space divided by the number of copies is only an upper
 * bound. For example, nodes with 1, 1 and 4 TB hold 1 TB of data in three copies, not 2 TB.
 */
import type { CephOsd } from '../../../proxmox/replies/ceph.ts'
import { copyCount } from './layout.ts'
import type { SurveyedNode } from './survey.ts'

const GiB = 1024 ** 3
const TiB = 1024 ** 4
/** Ceph's default `osd_memory_target`. */
const memoryPerOsdBytes = 4 * GiB
const memoryForProxmoxBytes = 2 * GiB
/** The usage at which Ceph warns that an OSD is nearly full. A little above it, Ceph stops recovering to that OSD. */
export const nearFullRatio = 0.85

/** An OSD that exists or is planned. */
export interface SizedOsd {
  node: string
  sizeBytes: number
}

/** Returns an OSD's size. One that is down or out reports no size, so we use its CRUSH weight, which is in TiB. */
export const osdSizeBytes = (osd: CephOsd): number =>
  osd.isUp && osd.isIn ? osd.totalBytes : Math.round(osd.crushWeight * TiB)

export const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0)
export const rawBytes = (osds: SizedOsd[]): number => sum(osds.map(({ sizeBytes }) => sizeBytes))
export const listOsdNodes = (osds: { node: string }[]): string[] => [...new Set(osds.map(({ node }) => node))]

/**
 * Returns how much data fits on the OSDs with `poolSize` copies. Each node holds at most one copy, so with three nodes
 * and three copies, the smallest node is the limit.
 */
export function usableBytes(osds: SizedOsd[], poolSize: number = copyCount): number {
  const nodeSizes = listOsdNodes(osds)
    .map((name) => rawBytes(osds.filter(({ node }) => node === name)))
    .sort((a, b) => b - a)

  // Compute a limit for each n: if the n largest nodes hold one copy each, the other copies must fit on the rest. Nodes
  // with 4, 1 and 1 TB give 6/3, 2/2 and 1/1 TB, so the result is 1 TB.
  const limits = Array.from(
    { length: poolSize },
    (_, skippedCount) => sum(nodeSizes.slice(skippedCount)) / (poolSize - skippedCount),
  )
  return Math.min(...limits)
}

/** Returns the most data for which Ceph could restore all copies after losing any one node. */
export const recoverableBytesWithoutNode = (osds: SizedOsd[]): number =>
  nearFullRatio * Math.min(...listOsdNodes(osds).map((lost) => usableBytes(osds.filter(({ node }) => node !== lost))))

export const recoverableBytesWithoutDisk = (osds: SizedOsd[]): number =>
  nearFullRatio * Math.min(...osds.map((lost) => usableBytes(osds.filter((osd) => osd !== lost))))

/**
 * Estimates how much memory Ceph needs on a node (1 GiB per TiB of disks, plus each OSD's cache), and how much is left
 * over after running guests and Proxmox itself.
 */
export function estimateMemory(node: SurveyedNode, osds: SizedOsd[]): { neededBytes: number; spareBytes: number } {
  const nodeOsds = osds.filter((osd) => osd.node === node.name)
  return {
    neededBytes: (rawBytes(nodeOsds) / TiB) * GiB + nodeOsds.length * memoryPerOsdBytes,
    spareBytes: Math.max(0, node.memoryBytes - node.guestMemoryBytes - memoryForProxmoxBytes),
  }
}

/** Matches network cards of 10 Gbit/s or more, such as `10GbE`, `SFP28`, `ConnectX-5` or Intel's `X710`. */
const fastCardPattern = /\b(?:10|25|40|50|100|200)[ -]?G|SFP(?:\+|28)|ConnectX|\b(?:X[XLV]*[57]\d0|E810|82599)/i
/** Matches slower cards, such as `Gigabit`, `2.5GbE` or Intel's `I210` and `I350`. */
const slowCardPattern = /Gigabit|\b(?:1|2\.5|5)Gb|\bI(?:2[12]\d|350)/i

/** Guesses from product names whether a node has a 10 Gbit/s network card, since the API doesn't report link speeds. */
export function judgeCardSpeed({ cardNames }: SurveyedNode): 'fast' | 'slow' | 'unknown' {
  if (cardNames.some((name) => fastCardPattern.test(name))) return 'fast'
  return cardNames.length > 0 && cardNames.every((name) => slowCardPattern.test(name)) ? 'slow' : 'unknown'
}
