import { sidOf } from '../../cluster/guests/ha-state.ts'
import { ranked } from '../../cluster/ha/affinity.ts'
import {
  areEqual,
  groupSettings,
  type HaChange,
  type ResourceSettings,
  ruleSettings,
  settingsOf,
} from '../../cluster/ha/changes.ts'
import { shellCommand } from '../../cluster/ha/describe-changes.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { compared, done, impossible, type Step, type StepTitle, todo } from './step.ts'

type Wanted = Blueprint['ha']['guests'][number]

/**
 * Steps for HA: first the guests, then the rules that contain them. Before Proxmox VE 9 groups come first, because
 * guests refer to them. Settings that a blueprint does not describe (comment, failback, other guests of a rule) are
 * kept.
 */
export function haSteps(blueprint: Blueprint, current: ClusterFacts): Step[] {
  const { prefer, guests } = blueprint.ha
  const preferences = Object.entries(prefer).flatMap(([name, nodes]) =>
    preferenceSteps(name, nodes, blueprint, current),
  )
  const resources = guests.map((wanted) => resourceStep(wanted, blueprint, current))
  return current.ha.rules ? [...resources, ...preferences] : [...preferences, ...resources]
}

/** The guest with this VMID, existing or created by the blueprint. */
function guestOf(vmid: number, { guests }: Blueprint, { ha }: ClusterFacts): { sid: string; name: string } | undefined {
  const existing = ha.guests.find((guest) => guest.vmid === vmid)
  if (existing) return { sid: sidOf(existing), name: existing.name }
  const planned = guests.find(({ id }) => id === vmid)
  return planned && { sid: `vm:${vmid}`, name: planned.name }
}

function resourceStep({ guest: vmid, prefer, ...wanted }: Wanted, blueprint: Blueprint, current: ClusterFacts): Step {
  const guest = guestOf(vmid, blueprint, current)
  const title: StepTitle = { kind: 'resource', values: { guest: guest?.name ?? vmid, state: wanted.state } }
  if (!guest) return impossible(title, 'no-guest', { guest: vmid })
  const { sid, name } = guest
  const hasRules = current.ha.rules !== undefined
  const existing = current.ha.managed.find((one) => one.sid === sid)
  const was = existing ? settingsOf(existing, hasRules) : null
  const to: ResourceSettings = {
    ...(was ?? (hasRules ? { failback: true } : {})),
    ...wanted,
    ...(hasRules || prefer === undefined ? {} : { group: prefer }),
  }
  return changeStep(title, { what: 'resource', id: sid, was, to }, { sid, name, state: wanted.state })
}

/** The rule or group that prefers some nodes. No step for a rule without guests, which Proxmox does not accept. */
function preferenceSteps(
  name: string,
  priorities: Record<string, number>,
  blueprint: Blueprint,
  current: ClusterFacts,
): Step[] {
  const { rules, groups, nodes: existingNodes } = current.ha
  const nodes = ranked(Object.entries(priorities).map(([node, priority]) => ({ node, priority })))
  const shown = nodes.map(({ node, priority }) => `${node}:${priority}`).join(' ')
  const title: StepTitle = { kind: rules ? 'rule' : 'group', values: { name, nodes: shown } }
  const { cluster } = blueprint
  const known = [cluster?.first, ...(cluster?.join ?? []), ...existingNodes.map((one) => one.name)]
  const unknown = nodes.find(({ node }) => !known.includes(node))
  if (unknown) return [impossible(title, 'no-node', { node: unknown.node })]
  if (!rules) {
    const existing = groups?.find(({ group }) => group === name)
    const was = existing ? groupSettings(existing) : null
    const to = { ...(was ?? { strict: false, nofailback: false }), nodes }
    return [changeStep(title, { what: 'group', id: name, was, to })]
  }
  const existing = rules.find(({ rule }) => rule === name)
  const was = existing ? ruleSettings(existing) : null
  if (was && was.kind !== 'prefer') return [compared(title, [['kind', was.kind, 'prefer']])]
  const members = blueprint.ha.guests.filter(({ prefer }) => prefer === name)
  const sids = members.flatMap(({ guest }) => guestOf(guest, blueprint, current)?.sid ?? [])
  if (sids.length === 0 && !was) return []
  const all = [...new Set([...(was?.sids ?? []), ...sids])].sort()
  const to = { kind: 'prefer' as const, sids: all, nodes, strict: was?.strict ?? false }
  return [changeStep(title, { what: 'rule', id: name, was, to })]
}

/** @param awaits the HA state that the job waits for */
function changeStep(title: StepTitle, change: HaChange, awaits?: { sid: string; name: string; state: string }): Step {
  if (areEqual(change.was, change.to)) return done(title)
  return todo(title, {
    worker: 'ha-config',
    payload: { changes: [change], awaits },
    command: awaits ? `ha add ${change.id}` : `ha prefer ${change.id}`,
    shell: shellCommand(change),
  })
}
