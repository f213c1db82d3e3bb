/**
 * Recreates in the simulator the real Proxmox cluster from which we recorded API responses, so that tests can compare
 * the two. It has three small hosts, pve1 to pve3 on 10.99.0.0/24, and a shared directory storage.
 *
 * `startRecordedSim` starts the bare hosts. The `add…` and `apply…` functions then bring them into the state that a
 * particular recording shows.
 */

import type { GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { ClusterConfig, SimCluster, SimNode } from '../../../src/simulator/model/model.ts'
import type { HostIdentity, ScenarioSetup } from '../../../src/simulator/scenarios.ts'
import type { SchemaVersion } from '../../../src/simulator/schema/load.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { formCluster, makeHost, writeHostsFiles } from '../../../src/simulator/system/hosts.ts'
import { parseUpid } from '../../../src/simulator/system/tasks.ts'
import type { Recording } from '../../simulator/replay.ts'

const GIB = 1024 ** 3
const DISK = 270_553_174_016

const FLAGS =
  'fpu vme de pse tsc msr pae mce cx8 apic sep mtrr pge mca cmov pat pse36 clflush mmx fxsr sse sse2 ht syscall nx mmxext fxsr_opt pdpe1gb rdtscp lm constant_tsc rep_good nopl xtopology nonstop_tsc cpuid extd_apicid tsc_known_freq pni pclmulqdq ssse3 fma cx16 pcid sse4_1 sse4_2 x2apic movbe popcnt tsc_deadline_timer aes xsave avx f16c rdrand hypervisor lahf_lm cmp_legacy cr8_legacy abm sse4a misalignsse 3dnowprefetch osvw topoext vmmcall fsgsbase tsc_adjust bmi1 avx2 smep bmi2 erms invpcid rdseed adx smap clflushopt clwb sha_ni xsaveopt xsavec xgetbv1 xsaves clzero xsaveerptr arat umip vaes vpclmulqdq rdpid fsrm'

export const ROOT_PASSWORD = 'pvetest123'
export const SECRET = '00000000-1111-2222-3333-444444444444'

/** How many of the three hosts have joined the cluster so far. 0 means that there is no cluster yet. */
export type Members = 0 | 1 | 2 | 3

const site = (members: Members): ScenarioSetup => ({
  name: 'recorded',
  hosts: [11, 12, 13].map((n, i) => ({ name: `pve${i + 1}`, ip: `10.99.0.${n}`, domain: 'example.test' })),
  ha: 'stopped',
  fill(sim, identities) {
    sim.nodes = [11, 12, 13].map((n, i) => recordedHost(sim, `pve${i + 1}`, `10.99.0.${n}`, identities[i]!))
    writeHostsFiles(sim.nodes)
    if (members > 0) formCluster(sim.nodes.slice(0, members), 'demo')
  },
})

function recordedHost(sim: SimCluster, name: string, ip: string, identity: HostIdentity): SimNode {
  const spec = { name, ip, domain: 'example.test', ...identity, rootPassword: ROOT_PASSWORD, uptime: 3460 }
  const node = makeHost(sim, spec)
  Object.assign(node.hardware, { cores: 2, cpus: 2, sockets: 1, cpuModel: 'AMD EPYC', cpuVendor: 'AuthenticAMD' })
  Object.assign(node.hardware, { cpuFlags: FLAGS, mhz: '2445.430', memory: 25_274_793_984, disks: [] })
  Object.assign(node.hardware, { rootTotal: DISK, rootUsed: 30 * GIB })
  node.timezone = 'Etc/UTC'
  node.dns = { search: 'example.test', dns1: '127.0.0.1' }
  node.interfaces = [
    { iface: 'eth0', type: 'eth', method: 'manual', method6: 'manual', families: ['inet'], active: 1, priority: 3 },
    {
      iface: 'vmbr0',
      type: 'bridge',
      method: 'static',
      method6: 'manual',
      families: ['inet'],
      active: 1,
      priority: 4,
      autostart: 1,
      address: ip,
      netmask: '24',
      cidr: `${ip}/24`,
      gateway: '10.99.0.1',
      bridge_ports: 'eth0',
      bridge_stp: 'off',
      bridge_fd: '0',
    },
  ]
  const content = ['iso', 'vztmpl', 'images', 'snippets', 'backup', 'rootdir']
  node.config.storages.clear()
  const options = { path: '/var/lib/vz' }
  node.config.storages.set('local', { storage: 'local', type: 'dir', content, shared: false, disable: false, options })
  node.local.clear()
  node.local.set('local', { total: DISK, baseUsed: 30 * GIB, volumes: [] })
  const root = node.config.access.users.get('root@pam')
  root?.tokens.set('bot', { tokenid: 'bot', secret: SECRET, privsep: false, expire: 0, comment: 'chat-ops bot' })
  return node
}

/** Starts the simulator. It defaults to 60 times real speed, so Proxmox's 3-second delay before a 401 is negligible. */
export async function startRecordedSim(
  members: Members,
  { ha = 'stopped', speed = 60, pve = '9.2' }: { ha?: 'stopped' | 'running'; speed?: number; pve?: SchemaVersion } = {},
): Promise<RunningSim> {
  const scenario = site(members)
  if (ha === 'running') delete scenario.ha
  return startSim({ scenario, port: 0, seed: 7, speed, pve })
}

/** Adds the storage `shared`, which was created in the first minutes of the recordings. */
export function addSharedStorage(sim: SimCluster, config: ClusterConfig) {
  const content = ['snippets', 'iso', 'backup', 'images', 'vztmpl']
  const local = config.storages.get('local')
  if (local) local.content = [...content]
  config.storages.set('shared', {
    storage: 'shared',
    type: 'dir',
    content,
    shared: true,
    disable: false,
    options: { path: '/mnt/shared' },
  })
  sim.shared.set('dir:/mnt/shared', { total: DISK, baseUsed: 30 * GIB, volumes: [] })
}

/** Adds the user `ops@pve` with its role and tokens, as created by the recorded requests 0164 to 0176. */
export function addOps({ access }: ClusterConfig) {
  const token = (tokenid: string, privsep: boolean, comment?: string, expire = 0) =>
    [tokenid, { tokenid, secret: SECRET, privsep, expire, ...(comment === undefined ? {} : { comment }) }] as const
  access.roles.set('BotRole', new Set(['VM.Audit', 'VM.PowerMgmt', 'Datastore.Audit']))
  access.users.set('ops@pve', {
    userid: 'ops@pve',
    enable: true,
    expire: 0,
    comment: 'ops',
    email: '',
    password: 'opspassword1',
    groups: [],
    tokens: new Map([token('limited', true, 'limited'), token('l2', true)]),
  })
  const grant = { path: '/vms', roleid: 'BotRole', propagate: true }
  access.acl.push({ ...grant, type: 'user', ugid: 'ops@pve' }, { ...grant, type: 'token', ugid: 'ops@pve!l2' })
}

export interface RecordedGuest {
  vmid: number
  node: string
  name: string
  cores: number
  gigabytes: number
  tags?: string
  template?: boolean
  running?: boolean
}

export function addGuest(sim: SimCluster, config: ClusterConfig, guest: RecordedGuest): GuestConfig {
  const guestConfig: GuestConfig = {
    vmid: guest.vmid,
    type: 'qemu',
    node: guest.node,
    template: guest.template ?? false,
    pending: {},
    snapshots: [],
    keys: {
      name: guest.name,
      memory: '64',
      cores: guest.cores,
      boot: 'order=scsi0;net0',
      scsi0: `shared:${guest.vmid}/vm-${guest.vmid}-disk-0.qcow2,size=${guest.gigabytes}G`,
      ...(guest.tags === undefined ? {} : { tags: guest.tags }),
    },
  }
  config.guests.set(guest.vmid, guestConfig)
  const startedAt = sim.clock.now() - 175
  if (guest.running) {
    const { vmid, type, keys } = guestConfig
    const home = sim.nodes.find(({ name }) => name === guest.node)
    home?.processes.set(vmid, { vmid, type, keys, pid: 179, startedAt, qmpstatus: 'running' })
  }
  return guestConfig
}

/** What the recordings show of a task: its result and end time, and its log if that was recorded. */
export interface RecordedTask {
  upid: string
  exitstatus?: string
  endtime?: number
  lines?: string[]
}

/** Collects the tasks by UPID, merging what the recorded task lists, status responses and logs say about each. */
export function recordedTasks(recordings: Recording[]): Map<string, RecordedTask> {
  const tasks = new Map<string, RecordedTask>()
  const mergeTask = (upid: string, facts: Omit<RecordedTask, 'upid'>) =>
    void tasks.set(upid, { ...tasks.get(upid), upid, ...facts })
  for (const { path, method, status, body } of recordings) {
    if (method !== 'GET' || status !== 200) continue
    const data = (body as { data?: unknown } | null)?.data
    if (/^\/(nodes\/\w+|cluster)\/tasks$/.test(path)) mergeTaskList(data as ListedTask[], mergeTask)
    const [, encoded, part] = /\/tasks\/(UPID[^/]+)\/(status|log)$/.exec(path) ?? []
    if (encoded === undefined) continue
    const upid = decodeURIComponent(encoded)
    if (part === 'status') mergeTask(upid, definedOnly({ exitstatus: (data as { exitstatus?: string }).exitstatus }))
    else if (Array.isArray(data)) mergeTaskLog(upid, data as { n: number; t: string }[], tasks, mergeTask)
  }
  return tasks
}

interface ListedTask {
  upid: string
  status?: string
  endtime?: number
}

function mergeTaskList(list: ListedTask[], mergeTask: (upid: string, facts: Omit<RecordedTask, 'upid'>) => void) {
  for (const { upid, status, endtime } of list) {
    if (endtime !== undefined) mergeTask(upid, definedOnly({ exitstatus: status, endtime }))
  }
}

/** Stores a task's log if it starts at line 1 and is longer than the one that we already have. */
function mergeTaskLog(
  upid: string,
  log: { n: number; t: string }[],
  tasks: Map<string, RecordedTask>,
  mergeTask: (upid: string, facts: Omit<RecordedTask, 'upid'>) => void,
) {
  const sorted = log.toSorted((a, b) => a.n - b.n)
  const knownLineCount = tasks.get(upid)?.lines?.length ?? -1
  if (sorted[0]?.t.startsWith('unable to open file')) return
  const lines = sorted[0]?.t === 'no content' ? [] : sorted.map((line) => line.t)
  if ((sorted[0]?.n ?? 1) === 1 && lines.length > knownLineCount) mergeTask(upid, { lines })
}

const definedOnly = <T extends object>(o: T) =>
  Object.fromEntries(Object.entries(o).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]: Exclude<T[K], undefined>
  }

