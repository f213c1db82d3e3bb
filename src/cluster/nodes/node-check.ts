/**
 * Checks nodes against the minimum and recommended requirements of Proxmox VE, for the command `node check`. It sends
 * no request: node-facts.ts reads the facts.
 *
 * Each topic has one function in `checks`, which gives a verdict and the keys of two texts in texts.ts: what was found,
 * and what to do. For example, a node with one network card gets `warn`, `cards` and `second-card`. What could not be
 * read is `unknown`, never `pass`.
 *
 * The topics `links` and `votes` are about corosync, which connects the nodes and needs a majority of their votes.
 */

import { hasSecondNode } from '../../core/evidence/second-node.ts'
import type { Placeholders } from '../../core/placeholders.ts'
import { networkOf } from '../hosts/ipv4.ts'
import { type AptSources, findStandardUri, judgeRepositories } from '../hosts/packages/repositories.ts'
import { isQdeviceFaulty, listUnaskedNodes, type Qdevice } from '../hosts/quorum.ts'
import { classifySmartHealth } from '../hosts/smart.ts'
import type { hostsEn } from './texts.ts'

/** `unknown`: the check could not run. It never counts as passed. */
export type Verdict = 'pass' | 'warn' | 'fail' | 'unknown'

type Texts = typeof hostsEn
type Found = keyof Texts['found']
type Todo = keyof Texts['todo']

export interface NodeFinding {
  topic: CheckTopic
  node: string
  verdict: Verdict
  /** Text of the measured value: a key of `found`. */
  found: Found
  values: Record<string, string | number>
  /** Text of the next step: a key of `todo`. */
  todo?: Todo
}

interface Disk {
  devpath: string
  parent?: string
  type: string
  size: number
  used?: string
  health: string
  lifeLeft?: number
}

export interface NodeFacts {
  name: string
  online: boolean
  isCutOff?: boolean
  /** Set for a host that is in no cluster: `measured`, or why it could not be. `no-worker`: none has root's password. */
  standalone?: 'measured' | 'no-worker' | 'no-login' | 'no-answer' | 'other-certificate' | 'other-host'
  /** Facts that could not be read are absent. */
  status?: { machine?: string; flags: readonly string[]; memory: number; version: string }
  disks?: readonly Disk[]
  interfaces?: readonly { iface: string; type: string; active: boolean; cidr?: string }[]
  cards?: readonly { iommuGroup?: number }[]
  repositories?: readonly { handle: string; on?: boolean }[]
  /** A worker of an earlier release measures a host without them. */
  aptSources?: AptSources
  subscription?: string
  /** Its address in the cluster. */
  address?: string
  /** Seconds that its clock is ahead of the median of all nodes; negative when it is behind. */
  clockOffset?: number
  /** Total bytes of its Ceph and ZFS storages, which need memory on the node. */
  served: number
  /** Memory of its running guests, in bytes. */
  promised: number
}

/** A host in no cluster, and why it could not be measured. */
export function notMeasured(name: string, standalone: NonNullable<NodeFacts['standalone']>): NodeFacts {
  return { name, online: false, standalone, served: 0, promised: 0 }
}

export interface ClusterFacts {
  hosts: readonly NodeFacts[]
  /** Absent on a host without a cluster, or when it could not be read. */
  corosync?: readonly { name: string; votes: number; links: readonly string[] }[]
  qdevice?: Qdevice | 'unknown' | undefined
}

const GIB = 1024 ** 3
const TIB = 1024 ** 4
/** Disk vendors count in powers of ten. */
const GB = 1e9
const minBootDiskBytes = 32 * GB
const minLifeLeftPercent = 10
/** A node reports less memory than it has, since the kernel reserves some. */
const reportedMemoryRatio = 0.9
/** With fewer votes, the loss of one node costs the majority. */
const minVoteCount = 3
const clockOffsetSeconds = { warnAbove: 2, failAbove: 60 }

type Result = Omit<NodeFinding, 'topic' | 'node'>
type Check = (host: NodeFacts, cluster: ClusterFacts) => Result

