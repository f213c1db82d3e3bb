/**
 * Checks nodes against the minimum and recommended requirements of Proxmox VE, for the `node check` command. This file
 * sends no requests; node-facts.ts collects the facts that it evaluates.
 *
 * Each topic has one function in `checks`. It returns a verdict and the keys of two texts in texts.ts: what was found
 * and what to do about it. For example, a node with one network card gets the verdict `warn` and the keys `cards` and
 * `second-card`. If a fact couldn't be read, the verdict is `unknown`, never `pass`.
 */

import { hasSecondNode } from '../../core/evidence/second-node.ts'
import type { Placeholders } from '../../core/placeholders.ts'
import { networkOf } from '../hosts/ipv4.ts'
import { type AptSources, judgeRepositories } from '../hosts/packages/repositories.ts'
import { isQdeviceFaulty, listUnaskedNodes, type Qdevice } from '../hosts/quorum.ts'
import { classifySmartHealth } from '../hosts/smart.ts'
import type { hostsEn } from './texts.ts'

/** The outcome of a check. `unknown` means that the check couldn't run, and is never treated as a pass. */
export type Verdict = 'pass' | 'warn' | 'fail' | 'unknown'

type Texts = typeof hostsEn
type FoundTextKey = keyof Texts['found']
type TodoTextKey = keyof Texts['todo']

export interface NodeFinding {
  topic: CheckTopic
  node: string
  verdict: Verdict
  /** The key in `hostsEn.found` of the text that describes what was measured. */
  found: FoundTextKey
  /** The values for the placeholders in both texts. */
  values: Record<string, string | number>
  /** The key in `hostsEn.todo` of the text that advises what to do next. */
  todo?: TodoTextKey
}

interface Disk {
  devpath: string
  /** For a partition, the path of the disk that it is on. */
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
  /**
   * Only set for a host that isn't in a cluster: either `measured`, or the reason why its facts couldn't be read.
   * `no-worker` means that no worker has the host's root password.
   */
  standalone?: 'measured' | 'no-worker' | 'no-login' | 'no-answer' | 'other-certificate' | 'other-host'
  /** This field and the other optional facts are omitted if they couldn't be read. */
  status?: { machine?: string; flags: readonly string[]; memory: number; version: string }
  disks?: readonly Disk[]
  interfaces?: readonly { iface: string; type: string; active: boolean; cidr?: string }[]
  /** PCI devices. The `cards` topic is about network cards and uses `interfaces` instead. */
  cards?: readonly { iommuGroup?: number }[]
  repositories?: readonly { handle: string; on?: boolean }[]
  aptSources?: AptSources
  subscription?: string
  /** The node's IP address in the cluster. */
  address?: string
  /** How many seconds the node's clock is ahead of the median of all nodes. Negative if it is behind. */
  clockOffset?: number
  /** The total size in bytes of the node's Ceph and ZFS storages, which determines how much memory they need. */
  served: number
  /** The memory assigned to the node's running guests, in bytes. */
  promised: number
}

/** Builds placeholder facts for a standalone host that couldn't be measured. `standalone` is the reason. */
export function notMeasured(name: string, standalone: NonNullable<NodeFacts['standalone']>): NodeFacts {
  return { name, online: false, standalone, served: 0, promised: 0 }
}

export interface ClusterFacts {
  hosts: readonly NodeFacts[]
  /** The nodes in the corosync configuration. Omitted if there is no cluster or the list couldn't be read. */
  corosync?: readonly { name: string; votes: number; links: readonly string[] }[]
  qdevice?: Qdevice | 'unknown' | undefined
}

const GIB = 1024 ** 3
const TIB = 1024 ** 4
/** A decimal gigabyte, because disk vendors state sizes in powers of ten. */
const GB = 1e9
const minBootDiskBytes = 32 * GB
const minLifeLeftPercent = 10
/** The share of the installed memory that we expect a node to report, given that the kernel reserves some. */
const reportedMemoryRatio = 0.9
/** The number of votes that a cluster needs to keep quorum when one node fails. */
const minVoteCount = 3
const clockOffsetSeconds = { warnAbove: 2, failAbove: 60 }

type Result = Omit<NodeFinding, 'topic' | 'node'>
type Check = (host: NodeFacts, cluster: ClusterFacts) => Result

