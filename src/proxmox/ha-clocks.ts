/**
 * Corrects the labels in the HA status that come from a wrong clock.
 *
 * Each HA service writes a timestamp with its own node's clock, and the node that handles our request compares that
 * with its clock. So a service on a node that is 45 s behind is labelled `old timestamp - dead?`, and one on a node
 * that is ahead `detected time drift!`. If the responding node's clock is the wrong one, all other nodes get such a
 * label. HA itself never reads these timestamps, and keeps working.
 *
 * For each such service, we compare the timestamp with the clock that wrote it. If it is recent, the entry gets the
 * label that it would have with equal clocks, and `clockOffset` says which clock is wrong. No request is added while
 * the clocks agree and the services of all online nodes are running.
 */
import { driftStatus, hasDoubtfulTimestamp, silentAfterSeconds, staleStatus } from '../core/evidence/ha-protection.ts'
import { bestEffort } from '../core/observed.ts'
import { requestEach } from '../core/parallel.ts'
import type { haReads } from './calls/ha.ts'
import type { CallOptions } from './http/call-options.ts'
import type { HaEntry, ManagerStatus } from './replies/ha.ts'

type HaReads = ReturnType<typeof haReads>

interface NodeReads {
  nodeTime(node: string, options?: CallOptions): Promise<number>
  getOnlineNodes(options?: CallOptions): Promise<readonly string[]>
}

/** The difference between two clocks that Proxmox still accepts, and that `health` doesn't report either. */
const toleranceSeconds = 2

export function withCheckedClocks(reads: HaReads, { nodeTime, getOnlineNodes }: NodeReads): HaReads {
  /**
   * By entry ID, the timestamp of each service that we found dead, or whose node didn't tell its time. We only check
   * such a service again once it has written a new timestamp.
   */
  const finalTimestamps = new Map<string, number | undefined>()
  /** By entry ID, the timestamp of each dead service that Proxmox labelled as drifting. */
  const finalTimestampsAhead = new Map<string, number>()

  /** Returns the time on each node's clock, and leaves out the nodes that don't respond. */
  async function readClocks(nodes: readonly string[], options: CallOptions): Promise<Map<string, number>> {
    const secondsByNode = new Map<string, number>()
    await requestEach([...new Set(nodes)], async (node) => {
      const seconds = await bestEffort(nodeTime(node, options), "Proxmox's label stands")
      if (seconds !== undefined) secondsByNode.set(node, seconds)
    })
    return secondsByNode
  }

  async function checkClocks(entries: HaEntry[], callOptions?: CallOptions): Promise<HaEntry[]> {
    // A node without quorum gets no new timestamps, whatever the clocks say.
    const responder = entries.find(({ type, quorate }) => type === 'quorum' && quorate)?.node
    const doubtful = entries.filter(
      (entry) => hasDoubtfulTimestamp(entry, entries) && finalTimestamps.get(entry.id) !== entry.timestamp,
    )
    if (responder === undefined || doubtful.length === 0) return entries

    const options: CallOptions = { ...callOptions, wait: 'urgent' }
    const onlineNodes = await getOnlineNodes(options)
    const suspects = doubtful.filter(({ node }) => onlineNodes.includes(node))
    if (suspects.length === 0) return entries

    const clocks = await readClocks([responder, ...suspects.map(({ node }) => node)], options)
    const running: HaEntry[] = []
    for (const entry of suspects) {
      const { id, node, status, timestamp = 0 } = entry
      const nodeSeconds = clocks.get(node)
      if (nodeSeconds === undefined) {
        finalTimestamps.set(id, timestamp)
        continue
      }

      const ageSeconds = nodeSeconds - timestamp
      if (ageSeconds > silentAfterSeconds) {
        finalTimestamps.set(id, timestamp)
        if (status.includes(driftStatus)) finalTimestampsAhead.set(id, timestamp)
      } else if (ageSeconds >= -toleranceSeconds) running.push(entry)
    }
    if (running.length === 0 || !clocks.has(responder)) return entries

    // The label has replaced the state of each LRM, which only the manager's raw status still has.
    const manager = await reads.managerStatus(callOptions)
    const offsets = measureOffsets(entries, clocks, responder)
    const isMasterRunning = running.some(({ type }) => type === 'master')

    return entries.map((entry) => {
      // Proxmox also derives `standby` from the age of the master's timestamp.
      if (entry.armedState === 'standby' && isMasterRunning) return { ...entry, armedState: 'armed', status: 'armed' }
      if (entry.timestamp === undefined) return entry

      const corrected = { ...entry }
      if (running.includes(entry)) corrected.status = `${entry.node} (${describeRunningService(entry, manager)})`
      const clockOffset = offsets.get(entry.node) ?? 0
      if (Math.abs(clockOffset) > toleranceSeconds) corrected.clockOffset = clockOffset
      return corrected
    })
  }

  /** Labels a service as dead if its last timestamp only looks recent because the clock was ahead. */
  function markDead(entry: HaEntry): HaEntry {
    const isDead = entry.timestamp !== undefined && finalTimestampsAhead.get(entry.id) === entry.timestamp
    // Keep the remark about the drift, which stops callers from using this timestamp as the current time.
    return isDead ? { ...entry, status: `${entry.node} (${staleStatus}, ${driftStatus})` } : entry
  }

  return {
    ...reads,
    async haStatus(options) {
      const entries = await checkClocks(await reads.haStatus(options), options)
      return entries.map(markDead)
    },
  }
}

/**
 * Returns how many seconds each node's clock is ahead of the median clock. A node whose clock we haven't read is taken
 * to agree with the responding node. Two nodes have no majority, so of those we trust the one closer to our own clock.
 */
function measureOffsets(entries: readonly HaEntry[], clocks: ReadonlyMap<string, number>, responder: string) {
  // Leave out the dead services of unread nodes, because they say nothing about those nodes' clocks.
  const witnesses = entries.filter(
    (entry) => entry.timestamp !== undefined && (clocks.has(entry.node) || !hasDoubtfulTimestamp(entry, entries)),
  )
  const secondsByNode = new Map(witnesses.map(({ node }) => [node, clocks.get(node) ?? clocks.get(responder)!]))

  const sorted = [...secondsByNode.values()].sort((a, b) => a - b)
  const middle = sorted.slice(Math.floor((sorted.length - 1) / 2), Math.floor(sorted.length / 2) + 1)
  const distanceFromOurs = (seconds: number): number => Math.abs(seconds - Date.now() / 1000)
  const median = middle.sort((a, b) => distanceFromOurs(a) - distanceFromOurs(b))[0]!
  return new Map([...secondsByNode].map(([node, seconds]) => [node, seconds - median]))
}

/** Returns the label that Proxmox gives to a service whose timestamp is recent, such as `active` or `idle`. */
function describeRunningService({ type, node }: HaEntry, { lrms, services }: ManagerStatus): string {
  if (type === 'master') return 'active'

  const { mode = 'active', state = 'unknown' } = lrms[node] ?? {}
  if (mode !== 'active') return `${mode} mode`

  // An LRM only takes its lock when it has something to do.
  const hasWork = Object.values(services).some(
    (service) => service.node === node && !['stopped', 'freeze', 'error', 'request_start'].includes(service.state),
  )
  return state === 'wait_for_agent_lock' && !hasWork ? 'idle' : state
}
