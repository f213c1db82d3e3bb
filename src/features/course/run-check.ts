/**
 * `learn check`: compares a student's simulated cluster with the goal of the open lesson.
 *
 * The cluster is read through the Proxmox API, as a real one would be, so the commands used do not matter. Only goals
 * about a guest's past rest on the simulator's own record. Requests avoid the nodes that the student has disconnected,
 * which would only time out. The result is a list of findings, each with a sentence about what is missing and the
 * commands that would supply it.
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

/** What a check reads of a student. */
type Checked = Pick<Student, 'progress'> & { cluster: Pick<StudentCluster, 'proxmox' | 'nodes' | 'history'> }

export const isDisconnected = ({ power, network }: NodeSwitches): boolean => power === 'off' || network === 'cut'

/** What is missing from the goal of a task on the student's cluster. A cluster that does not answer is a finding too. */
export async function checkGoal(task: LessonTask, student: Checked): Promise<GoalFinding[]> {
  const signal = student.cluster.proxmox().pace.signal('usual')
  try {
    const facts = await readFacts(student, signal)
    const findings: GoalFinding[] = []
    for (const check of task.checks) findings.push(...reword(await runOneCheck(check, facts, task), check))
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

/** Applies the `says` and the `solution` of a check. A cluster that has to be reset says so in any case. */
function reword(findings: GoalFinding[], { says, solution }: GoalCheck): GoalFinding[] {
  const needsReset = findings.some(({ commands }) => commands.includes('learn reset'))
  if (needsReset) return findings

  return findings.map((finding) => ({
    says: says ?? finding.says,
    commands: solution?.map((line) => line.replace(/^\/pve\s+/, '')) ?? finding.commands,
  }))
}

/** Proxmox's list of resources is up to ten seconds old, and students check right after a change. So the nodes are asked. */
export async function readFacts(student: Checked, signal: AbortSignal): Promise<LessonFacts> {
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
