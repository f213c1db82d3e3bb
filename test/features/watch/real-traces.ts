/**
 * Converts traces recorded on a real three-node cluster into frames that tests can replay to the cluster watcher. A
 * frame holds the API responses that the nodes would have given at one moment.
 *
 * The cluster was polled about once a second, but the traces differ in format and in which requests they recorded. So
 * we keep the newest response to each request, and derive the missing responses from the others.
 */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { Frame } from '../../cluster/ha/scenarios.ts'

interface Fields {
  [key: string]: unknown
}
interface Answer {
  status: number
  data: Fields[] & Fields
}

/** One entry of a trace. Which of the fields are present depends on the trace. */
interface TraceEntry {
  /** Seconds since moment 0 of the trace. */
  t: number
  ha?: Answer & Fields
  manager?: Answer
  cluster?: Answer
  vms?: Answer
  tasks_cluster?: Answer
  /** The node that was queried. */
  via?: string
  /** The kind of request, such as `cluster-status`. */
  what?: string
  error?: string | null
  body?: { data: Fields[] } | null
  entries?: Fields[]
  entry?: Fields[]
  qemu?: string
  sid?: string
}

/** The cluster's state at one moment, made up of the newest response to each request. */
interface KnownState {
  t: number
  ha: Fields[]
  manager?: Fields
  status?: Fields[]
  vms?: Fields[]
  tasks?: Fields[]
  nodes: Record<string, 'online' | 'offline' | 'isolated'>
}

const nodeNames = ['pve1', 'pve2', 'pve3']
const frameIntervalSeconds = 2
/** For how long we keep repeating the last frame after the trace has ended. */
const tailSeconds = 50

/**
 * Loads a recorded trace and returns its frames, at most one per two-second interval.
 * @param t0 The time on the cluster's clock, in seconds, at moment 0 of the trace.
 */
export function traceFrames(name: string, t0: number): Frame[] {
  const raw = gunzipSync(readFileSync(new URL(`../../recordings/trace-${name}.json.gz`, import.meta.url))).toString()
  const allFrames: Frame[] = []
  let known: KnownState = {
    t: 0,
    ha: healthyHaStatus(),
    nodes: Object.fromEntries(nodeNames.map((node) => [node, 'online'])),
  }
  for (const moment of JSON.parse(raw) as TraceEntry[]) {
    const updates = extractUpdates(moment, known)
    // Skip the entries before the first useful response, since nothing is known yet.
    if (allFrames.length === 0 && Object.keys(updates).length === 0) continue
    known = { ...known, ...updates, t: Math.max(known.t, moment.t) }
    allFrames.push(frameOf(known, t0))
  }
  // Keep only the last frame of each interval.
  const frames = allFrames.filter(
    ({ t }, i) => intervalIndex(allFrames[i + 1]?.t ?? Number.POSITIVE_INFINITY) !== intervalIndex(t),
  )
  const last = frames.at(-1)!
  for (let t = frameIntervalSeconds; t <= tailSeconds; t += frameIntervalSeconds) {
    frames.push({ ...last, t: last.t + t, epoch: last.epoch + t })
  }
  return frames
}

const intervalIndex = (t: number) => Math.ceil(t / frameIntervalSeconds)

/**
 * Returns the HA status of a healthy cluster. This is the starting point, since some traces only recorded one guest.
 */
const healthyHaStatus = (): Fields[] => [
  { type: 'quorum', id: 'quorum', node: 'pve2', status: 'OK', quorate: 1 },
  { type: 'master', id: 'master', node: 'pve2', status: 'pve2 (active, Sun Nov 22 21:18:12 2026)' },
  { type: 'fencing', id: 'fencing', node: 'pve2', status: 'armed (CRM watchdog active)', 'armed-state': 'armed' },
  ...nodeNames.map((node) => ({
    type: 'lrm',
    id: `lrm:${node}`,
    node,
    status: `${node} (active, watchdog active, Sun Nov 22 21:18:12 2026)`,
  })),
]

/** Adds the new entries to a list, replacing the old entries that have the same IDs. */
const mergeById = (oldEntries: Fields[], newEntries: readonly Fields[]) => [
  ...oldEntries.filter(({ id }) => !newEntries.some((entry) => entry.id === id)),
  ...newEntries,
]

