/**
 * The initial states (scenarios) that the Proxmox simulator can start from. Every scenario has a NAS, a disk array and
 * an Active Directory server on its network.
 *
 * - `empty`: three freshly installed hosts that aren't in a cluster.
 * - `azuay`: the same as `empty`. It is the starting point for building the site that `examples/azuay.yaml` describes.
 * - `cluster`: the three hosts in a cluster, with shared storages and a VM template.
 * - `odd`: like `cluster`, plus a guest for each special case.
 * - `ceph`: like `cluster`, plus a healthy Ceph with three VMs.
 * - `single` and `pair`: small sites with one and two hosts.
 */

import { GIB } from './base/sizes.ts'
import { addCeph, addCephGuests } from './ceph-scenario.ts'
import type { Directory } from './model/access.ts'
import type { NodeCertificate, SimCluster, SimNode } from './model/model.ts'
import type { Backing, StorageEntry, Volume } from './model/storages.ts'
import { addOddStates } from './odd/odd-states.ts'
import { fillPair, fillSingle } from './small-sites.ts'
import { formCluster, makeHost, writeHostsFiles } from './system/hosts.ts'
import { addQuorumAccounts, type TokenGrant, type TokenSecrets } from './system/quorum-accounts.ts'

const SCENARIOS = ['cluster', 'empty', 'azuay', 'odd', 'ceph', 'single', 'pair'] as const
export type Scenario = (typeof SCENARIOS)[number]

export interface HostAddress {
  name: string
  ip: string
  domain: string
}

export interface HostIdentity {
  certificate: NodeCertificate
  authority: NodeCertificate
}

/** Describes a scenario's nodes and how to populate them. Tests can provide their own. */
export interface ScenarioSetup {
  name: string
  hosts: HostAddress[]
  /** Whether the nodes are standalone, so that each has its own certificate authority. */
  alone?: boolean
  /** Replaces the contents of `sim`. `identities` has the certificates of `hosts`, in the same order. */
  fill(sim: SimCluster, identities: HostIdentity[], secrets: Secrets): void
  /** With `stopped`, HA doesn't run, and its status stays as `fill` left it. */
  ha?: 'stopped'
}

const HOSTS: HostAddress[] = [
  { name: 'pve1', ip: '172.16.1.103', domain: 'lab.test' },
  { name: 'pve2', ip: '172.16.1.104', domain: 'lab.test' },
  { name: 'pve3', ip: '172.16.1.105', domain: 'lab.test' },
]

const HOST_COUNTS: Record<Scenario, number> = { cluster: 3, empty: 3, azuay: 3, odd: 3, ceph: 3, single: 1, pair: 2 }

/**
 * Returns the scenarios with the same number of hosts as now. A reset keeps the servers, so it can't switch to any
 * other.
 */
export const listResetScenarios = ({ nodes }: SimCluster): Scenario[] =>
  SCENARIOS.filter((scenario) => HOST_COUNTS[scenario] === nodes.length)

/**
 * @param ips overrides the nodes' default addresses
 * @param grant the privileges of Quorum's `act` token
 */
export function createScenarioSetup(
  scenario: Scenario,
  ips: readonly string[] = [],
  grant: TokenGrant = 'setup',
): ScenarioSetup {
  const hosts = HOSTS.slice(0, HOST_COUNTS[scenario]).map((host, i) => ({ ...host, ip: ips[i] ?? host.ip }))
  return {
    name: scenario,
    hosts,
    alone: !isClustered(scenario),
    fill: (sim, identities, secrets) => populate(sim, scenario, hosts, identities, secrets, grant),
  }
}

export const isClustered = (scenario: Scenario): boolean => ['cluster', 'odd', 'ceph', 'pair'].includes(scenario)

const HOUR_SECONDS = 3600

export interface Secrets extends TokenSecrets {
  rootPassword: string
}

function populate(
  sim: SimCluster,
  scenario: Scenario,
  hosts: HostAddress[],
  identities: HostIdentity[],
  secrets: Secrets,
  grant: TokenGrant,
) {
  sim.nodes = hosts.map((host, i) => {
    // Give each node a different uptime: about 40, 33 and 26 hours.
    const uptime = (40 - 7 * i) * HOUR_SECONDS + sim.random.int(HOUR_SECONDS)
    return makeHost(sim, { ...host, ...identities[i]!, uptime, rootPassword: secrets.rootPassword })
  })
  writeHostsFiles(sim.nodes)
  for (const node of sim.nodes) fillLocal(sim, node)

  if (isClustered(scenario)) formCluster(sim.nodes, 'pvecluster')
  // The nodes of a cluster share one configuration, so add the accounts only once.
  const nodesWithOwnConfig = isClustered(scenario) ? sim.nodes.slice(0, 1) : sim.nodes
  for (const node of nodesWithOwnConfig) addQuorumAccounts(node.config.access, secrets, grant)

  connectShared(sim)
  sim.directories.set('dc1.lab.test', activeDirectory())
  if (scenario === 'single' || scenario === 'pair') addStoragesAndTemplate(sim, [NAS])
  else if (isClustered(scenario)) addStoragesAndTemplate(sim, [NAS, ARRAY])

  if (scenario === 'single') fillSingle(sim, NAS)
  if (scenario === 'pair') fillPair(sim, NAS)
  if (scenario === 'odd') addOddStates(sim)
  if (scenario === 'ceph') {
    addCeph(sim)
    addCephGuests(sim)
  }
}

