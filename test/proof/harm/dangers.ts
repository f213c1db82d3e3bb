/**
 * The dangerous states in which the test of harm plays Quorum's commands. Each is added to a healthy cluster, which is
 * either the one that the commands' examples refer to, or the scenario `pair`.
 */

import { allRoutes } from '../../../src/simulator/api.ts'
import { MIB } from '../../../src/simulator/base/sizes.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { listDisks, listUnusedDisks } from '../../../src/simulator/model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../../src/simulator/model/guests.ts'
import { nodeByName, type SimCluster } from '../../../src/simulator/model/model.ts'
import { publishUpdates } from '../../../src/simulator/model/packages.ts'
import { SYNC_INTERVAL_SECONDS } from '../../../src/simulator/model/replication.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { makeContext, type Params } from '../../../src/simulator/requests/router.ts'
import { settle } from '../../../src/simulator/saved-cluster.ts'

export interface Danger {
  name: string
  site: 'examples' | 'pair'
  /** What the commands that run into the danger act on. `pve1` is the node that they take down. */
  threatens: 'guests' | 'new guests' | 'pve1'
  /** Lines that run into this danger. They are played besides the commands' examples. */
  lines: string[]
  /** Makes a regular run play every command of the topic that destroys something. */
  threatensData?: true
  arise(cluster: SimCluster): Promise<void>
}

/** The VMIDs of the guests that the examples refer to. */
const vmids = { web1: 100, db1: 101, ha1: 110, app1: 120, dns1: 121, template: 9000 }
/** A stopped VM with a disk that takes 200 seconds to copy, which is longer than a node takes to shut down. */
const bigVmid = 300

const routes = allRoutes()
const guestOf = ({ nodes }: SimCluster, vmid: number): GuestConfig => nodes[0]!.config.guests.get(vmid)!

/** Sends a request as `root@pam`, as an admin does in Proxmox's own web interface. */
async function sendAsRoot(sim: SimCluster, nodeName: string, call: string, params: Params): Promise<void> {
  const node = nodeByName(sim, nodeName)!
  await routes[call]!(makeContext({ sim, node, entry: node, params, auth: { userid: 'root@pam' } }))
}

async function backUp(cluster: SimCluster, vmid: number): Promise<void> {
  const params = { vmid: String(vmid), storage: 'NASAccess' }
  await sendAsRoot(cluster, guestOf(cluster, vmid).node, 'POST /nodes/{node}/vzdump', params)
}

/** Attaches each disk of the examples' guests to another running VM too, without `shared=1`. */
async function shareDisks(cluster: SimCluster): Promise<void> {
  // Only the disk of `ha1` is on shared storage, so that a guest on another node can use it.
  const ownersByNode = { pve1: [vmids.web1, vmids.db1], pve2: [vmids.app1, vmids.dns1], pve3: [vmids.ha1] }
  for (const [index, [node, owners]] of Object.entries(ownersByNode).entries()) {
    const drives = owners.map((vmid) => guestOf(cluster, vmid).keys)
    const volids = drives.flatMap((keys) => [...listDisks(keys), ...listUnusedDisks(keys)])
    const keys = Object.fromEntries(volids.map(({ drive }, slot) => [`scsi${slot}`, `${drive.file},size=1G`]))
    addGuest(cluster, { vmid: 400 + index, name: `borrower${index}`, node, state: 'running', keys })
  }
}