type Fields = Record<string, string | number>

/** Replaces the simulator's VMs and pools with those in a recorded `/cluster/resources` response. */
export function applyResources(sim: SimCluster, config: ClusterConfig, body: unknown) {
  for (const node of sim.nodes) node.processes.clear()
  config.guests.clear()
  config.access.pools.clear()
  for (const entry of (body as { data: Fields[] }).data) {
    if (entry.pool !== undefined) applyPool(config, entry)
    if (entry.type === 'node' && entry.hastate !== undefined) {
      config.ha.manager.node_status[String(entry.node)] = String(entry.hastate)
    }
    if (entry.type !== 'qemu') continue
    const guest = addGuest(sim, config, {
      vmid: Number(entry.vmid),
      node: String(entry.node),
      name: String(entry.name),
      cores: Number(entry.maxcpu),
      gigabytes: Number(entry.maxdisk) / GIB,
      template: entry.template === 1,
      running: entry.status === 'running',
      ...(entry.tags === undefined ? {} : { tags: String(entry.tags) }),
    })
    if (entry.status === 'unknown') guest.createdAt = sim.clock.now() + 1000
    if (entry.lock !== undefined) guest.lock = String(entry.lock)
    config.ha.manager.service_status ??= {}
    const services = config.ha.manager.service_status
    const sid = `vm:${entry.vmid}`
    if (entry.hastate === undefined) delete services[sid]
    else services[sid] = { state: String(entry.hastate), node: guest.node, uid: 'AAAAAAAAAAAAAAAAAAAAAA' }
  }
}

