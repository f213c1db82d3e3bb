/**
 * Lists the problems of a student's simulated cluster in the exam, by comparing it with what the task expects: all
 * nodes and services run, critical services would survive the loss of a node, and backups exist and can be written.
 *
 * It does not know which faults were drawn. grading.ts decides whether a problem is the symptom of a fault or damage by
 * the student. The cluster's history and tasks are read too, because a VM that was deleted and created again looks
 * healthy but has lost its data.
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
  /** A node is starting or HA is moving a guest, so the problems can still change by themselves. */
  isSettling: boolean
}

interface ExamFacts extends LessonFacts {
  options: CallOptions
  /** Proxmox hides backups from the token that only reads. */
  volumes: ReturnType<Services['volumes']>
  managed: HaResource[]
  rules: HaRule[]
  sections: StorageConfig[]
  tasks: Task[]
}

const fullStorageRatio = 0.9
const settledHaStates = ['started', 'stopped', 'disabled', 'ignored', 'error']

/** Marking one of these as shared does not make it so. */
const localStorageTypes = ['dir', 'lvmthin', 'zfspool']

/** A grade must not depend on a slow answer, so a cluster that should answer and does not is `unreadable`. */
export async function inspectExamCluster(
  shop: ExamCluster,
  student: Student,
  services: Services,
): Promise<Inspection | 'unreadable'> {
  const nodes = student.cluster.nodes()
  const isAnyNodeChanging = nodes.some(({ power }) => power === 'booting' || power === 'stopping')
  if (nodes.every(isDisconnected)) {
    return { problems: [...listProblemsWithoutNodes(shop), ...listInterruptions(shop, student)], isSettling: false }
  }

  const signal = student.cluster.proxmox().pace.signal('usual')
  try {
    const facts = await readExamFacts(student, services, signal)
    const onlineGuests = facts.guests.filter(({ node }) => facts.onlineNodes.includes(node))
    if (facts.onlineNodes.length === 0 || onlineGuests.some(({ status }) => status === 'unknown')) return 'unreadable'

    const problemLists = await Promise.all([
      inspectNodes(shop, facts),
      inspectBackups(shop, facts),
      ...shop.services.map((service) => inspectService(service, facts)),
    ])
    const problems = problemLists.flat()

    const isAnyNodeJoining = nodes.some((node) => !isDisconnected(node) && !facts.onlineNodes.includes(node.name))
    return { problems, isSettling: isAnyNodeChanging || isAnyNodeJoining || isAnyWorkAdvancing(facts) }
  } catch (error) {
    if (error instanceof Unavailable || error instanceof PveError || signal.aborted) return 'unreadable'
    throw error
  }
}

/** Lists the damage that is known without asking the cluster. */
export function listInterruptions({ services }: ExamCluster, { cluster }: Student): ExamProblem[] {
  const interrupted = services.filter((service) => hasStopped(service, cluster.history()))
  return interrupted.map(({ name }) => ({ kind: 'interrupted', subject: name }))
}

const hasStopped = (guest: Pick<Guest, 'vmid'>, history: readonly StudentClusterEvent[]): boolean =>
  history.some(({ kind, vmid }) => vmid === guest.vmid && kind !== 'guest-started')

/** Without quorum, HA and a node's start of its guests (`startall`) stand still until the student brings a node back. */
function isAnyWorkAdvancing({ guests, tasks, onlineNodes, isQuorate }: ExamFacts): boolean {
  const runningTasks = tasks.filter(({ node, endtime }) => endtime === undefined && onlineNodes.includes(node))
  if (!isQuorate) return runningTasks.some(({ type }) => type !== 'startall')

  const isHaMoving = guests.some(({ haState }) => haState !== undefined && !settledHaStates.includes(haState))
  return isHaMoving || runningTasks.length > 0
}

