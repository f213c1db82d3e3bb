/**
 * Checks a lesson's HA goals for one guest on the student's simulated cluster. A lesson can require that:
 *
 * - `startsAnywhere`: no local disk or ISO ties the guest to its node, and no strict rule excludes a node,
 * - `ha`: HA manages the guest and keeps it running (or doesn't manage it, if false),
 * - `prefers`: the nodes have priorities in a given order, since HA picks the allowed node with the highest one.
 *
 * Each unmet goal yields a finding (created by `missing`) with a sentence for the student and the command that the last
 * hint reveals. An empty list means that the goals are met.
 */
import { type HaSnapshot, readHa, sidOf } from '../../../cluster/guests/ha-state.ts'
import { findStartBlockers } from '../../../cluster/guests/start-blockers.ts'
import { readStartFacts } from '../../../cluster/guests/start-facts.ts'
import { listGroups, type NodeGroup } from '../../../cluster/ha/groups.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type GoalFinding, missing } from './finding.ts'
import { anyValue, type CheckOf } from './schema.ts'
import { listStoragesMeantBy } from './storage.ts'

type GuestCheck = CheckOf<'guest'>

export async function checkHa(check: GuestCheck, guest: Guest, facts: LessonFacts): Promise<GoalFinding[]> {
  const { ha, prefers, startsAnywhere } = check
  if (ha === undefined && prefers === undefined && !startsAnywhere) return []

  const snapshot = await readHa(facts.proxmox, facts.signal)
  // Find the HA group (or node affinity rule) that the guest is in. The empty list leaves out draft groups.
  const group = listGroups(snapshot, []).find(({ sids }) => sids.includes(sidOf(guest)))

  const findings: GoalFinding[] = []
  if (startsAnywhere) findings.push(...(await checkDevices(guest, facts)), ...checkRestriction(guest, group))
  if (ha !== undefined || prefers !== undefined) findings.push(...checkManaged(check, guest, snapshot))
  if (prefers !== undefined) findings.push(...checkPriorities(prefers, guest, group))
  return findings
}

/** Reports the devices that keep the guest from starting on other nodes, such as a local disk or ISO. */
async function checkDevices(guest: Guest, facts: LessonFacts): Promise<GoalFinding[]> {
  const { proxmox, signal } = facts
  const { name } = guest
  const config = await proxmox.guestConfig(guest, { signal })
  const blockers = findStartBlockers(guest, config, await readStartFacts(proxmox, [config], signal), nodeNames)

  return blockers.map(({ values }) => {
    // `key` is the device's key in the configuration, such as `scsi0` or `ide2`.
    const key = String(values.key)
    if (config[key]?.includes('media=cdrom')) return missing('blocked', { ...values, name }, `vm cdrom ${name} eject`)

    // For anything but a CD, suggest moving it to the first shared storage, if there is one.
    const targets = listStoragesMeantBy('shared', facts).slice(0, 1)
    return missing('blocked', { ...values, name }, ...targets.map((target) => `vm disk move ${name} ${key} ${target}`))
  })
}

/** Reports if the guest's HA group is strict and excludes some of the nodes. */
function checkRestriction({ name }: Guest, group: NodeGroup | undefined): GoalFinding[] {
  if (!group?.strict) return []

  const isListed = (node: string): boolean => group.nodes.some((member) => member.node === node)
  const excluded = nodeNames.filter((node) => (group.avoidsNodes ? isListed(node) : !isListed(node)))
  if (excluded.length === 0) return []
  const values = { name, group: group.name, nodes: excluded.join(', ') }
  return [missing('strict', values, `ha group set ${group.name} restricted:false`)]
}

function checkManaged({ ha = true }: GuestCheck, guest: Guest, { managed }: HaSnapshot): GoalFinding[] {
  const { name } = guest
  const resource = managed.find(({ sid }) => sid === sidOf(guest))

  if (!ha) return resource ? [missing('stillManaged', { name }, `ha remove ${name}`)] : []
  if (!resource) return [missing('notManaged', { name }, `ha add ${name}`)]
  return resource.state === 'started' ? [] : [missing('notStarted', { name }, `ha set ${name} state:started`)]
}

/**
 * Checks the node priorities of the guest's HA group.
 * @param prefers The nodes from most to least preferred, or `any` to accept any three different priorities.
 */
function checkPriorities(
  prefers: NonNullable<GuestCheck['prefers']>,
  { name }: Guest,
  group: NodeGroup | undefined,
): GoalFinding[] {
  const order = prefers === anyValue ? nodeNames : prefers
  // Priorities for the suggested command, such as `pve2:2,pve1:1`.
  const suggestedPriorities = order.map((node, index) => `${node}:${order.length - index}`).join(',')
  if (!group)
    return [
      missing('noGroup', { name }, `ha prefer ${name} ${suggestedPriorities.replaceAll(',', ' ')} guests:${name}`),
    ]

  const ranked = group.nodes.toSorted((a, b) => b.priority - a.priority)
  const fixCommand = `ha group set ${group.name} nodes:${suggestedPriorities}`
  // A rule that avoids nodes can't have priorities, so suggest taking the guest out of it.
  if (group.avoidsNodes) return [missing('noOrder', { group: group.name }, `ha set ${name} group:none`)]
  if (prefers === anyValue) {
    const priorityCount = new Set(ranked.map(({ priority }) => priority)).size
    return priorityCount === nodeNames.length ? [] : [missing('noOrder', { group: group.name }, fixCommand)]
  }

  // Each node must be at the expected rank, and must not be tied with the node ranked after it.
  const isInOrder = order.every((node, index) => {
    const member = ranked[index]
    return member?.node === node && member.priority !== ranked[index + 1]?.priority
  })
  return isInOrder ? [] : [missing('otherOrder', { group: group.name }, fixCommand)]
}
