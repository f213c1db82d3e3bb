/** Says in words what Ceph on these disks would give and cost, and whether another storage suits better. */
import { formatSize } from '../../../core/args.ts'
import { fill } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { type ChosenDisk, describeDisk, isSameDisk } from './disks.ts'
import { carriesCorosync, copyCount, isOwnCephStorage } from './layout.ts'
import {
  cardSpeedOf,
  memoryOf,
  nearFullRatio,
  nodesOf,
  rawBytes,
  recoverableBytesWithoutDisk,
  recoverableBytesWithoutNode,
  type SizedOsd,
  sizeOf,
  usableBytes,
} from './sizing.ts'
import type { Survey, SurveyedNode } from './survey.ts'
import type { SetupTexts } from './texts.ts'

/** With a smaller share of the raw space in use, the nodes count as uneven. */
const evenShare = 0.9

/** The OSDs that hold data now, and the new ones. */
export const osdsAfter = ({ osds }: Survey, disks: ChosenDisk[]): SizedOsd[] => [
  ...osds.filter(({ isIn }) => isIn).map((osd) => ({ node: osd.node, sizeBytes: sizeOf(osd) })),
  ...disks,
]

const namesOf = (nodes: SurveyedNode[]): string => nodes.map(({ name }) => name).join(', ')

export const listDisks = (disks: ChosenDisk[]): string =>
  disks.map((disk) => `${disk.node}: ${describeDisk(disk)}`).join('\n')

export function describeSpace(osds: SizedOsd[], texts: SetupTexts): Field {
  const usable = usableBytes(osds)
  const sizes = {
    usable: formatSize(usable),
    raw: formatSize(rawBytes(osds)),
    limit: formatSize(usable * nearFullRatio),
  }
  return { name: texts.fields.space, value: fill(texts.space, sizes) }
}

/** It promises nothing for an existing Ceph that has fewer than three copies of some data. */
export function describeLosses(survey: Survey, osds: SizedOsd[], texts: SetupTexts): Field[] {
  if (survey.osds.some(({ isUp }) => !isUp) || survey.pools.some(({ size }) => size < copyCount)) {
    return [{ name: texts.fields.nodeLoss, value: texts.mayLackCopies }]
  }
  if (!survey.hasPlainLayout) return [{ name: texts.fields.nodeLoss, value: texts.dependsOnPools }]

  const describe = (bytes: number): string =>
    bytes > 0 ? fill(texts.recovers, { size: formatSize(bytes) }) : texts.staysDegraded
  return [
    { name: texts.fields.nodeLoss, value: describe(recoverableBytesWithoutNode(osds)) },
    { name: texts.fields.diskLoss, value: describe(recoverableBytesWithoutDisk(osds)) },
  ]
}

export function describeMemory({ nodes }: Survey, osds: SizedOsd[], texts: SetupTexts): Field {
  const lines = nodes.map((node) => {
    const { neededBytes, spareBytes } = memoryOf(node, osds)
    return fill(texts.memory, { node: node.name, needed: formatSize(neededBytes), spare: formatSize(spareBytes) })
  })
  return { name: texts.fields.memory, value: lines.join('\n') }
}

export function describeNetwork({ nodes }: Survey, network: string, texts: SetupTexts): Field {
  const speeds = nodes.map(cardSpeedOf)
  const worst = (['slow', 'unknown'] as const).find((speed) => speeds.includes(speed)) ?? 'fast'
  return { name: texts.fields.network, value: `${network}. ${texts.speeds[worst]}` }
}

/** What the hardware lacks for Ceph, as sentences. */
export function findShortages(survey: Survey, osds: SizedOsd[], { shortages }: SetupTexts): string[] {
  const osdNodes = nodesOf(osds)
  if (osdNodes.length < copyCount) {
    if (survey.nodes.length < copyCount) return [fill(shortages.nodes, { count: survey.nodes.length })]
    return [fill(shortages.disks, { nodes: namesOf(survey.nodes.filter(({ name }) => !osdNodes.includes(name))) })]
  }
  const found: string[] = []
  const slow = survey.nodes.filter((node) => cardSpeedOf(node) === 'slow')
  if (slow.length > 0) found.push(fill(shortages.network, { nodes: namesOf(slow) }))
  const short = survey.nodes.filter((node) => {
    const { neededBytes, spareBytes } = memoryOf(node, osds)
    return neededBytes > spareBytes
  })
  if (short.length > 0) found.push(fill(shortages.memory, { nodes: namesOf(short) }))
  return found
}

/** What works, but worse than it could. */
export function findRisks(survey: Survey, disks: ChosenDisk[], network: string, { risks }: SetupTexts): string[] {
  const found: string[] = []
  const osds = osdsAfter(survey, disks)
  if (!survey.hasPlainLayout) found.push(risks.customLayout)
  if (carriesCorosync(survey, network)) found.push(fill(risks.corosync, { network }))
  if (survey.disks.some((disk) => disk.type === 'hdd' && disks.some((one) => isSameDisk(one, disk))))
    found.push(risks.hdd)
  if (usableBytes(osds) * copyCount < rawBytes(osds) * evenShare) found.push(risks.uneven)
  return found
}

export interface Recommendation {
  choice: keyof SetupTexts['recommendations']
  /** The shared storages that can already hold the disks of guests. */
  arrays: string[]
}

export function recommend(survey: Survey, shortages: string[]): Recommendation {
  const arrays = survey.storages
    .filter((one) => one.shared && !one.disabled && one.content.includes('images') && !isOwnCephStorage(one))
    .map(({ storage }) => storage)
  if (survey.osds.length > 0) return { choice: 'existing', arrays }
  if (survey.corosyncAddresses.length === 0) return { choice: 'cluster', arrays }
  if (shortages.length === 0) return { choice: 'ceph', arrays }
  return { choice: arrays.length > 0 ? 'array' : 'zfs', arrays }
}