const listProblemsWithoutNodes = ({ services }: ExamCluster): ExamProblem[] => [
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

  // Ceph answers only while most of its monitors run, and no OSD works without them.
  const hasMonitorQuorum = onlineNodes.length > offlineNodes.length
  const osds = hasMonitorQuorum ? await proxmox.cephOsds(onlineNodes[0]!, options) : []

  for (const subject of nodeNames) {
    const upCount = osds.filter(({ node, isUp }) => node === subject && isUp).length
    if (upCount < osdsPerNode) problems.push({ kind: hasMonitorQuorum ? 'osd-down' : 'unreachable', subject })
  }
  return problems
}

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

  // A VM that is created again or restored under the same VMID has lost the day's data all the same.
  if (!guest || hasDoneTask(service, ['qmdestroy', 'qmrestore'], facts)) return [{ kind: 'deleted', subject }]

  const kinds = [...(await judgePower(guest, facts)), ...(await judgeConfig(guest, service, facts))]
  if (service.isCritical) kinds.push(...findHaProblems(guest, facts))
  return kinds.map((kind) => ({ kind, subject }))
}

const hasDoneTask = ({ vmid }: Pick<Guest, 'vmid'>, types: readonly string[], { tasks }: ExamFacts): boolean =>
  tasks.some(({ type, id, exit }) => types.includes(type) && id === String(vmid) && hasSucceeded({ exit }))

async function judgePower(guest: Guest, facts: ExamFacts): Promise<ExamProblemKind[]> {
  const wasStopped = hasStopped(guest, facts.history)
  if (guest.status === 'stopped' || guest.status === 'unknown') return [wasStopped ? 'stopped' : 'down']

  // The list of a node shows a frozen VM as running.
  const { status } = await facts.proxmox.guestState(guest, facts.options)
  if (status !== 'running') return ['paused']

  return wasStopped || hasDoneTask(guest, ['qmreset'], facts) ? ['interrupted'] : []
}

async function judgeConfig(guest: Guest, { isCritical }: Service, facts: ExamFacts): Promise<ExamProblemKind[]> {
  if (!facts.onlineNodes.includes(guest.node)) return ['unreachable']

  const config = await facts.proxmox.guestConfig(guest, facts.options)
  const { disks, drives, nics } = parseConfig(config)
  const kinds: ExamProblemKind[] = []

  if (config.lock !== undefined && !(await hasBeenBusy(guest, facts))) kinds.push('locked')
  if (disks.length === 0) kinds.push('no-disk')
  if (!nics.some(({ isConnected, bridge }) => isConnected && bridge === 'vmbr0')) kinds.push('unplugged')
  if (!isCritical) return kinds

  const isLocal = (name: string | undefined): boolean =>
    facts.sections.some(({ storage, type }) => storage === name && localStorageTypes.includes(type))
  if (disks.some(({ storage }) => isLocal(storage))) kinds.push('local-disk')
  if (drives.some((drive) => drive.kind === 'cdrom' && isLocal(drive.storage))) kinds.push('local-iso')
  return kinds
}

/**
 * Whether a task of the guest has run since the inspection began. The lock of a migration or a backup is no problem.
 * The tasks are read again, because HA can begin a migration between their first reading and that of the lock.
 */
async function hasBeenBusy({ vmid }: Guest, { proxmox, tasks, options }: ExamFacts): Promise<boolean> {
  const endedUpids = new Set(tasks.filter(({ endtime }) => endtime !== undefined).map(({ upid }) => upid))
  const currentTasks = await proxmox.clusterTasks(options)
  return currentTasks.some(({ id, upid }) => id === String(vmid) && !endedUpids.has(upid))
}

function findHaProblems(guest: Guest, { managed, rules }: ExamFacts): ExamProblemKind[] {
  const resource = managed.find(({ sid }) => sid === sidOf(guest))
  if (resource?.state !== 'started') return ['unprotected']

  const strictRules = rules.filter(({ strict, disabled }) => strict && !disabled)
  const isPinned = strictRules.some(({ resources, nodes }) => resources.includes(resource.sid) && nodes.length < 2)
  return isPinned ? ['pinned'] : []
}