/** One check per topic. Each returns `createResult(verdict, key of the finding, values, key of the advice)`. */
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
    // If the node doesn't report its architecture, the CPU flag `lm` (long mode) identifies x86_64.
    const machine = status.machine ?? (status.flags.includes('lm') ? 'x86_64' : '')
    if (machine === '') return notReadable
    if (machine !== 'x86_64') return createResult('fail', 'machine', { machine }, 'other-host')
    return createResult('pass', 'machine', { machine })
  },
  virtualization({ status }) {
    if (!status || status.flags.length === 0) return notReadable
    // `vmx` is Intel VT and `svm` is AMD-V. The flag `hypervisor` means that the node is itself a VM.
    const flag = status.flags.find((cpuFlag) => cpuFlag === 'vmx' || cpuFlag === 'svm')
    if (flag) return createResult('pass', flag, {})
    return createResult('fail', 'no-virtualization', {}, status.flags.includes('hypervisor') ? 'nested' : 'bios')
  },
  passthrough({ cards }) {
    if (!cards || cards.length === 0) return notReadable
    // PCI passthrough needs the IOMMU, and devices only have an IOMMU group while it's enabled.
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
    const links = corosync?.find((member) => member.name === name)?.links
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
    const versions = new Set(hosts.flatMap(({ status: hostStatus }) => hostStatus?.version ?? []))
    if (versions.size === 1) return createResult('pass', 'version', values)
    const majors = new Set([...versions].map((version) => version.split('.')[0]))
    return createResult(majors.size > 1 ? 'fail' : 'warn', 'version', values, 'same-version')
  },
  updates: checkRepositories,
} satisfies Record<CheckTopic, Check>

export type CheckTopic = keyof Texts['topics']
/** All topics, in display order. */
export const topics = Object.keys(checks) as CheckTopic[]

/** Runs the checks and returns the findings in the order of `topics`. Offline nodes only get the `reach` check. */
export function checkNodes(cluster: ClusterFacts): NodeFinding[] {
  return topics.flatMap((topic) =>
    cluster.hosts
      .filter(({ online }) => online || topic === 'reach')
      .filter(({ standalone }) => standalone === undefined || !clusterTopics.has(topic))
      .map((host) => ({ topic, node: host.name, ...checks[topic](host, cluster) })),
  )
}

/** Topics that don't apply to a standalone host. */
const clusterTopics: ReadonlySet<CheckTopic> = new Set(['links', 'votes'])

/**
 * Returns whether a finding is relevant to this installation. Corosync links and votes don't matter with a single host.
 * They do once there is a second one, even if it hasn't joined yet, because a cluster is then being built.
 */
export const concernsSite = ({ topic }: NodeFinding, { hosts, corosync = [] }: ClusterFacts): boolean =>
  hasSecondNode(hosts) || hasSecondNode(corosync) || !clusterTopics.has(topic)

const severity: readonly Verdict[] = ['pass', 'unknown', 'warn', 'fail']

export const findWorstVerdict = (verdicts: readonly Verdict[]): Verdict =>
  verdicts.reduce((worst, verdict) => (severity.indexOf(verdict) > severity.indexOf(worst) ? verdict : worst), 'pass')

const notReadable: Result = { verdict: 'unknown', found: 'unread', values: {} }

/** Requires a value for every placeholder in a result's two texts, except `{node}`, which the card fills in. */
type ResultValues<FoundKey extends FoundTextKey, TodoKey extends TodoTextKey> = NodeFinding['values'] &
  Record<Exclude<Placeholders<Texts['found'][FoundKey] | Texts['todo'][TodoKey]>, 'node'>, string | number>

function createResult<FoundKey extends FoundTextKey, TodoKey extends TodoTextKey = never>(
  verdict: Verdict,
  found: FoundKey,
  values: NoInfer<ResultValues<FoundKey, TodoKey>>,
  todo?: TodoKey,
): Result {
  return todo === undefined ? { verdict, found, values } : { verdict, found, values, todo }
}

