/**
 * Reads the timelines of Proxmox's own HA manager running its scripted scenarios, and parses them into the types that
 * Quorum uses. Tests use them as realistic input for commands such as `why` and `impact`.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { z } from 'zod'
import { type HaSnapshot, kindOfSid, vmidOfSid } from '../../../src/cluster/guests/ha-state.ts'
import { judgePlacement, type WhyFacts } from '../../../src/cluster/ha/why/why-facts.ts'
import type { Guest, HaEntry, HaResource, HaRule, ManagerStatus, Node } from '../../../src/proxmox/port.ts'
import { HaStatusReply, ManagerStatusReply } from '../../../src/proxmox/replies/ha.ts'
import { HaResourcesReply, HaRulesReply } from '../../../src/proxmox/replies/ha-config.ts'
import { parseReply } from '../../../src/proxmox/replies/parse.ts'
import type { ApiReply } from '../../../src/proxmox/replies/reply.ts'

const folder = new URL('../../recordings/ha-timelines/', import.meta.url)

export const scenarios = readdirSync(folder).sort()

interface TimelineLine {
  t: number
  step: string
  nodes: Record<string, 'online' | 'offline' | 'isolated'>
  quorate: number
  view_node: string | null
  manager_status: unknown
  lrm_status?: unknown
  ha_status_current: unknown[] | null
  ha_resources?: unknown
  ha_rules?: unknown
  guests?: Record<string, { node: string; status: string; lock?: string | null }>
}

/** The parsed API responses at one moment of a scenario. */
export interface TimestampPart {
  t: number
  nodes: TimelineLine['nodes']
  entries: HaEntry[]
  manager: ManagerStatus
  resources: HaResource[]
  rules: HaRule[]
  /** The real state of each guest, which the API doesn't reveal. */
  guests: NonNullable<TimelineLine['guests']>
}

/** Returns a scenario's moments in order, with `undefined` for those at which no node responded. */
export function momentsOf(scenario: string): (TimestampPart | undefined)[] {
  const text = gunzipSync(readFileSync(new URL(`${scenario}/timeline.jsonl.gz`, folder))).toString()
  return text
    .trim()
    .split('\n')
    .map((line) => parseMoment(JSON.parse(line) as TimelineLine))
}

/** Parses a response the way the real client does, which treats `null` as a missing value. */
const read = <T>(schema: z.ZodType<T>, data: unknown): T =>
  parseReply(schema, { method: 'GET', path: '/cluster/ha', data } as ApiReply)

function parseMoment(raw: TimelineLine): TimestampPart | undefined {
  if (!raw.ha_status_current) return undefined
  const { t, nodes, guests = {} } = raw
  const quorum = { node: raw.view_node ?? '', quorate: raw.quorate }
  const status = { quorum, manager_status: raw.manager_status, lrm_status: raw.lrm_status ?? {} }
  return {
    t,
    nodes,
    guests,
    entries: read(HaStatusReply, raw.ha_status_current),
    manager: read(ManagerStatusReply, status),
    resources: read(HaResourcesReply, raw.ha_resources ?? []),
    rules: read(HaRulesReply, raw.ha_rules ?? []),
  }
}

function snapshotOf({ nodes, guests, entries, manager, resources, rules }: TimestampPart): HaSnapshot {
  const listed = Object.entries(guests).map(([sid, { node, status }]) => {
    return { vmid: vmidOfSid(sid), kind: kindOfSid(sid), node, status: status === 'started' ? 'running' : 'stopped' }
  })
  return {
    nodes: Object.entries(nodes).map(
      ([name, state]) => ({ name, status: state === 'online' ? state : 'offline' }) as Node,
    ),
    guests: listed as Guest[],
    storages: [],
    entries,
    manager,
    managed: resources,
    rules,
  }
}

/** Returns the facts that the `why` command would have about a guest at this moment. */
export function whyFacts(at: TimestampPart, sid: string): WhyFacts {
  const guest = at.guests[sid]
  const resource = at.resources.find((candidate) => candidate.sid === sid)
  return {
    sid,
    ...(guest ? { guest: { node: guest.node, status: guest.status, template: false } } : {}),
    entries: at.entries,
    manager: at.manager,
    ...(resource ? { resource } : {}),
    ...judgePlacement(snapshotOf(at), sid),
    ignored: at.rules.flatMap(({ rule, resources: sids, errors }) =>
      Object.keys(errors).length === 0 ? [] : [{ rule, sids, raw: Object.values(errors).flat().join('; ') }],
    ),
    nodes: Object.entries(at.nodes).map(([name, state]) => ({ name, online: state === 'online' })),
  }
}
