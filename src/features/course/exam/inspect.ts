/**
 * Inspects a student's simulated cluster during the exam and lists its problems. The exam's cluster belongs to an
 * online shop, which expects that all nodes and VMs ("services") are running, that critical services would survive the
 * loss of a node, and that backups exist and can be written. For example, a critical VM that HA doesn't manage yields
 * `{ kind: 'unprotected', subject: 'web4' }`.
 *
 * This file doesn't know which faults the exam has. grading.ts decides whether each problem is the symptom of a fault
 * or damage done by the student.
 *
 * We also look at the cluster's history and task list, because a VM that was deleted and recreated looks healthy but
 * has lost its data.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { Unavailable } from '../../../core/errors.ts'
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import type { Services } from '../../../core/services.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest, HaResource, HaRule, StorageConfig, Task } from '../../../proxmox/port.ts'
import { practiceCluster, type Student, type StudentClusterEvent } from '../classroom/student.ts'
import type { LessonFacts } from '../lesson.ts'
import { isDisconnected, readFacts } from '../run-check.ts'
import { nodeNames } from '../starting-steps.ts'
import { backupNote, backupStorage, type ExamCluster, osdsPerNode, type Service } from './exam-cluster.ts'
import type { ExamProblem, ExamProblemKind } from './problem.ts'

export interface Inspection {
  problems: ExamProblem[]
  /** Whether the problems may still change on their own, because a node is starting or HA is moving a guest. */
  isSettling: boolean
}

interface ExamFacts extends LessonFacts {
  options: CallOptions
  /** A separate client for listing backups, because Proxmox hides them from the read-only token. */
  volumes: ReturnType<Services['volumes']>
  /** The guests that HA manages. */
  managed: HaResource[]
  rules: HaRule[]
  /** The configuration of each storage, i.e. the sections of `storage.cfg`. */
  sections: StorageConfig[]
  tasks: Task[]
}

/** The fraction of used space above which the backup storage is considered full. */
const fullStorageRatio = 0.9
const settledHaStates = ['started', 'stopped', 'disabled', 'ignored', 'error']

/** Storage types that are always local to a node, even if they are marked as shared. */
const localStorageTypes = ['dir', 'lvmthin', 'zfspool']

/**
 * Lists the problems of the student's cluster. Returns `unreadable` if a cluster that should respond doesn't, because a
 * slow response must not affect the grade.
 */
export async function inspectExamCluster(
  shop: ExamCluster,
  student: Student,
  services: Services,
): Promise<Inspection | 'unreadable'> {
  const nodes = student.cluster.nodes()
  const isAnyNodeChanging = nodes.some(({ power }) => power === 'booting' || power === 'stopping')
  // If the student has disconnected every node, there's nothing to query, so report what we know anyway.
  if (nodes.every(isDisconnected)) {
    return { problems: [...listTotalOutageProblems(shop), ...listInterruptions(shop, student)], isSettling: false }
  }

  // All requests share one timeout, which is extended while the cluster responds slowly.
  const signal = student.cluster.proxmox().pace.signal('usual')
  try {
    const facts = await readExamFacts(student, services, signal)
    const onlineGuests = facts.guests.filter(({ node }) => facts.onlineNodes.includes(node))
    // Some node has power and network, so an unknown status on an online node, or no online node, is a missing reply.
    if (facts.onlineNodes.length === 0 || onlineGuests.some(({ status }) => status === 'unknown')) return 'unreadable'

    const problemLists = await Promise.all([
      inspectNodes(shop, facts),
      inspectBackups(shop, facts),
      ...shop.services.map((service) => inspectService(service, facts)),
    ])
    const problems = problemLists.flat()

    // A node that has just got its power or network back takes a while to show up as online.
    const isAnyNodeJoining = nodes.some((node) => !isDisconnected(node) && !facts.onlineNodes.includes(node.name))
    return { problems, isSettling: isAnyNodeChanging || isAnyNodeJoining || isWorkInProgress(facts) }
  } catch (error) {
    if (error instanceof Unavailable || error instanceof PveError || signal.aborted) return 'unreadable'
    throw error
  }
}