function applyPool({ access }: ClusterConfig, { pool, vmid }: Fields) {
  const poolid = String(pool)
  const poolConfig = access.pools.get(poolid) ?? { poolid, vmids: new Set<number>(), storages: new Set<string>() }
  if (vmid !== undefined) poolConfig.vmids.add(Number(vmid))
  access.pools.set(poolid, poolConfig)
}

const LRM_MODES: Record<string, string> = {
  maintenance: 'maintenance',
  disarm: 'disarm',
  restart: 'restart',
  shutdown: 'shutdown',
}

/**
 * Puts HA into the state that a recorded `status/current` response shows, with times shifted to the simulator's clock.
 */
export function applyHaStatus(sim: SimCluster, config: ClusterConfig, body: unknown) {
  const entries = (body as { data: Fields[] }).data
  const newest = Math.max(...entries.map((entry) => Number(entry.timestamp ?? 0)))
  const shift = Math.floor(sim.clock.now()) - newest
  const { ha } = config
  ha.manager = { node_status: {}, service_status: {} }
  ha.resources.clear()
  ha.lrm.clear()
  for (const entry of entries) {
    const timestamp = Number(entry.timestamp ?? 0) + shift
    const node = String(entry.node)
    if (entry.type === 'master') Object.assign(ha.manager, { master_node: node, timestamp })
    if (entry.type === 'fencing' && entry.resource_mode !== undefined) {
      const state = entry['armed-state'] === 'disarmed' ? 'disarmed' : 'disarming'
      ha.manager.disarm = { state, mode: entry.resource_mode === 'ignore' ? 'ignore' : 'freeze' }
    }
    if (entry.type === 'lrm') {
      // The status text of a node's local resource manager (LRM) has its state first in parentheses, as in
      // `pve1 (active, …)`.
      const [, stateText = ''] = /\((.*?), /.exec(String(entry.status)) ?? []
      const mode = LRM_MODES[stateText.replace(' mode', '')] ?? 'active'
      const hasActiveWatchdog = String(entry.status).includes('watchdog active')
      const state = stateText === 'active' || hasActiveWatchdog ? 'active' : 'wait_for_agent_lock'
      ha.manager.node_status[node] = 'online'
      ha.lrm.set(node, { mode, state, timestamp, results: {} })
    }
    if (entry.type === 'service') applyService(sim, config, entry)
  }
}

function applyService(sim: SimCluster, config: ClusterConfig, entry: Fields) {
  const sid = String(entry.sid)
  const vmid = Number(sid.split(':')[1])
  const node = String(entry.node)
  if (config.guests.get(vmid)?.node !== node)
    addGuest(sim, config, { vmid, node, name: 'guest', cores: 1, gigabytes: 1 })
  if (entry.crm_state !== undefined) {
    const running = entry.state === 'started' || entry.state === 'stopping' ? { running: 1 as const } : {}
    const uid = 'AAAAAAAAAAAAAAAAAAAAAA'
    config.ha.manager.service_status![sid] = { state: String(entry.crm_state), node, uid, ...running }
  }
  if (entry.request_state === undefined) return
  const { request_state: state, max_restart, max_relocate, failback, comment } = entry
  const keys = { state, max_restart, max_relocate, failback, comment }
  const given = Object.entries(keys).filter((pair): pair is [string, string | number] => pair[1] !== undefined)
  config.ha.resources.set(sid, { sid, type: 'vm', keys: Object.fromEntries(given) })
}

/**
 * Replaces a node's tasks with its recorded ones as of `asOf` (Unix seconds). Tasks that hadn't started by then are
 * left out, and those that hadn't finished are still running.
 */
export function applyTasks(node: SimNode, tasks: Iterable<RecordedTask>, asOf: number) {
  node.tasks = []
  for (const task of tasks) {
    const parts = parseUpid(task.upid)
    if (!parts || parts.node !== node.name || parts.starttime > asOf) continue
    const ended = task.endtime !== undefined && task.endtime <= asOf
    node.tasks.push({
      ...parts,
      upid: task.upid,
      lines: task.lines ?? [],
      warnings: 0,
      tag: 'pvedaemon',
      stop: new AbortController(),
      ...(ended ? { endtime: task.endtime, exitstatus: task.exitstatus ?? 'OK' } : {}),
    })
  }
  node.tasks.sort((a, b) => a.starttime - b.starttime || a.pid - b.pid)
}