const checks = {
  reach({ online, isCutOff, standalone }) {
    if (standalone === 'no-worker') return createResult('unknown', 'unseen', {}, 'root-worker')
    if (standalone === 'no-login') return createResult('unknown', 'no-entry', {}, 'host-password')
    if (standalone === 'other-certificate') return createResult('fail', standalone, {}, 'host-certificate')
    if (standalone === 'other-host') return createResult('fail', standalone, {}, 'host-endpoint')
    if (online) return createResult('pass', standalone ? 'online-alone' : 'online', {})
    return createResult('fail', 'offline', {}, isCutOff ? 'reconnect' : 'switch-on')
  },
  architecture({ status }) {
    if (!status) return notReadable
    const machine = status.machine ?? (status.flags.includes('lm') ? 'x86_64' : '')
    if (machine === '') return notReadable
    if (machine !== 'x86_64') return createResult('fail', 'machine', { machine }, 'other-host')
    return createResult('pass', 'machine', { machine })
  },
  virtualization({ status }) {
    if (!status || status.flags.length === 0) return notReadable
    const flag = status.flags.find((item) => item === 'vmx' || item === 'svm')
    if (flag) return createResult('pass', flag, {})
    return createResult('fail', 'no-virtualization', {}, status.flags.includes('hypervisor') ? 'nested' : 'bios')
  },
  passthrough({ cards }) {
    if (!cards || cards.length === 0) return notReadable
    if (cards.every(({ iommuGroup }) => iommuGroup === undefined)) return createResult('warn', 'no-iommu', {}, 'iommu')
    return createResult('pass', 'iommu', {})
  },
  memory: checkMemory,
  'boot-disk': checkBootDisk,
  disks: checkDisks,
  cards({ interfaces }) {
    if (!interfaces) return notReadable
    const cards = interfaces.filter(({ type }) => type === 'eth')
    const up = cards.filter(({ active }) => active).length
    const values = { count: cards.length, up }
    if (cards.length === 0) return createResult('fail', 'cards', values, 'card')
    return cards.length === 1
      ? createResult('warn', 'cards', values, 'second-card')
      : createResult('pass', 'cards', values)
  },
  address: checkAddress,
  links({ name }, { corosync }) {
    const links = corosync?.find((item) => item.name === name)?.links
    if (!links || links.length === 0) return notReadable
    const values = { links: links.join(', ') }
    return links.length > 1
      ? createResult('pass', 'links', values)
      : createResult('warn', 'links', values, 'second-link')
  },
  votes: (_, cluster) => checkVotes(cluster),
  clock({ clockOffset }, { hosts }) {
    if (clockOffset === undefined || hosts.filter(({ online }) => online).length < 2) return notReadable
    const values = { seconds: Math.round(Math.abs(clockOffset)) }
    const found = clockOffset < 0 ? 'behind' : 'ahead'
    if (!areClocksApart(clockOffset)) return createResult('pass', 'in-step', {})
    return createResult(values.seconds > clockOffsetSeconds.failAbove ? 'fail' : 'warn', found, values, 'chrony')
  },
  version({ status }, { hosts }) {
    if (!status) return notReadable
    const values = { version: status.version }
    const versions = new Set(hosts.flatMap(({ status: item }) => item?.version ?? []))
    if (versions.size === 1) return createResult('pass', 'version', values)
    const majors = new Set([...versions].map((item) => item.split('.')[0]))
    return createResult(majors.size > 1 ? 'fail' : 'warn', 'version', values, 'same-version')
  },
  updates: checkRepositories,
} satisfies Record<CheckTopic, Check>

export type CheckTopic = keyof Texts['topics']
/** In the order in which they are shown. */
export const topics = Object.keys(checks) as CheckTopic[]

/** All findings, in the order of `topics`. A node that is offline is checked for `reach` only. */
export function checkNodes(cluster: ClusterFacts): NodeFinding[] {
  return topics.flatMap((topic) =>
    cluster.hosts
      .filter(({ online }) => online || topic === 'reach')
      .filter(({ standalone }) => standalone === undefined || !clusterTopics.has(topic))
      .map((host) => ({ topic, node: host.name, ...checks[topic](host, cluster) })),
  )
}

