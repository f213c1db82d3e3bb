import type { ProxmoxWriter } from '../../src/proxmox/port.ts'
import type { SimCluster } from '../../src/simulator/model.ts'
import { until } from '../until.ts'

export interface VmOptions {
  /** @default pve1 */
  node?: string
  running?: boolean
  config?: object
}

/** Creates a small VM and, if wanted, starts it; resolves when the cluster shows it so. */
export async function addVm(
  proxmox: ProxmoxWriter,
  vmid: number,
  name: string,
  { node = 'pve1', running = false, config = {} }: VmOptions = {},
): Promise<void> {
  const disk = { scsi0: 'local-lvm:1', ide2: 'none,media=cdrom', net0: 'virtio,bridge=vmbr0' }
  await waitForTask(proxmox, await proxmox.createGuest(node, 'qemu', { vmid, name, memory: 64, ...disk, ...config }))
  if (running) await waitForTask(proxmox, await proxmox.guestPower({ node, kind: 'qemu', vmid }, 'start'))
}

/** Resolves when the task has ended well. */
export async function waitForTask(proxmox: ProxmoxWriter, upid: string): Promise<void> {
  for (;;) {
    const { exit } = await proxmox.task(upid)
    if (exit === 'OK') return
    if (exit !== undefined) throw new Error(`${upid}: ${exit}`)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

/** What the examples of the commands name, in addition to the contents of the scenario: VMs, HA resources, a user, a realm and a pending network change. */
export async function prepareExamples(cluster: SimCluster, proxmox: ProxmoxWriter): Promise<void> {
  await addVm(proxmox, 100, 'web1', { running: true, config: { tags: 'lab' } })
  await addVm(proxmox, 101, 'db1', { config: { tags: 'lab', scsi1: 'local-lvm:1' } })
  await proxmox.updateGuest({ node: 'pve1', kind: 'qemu', vmid: 101 }, { delete: 'scsi1' })
  await addDailyWork(proxmox)
  await addHaResources(cluster, proxmox)
  addPeople(cluster)
  // All nodes can be updated, and `node set pve3` still has a repository to enable.
  for (const node of cluster.nodes)
    node.repositories = node.name === 'pve3' ? { test: true } : { 'no-subscription': true }
  cluster.nodes[1]!.proxyCertificate = {
    notAfter: Math.floor(cluster.clock.now()) + 10 * 86_400,
    acmeDomain: 'pve2.lab.test',
  }
  const { config } = cluster.nodes[0]!
  config.replication ??= new Map()
  config.replication.set('120-0', { guest: 120, target: 'pve1' })
  await proxmox.createInterface('pve2', { iface: 'vmbr9', type: 'bridge' })
}

/** The container `dns1`, and the VM `app1` with a snapshot, a backup and a backup job. */
async function addDailyWork(proxmox: ProxmoxWriter): Promise<void> {
  const app = { node: 'pve2', kind: 'qemu', vmid: 120 } as const
  await addVm(proxmox, app.vmid, 'app1', { node: app.node, config: { agent: 1, serial0: 'socket' } })
  await waitForTask(proxmox, await proxmox.backUp(app, { storage: 'NASAccess' }))
  await waitForTask(proxmox, await proxmox.createSnapshot(app, { snapname: 'clean' }))
  await proxmox.createBackupJob({ id: 'nightly', vmid: app.vmid, schedule: '02:30', storage: 'NASAccess' })
  const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'
  const container = { vmid: 121, hostname: 'dns1', storage: 'local-lvm', net0: 'name=eth0,bridge=vmbr0,ip=dhcp' }
  await waitForTask(proxmox, await proxmox.createGuest('pve2', 'lxc', { ...container, ostemplate }))
}

/** `ha1`, `ha2` and `ha3` run under HA; the last one has a rule. */
async function addHaResources({ clock, nodes }: SimCluster, proxmox: ProxmoxWriter): Promise<void> {
  const { ha } = nodes[0]!.config
  for (const [i, vmid] of [110, 111, 112].entries()) {
    await addVm(proxmox, vmid, `ha${i + 1}`, { running: true, config: { scsi0: 'Storage:1' } })
    ha.resources.set(`vm:${vmid}`, { sid: `vm:${vmid}`, type: 'vm', keys: { state: 'started' } })
  }
  const keys = { resources: 'vm:112', nodes: 'pve1:2,pve2:1' }
  ha.rules.set('ha-rule', { rule: 'ha-rule', type: 'node-affinity', order: 1, keys })
  // By hand from here on: a node that a busy machine lets run late would reset itself.
  clock.setSpeed(Math.min(clock.speed, 1))
  const areStarted = async () => {
    await clock.advance(5)
    return (await proxmox.haStatus()).filter(({ state }) => state === 'started').length === 3
  }
  await until(areStarted, 'HA to start the VMs')
}

/** Somebody to give rights to, and a directory to look through. */
function addPeople({ nodes }: SimCluster): void {
  const { access } = nodes[0]!.config
  const user = { enable: true, expire: 0, groups: ['helpdesk'], tokens: new Map() }
  access.groups.set('helpdesk', { groupid: 'helpdesk' })
  access.users.set('ana@pve', { userid: 'ana@pve', ...user })
  access.acl.push({ path: '/vms/101', type: 'user', ugid: 'ana@pve', roleid: 'PVEVMUser', propagate: true })
  access.realms.set('campus', { realm: 'campus', type: 'ad', options: { server1: 'dc1.lab.test', domain: 'lab.test' } })
}
