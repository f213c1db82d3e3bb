/**
 * Part of the simulator's `odd` scenario: backups that a naive client would restore or assess incorrectly.
 *
 * - Some contain raw LXC options, a bind mount or a USB device, which only `root@pam` can restore.
 * - Two belong to an earlier guest that had the same VMID.
 * - One has failed its verification, and one is still being written.
 */
import { GIB } from '../base/sizes.ts'
import type { ConfigKeys, GuestConfig } from '../model/guests.ts'
import type { SimCluster } from '../model/model.ts'
import type { Volume } from '../model/storages.ts'
import { addGuest } from './add-guest.ts'

const DAY_SECONDS = 86_400

/** Adds guests with unusual backups or snapshots, and a Proxmox Backup Server called `pbs` that holds their backups. */
export function addOddBackups(sim: SimCluster): void {
  const tunnel = addContainer(sim, 320, 'tunnel', { lxc: 'lxc.cgroup2.devices.allow: c 10:200 rwm' })
  const gallery = addContainer(sim, 321, 'gallery', { mp0: '/srv/media,mp=/media,backup=1' })
  const payroll = addContainer(sim, 322, 'payroll', {})
  const proxy = addContainer(sim, 323, 'proxy', {})
  const sensors = addVm(sim, 324, 'sensors', { usb0: 'host=10c4:ea60' })
  const ledger = addVm(sim, 325, 'ledger', {})

  const formerPayroll = { ...payroll, keys: { ...payroll.keys, hostname: 'payroll-old', net0: containerNic(999) } }
  const volumes: Volume[] = [
    makeBackup(sim, tunnel, 1),
    makeBackup(sim, gallery, 1),
    makeBackup(sim, sensors, 1),
    // These two are from earlier guests with the same VMID: another container, and a VM.
    makeBackup(sim, formerPayroll, 1),
    makeBackup(sim, { ...ledger, vmid: proxy.vmid }, 1),
    { ...makeBackup(sim, ledger, 3), verification: 'ok' },
    { ...makeBackup(sim, ledger, 2), verification: 'failed', isCorrupt: true },
    // The server reports a size of 1 for a backup that is still being written.
    { ...makeBackup(sim, ledger, 1), size: 1 },
  ]

  // The VM was rolled back to a snapshot that has since been deleted, so it has a snapshot but no `parent`.
  ledger.snapshots.push({
    name: 'second',
    snaptime: Math.floor(sim.clock.now()) - DAY_SECONDS,
    vmstate: false,
    keys: { ...ledger.keys },
  })

  const options = { server: '172.16.1.40', datastore: 'store1' }
  sim.shared.set(`pbs:${options.server}:${options.datastore}`, { total: 1024 * GIB, baseUsed: 0, volumes })
  sim.nodes[0]!.config.storages.set('pbs', {
    storage: 'pbs',
    type: 'pbs',
    content: ['backup'],
    shared: true,
    disable: false,
    options,
  })
}

const macAddress = (vmid: number): string => `BC:24:11:00:0${Math.floor(vmid / 100)}:${vmid % 100}`
const containerNic = (vmid: number): string => `name=eth0,bridge=vmbr0,hwaddr=${macAddress(vmid)},type=veth`
const diskValue = (vmid: number): string => `local-lvm:vm-${vmid}-disk-0,size=1G`

function addContainer(sim: SimCluster, vmid: number, name: string, extraKeys: ConfigKeys): GuestConfig {
  const keys = { rootfs: diskValue(vmid), net0: containerNic(vmid), ...extraKeys }
  return addGuest(sim, { vmid, name, node: 'pve1', state: 'stopped', keys })
}

function addVm(sim: SimCluster, vmid: number, name: string, extraKeys: ConfigKeys): GuestConfig {
  const keys = { scsi0: diskValue(vmid), net0: `virtio=${macAddress(vmid)},bridge=vmbr0`, ...extraKeys }
  return addGuest(sim, { vmid, name, node: 'pve1', state: 'stopped', keys })
}

function makeBackup(sim: SimCluster, { type, vmid, keys }: GuestConfig, ageDays: number): Volume {
  const ctime = Math.floor(sim.clock.now()) - ageDays * DAY_SECONDS
  const group = type === 'lxc' ? 'ct' : 'vm'
  const name = `backup/${group}/${vmid}/${new Date(ctime * 1000).toISOString().replace('.000', '')}`
  return {
    name,
    content: 'backup',
    format: `pbs-${group}`,
    size: GIB,
    vmid,
    ctime,
    notes: String(keys.name ?? keys.hostname),
    archived: { ...keys },
  }
}
