/**
 * Plans the `ha` section of a blueprint (a YAML file that describes a cluster). The section lists the guests that HA
 * should manage (Proxmox calls them resources, with a `sid` such as `vm:100`), and the nodes that they should prefer,
 * with priorities such as `{ pve1: 2, pve2: 1 }`.
 *
 * Proxmox VE 9 stores preferred nodes as a node affinity rule, which lists its guests. Older versions have a group
 * instead, which each guest refers to. The same blueprint works with both, and `current.ha.rules` is undefined on the
 * older versions.
 *
 * Unlike storages and VMs, existing HA settings are changed to match the blueprint. The exception is a rule that a
 * blueprint can't express, such as one that avoids its nodes, whose step is marked as impossible.
 */

import { sidOf } from '../../cluster/guests/ha-state.ts'
import { sortByPriority } from '../../cluster/ha/affinity.ts'
import {
  areEqual,
  groupSettings,
  type HaChange,
  type ResourceSettings,
  ruleSettings,
  toResourceSettings,
} from '../../cluster/ha/changes.ts'
import { shellCommand } from '../../cluster/ha/describe-changes.ts'
import { findStoredName } from '../../cluster/ha/groups.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import { listClusterNodes } from './node-names.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, compareSettings, done, impossible, type StepTitle, todo } from './step.ts'

type BlueprintResource = Blueprint['ha']['guests'][number]

/** A named ranking of nodes. It becomes a node affinity rule on Proxmox VE 9, and a group on older versions. */
interface Preference {
  name: string
  nodes: ReturnType<typeof sortByPriority>
}

/**
 * Returns the HA steps in dependency order. On Proxmox VE 9 the guests come first, because rules list them. On older
 * versions the groups come first, because guests refer to them. Settings that a blueprint doesn't describe (comments,
 * failback, a rule's other guests) are preserved.
 */
export function haSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  const { prefer, guests } = blueprint.ha
  const resourceSteps = guests.map((resource) => planResource(resource, blueprint, current))
  const preferenceSteps = Object.entries(prefer).flatMap(([name, priorities]) => {
    const nodes = sortByPriority(Object.entries(priorities).map(([node, priority]) => ({ node, priority })))
    return planPreference({ name, nodes }, blueprint, current) ?? []
  })

  const hasRules = current.ha.rules !== undefined
  return hasRules ? [...resourceSteps, ...preferenceSteps] : [...preferenceSteps, ...resourceSteps]
}

/** Finds the guest with this VMID, either on the cluster or among the VMs that the blueprint creates. */
function findGuest(vmid: number, { guests }: Blueprint, { ha }: ApplyFacts): { sid: string; name: string } | undefined {
  const existing = ha.guests.find((guest) => guest.vmid === vmid)
  if (existing) return { sid: sidOf(existing), name: existing.name }

  const planned = guests.find(({ id }) => id === vmid)
  return planned && { sid: `vm:${vmid}`, name: planned.name }
}

/** Plans the step that puts a guest under HA, or updates its HA settings if it's already managed. */
function planResource(resource: BlueprintResource, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const { guest: vmid, prefer, ...wanted } = resource
  const guest = findGuest(vmid, blueprint, current)
  const title: StepTitle = { kind: 'resource', values: { guest: guest?.name ?? vmid, state: wanted.state } }
  if (!guest) return impossible(title, 'no-guest', { guest: vmid })

  const { sid, name } = guest
  const hasRules = current.ha.rules !== undefined
  const existing = current.ha.managed.find((managed) => managed.sid === sid)
  const before = existing ? toResourceSettings(existing, hasRules) : null

  // Since Proxmox VE 9, failback is a setting of the resource. In older versions it belongs to the group.
  const defaults = hasRules ? { failback: true } : {}
  const after: ResourceSettings = { ...(before ?? defaults), ...wanted }
  if (!hasRules && prefer !== undefined) after.group = prefer

  // `was` and `to` are the settings before and after the change. `was` is `null` if HA doesn't manage the guest yet.
  return planChange(title, { what: 'resource', id: sid, was: before, to: after }, { sid, name, state: wanted.state })
}

function planPreference(preference: Preference, blueprint: Blueprint, current: ApplyFacts): ApplyStep | undefined {
  const { name, nodes } = preference
  const hasRules = current.ha.rules !== undefined
  const nodeList = nodes.map(({ node, priority }) => `${node}:${priority}`).join(' ')
  const title: StepTitle = { kind: hasRules ? 'rule' : 'group', values: { name, nodes: nodeList } }

  const knownNodes = [...listClusterNodes(blueprint), ...current.ha.nodes.map((node) => node.name)]
  const unknownNode = nodes.find(({ node }) => !knownNodes.includes(node))
  if (unknownNode) return impossible(title, 'no-node', { node: unknownNode.node })

  return hasRules ? planRule(title, preference, blueprint, current) : planGroup(title, preference, current)
}

function planGroup(title: StepTitle, { name, nodes }: Preference, current: ApplyFacts): ApplyStep {
  const existing = current.ha.groups?.find(({ group }) => group === name)
  const before = existing ? groupSettings(existing) : null
  const after = before ? { ...before, nodes } : { strict: false, nofailback: false, nodes }
  return planChange(title, { what: 'group', id: name, was: before, to: after })
}

/**
 * Plans the step that creates or updates a node affinity rule. Returns `undefined` if the rule doesn't exist and would
 * have no guests.
 */
function planRule(
  title: StepTitle,
  { name, nodes }: Preference,
  blueprint: Blueprint,
  current: ApplyFacts,
): ApplyStep | undefined {
  // The upgrade to Proxmox VE 9 turns the group `web` into the rule `ha-group-web`, so look for that name too.
  const id = findStoredName(current.ha, name)
  const existing = current.ha.rules?.find(({ rule }) => rule === id)
  if (existing?.type === 'node-affinity' && existing.affinity === 'negative')
    return impossible(title, 'rule-avoids', {})
  if (existing && existing.unknownKeys.length > 0) {
    return impossible(title, 'rule-unknown', { keys: existing.unknownKeys.join(', ') })
  }

  const before = existing ? ruleSettings(existing) : null
  if (before && before.kind !== 'prefer') return compareSettings(title, [['kind', before.kind, 'prefer']])

  const members = blueprint.ha.guests.filter(({ prefer }) => prefer === name)
  const wantedSids = members.flatMap(({ guest }) => findGuest(guest, blueprint, current)?.sid ?? [])
  // Skip the rule, because Proxmox doesn't accept one without guests.
  if (wantedSids.length === 0 && !before) return undefined

  const existingSids = before?.sids ?? []
  const sids = [...new Set([...existingSids, ...wantedSids])].sort()
  const after = { kind: 'prefer' as const, sids, nodes, strict: before?.strict ?? false }
  return planChange(title, { what: 'rule', id, was: before, to: after })
}

/**
 * Returns a step that applies `change`, or a finished step if nothing would change.
 * @param awaits For a change to a resource, the guest and the HA state that the job should wait for.
 */
function planChange(
  title: StepTitle,
  change: HaChange,
  awaits?: { sid: string; name: string; state: string },
): ApplyStep {
  if (areEqual(change.was, change.to)) return done(title)
  return todo(title, {
    worker: 'ha-config',
    payload: { changes: [change], awaits },
    command: awaits ? `ha add ${change.id}` : `ha prefer ${change.id}`,
    shell: shellCommand(change),
  })
}
