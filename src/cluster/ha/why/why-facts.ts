import { Unavailable } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { Guest, HaEntry, HaResource, ManagerStatus, Task } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import type { HaSite } from '../../guests/ha-state.ts'
import { type Affinities, affinitiesOf } from '../affinity.ts'
import { findStartBlockers, type StartBlocker } from '../prediction/start-blockers.ts'
import { readStartFacts } from '../prediction/start-facts.ts'
import type { reasonsEn } from './texts.ts'

/** What is known of a guest and of its cluster. What could not be read is absent. */
export interface WhyFacts {
  sid: string
  /**
   * Absent: there is no such guest. `status` is from its own node, because for up to a minute the cluster's list shows the
   * guests of a failed node as running. `no-answer`: the node does not answer.
   */
  guest?: { node: string; status: string; template: boolean; lock?: string }
  /** `GET /cluster/ha/status/current`. */
  entries: readonly Entry[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'>
  resource?: Pick<HaResource, 'state' | 'maxRestart' | 'maxRelocate' | 'failback'>
  affinities: Affinities
  /** Rules that Proxmox ignores, with its reason. */
  ignored: readonly { rule: string; sids: readonly string[]; raw: string }[]
  nodes: readonly { name: string; online: boolean }[]
  /** What prevents its start on other nodes. */
  startBlockers?: readonly StartBlocker[]
  /** Disks whose storage its own node cannot reach now. */
  lost?: readonly { key: string; storage: string }[]
  /** Its last finished task. */
  lastTask?: { type: string; node: string; user: string }
  /** Its last finished task, if that failed. */
  lastFailed?: { type: string; node: string; raw: string; cause?: string }
}

type Entry = Partial<HaEntry> & Pick<HaEntry, 'node'>

/** Each has a text. */
export type ReasonCode = keyof typeof reasonsEn

export interface Reason {
  code: ReasonCode
  values: Record<string, string | number>
  /** Proxmox's own message. */
  raw?: string
}

export const reason = (code: ReasonCode, values: Reason['values'] = {}): Reason => ({ code, values })

/** The guest's entry in the HA status; undefined: HA does not manage it. */
export const entryOf = ({ entries, sid }: WhyFacts) =>
  entries.find((entry) => entry.type === 'service' && entry.sid === sid)

export const isOffline = ({ nodes }: WhyFacts, node: string): boolean =>
  nodes.some(({ name, online }) => name === node && !online)

/** Proxmox calls its HA manager dead after this many seconds without an update. */
export const silentAfterSeconds = 30

/** For how many seconds the HA manager has not updated its status, by the clock of the nodes' HA services. */
export function masterSilence(entries: WhyFacts['entries']): number {
  const times = entries.flatMap(({ type, timestamp }) => (type === 'lrm' && timestamp !== undefined ? [timestamp] : []))
  const newest = Math.max(0, ...times)
  return Math.max(0, newest - (entries.find(({ type }) => type === 'master')?.timestamp ?? newest))
}

/** The node of a guest must answer within this time; the whole card within 3 s. */
const nodeTimeoutMs = 2000

/**
 * Reads what the guest's node, the storages and the last tasks tell. A node that is offline is not asked.
 * @param guest undefined: HA still manages a guest that no longer exists
 * @param explainError what an error of a task means, if that is known
 */
export async function readWhyFacts(
  proxmox: ProxmoxPort,
  site: HaSite,
  { sid, vmid, guest }: { sid: string; vmid: number; guest?: Guest | undefined },
  { signal, explainError }: { signal: AbortSignal; explainError(error: string): string | undefined },
): Promise<WhyFacts> {
  const nodes = site.nodes.map(({ name, status }) => ({ name, online: status !== 'offline' }))
  const names = nodes.map(({ name }) => name)
  const asked = nodes.some(({ name, online }) => name === guest?.node && online) ? guest : undefined
  const options = { signal, timeoutMs: nodeTimeoutMs }
  const [status, config, lastTask] = await Promise.all([
    asked ? readStatus(proxmox, asked, options) : 'unknown',
    asked ? proxmox.guestConfig(asked, options).catch(() => undefined) : undefined,
    readLastTask(proxmox, vmid, signal),
  ])
  const startFacts = config && (await readStartFacts(proxmox, [config], signal).catch(() => undefined))
  const resource = site.managed.find((one) => one.sid === sid)
  const error = lastTask && /^(?:OK$|WARNINGS)/.test(lastTask.exit ?? 'OK') ? undefined : lastTask?.exit
  const cause = error === undefined ? undefined : explainError(error)
  return {
    sid,
    ...(guest ? { guest: { ...guest, status, ...(config?.lock ? { lock: config.lock } : {}) } } : {}),
    entries: site.entries,
    ...(site.manager ? { manager: site.manager } : {}),
    ...(resource ? { resource } : {}),
    affinities: affinitiesOf(site),
    ignored: (site.rules ?? []).flatMap(({ rule, resources: sids, errors }) =>
      Object.keys(errors).length === 0 ? [] : [{ rule, sids, raw: Object.values(errors).flat().join('; ') }],
    ),
    nodes,
    lost: parseConfig(config ?? {}).disks.flatMap(({ key, storage }) => {
      const row = site.storages.find((one) => one.storage === storage && one.node === guest?.node)
      return row?.status === 'unknown' ? [{ key, storage }] : []
    }),
    startBlockers: guest && config && startFacts ? findStartBlockers(guest, config, startFacts, names) : [],
    ...(lastTask ? { lastTask } : {}),
    ...(lastTask && error !== undefined
      ? { lastFailed: { ...lastTask, raw: error, ...(cause === undefined ? {} : { cause }) } }
      : {}),
  }
}

async function readStatus(
  proxmox: ProxmoxPort,
  guest: Guest,
  options: { signal: AbortSignal; timeoutMs: number },
): Promise<string> {
  try {
    return (await proxmox.guestState(guest, options)).status
  } catch (error) {
    const isNodeAway = error instanceof Unavailable || (error as { nodeUnreachable?: boolean }).nodeUnreachable === true
    return isNodeAway ? 'no-answer' : guest.status
  }
}

/** The guest's newest task that ended. Failures before it explain nothing any more. */
async function readLastTask(proxmox: ProxmoxPort, vmid: number, signal: AbortSignal): Promise<Task | undefined> {
  const tasks = await proxmox.clusterTasks({ signal }).catch(() => [])
  return tasks
    .filter(({ id, endtime, type }) => id === String(vmid) && endtime !== undefined && !type.startsWith('ha'))
    .sort((a, b) => b.endtime! - a.endtime!)[0]
}