/** Lists the services that have been stopped at some point. Uses the simulator's history, so it needs no request. */
export function listInterruptions({ services }: ExamCluster, { cluster }: Student): ExamProblem[] {
  const interrupted = services.filter((service) => hasStopped(service, cluster.history()))
  return interrupted.map(({ name }) => ({ kind: 'interrupted', subject: name }))
}

const hasStopped = (guest: Pick<Guest, 'vmid'>, history: readonly StudentClusterEvent[]): boolean =>
  history.some(({ kind, vmid }) => vmid === guest.vmid && kind !== 'guest-started')

/**
 * Returns whether a task or HA is still changing the cluster. Without quorum we ignore HA and `startall` (a node
 * starting its guests after boot), because both are stuck until the student brings a node back.
 */
function isWorkInProgress({ guests, tasks, onlineNodes, isQuorate }: ExamFacts): boolean {
  const runningTasks = tasks.filter(({ node, endtime }) => endtime === undefined && onlineNodes.includes(node))
  if (!isQuorate) return runningTasks.some(({ type }) => type !== 'startall')

  const isHaMoving = guests.some(({ haState }) => haState !== undefined && !settledHaStates.includes(haState))
  return isHaMoving || runningTasks.length > 0
}

const listTotalOutageProblems = ({ services }: ExamCluster): ExamProblem[] => [
  ...nodeNames.map((subject): ExamProblem => ({ kind: 'offline', subject })),
  ...[...services.map(({ name }) => name), backupStorage].map(
    (subject): ExamProblem => ({ kind: 'unreachable', subject }),
  ),
]

async function readExamFacts(student: Student, services: Services, signal: AbortSignal): Promise<ExamFacts> {
  const facts = await readFacts(student, signal)
  const { proxmox, onlineNodes } = facts

  const options = { signal, avoid: nodeNames.filter((node) => !onlineNodes.includes(node)) }
  const [managed, rules, sections, tasks] = await Promise.all([
    proxmox.haResources(options),
    proxmox.haRules(options),
    proxmox.storageConfig(options),
    proxmox.clusterTasks(options),
  ])

  const volumes = services.volumes(practiceCluster)
  return { ...facts, volumes, options, managed, rules, sections, tasks }
}

async function inspectNodes(
  { hasCeph }: ExamCluster,
  { proxmox, onlineNodes, options }: ExamFacts,
): Promise<ExamProblem[]> {
  const offlineNodes = nodeNames.filter((node) => !onlineNodes.includes(node))
  const problems = offlineNodes.map((subject): ExamProblem => ({ kind: 'offline', subject }))
  if (!hasCeph) return problems

  // Ceph only responds while a majority of its monitors are running, and no OSD works without them.
  const hasMonitorQuorum = onlineNodes.length > offlineNodes.length
  const osds = hasMonitorQuorum ? await proxmox.cephOsds(onlineNodes[0]!, options) : []

  for (const subject of nodeNames) {
    const upCount = osds.filter(({ node, isUp }) => node === subject && isUp).length
    if (upCount < osdsPerNode) problems.push({ kind: hasMonitorQuorum ? 'osd-down' : 'unreachable', subject })
  }
  return problems
}

/** Checks that the backup storage is usable and not full, and that it has each service's nightly backup. */
async function inspectBackups({ services }: ExamCluster, facts: ExamFacts): Promise<ExamProblem[]> {
  const { proxmox, volumes, onlineNodes, sections, options } = facts
  const section = sections.find(({ storage }) => storage === backupStorage)
  const isOnAllNodes = nodeNames.every((node) => section?.nodes?.includes(node) ?? true)
  const takesBackups = section !== undefined && !section.disabled && section.content.includes('backup')
  if (!takesBackups || !isOnAllNodes) return [{ kind: 'storage-off', subject: backupStorage }]

  const [{ total = 0, free = 0 }, backups] = await Promise.all([
    proxmox.storageState(onlineNodes[0]!, backupStorage, options),
    volumes.storageContents(onlineNodes[0]!, backupStorage, 'backup', options),
  ])

  const problems = services
    .filter((service) => !backups.some(({ vmid, notes }) => vmid === service.vmid && notes === backupNote))
    .map(({ name }): ExamProblem => ({ kind: 'no-backup', subject: name }))
  if (total - free > fullStorageRatio * total) problems.push({ kind: 'storage-full', subject: backupStorage })
  return problems
}

