import { networkOf } from '../hosts/ipv4.ts'
import { type AptSources, findStandardUri, judgeRepositories } from '../hosts/packages/repositories.ts'
import type { Qdevice } from '../hosts/quorum.ts'
import { classifySmartHealth } from '../hosts/smart.ts'

/**
 * Checks nodes against the minimum and recommended requirements of Proxmox VE. Each topic has one function in `checks`;
 * its texts are in texts.ts. What could not be read is `unknown`, never `pass`.
 */

export type Verdict = 'pass' | 'warn' | 'fail' | 'unknown'

export interface Finding {
  topic: Topic
  node: string
  verdict: Verdict
  /** Text of the measured value: a key of `found`. */
  found: string
  values: Record<string, string | number>
  /** Text of the next step: a key of `todo`. */
  todo?: string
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

type Result = Omit<Finding, 'topic' | 'node'>
type Check = (host: NodeFacts, site: ClusterFacts) => Result

const checks = {
  reach({ online, standalone }) {
    if (standalone === 'no-worker') return result('unknown', 'unseen', {}, 'root-worker')
    if (standalone === 'no-login') return result('unknown', 'no-entry', {}, 'host-password')
    if (standalone === 'other-certificate') return result('fail', standalone, {}, 'host-certificate')
    if (standalone === 'other-host') return result('fail', standalone, {}, 'host-endpoint')
    if (online) return result('pass', standalone ? 'online-alone' : 'online')
    return result('fail', 'offline', {}, 'switch-on')
  },
  architecture({ status }) {
    if (!status) return notReadable
    const machine = status.machine ?? (status.flags.includes('lm') ? 'x86_64' : '')
    if (machine === '') return notReadable
    if (machine !== 'x86_64') return result('fail', 'machine', { machine }, 'other-host')
    return result('pass', 'machine', { machine })
  },
  virtualization({ status }) {
    if (!status || status.flags.length === 0) return notReadable
    const flag = status.flags.find((one) => one === 'vmx' || one === 'svm')
    if (flag) return result('pass', flag)
    return result('fail', 'no-virtualization', {}, status.flags.includes('hypervisor') ? 'nested' : 'bios')
  },
  passthrough({ cards }) {
    if (!cards || cards.length === 0) return notReadable
    if (cards.every(({ iommuGroup }) => iommuGroup === undefined)) return result('warn', 'no-iommu', {}, 'iommu')
    return result('pass', 'iommu')
  },
  memory: checkMemory,
  'boot-disk': checkBootDisk,
  disks: checkDisks,
  cards({ interfaces }) {
    if (!interfaces) return notReadable
    const cards = interfaces.filter(({ type }) => type === 'eth')
    const up = cards.filter(({ active }) => active).length
    const values = { count: cards.length, up }
    if (cards.length === 0) return result('fail', 'cards', values, 'card')
    return cards.length === 1 ? result('warn', 'cards', values, 'second-card') : result('pass', 'cards', values)
  },
  address: checkAddress,
  links({ name }, { corosync }) {
    const links = corosync?.find((one) => one.name === name)?.links
    if (!links || links.length === 0) return notReadable
    const values = { links: links.join(', ') }
    return links.length > 1 ? result('pass', 'links', values) : result('warn', 'links', values, 'second-link')
  },
  votes(_, { corosync, qdevice }) {
    if (!corosync || corosync.length === 0 || qdevice === 'unknown') return notReadable
    const deviceVotes = qdevice?.isConnected ? qdevice.votes : 0
    const values = { nodes: corosync.length, votes: corosync.reduce((sum, { votes }) => sum + votes, deviceVotes) }
    if (qdevice && !qdevice.isConnected) return result('warn', 'votes', values, 'qdevice')
    if (corosync.length + deviceVotes >= 3) return result('pass', 'votes', values)
    return result(corosync.length === 1 ? 'fail' : 'warn', 'votes', values, 'third-node')
  },
  clock({ clockOffset }, { hosts }) {
    if (clockOffset === undefined || hosts.filter(({ online }) => online).length < 2) return notReadable
    const values = { seconds: Math.round(Math.abs(clockOffset)) }
    const found = clockOffset < 0 ? 'behind' : 'ahead'
    if (values.seconds <= 2) return result('pass', 'in-step')
    return result(values.seconds > 60 ? 'fail' : 'warn', found, values, 'chrony')
  },
  version({ status }, { hosts }) {
    if (!status) return notReadable
    const values = { version: status.version }
    const versions = new Set(hosts.flatMap(({ status: one }) => one?.version ?? []))
    if (versions.size === 1) return result('pass', 'version', values)
    const majors = new Set([...versions].map((one) => one.split('.')[0]))
    return result(majors.size > 1 ? 'fail' : 'warn', 'version', values, 'same-version')
  },
  updates: checkRepositories,
} satisfies Record<string, Check>

export type Topic = keyof typeof checks
/** In the order in which they are shown. */
export const topics = Object.keys(checks) as Topic[]

/** All findings, in the order of `topics`. A node that is offline is checked for `reach` only. */
export function checkNodes(site: ClusterFacts): Finding[] {
  return topics.flatMap((topic) =>
    site.hosts
      .filter(({ online }) => online || topic === 'reach')
      .filter(({ standalone }) => standalone === undefined || !clusterTopics.has(topic))
      .map((host) => ({ topic, node: host.name, ...checks[topic](host, site) })),
  )
}

/** Topics that make no sense for a host without a cluster. */
const clusterTopics: ReadonlySet<Topic> = new Set(['links', 'votes'])

const severity: readonly Verdict[] = ['pass', 'unknown', 'warn', 'fail']

export const worstOf = (verdicts: readonly Verdict[]): Verdict =>
  verdicts.reduce((worst, verdict) => (severity.indexOf(verdict) > severity.indexOf(worst) ? verdict : worst), 'pass')

const notReadable: Result = { verdict: 'unknown', found: 'unread', values: {} }

const result = (verdict: Verdict, found: string, values: Finding['values'] = {}, todo?: string): Result =>
  todo === undefined ? { verdict, found, values } : { verdict, found, values, todo }

/** Proxmox VE needs 1 GB; recommended are 2 GB plus 1 GB for each TB of Ceph or ZFS. Guests need theirs in addition. */
function checkMemory({ status, served, promised }: NodeFacts) {
  if (!status) return notReadable
  const wanted = 2 * GIB + Math.ceil(served / TIB) * GIB
  const left = status.memory - promised
  const values = { total: status.memory, promised, wanted }
  // A node with 1 GB reports less, since the kernel reserves some.
  if (status.memory < 0.9 * GIB) return result('fail', 'memory', values, 'memory')
  return left < 0.9 * wanted ? result('warn', 'memory', values, 'memory-left') : result('pass', 'memory', values)
}

function checkRepositories({ repositories, aptSources, subscription }: NodeFacts): Result {
  if (!repositories || subscription === undefined) return notReadable
  const handles = repositories.filter(({ on }) => on).map(({ handle }) => handle)
  const sources = aptSources ?? { errors: [], enabledUris: handles.map(findStandardUri) }
  const verdict = judgeRepositories(sources, subscription)

  if (verdict.state === 'missing') return result('fail', 'no-repository', {}, 'no-subscription')
  if (verdict.state === 'malformed') {
    const paths = verdict.errors.map(({ path }) => path).join(', ')
    return result('fail', 'malformed-repository', { paths }, 'correct-repository')
  }
  if (verdict.state === 'unsubscribed') {
    const names = handles.filter((handle) => handle.endsWith('enterprise')).join(', ') || verdict.uris.join(', ')
    return result('fail', 'enterprise-unpaid', { repositories: names }, 'no-subscription')
  }

  // A mirror has no handle.
  const values = { repositories: handles.join(', ') || sources.enabledUris.join(', ') }
  if (handles.some((handle) => handle.endsWith('test'))) return result('warn', 'test-repository', values, 'no-test')
  return result('pass', subscription === 'active' ? 'enterprise' : 'unpaid', values)
}

/** Disks with a boot partition. */
function bootDisks(disks: readonly Disk[]): Disk[] {
  const from = new Set(
    disks.filter(({ parent, used }) => parent && (used === 'EFI' || used === 'BIOS boot')).map(({ parent }) => parent),
  )
  return disks.filter(({ devpath, parent }) => !parent && from.has(devpath))
}

function checkBootDisk({ disks }: NodeFacts) {
  const boot = bootDisks(disks ?? [])
  const [first] = boot
  if (!first) return notReadable
  const values = { disks: boot.map(({ devpath }) => devpath).join(', '), kind: first.type, size: first.size }
  if (boot.some(({ type }) => type === 'usb')) return result('warn', 'boot-disk', values, 'boot-usb')
  if (boot.some(({ size }) => size < 32 * GB)) return result('warn', 'boot-disk', values, 'boot-small')
  return result('pass', 'boot-disk', values, boot.length > 1 ? undefined : 'boot-single')
}

function checkDisks({ disks }: NodeFacts) {
  const whole = disks?.filter(({ parent }) => !parent)
  if (!whole || whole.length === 0) return notReadable

  const kinds = [...new Set(whole.map(({ type }) => type))].sort()
  const values = { count: whole.length, kinds: kinds.join(', '), disk: '' }

  const failing = whole.find(({ health }) => classifySmartHealth(health) === 'failing')
  if (failing) return result('fail', 'disk-failing', { ...values, disk: failing.devpath }, 'replace')

  const worn = whole.find(({ lifeLeft }) => lifeLeft !== undefined && lifeLeft < 10)
  if (worn) return result('warn', 'disk-worn', { ...values, disk: worn.devpath, left: worn.lifeLeft ?? 0 }, 'replace')

  if (whole.some(({ health }) => classifySmartHealth(health) === 'implausible')) return notReadable
  if (!kinds.some((kind) => kind === 'ssd' || kind === 'nvme')) return result('warn', 'disks', values, 'ssd')
  return result('pass', 'disks', values)
}

function checkAddress({ name, ...host }: NodeFacts, { hosts }: ClusterFacts) {
  const own = managementNetwork(host)
  if (!own) return notReadable
  const others = hosts.flatMap((one) => (one.name === name ? [] : (managementNetwork(one) ?? [])))
  const values = { address: own.cidr ?? '', network: own.network }
  const isSame = others.every(({ network }) => network === own.network)
  return isSame ? result('pass', 'address', values) : result('warn', 'address', values, 'one-range')
}

/** The node's management address with its network. */
function managementNetwork({ address, interfaces }: Pick<NodeFacts, 'address' | 'interfaces'>) {
  const cidr = interfaces?.find((one) => address !== undefined && one.cidr?.startsWith(`${address}/`))?.cidr
  const network = cidr === undefined ? undefined : networkOf(cidr)
  return network === undefined ? undefined : { cidr, network }
}