/** Topics that make no sense for a host without a cluster. */
const clusterTopics: ReadonlySet<CheckTopic> = new Set(['links', 'votes'])

/** A site with one host needs neither links nor votes. With a second, even one that has not joined yet, a cluster is being built. */
export const concernsSite = ({ topic }: NodeFinding, { hosts, corosync = [] }: ClusterFacts): boolean =>
  hasSecondNode(hosts) || hasSecondNode(corosync) || !clusterTopics.has(topic)

const severity: readonly Verdict[] = ['pass', 'unknown', 'warn', 'fail']

export const findWorstVerdict = (verdicts: readonly Verdict[]): Verdict =>
  verdicts.reduce((worst, verdict) => (severity.indexOf(verdict) > severity.indexOf(worst) ? verdict : worst), 'pass')

const notReadable: Result = { verdict: 'unknown', found: 'unread', values: {} }

/** The values that the texts of a result show. The card adds the node. */
type ResultValues<FoundKey extends Found, TodoKey extends Todo> = NodeFinding['values'] &
  Record<Exclude<Placeholders<Texts['found'][FoundKey] | Texts['todo'][TodoKey]>, 'node'>, string | number>

function createResult<FoundKey extends Found, TodoKey extends Todo = never>(
  verdict: Verdict,
  found: FoundKey,
  values: NoInfer<ResultValues<FoundKey, TodoKey>>,
  todo?: TodoKey,
): Result {
  return todo === undefined ? { verdict, found, values } : { verdict, found, values, todo }
}

export function checkVotes({ corosync, qdevice }: Pick<ClusterFacts, 'corosync' | 'qdevice'>): Result {
  if (!corosync || corosync.length === 0 || qdevice === 'unknown') return notReadable
  const deviceVotes = qdevice && !isQdeviceFaulty(qdevice) ? qdevice.votes : 0
  const values = { nodes: corosync.length, votes: corosync.reduce((sum, { votes }) => sum + votes, deviceVotes) }
  if (qdevice && isQdeviceFaulty(qdevice)) return createResult('warn', 'votes', values, 'qdevice')
  if (listUnaskedNodes(qdevice).length > 0) return notReadable
  if (corosync.length + deviceVotes >= minVoteCount) return createResult('pass', 'votes', values)
  return createResult(corosync.length === 1 ? 'fail' : 'warn', 'votes', values, 'third-node')
}

export const areClocksApart = (offsetSeconds: number): boolean =>
  Math.round(Math.abs(offsetSeconds)) > clockOffsetSeconds.warnAbove

/** Proxmox VE needs 1 GB; recommended are 2 GB plus 1 GB for each TB of Ceph or ZFS. Guests need theirs in addition. */
function checkMemory({ status, served, promised }: NodeFacts) {
  if (!status) return notReadable
  const recommendedBytes = 2 * GIB + Math.ceil(served / TIB) * GIB
  const spareBytes = status.memory - promised
  const values = { total: status.memory, promised, wanted: recommendedBytes }
  if (status.memory < reportedMemoryRatio * GIB) return createResult('fail', 'memory', values, 'memory')
  return spareBytes < reportedMemoryRatio * recommendedBytes
    ? createResult('warn', 'memory', values, 'memory-left')
    : createResult('pass', 'memory', values)
}