async function inspectService(service: Service, facts: ExamFacts): Promise<ExamProblem[]> {
  const subject = service.name
  const guest = facts.guests.find(({ vmid }) => vmid === service.vmid)

  // A VM that was recreated or restored under the same VMID has still lost the day's data.
  if (!guest || hasSuccessfulTask(service, ['qmdestroy', 'qmrestore'], facts)) return [{ kind: 'deleted', subject }]

  const kinds = [...(await findPowerProblems(guest, facts)), ...(await findConfigProblems(guest, service, facts))]
  if (service.isCritical) kinds.push(...findHaProblems(guest, facts))
  return kinds.map((kind) => ({ kind, subject }))
}

const hasSuccessfulTask = ({ vmid }: Pick<Guest, 'vmid'>, types: readonly string[], { tasks }: ExamFacts): boolean =>
  tasks.some(({ type, id, exit }) => types.includes(type) && id === String(vmid) && hasSucceeded({ exit }))

/** Returns the problem with the guest's power state, if any. See `problemKinds` for what each kind means. */
async function findPowerProblems(guest: Guest, facts: ExamFacts): Promise<ExamProblemKind[]> {
  const wasStopped = hasStopped(guest, facts.history)
  if (guest.status === 'stopped' || guest.status === 'unknown') return [wasStopped ? 'stopped' : 'down']

  // Query the guest itself, because the node's guest list reports a frozen VM as running.
  const { status } = await facts.proxmox.guestState(guest, facts.options)
  if (status !== 'running') return ['paused']

  // A hard reset (`qmreset`) doesn't stop the VM, so it only shows in the task list.
  return wasStopped || hasSuccessfulTask(guest, ['qmreset'], facts) ? ['interrupted'] : []
}

async function findConfigProblems(guest: Guest, { isCritical }: Service, facts: ExamFacts): Promise<ExamProblemKind[]> {
  if (!facts.onlineNodes.includes(guest.node)) return ['unreachable']

  const config = await facts.proxmox.guestConfig(guest, facts.options)
  const { disks, drives, nics } = parseConfig(config)
  const kinds: ExamProblemKind[] = []

  if (config.lock !== undefined && !(await hasBeenBusy(guest, facts))) kinds.push('locked')
  if (disks.length === 0) kinds.push('no-disk')
  if (!nics.some(({ isConnected, bridge }) => isConnected && bridge === 'vmbr0')) kinds.push('unplugged')
  // Local disks and ISOs only matter for the services that HA must be able to start on another node.
  if (!isCritical) return kinds

  const isLocal = (name: string | undefined): boolean =>
    facts.sections.some(({ storage, type }) => storage === name && localStorageTypes.includes(type))
  if (disks.some(({ storage }) => isLocal(storage))) kinds.push('local-disk')
  if (drives.some((drive) => drive.kind === 'cdrom' && isLocal(drive.storage))) kinds.push('local-iso')
  return kinds
}

/**
 * Returns whether any task of this guest has been running since the inspection began. If so, its lock is normal, as
 * during a migration or backup. We fetch the tasks again, because HA may have started a migration after we first listed
 * them and before we read the lock.
 */
async function hasBeenBusy({ vmid }: Guest, { proxmox, tasks, options }: ExamFacts): Promise<boolean> {
  const endedUpids = new Set(tasks.filter(({ endtime }) => endtime !== undefined).map(({ upid }) => upid))
  const currentTasks = await proxmox.clusterTasks(options)
  return currentTasks.some(({ id, upid }) => id === String(vmid) && !endedUpids.has(upid))
}

/** Reports a guest that HA doesn't keep running, or that a strict rule pins to a single node. */
function findHaProblems(guest: Guest, { managed, rules }: ExamFacts): ExamProblemKind[] {
  const resource = managed.find(({ sid }) => sid === sidOf(guest))
  if (resource?.state !== 'started') return ['unprotected']

  const strictRules = rules.filter(({ strict, disabled }) => strict && !disabled)
  const isPinned = strictRules.some(({ resources, nodes }) => resources.includes(resource.sid) && nodes.length < 2)
  return isPinned ? ['pinned'] : []
}
