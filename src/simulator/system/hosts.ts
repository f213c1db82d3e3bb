/**
 * Creates simulated nodes in the state in which the Proxmox installer leaves them, and combines them into a cluster.
 * The simulator's scenarios are built from these.
 */

import { GIB } from '../base/sizes.ts'
import { logKernelStart, logServicesStart } from '../logs/system-messages.ts'
import type { DiskDevice, Hardware } from '../model/hardware.ts'
import {
  type ClusterConfig,
  type Corosync,
  emptyConfig,
  logToCluster,
  type NodeCertificate,
  type SimCluster,
  type SimNode,
} from '../model/model.ts'
import type { Backing, StorageEntry } from '../model/storages.ts'
import { getBuiltInRoles } from './roles.ts'

const HOUR_SECONDS = 3600

interface HostSpec {
  name: string
  ip: string
  domain: string
  certificate: NodeCertificate
  /** The authority that signed the certificate, which is either the host's own or its cluster's. */
  authority: NodeCertificate
  rootPassword: string
  /** How long the host has already been running, in seconds. */
  uptime: number
}

/**
 * Creates a freshly installed, standalone node. It has the root user, two realms, the storages `local` and `local-lvm`,
 * and one bridge.
 */
export function makeHost(sim: SimCluster, spec: HostSpec): SimNode {
  const now = sim.clock.now()
  const config = emptyConfig({ ticketKey: sim.random.hex(64), now: now - 6 * HOUR_SECONDS, authority: spec.authority })
  config.access.roles = getBuiltInRoles(sim.pve.version)
  installAccess(config)
  for (const entry of [LOCAL, LOCAL_LVM]) config.storages.set(entry.storage, structuredClone(entry))
  const node: SimNode = {
    name: spec.name,
    nodeid: 0,
    ip: spec.ip,
    domain: spec.domain,
    power: 'on',
    network: 'up',
    bootedAt: now - spec.uptime,
    hardware: makeHardware(sim),
    certificate: spec.certificate,
    reporting: true,
    config,
    member: true,
    isolated: false,
    shadow: new Map([['root@pam', spec.rootPassword]]),
    processes: new Map(),
    local: new Map<string, Backing>([
      ['local', { total: 94 * GIB, baseUsed: 7 * GIB, volumes: [] }],
      ['local-lvm', { total: 320 * GIB, baseUsed: 0, volumes: [] }],
    ]),
    interfaces: makeInterfaces(spec.ip),
    dns: { search: spec.domain, dns1: spec.ip.replace(/\d+$/, '1') },
    hosts: '',
    timezone: 'America/Guayaquil',
    tasks: [],
    nextPid: 1000 + sim.random.int(400),
    services: new Map(),
  }
  logKernelStart({ sim, node })
  logServicesStart({ sim, node }, node.bootedAt + 10)
  logToCluster(config, {
    node: node.name,
    time: Math.floor(node.bootedAt) + 8,
    pri: 6,
    tag: 'cluster',
    pid: 900,
    user: 'root',
    msg: 'starting cluster log',
  })
  return node
}

const LOCAL: StorageEntry = {
  storage: 'local',
  type: 'dir',
  content: ['iso', 'vztmpl', 'backup', 'import'],
  shared: false,
  disable: false,
  options: { path: '/var/lib/vz' },
}

const LOCAL_LVM: StorageEntry = {
  storage: 'local-lvm',
  type: 'lvmthin',
  content: ['rootdir', 'images'],
  shared: false,
  disable: false,
  options: { thinpool: 'data', vgname: 'pve' },
}

function installAccess({ access }: ClusterConfig) {
  access.realms.set('pam', { realm: 'pam', type: 'pam', comment: 'Linux PAM standard authentication', options: {} })
  access.realms.set('pve', { realm: 'pve', type: 'pve', comment: 'Proxmox VE authentication server', options: {} })
  access.users.set('root@pam', { userid: 'root@pam', enable: true, expire: 0, groups: [], tokens: new Map() })
}

