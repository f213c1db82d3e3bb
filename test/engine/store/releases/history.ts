/**
 * Shared by the recorder and the tests of upgrades from earlier releases.
 *
 * To test an upgrade, we record what an old release stored in Redis, along with every change made to the simulated
 * cluster in the meantime. `replay` applies those changes to a new simulator, so that it matches the stored data. This
 * file also has the settings and commands that both sides use.
 */
import { crashGuest } from '../../../../src/simulator/faults/guest-faults.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import { publishUpdates } from '../../../../src/simulator/model/packages.ts'
import type { RunningSim } from '../../../../src/simulator/sim.ts'
import { Caller } from '../../../simulator/calls.ts'

/** An API call or a simulated event, with its time on the simulator's clock. */
export type Change =
  | { atSeconds: number; method: string; path: string; params: Record<string, unknown> }
  | { atSeconds: number; failedNode: string }
  | { atSeconds: number; restoredNode: string }
  | { atSeconds: number; outdatedNode: string }
  | { atSeconds: number; updatedNode: string }
  | { atSeconds: number; crashedVmid: number }
  | { atSeconds: number; pool: string; pooledVmid: number }

export interface ClusterHistory {
  startSeconds: number
  endSeconds: number
  changes: Change[]
}

export const prefix = 'quorum'

/** Settings that are valid in every release. */
export const settings = {
  roles: [{ role: 'admin', who: ['web:admin', 'web:second'] }],
  channels: [{ cluster: 'main', post: ['web:alerts'] }],
  http: { listen: '127.0.0.1:0' },
}

export const currentSettings = { ...settings, http: { ...settings.http, monitoring: { listen: '127.0.0.1:0' } } }

/** The commands to leave queued, by the channel in which each is sent. */
export const queuedLines = {
  schedule: 'drill schedule pve3 every month first tuesday 10:00',
  storage: 'storage remove NASAccess',
  network: 'host network pve1 vmbr1 type:bridge ports:eno2 comment:guests',
  updates: 'host update-check pve1',
  drain: 'host drain pve2',
  clone: 'vm clone debian-12-template name:copy',
  delete: 'vm delete db1',
  ha: 'ha set ha1 restart:3',
}

export const maintenanceLines = {
  update: 'node update pve3',
  reboot: 'node reboot pve2',
  ceph: 'ceph setup disks:sdb',
}

/** The commands to schedule with `at:`, for `dueInMinutes` later. */
export const scheduledLines = {
  delete: 'vm delete db1',
  shutdown: 'vm shutdown web1',
  migrate: 'vm migrate ha1 pve2',
  create: 'vm create later node:pve1 storage:local-lvm disk:1G memory:512M',
}
export const dueInMinutes = 3

/**
 * What the story `unfinished` leaves open, by channel. Only releases up to format 4 accept `limit:`. Each tag is on two
 * guests of its own.
 */
export const unfinishedLines = {
  offer: 'give web1 2 more cores',
  approval: 'vm delete db1',
  confirmation: 'vm stop tag:busy limit:1',
  scheduled: `vm start tag:night limit:1 at:"in ${dueInMinutes} minutes"`,
  running: 'vm create unanswered node:pve1 storage:local-lvm disk:1G memory:512M',
  unread: 'vm start tag:spare limit:1',
}

/** Returns the settings for a cluster that is shut down and restarted according to its UPS. */
export function upsSettings({ endpoints, readToken, token, fingerprints }: RunningSim, upsPort: number): object {
  const ups = { address: `127.0.0.1:${upsPort}`, shutdown: { runtimeLeft: '10m', countdown: '1s', stableFor: '1s' } }
  return {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls: { fingerprints }, ups }],
  }
}

/** Returns the settings for `worker --root`. */
export function rootSettings({ endpoints, readToken, token, fingerprints, root }: RunningSim): object {
  const cluster = { name: 'main', endpoints, tokens: { read: readToken, act: token }, tls: { fingerprints }, root }
  return { clusters: [cluster] }
}

/** A team with every kind of limit. The account `web:alerts` has the name of a channel. */
export const teamSettings = {
  people: ['admin', 'second', 'ana', 'alerts', 'vera', 'cleo', 'pia'].map((name) => ({ name, ids: [`web:${name}`] })),
  roles: [
    ...settings.roles,
    { role: 'operator', who: ['ana', 'alerts'], channels: ['web:alerts'] },
    { role: 'viewer', who: ['vera'] },
    { role: 'operator', who: ['cleo'], clusters: ['main'] },
    { role: 'operator', who: ['pia'], pools: ['web'] },
  ],
}

export const classSettings = { classroom: { students: ['web:ana'] } }

export async function setPower(sim: RunningSim, node: string, power: 'on' | 'off'): Promise<void> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ power }) }
  const reply = await fetch(`${sim.control}/api/lab/nodes/${node}`, request)
  if (!reply.ok) throw new Error(await reply.text())
}

export async function replay(sim: RunningSim, { changes, endSeconds }: ClusterHistory): Promise<void> {
  const { clock } = sim.cluster
  const caller = new Caller(sim)
  for (const change of changes) {
    await clock.advance(Math.max(0, change.atSeconds - clock.now()))
    if ('failedNode' in change) await setPower(sim, change.failedNode, 'off')
    else if ('restoredNode' in change) await setPower(sim, change.restoredNode, 'on')
    else if ('outdatedNode' in change) publishUpdates(sim.cluster, nodeByName(sim.cluster, change.outdatedNode)!)
    else if ('updatedNode' in change) installUpdates(sim, change.updatedNode)
    else if ('crashedVmid' in change) crashGuest(sim.cluster, change.crashedVmid)
    else if ('pool' in change) addPool(sim, change.pool, change.pooledVmid)
    else {
      // Drop the digest. A guest that the release created gets different random IDs here, so it wouldn't match.
      const { digest: _digest, ...params } = change.params
      const { status, reason } = await caller.call(change.method, change.path, params)
      if (status !== 200) throw new Error(`${change.method} ${change.path}: ${reason}`)
    }
  }
  await clock.advance(Math.max(0, endSeconds - clock.now()))
  caller.player.close()
}

function addPool({ cluster }: RunningSim, poolid: string, vmid: number): void {
  cluster.nodes[0]!.config.access.pools.set(poolid, { poolid, vmids: new Set([vmid]), storages: new Set() })
}

/** Marks a node's updates as installed. apt did this in a terminal, so it isn't among the recorded API calls. */
function installUpdates({ cluster }: RunningSim, name: string): void {
  const node = nodeByName(cluster, name)!
  node.updatedPackages = node.updates!.map((update) => ({ ...update, state: 'Installed' }))
  node.updates = []
}