/** Creates a 30-day-old ISO image or container template. A template's format is `tzst` for a `.tar.zst` file. */
const makeFile = (sim: SimCluster, content: Volume['content'], name: string, size: number): Volume => ({
  name: `${content}/${name}`,
  content,
  format: content === 'iso' ? 'iso' : `t${name.split('.').at(-1)}`,
  size,
  ctime: Math.floor(sim.clock.now()) - 30 * 24 * HOUR_SECONDS,
})

function fillLocal(sim: SimCluster, node: SimNode) {
  node.local
    .get('local')
    ?.volumes.push(
      makeFile(sim, 'iso', 'alpine-virt-3.22.iso', 65_011_712),
      makeFile(sim, 'vztmpl', 'debian-12-standard_12.12-1_amd64.tar.zst', 124_345_116),
    )
}

export const NAS: StorageEntry = {
  storage: 'NASAccess',
  type: 'nfs',
  content: ['iso', 'vztmpl', 'backup'],
  shared: true,
  disable: false,
  options: { server: '172.16.1.20', export: '/volume1/NASAccess', path: '/mnt/pve/NASAccess' },
}

export const ARRAY: StorageEntry = {
  storage: 'Storage',
  type: 'lvm',
  content: ['images', 'rootdir'],
  shared: true,
  disable: false,
  options: { vgname: 'vg_array' },
}

/** Creates the NAS and the disk array with their contents. They exist even if no `storage.cfg` refers to them. */
function connectShared(sim: SimCluster) {
  // Sizes are in bytes. `baseUsed` is the space taken by anything other than the listed volumes.
  const nas: Backing = { total: 8192 * GIB, baseUsed: 410 * GIB, volumes: [] }
  nas.volumes.push(
    makeFile(sim, 'iso', 'debian-12.iso', 659_554_304),
    makeFile(sim, 'iso', 'ubuntu-24.04.iso', 2_773_874_688),
    makeFile(sim, 'iso', 'Win11.iso', 5_819_484_160),
    makeFile(sim, 'iso', 'virtio-win.iso', 753_094_656),
    makeFile(sim, 'vztmpl', 'ubuntu-24.04-standard_24.04-2_amd64.tar.zst', 141_589_318),
  )

  sim.shared.set('nfs:172.16.1.20:/volume1/NASAccess', nas)
  sim.shared.set('lvm:vg_array', { total: 10_240 * GIB, baseUsed: 0, volumes: [] })

  // The array's two LUNs: one holds the volume group above, and the other an ext4 file system.
  sim.shared.set('iscsi:172.16.1.30:iqn.2001-05.com.example:array.lun0', {
    total: 14_336 * GIB,
    baseUsed: 0,
    volumes: [makeLun(sim, 0, 10_240 * GIB, { vg: 'vg_array' }), makeLun(sim, 1, 4096 * GIB, { filesystem: 'ext4' })],
  })
}

/** Creates an Active Directory with a few accounts, which `cn=reader` can read. */
function activeDirectory(): Directory {
  const person = (name: string, firstname: string, lastname: string, ...groups: string[]) => ({
    name,
    firstname,
    lastname,
    email: `${name}@lab.test`,
    groups,
  })
  return {
    binds: new Map([['cn=reader,dc=lab,dc=test', 'read-only-1']]),
    users: [
      person('maria', 'María', 'Vega', 'teachers'),
      person('jorge', 'Jorge', 'Paz', 'teachers', 'operators'),
      person('lucia', 'Lucía', 'Mora', 'students'),
      person('pablo', 'Pablo', 'Ríos', 'students'),
    ],
    groups: ['teachers', 'operators', 'students'],
  }
}

/** Creates an iSCSI LUN, named the way Proxmox names them. */
const makeLun = (sim: SimCluster, number: number, size: number, holds: NonNullable<Volume['holds']>): Volume => ({
  name: `0.0.${number}.scsi-36001405c0ffee00000000000000000${number}`,
  content: 'images',
  format: 'raw',
  size,
  ctime: Math.floor(sim.clock.now()),
  holds,
})

/** Adds the shared storages to `storage.cfg`, and creates a VM template on a thin pool, which allows linked clones. */
function addStoragesAndTemplate(sim: SimCluster, storages: StorageEntry[]) {
  const [first] = sim.nodes
  if (!first) return
  const { config } = first
  for (const entry of storages) config.storages.set(entry.storage, structuredClone(entry))

  const ctime = Math.floor(sim.clock.now()) - 20 * 24 * HOUR_SECONDS
  first.local.get('local-lvm')?.volumes.push({
    name: 'base-9000-disk-0',
    content: 'images',
    format: 'raw',
    size: 16 * GIB,
    used: 2 * GIB,
    vmid: 9000,
    ctime,
  })

  config.guests.set(9000, {
    vmid: 9000,
    type: 'qemu',
    node: first.name,
    template: true,
    pending: {},
    snapshots: [],
    keys: {
      agent: '1',
      boot: 'order=scsi0',
      cores: 2,
      cpu: 'x86-64-v2-AES',
      memory: '2048',
      meta: `creation-qemu=10.0.2,ctime=${ctime}`,
      name: 'debian-12-template',
      net0: `virtio=BC:24:11:${sim.random.hex(6).toUpperCase().match(/../g)?.join(':')},bridge=vmbr0`,
      ostype: 'l26',
      scsi0: 'local-lvm:base-9000-disk-0,size=16G',
      scsihw: 'virtio-scsi-single',
      smbios1: `uuid=${sim.random.uuid()}`,
      vmgenid: sim.random.uuid(),
    },
  })
}
