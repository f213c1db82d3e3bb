/**
 * Implements the checking behind `learn check`, which compares a student's simulated cluster with the goal of the open
 * lesson. The result is a list of findings. Each has a sentence about what is missing, such as "web1 is not running",
 * and the commands that would fix it.
 *
 * We inspect the cluster through the Proxmox API, just like a real one, so it doesn't matter which commands the student
 * used. Only goals about a guest's history rely on the simulator's event log. Requests avoid the nodes that the student
 * has disconnected, because they would just time out.
 */

import { Unavailable } from '../../core/errors.ts'
import { hasQuorum } from '../../core/evidence/node-liveness.ts'
import { readFromNodes } from '../../core/guests/find.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { checkComparison } from './checks/comparison.ts'
import { type GoalFinding, missing } from './checks/finding.ts'
import { checkGuest } from './checks/guest.ts'
import { checkBridge, checkCluster, checkOffline, checkOnline, checkUpdates } from './checks/nodes.ts'
import type { GoalCheck } from './checks/schema.ts'
import { checkCeph, checkStorage } from './checks/storage.ts'
import type { NodeSwitches, Student, StudentCluster } from './classroom/student.ts'
import type { LessonFacts, LessonTask } from './lesson.ts'

/** The parts of a `Student` that checking needs. */
type CheckedStudent = Pick<Student, 'progress'> & { cluster: Pick<StudentCluster, 'proxmox' | 'nodes' | 'history'> }

export const isDisconnected = ({ power, network }: NodeSwitches): boolean => power === 'off' || network === 'cut'

/** Returns whether the task is done on the cluster, as opposed to only with `learn compare`. */
export const usesCluster = ({ checks }: LessonTask): boolean => checks.some(({ kind }) => kind !== 'comparison')

/**
 * Runs all checks of a task and returns what is still missing, so an empty list means that the goal is met. If the
 * cluster can't be queried, that's returned as a finding instead of being thrown.
 */
export async function checkGoal(task: LessonTask, student: CheckedStudent): Promise<GoalFinding[]> {
  // Give all requests of this check one shared deadline.
  const signal = student.cluster.proxmox().pace.signal('usual')
  try {
    const facts = await readFacts(student, signal)
    const findings: GoalFinding[] = []
    for (const check of task.checks) findings.push(...applyOverrides(await runOneCheck(check, facts, task), check))
    return findings
  } catch (error) {
    if (error instanceof Unavailable || error instanceof PveError || signal.aborted) return [missing('unreadable', {})]
    throw error
  }
}

function runOneCheck(check: GoalCheck, facts: LessonFacts, task: LessonTask): GoalFinding[] | Promise<GoalFinding[]> {
  switch (check.kind) {
    case 'guest':
      return checkGuest(check, facts, task)
    case 'online':
      return checkOnline(check.online, facts)
    case 'offline':
      return checkOffline(check, facts)
    case 'cluster':
      return checkCluster(check, facts)
    case 'updates':
      return checkUpdates(check, facts)
    case 'bridge':
      return checkBridge(check, facts)
    case 'storage':
      return checkStorage(check, facts)
    case 'ceph':
      return checkCeph(check, facts)
    case 'comparison':
      return checkComparison(check, facts)
  }
}

/**
 * Overrides the text and commands of the findings with the check's own `says` and `solution`, if the lesson file has
 * them. If the cluster needs a `learn reset`, the findings are left alone so that the student is always told.
 */
function applyOverrides(findings: GoalFinding[], { says, solution }: GoalCheck): GoalFinding[] {
  const needsReset = findings.some(({ commands }) => commands.includes('learn reset'))
  if (needsReset) return findings

  return findings.map((finding) => ({
    says: says ?? finding.says,
    commands: solution?.map((line) => line.replace(/^\/pve\s+/, '')) ?? finding.commands,
  }))
}

/**
 * Fetches the state that checks are evaluated against. Proxmox's cluster-wide resource list can be up to ten seconds
 * old and students check right after making a change, so we get each guest's name and status from its node.
 */
export async function readFacts(student: CheckedStudent, signal: AbortSignal): Promise<LessonFacts> {
  const proxmox = student.cluster.proxmox()
  const avoid = student.cluster
    .nodes()
    .filter(isDisconnected)
    .map(({ name }) => name)

  const [resources, { cluster, members }] = await Promise.all([
    proxmox.resources({ signal, avoid }),
    proxmox.clusterStatus({ signal, avoid }),
  ])
  const onlineNodes = members.filter(({ name, online }) => online && !avoid.includes(name)).map(({ name }) => name)

  const currentByVmid = await readFromNodes(
    proxmox,
    resources.guests.filter(({ node }) => onlineNodes.includes(node)),
  )
  const guests = resources.guests.map((guest) => {
    const current = currentByVmid.get(guest.vmid)
    return { ...guest, name: current?.name || guest.name, status: current?.status ?? 'unknown' }
  })
  const history = student.cluster.history()
  const isQuorate = hasQuorum({ cluster })
  return { ...resources, guests, onlineNodes, isQuorate, history, progress: student.progress(), proxmox, signal }
}
