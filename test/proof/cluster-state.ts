/**
 * Describes a simulated cluster as a sorted list of lines, so that two clusters can be compared. The proof suite
 * (`npm run proof`) uses this to check that a job that met a fault leaves the same state as an undisturbed run.
 *
 * A line looks like `nodes.pve1.power: on`.
 */
import type { ClusterConfig, SimCluster, SimNode } from '../../src/simulator/model/model.ts'

/** Patterns for values that differ between two clusters even if they were changed in the same way. */
const randomValuePatterns = [
  // A job ID. If several commands were sent in one message, the IDs of the later ones include their line number.
  /\bj-\d{0,2}[\w-]{20}(?:\.\d{3})?\b/g,
  // A MAC address or certificate fingerprint.
  /\b(?:[0-9A-F]{2}:){5,}[0-9A-F]{2}\b/gi,
  // A UUID.
  /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g,
  // A timestamp, such as `2026_01_31-02_30_00` in a backup's name.
  /\d{4}[-_]\d\d[-_]\d\d[-T][\d_:]{8}/g,
  // The process and start time fields in a task ID (UPID).
  /\b[\dA-F]{8}:[\dA-F]{8,9}:[\dA-F]{8}\b/g,
  /\bctime=\d+/g,
  // A SHA-1 digest.
  /\b[\da-f]{40}\b/g,
]

export const withoutRandom = (text: string): string =>
  randomValuePatterns.reduce((all, part) => all.replace(part, '…'), text)

/** Returns one line for each configured value in the cluster, and for the state of each node and running guest. */
export function clusterState({ nodes, shared }: SimCluster): string[] {
  const configs = [...new Set(nodes.map(({ config }) => config))]
  const state = {
    configs: configs.map(describeConfig),
    nodes: Object.fromEntries(nodes.map((node) => [node.name, nodeState(node)])),
    shared: new Map([...shared].map(([name, { volumes }]) => [name, volumes.map((volume) => volume.name)])),
  }
  return linesOf(state).map(withoutRandom).sort()
}

function describeConfig({ corosync, storages, guests, access, options, ha, backupJobs, ceph }: ClusterConfig) {
  const { users, groups, acl, realms, roles } = access
  const members = corosync?.nodes.map(({ name, votes }) => ({ name, votes }))
  const guestConfigs = [...guests.values()].map(({ vmid, node, keys, lock, template, pending, snapshots }) => ({
    pending,
    snapshots: snapshots.map(({ name, description }) => ({ name, description })),
    vmid,
    node,
    keys,
    lock,
    template,
  }))
  return {
    members,
    guests: new Map(guestConfigs.map((guest) => [guest.vmid, guest])),
    storages,
    options,
    backupJobs,
    users,
    groups,
    acl,
    realms,
    roles: [...roles.keys()],
    resources: ha.resources,
    rules: ha.rules,
    ceph: ceph && {
      monitors: ceph.monitors.map(({ name }) => name),
      managers: ceph.managers.map(({ name }) => name),
      osds: ceph.osds.map(({ id, placement }) => ({ id, placement })),
      pools: ceph.pools.map(({ name, size }) => ({ name, size })),
    },
  }
}

const nodeState = ({ power, network, member, processes, local, interfaces, updatedPackages }: SimNode) => ({
  power,
  network,
  member,
  interfaces,
  updatedPackages,
  processes: new Map([...processes].map(([vmid, { qmpstatus }]) => [vmid, qmpstatus])),
  volumes: new Map([...local].map(([name, { volumes }]) => [name, volumes.map((volume) => volume.name)])),
})

/** Flattens nested objects, maps and sets into `path: value` lines, leaving out `undefined`. */
function linesOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return value === undefined ? [] : [`${path}: ${String(value)}`]
  const entries = value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value)
  return entries.flatMap(([key, child]) => linesOf(child, path === '' ? String(key) : `${path}.${key}`))
}