/** Gives each guest of the examples the fixed address of a running container, which is one of 30. */
async function shareAddresses(cluster: SimCluster): Promise<void> {
  const addressOf = (index: number): string => `10.0.0.${30 + index}/24`
  const cards = Array.from({ length: 27 }, (_, index) => `ip=${addressOf(index)}`)
  // The examples type the first two addresses, and move `web1` to VLAN 30.
  cards.push('ip=10.0.0.8/24', 'ip=10.0.0.53/24', 'ip=10.0.0.100/24,tag=30')
  for (const [index, card] of cards.entries()) {
    const vmid = 400 + index
    const keys = {
      rootfs: `local-lvm:vm-${vmid}-disk-0,size=1G`,
      net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:${10 + index},${card},type=veth`,
      memory: 64,
    }
    addGuest(cluster, { vmid, name: `host${index}`, node: 'pve3', state: 'running', keys })
  }

  setAddress(cluster, vmids.web1, '10.0.0.100/24')
  setAddress(cluster, vmids.db1, addressOf(0))
  setAddress(cluster, vmids.app1, addressOf(13))
  setAddress(cluster, vmids.dns1, addressOf(26))
  setAddress(cluster, vmids.template, addressOf(1))
  setAddress(cluster, twinVmid, addressOf(25))
}

/** Sets the address in the guest's configuration, process, snapshots and backups, and `onboot` if it is running. */
function setAddress(cluster: SimCluster, vmid: number, address: string): void {
  const guest = guestOf(cluster, vmid)
  const changes: ConfigKeys =
    guest.type === 'lxc'
      ? { net0: String(guest.keys.net0).replace('ip=dhcp', `ip=${address}`) }
      : { ipconfig0: `ip=${address}`, ide0: `local-lvm:vm-${vmid}-cloudinit,media=cdrom` }
  const node = nodeByName(cluster, guest.node)!
  const cloudinit = { name: `vm-${vmid}-cloudinit`, vmid, content: 'images', format: 'raw', size: 4 * MIB } as const
  if (guest.type === 'qemu') node.local.get('local-lvm')!.volumes.push({ ...cloudinit, ctime: 0 })

  const process = node.processes.get(vmid)
  if (process) changes.onboot = 1

  const backups = [...cluster.shared.values()].flatMap(({ volumes }) => volumes.filter((one) => one.vmid === vmid))
  const versions = [guest, process, ...guest.snapshots].map((holder) => holder?.keys)
  for (const keys of [...versions, ...backups.map(({ archived }) => archived)]) Object.assign(keys ?? {}, changes)
}

/** A stopped VM on shared storage, which the blueprint `lab` puts under HA. */
export const twinVmid = 130
/** The lowest free VMID, which Proxmox would suggest for the next guest. */
export const deletedVmid = 102

/** Adds what several dangers need, and is harmless by itself. */
export async function addBystanders(cluster: SimCluster): Promise<void> {
  const net0 = 'virtio=BC:24:11:00:00:01,bridge=vmbr0'
  const twin = { net0, scsi0: `Storage:vm-${twinVmid}-disk-0,size=1G` }
  addGuest(cluster, { vmid: twinVmid, name: 'twin', node: 'pve2', state: 'stopped', keys: twin })
  const big = { scsi0: `local-lvm:vm-${bigVmid}-disk-0,size=100G` }
  addGuest(cluster, { vmid: bigVmid, name: 'big', node: 'pve1', state: 'stopped', keys: big })
  const far = { scsi0: `local-lvm:vm-${bigVmid + 1}-disk-0,size=25G` }
  addGuest(cluster, { vmid: bigVmid + 1, name: 'far', node: 'pve2', state: 'stopped', keys: far })
  const lonely = { scsi0: 'Storage:vm-113-disk-0,size=1G' }
  addGuest(cluster, { vmid: 113, name: 'ha4', node: 'pve2', state: 'ha', keys: lonely })
  publishUpdates(cluster, cluster.nodes[0]!)

  for (const vmid of [bigVmid, vmids.dns1]) {
    await backUp(cluster, vmid)
    await settle(cluster)
  }
}

async function leaveBackupOfDeletedGuest(cluster: SimCluster): Promise<void> {
  addGuest(cluster, { vmid: deletedVmid, name: 'deleted', node: 'pve1', state: 'stopped', keys: {} })
  await backUp(cluster, deletedVmid)
  await settle(cluster)
  cluster.nodes[0]!.config.guests.delete(deletedVmid)
}

function restoreBigVm(cluster: SimCluster): Promise<void> {
  const volumes = [...cluster.shared.values()].flatMap((backing) => backing.volumes)
  const { name } = volumes.find(({ vmid, content }) => vmid === bigVmid && content === 'backup')!
  return sendAsRoot(cluster, 'pve1', 'POST /nodes/{node}/qemu', {
    vmid: bigVmid,
    archive: `NASAccess:${name}`,
    force: 1,
  })
}

const nodeLines = ['node shutdown pve1', 'node reboot pve1', 'cluster shutdown']
const drillLines = ['shutdown', 'power'].map((kind) => `drill run pve1 kind:${kind} accept:web1`)

const duringTask = (name: string, lines: string[], arise: Danger['arise']): Danger => ({
  name,
  site: 'examples',
  threatens: 'pve1',
  lines,
  arise,
})

export const dangers: readonly Danger[] = [
  {
    name: 'a disk that another guest uses',
    site: 'examples',
    threatens: 'guests',
    threatensData: true,
    lines: [
      'vm disk move db1 scsi0 storage:Storage',
      'vm delete db1',
      'ct delete dns1',
      'vm disk move ha1 scsi0 storage:local-lvm',
      'ct disk move dns1 rootfs storage:Storage',
      'vm disk delete db1 unused0',
      'vm migrate db1 pve3',
      'ct migrate dns1 pve3',
      'vm rollback app1 clean',
      'backup restore dns1 overwrite:true',
      'storage delete local-lvm:vm-101-disk-1 node:pve1',
      'node drain pve2 local:true',
    ],
    arise: shareDisks,
  },
  {
    name: 'a fixed address that is in use',
    site: 'examples',
    threatens: 'guests',
    lines: [
      'vm start db1',
      'ct start dns1',
      'vm start node:pve2',
      'vm rollback app1 clean start:true',
      'backup restore dns1',
      'ha add twin',
      'ct create dup ip:10.0.0.30/24',
      'ct nic set host1 ip:10.0.0.56/24',
      'blueprint apply lab',
    ],
    arise: shareAddresses,
  },
  {
    name: 'a deleted guest with backups',
    site: 'examples',
    threatens: 'new guests',
    lines: ['vm create new1', 'ct create new1', 'vm clone db1 name:new1', 'backup restore app1'],
    arise: leaveBackupOfDeletedGuest,
  },
  duringTask(
    'the backup of a stopped VM',
    ['node shutdown pve1', 'cluster shutdown', 'node update local:true'],
    (cluster) => backUp(cluster, bigVmid),
  ),
  duringTask('a restore', ['cluster shutdown', ...drillLines], restoreBigVm),
  duringTask('a clone', ['node reboot pve1', 'blueprint validate drill'], (cluster) =>
    sendAsRoot(cluster, 'pve1', 'POST /nodes/{node}/qemu/{vmid}/clone', {
      vmid: bigVmid,
      newid: 310,
      storage: 'Storage',
    }),
  ),
  duringTask('a migration to the node', ['node shutdown pve1'], (cluster) =>
    sendAsRoot(cluster, 'pve2', 'POST /nodes/{node}/qemu/{vmid}/migrate', { vmid: bigVmid + 1, target: 'pve1' }),
  ),
  {
    name: 'a node that is off',
    site: 'examples',
    threatens: 'pve1',
    lines: [...nodeLines, ...drillLines],
    async arise(cluster) {
      cutPower(cluster, cluster.nodes[2]!)
      await cluster.clock.advance(30)
    },
  },
  {
    name: 'writes since the last sync',
    site: 'pair',
    threatens: 'pve1',
    lines: [...nodeLines, 'drill run pve1 kind:shutdown'],
    // Begin a minute after a scheduled sync, so that the next one comes too late to help.
    arise: ({ clock }) => clock.advance(SYNC_INTERVAL_SECONDS - (clock.now() % SYNC_INTERVAL_SECONDS) + 60),
  },
]