const CPU_FLAGS =
  'fpu vme de pse tsc msr pae mce cx8 apic sep mtrr pge mca cmov pat pse36 clflush mmx fxsr sse sse2 ht syscall nx pdpe1gb rdtscp lm constant_tsc rep_good nopl xtopology nonstop_tsc cpuid pni pclmulqdq vmx ssse3 fma cx16 sse4_1 sse4_2 x2apic movbe popcnt aes xsave avx f16c rdrand lahf_lm abm ept vpid fsgsbase bmi1 avx2 smep bmi2 erms invpcid avx512f rdseed adx smap clflushopt avx512cd sha_ni xsaveopt'

export const emptyDisk = (devpath: string, serial: string): DiskDevice => ({
  devpath,
  serial,
  vendor: 'ATA',
  model: 'INTEL SSDSC2KB960G8',
  size: 960197124096,
  type: 'ssd',
  rpm: 0,
  health: 'PASSED',
  wearout: 99,
  used: '',
  gpt: false,
})

function makeHardware(sim: SimCluster): Hardware {
  const serial = () => `S${sim.random.hex(11).toUpperCase()}`
  const systemSerial = serial()
  const batchSerial = serial()
  return {
    sockets: 1,
    cores: 12,
    cpus: 24,
    cpuModel: 'Intel(R) Xeon(R) Silver 4310 CPU @ 2.10GHz',
    cpuVendor: 'GenuineIntel',
    cpuFlags: CPU_FLAGS,
    mhz: '2100.000',
    memory: 64 * GIB,
    rootTotal: 94 * GIB,
    rootUsed: 7 * GIB,
    disks: [
      {
        ...emptyDisk('/dev/sda', systemSerial),
        model: 'INTEL SSDSC2KB480G8',
        size: 480103981056,
        used: 'LVM',
        gpt: true,
      },
      emptyDisk('/dev/sdb', `${batchSerial}1`),
      emptyDisk('/dev/sdc', `${batchSerial}2`),
    ],
  }
}

function makeInterfaces(ip: string): SimNode['interfaces'] {
  const manual = { method: 'manual', method6: 'manual', families: ['inet'], active: 1 }
  return [
    { ...manual, iface: 'eno1', type: 'eth', priority: 3 },
    { ...manual, iface: 'eno2', type: 'eth', priority: 4 },
    {
      ...manual,
      iface: 'vmbr0',
      type: 'bridge',
      priority: 5,
      method: 'static',
      autostart: 1,
      address: ip,
      netmask: '24',
      cidr: `${ip}/24`,
      gateway: ip.replace(/\d+$/, '1'),
      bridge_ports: 'eno1',
      bridge_stp: 'off',
      bridge_fd: '0',
    },
  ]
}

/** Gives every node an `/etc/hosts` that lists all of the nodes. */
export function writeHostsFiles(nodes: SimNode[]) {
  const lines = nodes.map((node) => `${node.ip} ${node.name}.${node.domain} ${node.name}\n`)
  for (const node of nodes) node.hosts = `127.0.0.1 localhost.localdomain localhost\n${lines.join('')}`
}

/** Turns the nodes into a cluster instantly, without join tasks. They all share the first node's `/etc/pve`. */
export function formCluster(nodes: SimNode[], name: string) {
  const [first] = nodes
  if (!first) return
  const corosync: Corosync = { name, version: nodes.length, nodes: [] }
  nodes.forEach((node, i) => {
    // Keep the other nodes' cluster log entries. The rest of their own configuration is discarded.
    if (node !== first) first.config.log.push(...node.config.log)
    node.nodeid = i + 1
    node.config = first.config
    corosync.nodes.push({ name: node.name, nodeid: node.nodeid, votes: 1, ring0: node.ip })
  })
  first.config.corosync = corosync
}