function checkRepositories({ repositories, aptSources, subscription }: NodeFacts): Result {
  if (!repositories || subscription === undefined) return notReadable
  const handles = repositories.filter(({ on }) => on).map(({ handle }) => handle)
  const sources = aptSources ?? { errors: [], enabledUris: handles.map(findStandardUri) }
  const verdict = judgeRepositories(sources, subscription)

  if (verdict.state === 'missing') return createResult('fail', 'no-repository', {}, 'no-subscription')
  if (verdict.state === 'malformed') {
    const paths = verdict.errors.map(({ path }) => path).join(', ')
    return createResult('fail', 'malformed-repository', { paths }, 'correct-repository')
  }
  if (verdict.state === 'unsubscribed') {
    const names = handles.filter((handle) => handle.endsWith('enterprise')).join(', ') || verdict.uris.join(', ')
    return createResult('fail', 'enterprise-unpaid', { repositories: names }, 'no-subscription')
  }

  // A mirror has no handle.
  const values = { repositories: handles.join(', ') || sources.enabledUris.join(', ') }
  if (handles.some((handle) => handle.endsWith('test')))
    return createResult('warn', 'test-repository', values, 'no-test')
  return createResult('pass', subscription === 'active' ? 'enterprise' : 'unpaid', values)
}

/** Disks with a boot partition. */
function findBootDisks(disks: readonly Disk[]): Disk[] {
  const bootDevpaths = new Set(
    disks.filter(({ parent, used }) => parent && (used === 'EFI' || used === 'BIOS boot')).map(({ parent }) => parent),
  )
  return disks.filter(({ devpath, parent }) => !parent && bootDevpaths.has(devpath))
}

function checkBootDisk({ disks }: NodeFacts) {
  const boot = findBootDisks(disks ?? [])
  const [first] = boot
  if (!first) return notReadable
  const values = { disks: boot.map(({ devpath }) => devpath).join(', '), kind: first.type, size: first.size }
  if (boot.some(({ type }) => type === 'usb')) return createResult('warn', 'boot-disk', values, 'boot-usb')
  if (boot.some(({ size }) => size < minBootDiskBytes)) return createResult('warn', 'boot-disk', values, 'boot-small')
  return createResult('pass', 'boot-disk', values, boot.length > 1 ? undefined : 'boot-single')
}

function checkDisks({ disks }: NodeFacts, { corosync }: ClusterFacts) {
  const wholeDisks = disks?.filter(({ parent }) => !parent)
  if (!wholeDisks || wholeDisks.length === 0) return notReadable

  const kinds = [...new Set(wholeDisks.map(({ type }) => type))].sort()
  const values = { count: wholeDisks.length, kinds: kinds.join(', '), disk: '' }

  const advice = corosync && !hasSecondNode(corosync) ? 'replace-alone' : 'replace'
  const failing = wholeDisks.find(({ health }) => classifySmartHealth(health) === 'failing')
  if (failing) return createResult('fail', 'disk-failing', { ...values, disk: failing.devpath }, advice)

  const worn = wholeDisks.find(({ lifeLeft }) => lifeLeft !== undefined && lifeLeft < minLifeLeftPercent)
  if (worn)
    return createResult('warn', 'disk-worn', { ...values, disk: worn.devpath, left: worn.lifeLeft ?? 0 }, advice)

  if (wholeDisks.some(({ health }) => classifySmartHealth(health) === 'implausible')) return notReadable
  if (!kinds.some((kind) => kind === 'ssd' || kind === 'nvme')) return createResult('warn', 'disks', values, 'ssd')
  return createResult('pass', 'disks', values)
}

function checkAddress({ name, ...host }: NodeFacts, { hosts }: ClusterFacts) {
  const ownNetwork = findManagementNetwork(host)
  if (!ownNetwork) return notReadable
  const others = hosts.flatMap((other) => (other.name === name ? [] : (findManagementNetwork(other) ?? [])))
  const values = { address: ownNetwork.cidr ?? '', network: ownNetwork.network }
  const isSame = others.every(({ network }) => network === ownNetwork.network)
  return isSame ? createResult('pass', 'address', values) : createResult('warn', 'address', values, 'one-range')
}

function findManagementNetwork({ address, interfaces }: Pick<NodeFacts, 'address' | 'interfaces'>) {
  const cidr = interfaces?.find((entry) => address !== undefined && entry.cidr?.startsWith(`${address}/`))?.cidr
  const network = cidr === undefined ? undefined : networkOf(cidr)
  return network === undefined ? undefined : { cidr, network }
}