/** Returns the parts of the state that a trace entry updates. The branches handle the different trace formats. */
function extractUpdates(moment: TraceEntry, { ha, nodes }: KnownState): Partial<KnownState> {
  const { what, body, via = '', error } = moment
  if (what === 'ha-current' && body) return { ha: body.data }
  if (what === 'cluster-status' && error) return { nodes: { ...nodes, [via]: 'offline' } }
  // In this trace, pve1 lost its network but not its power, so it still responded to requests from outside.
  if (what === 'cluster-status' && via === 'pve3')
    return { nodes: readNodeStates(body!.data, 'name', nodes, 'isolated') }
  if (what !== undefined) return {}
  if (body) return { nodes: readNodeStates(body.data, 'node', nodes, 'offline') }
  const entries = moment.entries ?? moment.entry ?? (moment.sid ? [moment as unknown as Fields] : undefined)
  if (entries) return { ha: mergeById(ha, entries) }
  if (moment.qemu !== undefined) {
    const { node } = moment.ha as Fields
    return { ha: mergeById(ha, [moment.ha as Fields]), vms: [{ type: 'qemu', vmid: 101, node, status: moment.qemu }] }
  }
  return {
    ...(moment.ha ? { ha: moment.ha.data } : {}),
    ...(moment.manager ? { manager: moment.manager.data } : {}),
    ...(moment.cluster
      ? { status: moment.cluster.data, nodes: readNodeStates(moment.cluster.data, 'name', nodes, 'offline') }
      : {}),
    ...(moment.vms ? { vms: moment.vms.data } : {}),
    ...(moment.tasks_cluster ? { tasks: moment.tasks_cluster.data } : {}),
  }
}

/** Reads the nodes' states from a node list. A node that isn't online gets `missingState`, unless it was offline. */
function readNodeStates(
  rows: Fields[],
  key: 'name' | 'node',
  previous: KnownState['nodes'],
  missingState: 'offline' | 'isolated',
) {
  const nodeRows = rows.filter(({ type }) => type === 'node')
  return Object.fromEntries(
    nodeRows.map((row) => {
      const name = String(row[key])
      const isOnline = row.online === 1 || row.status === 'online'
      return [name, isOnline ? 'online' : previous[name] === 'offline' ? 'offline' : missingState] as const
    }),
  )
}

function frameOf(known: KnownState, t0: number): Frame {
  const { t, ha, nodes, vms = guestsOf(ha), tasks = [] } = known
  return {
    t,
    epoch: t0 + t,
    nodes,
    node: 'pve2',
    ha,
    manager: known.manager ?? managerOf(known, t0),
    status: known.status ?? statusOf(nodes),
    resources: vms,
    tasks,
  }
}

/** Derives the guest list from the HA status, for traces that didn't record it. */
const guestsOf = (ha: Fields[]): Fields[] =>
  ha
    .filter(({ type }) => type === 'service')
    .map(({ sid, node, state }) => ({
      type: 'qemu',
      vmid: Number(String(sid).split(':')[1]),
      node,
      status: state === 'started' ? 'running' : 'unknown',
    }))

const statusOf = (nodes: KnownState['nodes']): Fields[] => [
  { type: 'cluster', id: 'cluster', name: 'demo', nodes: nodeNames.length, quorate: 1, version: 3 },
  ...nodeNames.map((name, i) => {
    return { type: 'node', id: `node/${name}`, name, nodeid: i + 1, online: nodes[name] === 'online' ? 1 : 0, local: 0 }
  }),
]

/** Derives the HA manager's internal status from the user-facing HA status, for traces that didn't record it. */
function managerOf({ ha, nodes, t }: KnownState, t0: number): Fields {
  const services = ha.filter(({ type, sid }) => type === 'service' && sid !== undefined)
  const lrms = ha.filter(({ type }) => type === 'lrm')
  const master = ha.find(({ type }) => type === 'master')
  // Extract the mode from an LRM status such as `pve1 (maintenance mode, …)`.
  const modeOf = (name: string) =>
    /\((maintenance|shutdown|restart) mode/.exec(String(lrms.find(({ node }) => node === name)?.status))?.[1] ??
    'active'
  const nodeStatusOf = (name: string) => {
    if (services.some(({ node, crm_state: state }) => node === name && state === 'fence')) return 'fence'
    if (nodes[name] !== 'online') return 'unknown'
    return modeOf(name) === 'maintenance' ? 'maintenance' : 'online'
  }
  return {
    quorum: { node: 'pve2', quorate: 1 },
    manager_status: {
      master_node: master?.node,
      timestamp: master?.timestamp ?? Math.floor(t0 + t),
      node_status: Object.fromEntries(nodeNames.map((name) => [name, nodeStatusOf(name)])),
      service_status: Object.fromEntries(
        services.map(({ sid, node, crm_state: state, state: shown }) => [
          sid,
          { node, state, ...(state === 'started' && shown === 'started' ? { running: 1 } : {}) },
        ]),
      ),
    },
    lrm_status: Object.fromEntries(nodeNames.map((name) => [name, { mode: modeOf(name), state: 'active' }])),
  }
}
