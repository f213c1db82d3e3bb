/** Adds misconfigurations to a simulated cluster, for tests that expect the health check to find them. */
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addSoundVm, configOf, makeHealthy, nasOf } from './healthy-cluster.ts'

/** Returns the configuration of a VM whose EFI disk has the old Secure Boot certificates. */
export const oldEfiDisk = (vmid: number) => ({
  bios: 'ovmf',
  efidisk0: `Storage:vm-${vmid}-disk-1,efitype=4m,pre-enrolled-keys=1,size=4M`,
})

/** Adds a VM that has a recent backup but is excluded from the nightly backup job. */
export function addVmWithoutJob(sim: SimCluster, vmid: number): void {
  addSoundVm(sim, vmid)
  const nightly = configOf(sim).backupJobs.get('nightly')!
  nightly.exclude = [nightly.exclude ?? [], vmid].flat().join(',')
}

/** Adds a VM on pve1 whose only backup job and only backup use the storage `local`. */
export function addVmWithLocalBackup(sim: SimCluster, vmid: number): void {
  addVmWithoutJob(sim, vmid)
  configOf(sim).backupJobs.set(`local-${vmid}`, { vmid: String(vmid), enabled: 1, schedule: '03:00', storage: 'local' })
  // Move the VM's backup from the NAS to the local storage.
  sim.nodes[0]!.local.get('local')!.volumes.push(nasOf(sim).volumes.pop()!)
}

/**
 * Makes the simulator's `cluster` scenario healthy, and then adds faults that are visible with read-only access. Works
 * with any Proxmox version. Returns the expected findings, each with its kind and a pattern for its English text.
 *
 * One fault is a disconnected QDevice, so the cluster loses quorum if any node fails afterwards.
 */
export function plantCommonFaults(sim: SimCluster): { kind: string; says: RegExp }[] {
  const { version } = sim.pve
  makeHealthy(sim)
  addSoundVm(sim, 601, { keys: { scsi1: 'Storage:vm-601-disk-1,backup=0,size=1G' } })
  addVmWithoutJob(sim, 602)
  addVmWithLocalBackup(sim, 603)
  addSoundVm(sim, 604, { keys: oldEfiDisk(604) })
  sim.nodes[1]!.services.set('pvescheduler', 'stopped')
  configOf(sim).corosync!.qdevice = { isConnected: false }
  sim.nodes[2]!.clockAhead = 90

  const expected = [
    { kind: 'disk-not-backed-up', says: /Backups of VM 601 \(app601\) leave out scsi1/ },
    { kind: 'backup-no-job', says: /VM 602 \(app602\) is in no enabled backup job/ },
    { kind: 'backup-only-local', says: /VM 603 \(app603\) is backed up only to local/ },
    { kind: version === '9.2' ? 'secure-boot-old' : 'secure-boot-needs-update', says: /VM 604 .*Secure Boot/ },
    { kind: 'scheduler-stopped', says: /pvescheduler is not running on pve2/ },
    { kind: 'qdevice-disconnected', says: /The QDevice is not connected/ },
    { kind: 'clock-apart', says: /clocks of pve3 and pve\d are at least \d+ s apart/ },
  ]
  if (version !== '9.2') expected.push({ kind: 'support-ended', says: /Support for Proxmox VE \d ended/ })
  return expected
}
