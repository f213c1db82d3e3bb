/**
 * Estimates the space, memory and network speed of a planned Ceph cluster. An OSD is Ceph's daemon for one disk.
 *
 * Each copy of the data must be on a different node, so raw space divided by the number of copies is only an upper
 * bound. For example, nodes with 1, 1 and 4 TB hold 1 TB of data in three copies, not 2 TB.
 */
import type { CephOsd } from '../../../proxmox/replies/ceph.ts'
import { copyCount } from './layout.ts'
import type { SurveyedNode } from './survey.ts'

const GiB = 1024 ** 3
const TiB = 1024 ** 4
/** The default `osd_memory_target`. */
const memoryPerOsdBytes = 4 * GiB
const memoryForProxmoxBytes = 2 * GiB
/** Ceph warns at this usage of an OSD, and stops recovery to it soon after. */
export const nearFullRatio = 0.85

/** An OSD that exists or is planned. */
export interface SizedOsd {
  node: string
  sizeBytes: number
}

/** An OSD that is down or out reports no size, but keeps its weight. */
export const osdSizeBytes = (osd: CephOsd): number =>
  osd.isUp && osd.isIn ? osd.totalBytes : Math.round(osd.crushWeight * TiB)

export const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0)
export const rawBytes = (osds: SizedOsd[]): number => sum(osds.map(({ sizeBytes }) => sizeBytes))
export const listOsdNodes = (osds: { node: string }[]): string[] => [...new Set(osds.map(({ node }) => node))]

/** A node holds at most one copy, so the other nodes must have room for the rest: with three nodes, the smallest decides. */
export function usableBytes(osds: SizedOsd[], poolSize: number = copyCount): number {
  const nodeSizes = listOsdNodes(osds)
    .map((name) => rawBytes(osds.filter(({ node }) => node === name)))
    .sort((a, b) => b - a)

  // Even if each of the largest nodes holds one copy, the remaining copies must fit on the smaller ones.
  const limits = Array.from(
    { length: poolSize },
    (_, skippedCount) => sum(nodeSizes.slice(skippedCount)) / (poolSize - skippedCount),
  )
  return Math.min(...limits)
}

/** How much data can get all its copies back after the worst loss of one node. */
export const recoverableBytesWithoutNode = (osds: SizedOsd[]): number =>
  nearFullRatio * Math.min(...listOsdNodes(osds).map((lost) => usableBytes(osds.filter(({ node }) => node !== lost))))

export const recoverableBytesWithoutDisk = (osds: SizedOsd[]): number =>
  nearFullRatio * Math.min(...osds.map((lost) => usableBytes(osds.filter((osd) => osd !== lost))))

/** Ceph needs 1 GiB for each TiB of disks, and the cache of each OSD. */
export function estimateMemory(node: SurveyedNode, osds: SizedOsd[]): { neededBytes: number; spareBytes: number } {
  const nodeOsds = osds.filter((osd) => osd.node === node.name)
  return {
    neededBytes: (rawBytes(nodeOsds) / TiB) * GiB + nodeOsds.length * memoryPerOsdBytes,
    spareBytes: Math.max(0, node.memoryBytes - node.guestMemoryBytes - memoryForProxmoxBytes),
  }
}

const fastCardPattern = /\b(?:10|25|40|50|100|200)[ -]?G|SFP(?:\+|28)|ConnectX|\b(?:X[XLV]*[57]\d0|E810|82599)/i
const slowCardPattern = /Gigabit|\b(?:1|2\.5|5)Gb|\bI(?:2[12]\d|350)/i

/** Whether a node has a card for 10 Gbit/s. The API reports no link speeds, so this goes by product names. */
export function judgeCardSpeed({ cardNames }: SurveyedNode): 'fast' | 'slow' | 'unknown' {
  if (cardNames.some((name) => fastCardPattern.test(name))) return 'fast'
  return cardNames.length > 0 && cardNames.every((name) => slowCardPattern.test(name)) ? 'slow' : 'unknown'
}