/** Checks that the nodes and the QDevice (an external tie-breaker) have enough votes to survive a node failure. */
export function checkVotes({ corosync, qdevice }: Pick<ClusterFacts, 'corosync' | 'qdevice'>): Result {
  if (!corosync || corosync.length === 0 || qdevice === 'unknown') return notReadable
  const deviceVotes = qdevice && !isQdeviceFaulty(qdevice) ? qdevice.votes : 0
  const values = { nodes: corosync.length, votes: corosync.reduce((sum, { votes }) => sum + votes, deviceVotes) }
  if (qdevice && isQdeviceFaulty(qdevice)) return createResult('warn', 'votes', values, 'qdevice')
  if (listUnaskedNodes(qdevice).length > 0) return notReadable
  if (corosync.length + deviceVotes >= minVoteCount) return createResult('pass', 'votes', values)
  return createResult(corosync.length === 1 ? 'fail' : 'warn', 'votes', values, 'third-node')
}

/** Returns whether a clock offset is large enough to warn about. */
export const areClocksApart = (offsetSeconds: number): boolean =>
  Math.round(Math.abs(offsetSeconds)) > clockOffsetSeconds.warnAbove

/**
 * Checks the node's memory. Proxmox VE needs at least 1 GB, and recommends 2 GB plus 1 GB for each TB of Ceph or ZFS
 * storage, on top of what the guests use.
 */
function checkMemory({ status, served: storageBytes, promised }: NodeFacts) {
  if (!status) return notReadable
  const recommendedBytes = 2 * GIB + Math.ceil(storageBytes / TIB) * GIB
  const spareBytes = status.memory - promised
  const values = { total: status.memory, promised, wanted: recommendedBytes }
  if (status.memory < reportedMemoryRatio * GIB) return createResult('fail', 'memory', values, 'memory')
  return spareBytes < reportedMemoryRatio * recommendedBytes
    ? createResult('warn', 'memory', values, 'memory-left')
    : createResult('pass', 'memory', values)
}

function checkRepositories({ repositories, aptSources, subscription }: NodeFacts): Result {
  if (!repositories || !aptSources || subscription === undefined) return notReadable
  const handles = repositories.filter(({ on }) => on).map(({ handle }) => handle)
  const verdict = judgeRepositories(aptSources, subscription)

  if (verdict.state === 'missing') return createResult('fail', 'no-repository', {}, 'no-subscription')
  if (verdict.state === 'malformed') {
    const paths = verdict.errors.map(({ path }) => path).join(', ')
    return createResult('fail', 'malformed-repository', { paths }, 'correct-repository')
  }
  if (verdict.state === 'unsubscribed') {
    const names = handles.filter((handle) => handle.endsWith('enterprise')).join(', ') || verdict.uris.join(', ')
    return createResult('fail', 'enterprise-unpaid', { repositories: names }, 'no-subscription')
  }

  // A mirror has no `handle` (the ID of a standard Proxmox repository), so fall back to showing the URIs.
  const values = { repositories: handles.join(', ') || aptSources.enabledUris.join(', ') }
  if (handles.some((handle) => handle.endsWith('test')))
    return createResult('warn', 'test-repository', values, 'no-test')
  return createResult('pass', subscription === 'active' ? 'enterprise' : 'unpaid', values)
}

/** Returns the disks that have a boot partition. */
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
  // A single boot disk passes with a note, because we can't see whether a RAID controller is behind it.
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

/** Checks that the node's cluster address is in the same IP network as those of the other nodes. */
function checkAddress({ name, ...host }: NodeFacts, { hosts }: ClusterFacts) {
  const nodeNetwork = findManagementNetwork(host)
  if (!nodeNetwork) return notReadable
  const otherNetworks = hosts.flatMap((other) => (other.name === name ? [] : (findManagementNetwork(other) ?? [])))
  const values = { address: nodeNetwork.cidr ?? '', network: nodeNetwork.network }
  const isSame = otherNetworks.every(({ network }) => network === nodeNetwork.network)
  return isSame ? createResult('pass', 'address', values) : createResult('warn', 'address', values, 'one-range')
}

function findManagementNetwork({ address, interfaces }: Pick<NodeFacts, 'address' | 'interfaces'>) {
  const cidr = interfaces?.find((entry) => address !== undefined && entry.cidr?.startsWith(`${address}/`))?.cidr
  const network = cidr === undefined ? undefined : networkOf(cidr)
  return network === undefined ? undefined : { cidr, network }
}
