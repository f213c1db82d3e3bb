/**
 * Loads the recorded scenarios of Proxmox's HA manager, for testing the code that detects events by polling.
 *
 * Each scenario has a series of frames, which hold the API's responses at each step, and a list of the events that
 * really happened, which the poller should report.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { EventKind } from '../../../src/core/cluster-events.ts'

const FOLDER = new URL('../../recordings/ha-timelines/', import.meta.url)

interface Fields {
  [key: string]: unknown
}

/** One line of `timeline.jsonl`. `view_node` is the node whose API responses it shows, or `null` if none responded. */
interface Record {
  t: number
  epoch: number
  step: string
  nodes: { [node: string]: 'online' | 'offline' | 'isolated' }
  quorate: 0 | 1
  view_node: string | null
  manager_status: Fields
  lrm_status: Fields | null
  ha_status_current: Fields[] | null
  guests: { [sid: string]: { node: string; status: string } }
  isolated_views?: { [node: string]: Fields[] }
}

/** An entry of `events.json`. `headline` marks the important events, and `bootstrap` those of the initial startup. */
interface TrueEvent {
  t: number
  kind: string
  headline: boolean
  bootstrap?: boolean
  node?: string
  sid?: string
  from?: string
  to?: string
  from_state?: string
}

/** The response of each API endpoint at one moment. The responses are undefined if no node was reachable. */
export interface Frame {
  t: number
  epoch: number
  /** The node that we query. */
  node?: string
  /** The real state of each node, regardless of which one we query. */
  nodes: Record['nodes']
  ha?: Fields[]
  manager?: Fields
  status?: Fields[]
  resources?: Fields[]
  tasks?: Fields[]
  /** The responses to `status/current` from the nodes that have no quorum. */
  isolated?: { [node: string]: Fields[] }
}

export interface Scenario {
  name: string
  frames: Frame[]
  /** The same frames as Proxmox VE 8 would have returned them. */
  old: Frame[]
  expected: Expected[]
}

/** An event that a poller must report. */
export interface Expected {
  t: number
  kind: EventKind
  /** The affected guest or node, or an empty string for a cluster-wide event. */
  subject: string
  to?: string
  /** If set, the reason why this event can't be detected by polling. */
  hidden?: string
  /** The event happened during the first HA master's startup, so it is only visible to polls between those steps. */
  early?: boolean
}

const readJsonLines = (folder: URL, file: string) =>
  gunzipSync(readFileSync(new URL(file, folder)))
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

export function loadScenarios(): Scenario[] {
  return readdirSync(FOLDER)
    .sort()
    .map((name) => {
      const folder = new URL(`${name}/`, FOLDER)
      const timeline = readJsonLines(folder, 'timeline.jsonl.gz') as Record[]
      const old = readJsonLines(folder, 'status-v4.0.7.jsonl.gz') as { ha_status_current: Fields[] | null }[]
      const events = JSON.parse(gunzipSync(readFileSync(new URL('events.json.gz', folder))).toString()) as TrueEvent[]
      return {
        name,
        frames: timeline.map((record) => frameOf(record, record.ha_status_current)),
        old: timeline.map((record, i) => frameOf(record, old[i]!.ha_status_current)),
        expected: expectedOf(events, Math.max(0, ...events.filter(({ bootstrap }) => bootstrap).map(({ t }) => t))),
      }
    })
}

function frameOf(record: Record, ha: Fields[] | null): Frame {
  const { t, epoch, view_node: node, quorate, nodes } = record
  if (node === null || !ha) return { t, epoch, nodes }
  return {
    t,
    epoch,
    nodes,
    node,
    ha,
    manager: {
      manager_status: record.manager_status ?? {},
      quorum: { node, quorate },
      lrm_status: record.lrm_status ?? {},
    },
    status: statusOf(record, node),
    resources: Object.entries(record.guests ?? {}).map(([sid, guest]) => {
      const [kind, vmid] = sid.split(':')
      return { type: kind === 'ct' ? 'lxc' : 'qemu', vmid: Number(vmid), node: guest.node, status: guest.status }
    }),
    tasks: [],
    ...(record.isolated_views ? { isolated: record.isolated_views } : {}),
  }
}

/**
 * Synthesizes `/cluster/status`, which wasn't recorded. Corosync knows immediately which nodes are present, and a node
 * without quorum only sees itself.
 */
function statusOf({ nodes, quorate }: Record, node: string): Fields[] {
  const names = Object.keys(nodes)
  const online = (name: string) => (quorate ? nodes[name] === 'online' : name === node)
  return [
    { type: 'cluster', id: 'cluster', name: 'recorded', nodes: names.length, quorate, version: 3 },
    ...names.map((name, i) => ({
      type: 'node',
      id: `node/${name}`,
      name,
      nodeid: i + 1,
      online: online(name) ? 1 : 0,
      local: name === node ? 1 : 0,
    })),
  ]
}

const kindsByRecordedKind: { [kind: string]: EventKind } = {
  quorum_lost: 'quorum.lost',
  quorum_regained: 'quorum.back',
  node_offline: 'node.lost',
  node_online: 'node.back',
  node_fence_start: 'node.fencing',
  node_fenced: 'node.fenced',
  service_recovered: 'guest.recovered',
  service_moved: 'guest.moved',
  service_move_failed: 'guest.move-failed',
  service_error: 'guest.error',
  service_error_cleared: 'guest.error-cleared',
  service_recovery_failed: 'guest.no-target',
  service_frozen: 'guest.frozen',
  new_master: 'master.changed',
  node_maintenance_on: 'maintenance.on',
  node_maintenance_off: 'maintenance.off',
  disarm_requested: 'ha.disarmed',
  rearmed: 'ha.armed',
}

/**
 * Converts the recorded events into those that a poller should report. `node_self_fenced` has no event of its own
 * because it is part of losing the node, and `disarmed` is likewise covered by `disarm_requested`.
 */
function expectedOf(events: TrueEvent[], bootstrapEndTime: number): Expected[] {
  let master = events.find(({ kind, bootstrap }) => kind === 'new_master' && bootstrap)?.node
  return events.flatMap((event) => {
    const kind = kindsByRecordedKind[event.kind]
    if (!kind || !event.headline || event.bootstrap) return []
    const isClusterWide = /^(quorum|master|ha)\./.test(kind)
    const subject = isClusterWide ? '' : (event.sid ?? event.node ?? '')
    const expected: Expected = { t: event.t, kind, subject, ...(event.to === undefined ? {} : { to: event.to }) }
    if (kind === 'master.changed') {
      if (event.node === master) expected.hidden = 'the same node is master again'
      master = event.node
    }
    if (event.t <= bootstrapEndTime) expected.early = true
    return [expected]
  })
}
