/** Reads a site from the simulator's own state, and compares what has changed with what a person meant. */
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

/** How a site differs after a conversation. Only what has changed has a key. */
export interface Ends {
  joined?: string[]
  created?: Record<string, Vm>
  /** The name of a group, `true` for HA without a group, or `false` for no HA. */
  ha?: Record<string, string | boolean>
  /** All nodes of a group, or `false` if it is deleted. */
  groups?: Record<string, string[] | false>
  drilled?: string
  acknowledged?: boolean
  /** Changes that the keys above cannot express, which no conversation asks for. */
  other?: string[]
}

export interface SiteState extends Required<Pick<Ends, 'joined' | 'created' | 'ha' | 'groups' | 'acknowledged'>> {
  /** What else is true, one sentence each. */
  other: string[]
}

/** `created` has the guests that the site did not begin with. */
export async function readState(harness: CommandHarness, first?: SiteState): Promise<SiteState> {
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

    if (first && !(name in first.ha)) state.created[name] = describeVm(guest)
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

/** `short`: each change is a part of `ends` or a step towards it, but something is missing. */
export type Comparison = 'equal' | 'short' | 'wrong'

export function compare(got: Ends, ends: Ends, before: SiteState): Comparison {
  const results: Comparison[] = [
    got.other ? 'wrong' : 'equal',
    compareValue(got.drilled, ends.drilled),
    compareValue(got.acknowledged, ends.acknowledged),
    compareNodes(got.joined ?? [], ends.joined ?? [], []),
  ]

  for (const name of Object.keys({ ...got.created, ...ends.created })) {
    results.push(compareVm(got.created?.[name], ends.created?.[name]))
  }

  for (const name of Object.keys({ ...got.ha, ...ends.ha })) {
    const was = before.ha[name] ?? false
    // The guests of a deleted group stay under HA.
    const losesGroup = ends.groups?.[String(was)] === false
    const [is, wanted] = [got.ha?.[name] ?? was, ends.ha?.[name] ?? (losesGroup || was)]
    const isOnTheWay = is === was || (is === true && wanted !== was)
    if (is !== wanted) results.push(isOnTheWay ? 'short' : 'wrong')
  }

  for (const name of Object.keys({ ...got.groups, ...ends.groups })) {
    const [is, wanted] = [got.groups?.[name], ends.groups?.[name]]
    results.push(is && wanted ? compareNodes(is, wanted, before.groups[name] || []) : compareValue(is, wanted))
  }

  if (results.includes('wrong')) return 'wrong'
  return results.includes('short') ? 'short' : 'equal'
}

function compareValue(got: unknown, wanted: unknown): Comparison {
  if (got === wanted) return 'equal'
  return got === undefined ? 'short' : 'wrong'
}

function compareNodes(got: string[], wanted: string[], before: string[]): Comparison {
  const differing = [...got, ...wanted].filter((node) => got.includes(node) !== wanted.includes(node))
  if (differing.length === 0) return 'equal'
  return differing.every((node) => got.includes(node) === before.includes(node)) ? 'short' : 'wrong'
}

/** What was not asked for is free, except for the source. */
function compareVm(got: Vm | undefined, wanted: Vm | undefined): Comparison {
  if (!got || !wanted) return compareValue(got, wanted)
  const properties = ['iso', 'template', ...Object.keys(wanted)] as (keyof Vm)[]
  return properties.every((property) => got[property] === wanted[property]) ? 'equal' : 'wrong'
}
