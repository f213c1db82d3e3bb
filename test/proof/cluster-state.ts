import type { ClusterConfig, SimCluster, SimNode } from '../../src/simulator/model/model.ts'

/** What differs between two clusters that were changed in the same way. */
const random = [
  // The job of a later line in a block has the line's number in its id.
  /\bj-\d{0,2}[\w-]{20}(?:\.\d{3})?\b/g,
  /\b(?:[0-9A-F]{2}:){5,}[0-9A-F]{2}\b/gi,
  /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g,
  /\d{4}[-_]\d\d[-_]\d\d[-T][\d_:]{8}/g,
  // The process and the start time in a UPID.
  /\b[\dA-F]{8}:[\dA-F]{8,9}:[\dA-F]{8}\b/g,
  /\bctime=\d+/g,
  /\b[\da-f]{40}\b/g,
]

export const withoutRandom = (text: string): string => random.reduce((all, part) => all.replace(part, '…'), text)

/** Everything that people configure in a cluster, and which guests and nodes run: one line for each value. */
export function clusterState({ nodes, shared }: SimCluster): string[] {
  const configs = [...new Set(nodes.map(({ config }) => config))]
  const state = {
    configs: configs.map(configured),
    nodes: Object.fromEntries(nodes.map((node) => [node.name, nodeState(node)])),
    shared: new Map([...shared].map(([name, { volumes }]) => [name, volumes.map((volume) => volume.name)])),
  }
  return linesOf(state).map(withoutRandom).sort()
}

function configured({ corosync, storages, guests, access, options, ha, backupJobs, ceph }: ClusterConfig) {
  const { users, groups, acl, realms, roles } = access
  const members = corosync?.nodes.map(({ name, votes }) => ({ name, votes }))
  const config = [...guests.values()].map(({ vmid, node, keys, lock, template, pending, snapshots }) => ({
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
    guests: new Map(config.map((guest) => [guest.vmid, guest])),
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

function linesOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return value === undefined ? [] : [`${path}: ${String(value)}`]
  const entries = value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value)
  return entries.flatMap(([key, one]) => linesOf(one, path === '' ? String(key) : `${path}.${key}`))
}
