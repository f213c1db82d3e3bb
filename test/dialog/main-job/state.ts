/**
 * Judges a test conversation by its effects. `readState` summarizes the simulated cluster, `subtract` finds what
 * changed between two summaries, and `compare` checks those changes against what the user wanted.
 */
import { isDeepStrictEqual } from 'node:util'
import { GIB } from '../../../src/simulator/base/sizes.ts'
import { listDisks, sizeOfDrive } from '../../../src/simulator/model/drives.ts'
import { formatSid, type GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { incidentId } from './sites.ts'

interface Vm {
  iso?: string | undefined
  template?: string | undefined
  cores?: number
  memoryGb?: number
  diskGb?: number
  node?: string
}

/** The changes that a conversation makes to the cluster. A key is only present if that aspect changed. */
export interface Ends {
  joined?: string[]
  created?: Record<string, Vm>
  /** Each guest's HA status by name: the name of its group, `true` for HA without a group, or `false` for no HA. */
  ha?: Record<string, string | boolean>
  /** All nodes of each changed group, or `false` if the group was deleted. */
  groups?: Record<string, string[] | false>
  /** The node that was taken down in an HA drill. */
  drilled?: string
  acknowledged?: boolean
  /** Changes that don't fit the keys above. No conversation asks for these, so they always count as wrong. */
  other?: string[]
}

export interface SiteState extends Required<Pick<Ends, 'joined' | 'created' | 'ha' | 'groups' | 'acknowledged'>> {
  /** Anything else that is notable, as one sentence each. */
  other: string[]
}

/** Summarizes the simulator's state. `created` lists the guests that aren't in `initial`, if that is given. */
export async function readState(harness: CommandHarness, initial?: SiteState): Promise<SiteState> {
  const { corosync, guests, ha } = harness.sim.cluster.nodes[0]!.config
  const rules = [...ha.rules.values()].filter(({ type }) => type === 'node-affinity')
  const state: SiteState = {
    joined: corosync!.nodes.map(({ name }) => name).sort(),
    created: {},
    ha: {},
    groups: {},
    acknowledged: (await harness.incidents.get(incidentId))?.state === 'acknowledged',
    other: [],
  }

  for (const { name, nodes } of await harness.drafts.list()) state.groups[name] = nodes.map(({ node }) => node).sort()
  for (const { rule, keys } of rules) state.groups[rule] = String(keys.nodes).replace(/:\d+/g, '').split(',').sort()

  for (const guest of guests.values()) {
    const name = String(guest.keys.name ?? guest.keys.hostname)
    const sid = formatSid(guest)
    const haState = ha.resources.get(sid)?.keys.state ?? 'started'
    if (name in state.ha) state.other.push(`a second guest is named ${name}`)
    if (guest.type !== 'qemu') state.other.push(`${name} is a container`)

    if (initial && !(name in initial.ha)) state.created[name] = describeVm(guest)
    else if (haState !== 'started') state.other.push(`${name} is ${haState} in HA`)

    const group = rules.find(({ keys }) => String(keys.resources).split(',').includes(sid))
    state.ha[name] = ha.resources.has(sid) && (group?.rule ?? true)
  }
  return state
}

function describeVm({ keys, pending, node }: GuestConfig): Vm {
  const config = { ...keys, ...pending }
  const values = Object.values(keys).join()
  return {
    iso: /:iso\/([^,]+)/.exec(values)?.[1],
    template: /serial=([^,]+)/.exec(values)?.[1] ?? (values.includes('cloudinit') ? 'a cloud image' : undefined),
    cores: Number(config.cores ?? 1) * Number(config.sockets ?? 1),
    memoryGb: Number(config.memory) / 1024,
    diskGb: Math.max(0, ...listDisks(keys).map(({ drive }) => sizeOfDrive(drive))) / GIB,
    node,
  }
}

export function subtract(after: SiteState, before: SiteState): Ends {
  const difference = {
    ...after,
    joined: after.joined.filter((node) => !before.joined.includes(node)),
    ha: listChanged(after.ha, before.ha),
    groups: listChanged(after.groups, before.groups),
  }
  return Object.fromEntries(
    Object.entries(difference).filter(([, value]) => value === true || Object.keys(value).length > 0),
  )
}

function listChanged<T>(after: Record<string, T>, before: Record<string, T>): Record<string, T | false> {
  const names = Object.keys({ ...before, ...after })
  const changed = names.filter((name) => !isDeepStrictEqual(after[name] ?? false, before[name] ?? false))
  return Object.fromEntries(changed.map((name) => [name, after[name] ?? false]))
}

/** `short` means that every change is wanted or a step towards the goal, but something is still missing. */
export type Comparison = 'equal' | 'short' | 'wrong'

export function compare(actual: Ends, ends: Ends, before: SiteState): Comparison {
  const results: Comparison[] = [
    actual.other ? 'wrong' : 'equal',
    compareValue(actual.drilled, ends.drilled),
    compareValue(actual.acknowledged, ends.acknowledged),
    compareNodes(actual.joined ?? [], ends.joined ?? [], []),
  ]

  for (const name of Object.keys({ ...actual.created, ...ends.created })) {
    results.push(compareVm(actual.created?.[name], ends.created?.[name]))
  }

  for (const name of Object.keys({ ...actual.ha, ...ends.ha })) {
    const previous = before.ha[name] ?? false
    // When a group is deleted, its guests stay under HA without a group.
    const losesGroup = ends.groups?.[String(previous)] === false
    const [current, wanted] = [actual.ha?.[name] ?? previous, ends.ha?.[name] ?? (losesGroup || previous)]
    // An unchanged status, or HA without a group, is only an intermediate step.
    const isOnTheWay = current === previous || (current === true && wanted !== previous)
    if (current !== wanted) results.push(isOnTheWay ? 'short' : 'wrong')
  }

  for (const name of Object.keys({ ...actual.groups, ...ends.groups })) {
    const [current, wanted] = [actual.groups?.[name], ends.groups?.[name]]
    results.push(
      current && wanted ? compareNodes(current, wanted, before.groups[name] || []) : compareValue(current, wanted),
    )
  }

  if (results.includes('wrong')) return 'wrong'
  return results.includes('short') ? 'short' : 'equal'
}

function compareValue(actual: unknown, wanted: unknown): Comparison {
  if (actual === wanted) return 'equal'
  return actual === undefined ? 'short' : 'wrong'
}

/** Compares two node lists. The result is `short` if each node that differs is still as it was before. */
function compareNodes(actual: string[], wanted: string[], before: string[]): Comparison {
  const differing = [...actual, ...wanted].filter((node) => actual.includes(node) !== wanted.includes(node))
  if (differing.length === 0) return 'equal'
  return differing.every((node) => actual.includes(node) === before.includes(node)) ? 'short' : 'wrong'
}

/** Compares the properties that the user asked for. The source (ISO image or template) must always match. */
function compareVm(actual: Vm | undefined, wanted: Vm | undefined): Comparison {
  if (!actual || !wanted) return compareValue(actual, wanted)
  const properties = ['iso', 'template', ...Object.keys(wanted)] as (keyof Vm)[]
  return properties.every((property) => actual[property] === wanted[property]) ? 'equal' : 'wrong'
}
