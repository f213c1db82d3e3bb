/**
 * A table of faults for the health check's tests. Each entry plants one fault in a healthy simulated cluster, and
 * describes the finding that the health check should then report and the command that should fix it.
 */
import type { RestoreTest } from '../../../src/features/restore-tests/restore-tests.ts'
import type { ProxmoxWriter } from '../../../src/proxmox/port.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import { fillFileSystem } from '../../../src/simulator/model/file-systems.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { publishUpdates } from '../../../src/simulator/model/packages.ts'
import type { DiskPool } from '../../../src/simulator/model/storages.ts'
import type { MemoryRestoreTests } from '../restore-tests/memory-restore-tests.ts'
import { addVmWithLocalBackup, addVmWithoutJob, oldEfiDisk } from './common-faults.ts'
import {
  addBackup,
  addBareVm,
  addSoundContainer,
  addSoundVm,
  addVmWithAgent,
  answerWith,
  configOf,
  day,
  nasOf,
  nowOf,
} from './healthy-cluster.ts'

interface Fault {
  /** The ID of the expected kind of finding. */
  kind: string
  /** A pattern for the finding's English text. */
  says: RegExp
  /** The command behind the finding's button, if it has one. */
  fix?: string
  /** Set if the button does only part of the work, so the finding remains afterwards. */
  needsWorkInside?: true
  /** Creates the fault. */
  plant(sim: SimCluster, proxmox: ProxmoxWriter): unknown
}

/** Adds a VM with a replication job to pve2 that is in the given state. */
function addReplicatedVm(sim: SimCluster, guest: number, state: object) {
  addSoundVm(sim, guest)
  configOf(sim).replication = new Map([[`${guest}-0`, { guest, target: 'pve2', ...state }]])
}

/** Makes the NAS half full, with a history of steady growth at which it will be full in `days` days. */
function fillNasIn(sim: SimCluster, days: number) {
  const { total } = nasOf(sim)
  nasOf(sim).baseUsed = total / 2
  const history = [7, 6, 5, 4, 3, 2, 1, 0].map((ago) => ({
    time: nowOf(sim) - (ago * day * days) / 7,
    total,
    used: (total / 2) * (1 - ago / 7),
  }))
  answerWith(sim, /NASAccess\/rrddata/, history)
}

/** Adds a ZFS mirror to pve3 whose disks are all online. */
export function addOnlinePool(sim: SimCluster, details: Partial<DiskPool>) {
  const vdevs = [{ name: 'mirror-0', state: 'ONLINE', disks: ['/dev/sdc', '/dev/sdd'] }]
  sim.nodes[2]!.pools = [{ kind: 'zfspool', name: 'tank', total: 1e12, vdevs, ...details }]
}

function fillThinMetadata(sim: SimCluster, metadataUsedShare: number) {
  sim.nodes[0]!.pools = [{ kind: 'lvmthin', name: 'pve/data', total: 3e11, metadataUsedShare }]
}

function fillVm(sim: SimCluster, vmid: number, usedShare: number) {
  addVmWithAgent(sim, vmid)
  fillFileSystem(sim, vmid, usedShare)
}

function fillContainer(sim: SimCluster, vmid: number, usedShare: number) {
  addSoundContainer(sim, vmid)
  fillFileSystem(sim, vmid, usedShare)
}

/** Returns the node properties for an ACME certificate that expires in `days` days (negative if it has expired). */
const acmeCertificate = (sim: SimCluster, days: number) => ({
  proxyCertificate: { notAfter: nowOf(sim) + days * day, acmeDomain: 'pve2.lab.test' },
})

type TestResult = Pick<RestoreTest, 'level' | 'reason'>

/** Returns a `plant` function that adds VM 100 and stores these restore test results for it, oldest first. */
const plantTests =
  (...results: TestResult[]): RestoreTestFault['plant'] =>
  async (sim, _proxmox, { store }) => {
    addSoundVm(sim, 100)
    const subject = { vmid: 100, kind: 'qemu', name: 'app100', volid: 'old', backupAtSeconds: 0 } as const
    for (const [i, result] of results.entries()) {
      await store.saveTest('main', {
        ...subject,
        ...result,
        id: `j-${i}`,
        requester: 'web:ana',
        atSeconds: nowOf(sim),
        missingDisks: [],
      })
    }
  }

interface RestoreTestFault extends Omit<Fault, 'plant'> {
  plant(sim: SimCluster, proxmox: ProxmoxWriter, restoreTests: MemoryRestoreTests): unknown
}

/** The result of a restore test in which the copy started, but its guest agent never responded. */
const agentSilent: TestResult = { level: 'started', reason: 'agent-silent' }

/** Faults that are found in Quorum's own records of restore tests. */
export const restoreTestFaults: RestoreTestFault[] = [
  {
    kind: 'restore-test-failed',
    says: /app100\) failed its restore test/,
    fix: 'backup verify 100',
    plant: plantTests({ level: 'failed', reason: 'restore-failed' }, { level: 'failed', reason: 'unfinished' }),
  },
  {
    kind: 'restore-test-no-boot',
    says: /showed no boot/,
    fix: 'backup verify 100',
    plant: plantTests({ level: 'booted' }, agentSilent, agentSilent),
  },
  {
    kind: 'restore-test-no-start',
    says: /did not start the copy/,
    fix: 'backup verify 100',
    plant: plantTests(agentSilent, { level: 'restored', reason: 'shared-devices' }),
  },
  {
    kind: 'restore-test-unproved',
    says: /No backup of VM 100 .* is proved/,
    fix: 'backup verify 100',
    plant: plantTests(agentSilent),
  },
  {
    kind: 'restore-test-overdue',
    says: /app100\) have had no restore test since/,
    fix: 'backup verify 100',
    async plant(sim, _proxmox, restoreTests) {
      addBackup(sim, addSoundVm(sim, 100).vmid, 40 * day)
      addSoundVm(sim, 101)
      const times = { when: '', pattern: '0 3 * * 0', tz: 'UTC', noticeMs: 0, withinMs: 0 }
      const schedule = await restoreTests.addSchedule('j-1', { ...times, filter: {}, timeoutSeconds: 5 })
      schedule.createdAt -= 31 * day * 1000
    },
  },
  {
    kind: 'restore-test-copy-left',
    says: /could not delete its copy 300 on pve2/,
    plant(sim, _proxmox, { store }) {
      addSoundVm(sim, 300, { node: 'pve2', keys: { description: 'Quorum job j-1' } })
      const order = { requester: 'web:ana', target: 'web:general', language: 'en', tz: 'UTC' } as const
      return store.noteCopy('main', { vmid: 300, kind: 'qemu', node: 'pve2', upid: 'UPID', job: 'j-1', order })
    },
  },
]

/** One fault for each kind of finding, except those about Ceph and restore tests. Each expects a healthy cluster. */
export const faults: Fault[] = [
  {
    kind: 'backup-missing',
    says: /VM 100 \(app100\) has no backup/,
    fix: 'backup run 100',
    plant: (sim) => addBareVm(sim, 100),
  },
  {
    kind: 'backup-old',
    says: /app101\) is 3 days old/,
    fix: 'backup run 101',
    plant: (sim) => addBackup(sim, addBareVm(sim, 101).vmid, 3 * day),
  },
  {
    kind: 'backup-damaged',
    says: /app102\) failed its verification/,
    fix: 'backup run 102',
    plant: (sim) => Object.assign(addBackup(sim, addSoundVm(sim, 102).vmid, 60), { verification: 'failed' }),
  },
  {
    kind: 'backup-failed',
    says: /app103\) failed on .*locked/,
    fix: 'backup run 103',
    async plant(sim, proxmox) {
      const guest = addSoundVm(sim, 103)
      guest.lock = 'snapshot'
      await proxmox.backUp({ node: 'pve1', kind: 'qemu', vmid: 103 }, { storage: 'NASAccess' })
      await sim.clock.advance(20)
      delete guest.lock
    },
  },
  {
    kind: 'backup-job-failed',
    says: /job on pve1 failed on .*could not activate storage/,
    async plant(sim, proxmox) {
      for (const vmid of [104, 105]) addSoundVm(sim, vmid)
      nasOf(sim).unreachable = true
      await proxmox.backUp({ node: 'pve1', kind: 'qemu', vmid: 104 }, { vmid: '104,105', storage: 'NASAccess' })
      await sim.clock.advance(20)
      nasOf(sim).unreachable = false
    },
  },
  {
    kind: 'storage-filling',
    says: /NASAccess is at 50 % and will be full around \d+ \w+ \d{4}/,
    plant: (sim) => fillNasIn(sim, 14),
  },
  { kind: 'storage-full-soon', says: /will be full around/, plant: (sim) => fillNasIn(sim, 2.5) },
  {
    kind: 'storage-nearly-full',
    says: /NASAccess is 90 % full/,
    plant: (sim) => Object.assign(nasOf(sim), { baseUsed: nasOf(sim).total * 0.9 }),
  },
  {
    kind: 'storage-unreadable',
    says: /Storage NASAccess is unavailable on pve3/,
    plant: (sim) => Object.assign(nasOf(sim), { lostBy: new Set(['pve3']) }),
  },
  {
    kind: 'storage-full',
    says: /local \(pve2\) is 99 % full/,
    plant: (sim) => Object.assign(sim.nodes[1]!.local.get('local')!, { total: 1e12, baseUsed: 0.99e12 }),
  },
  {
    kind: 'vm-file-system-nearly-full',
    says: /app115\), `\/` is 91 % full .* inside the VM/,
    fix: 'vm disk resize 115 scsi0 +1G',
    needsWorkInside: true,
    plant: (sim) => fillVm(sim, 115, 0.901),
  },
  {
    kind: 'vm-file-system-full',
    says: /app116\), `\/` is 100 % full \(1 GiB of 1 GiB\)/,
    fix: 'vm disk resize 116 scsi0 +1G',
    needsWorkInside: true,
    plant: (sim) => fillVm(sim, 116, 1),
  },
  {
    kind: 'container-root-nearly-full',
    says: /root file system of .*app117\) is 92 % full/,
    fix: 'vm disk resize 117 rootfs +2G',
    plant: (sim) => fillContainer(sim, 117, 0.92),
  },
  {
    kind: 'container-root-full',
    says: /root file system of .*app118\) is 99 % full/,
    fix: 'vm disk resize 118 rootfs +2G',
    plant: (sim) => fillContainer(sim, 118, 0.99),
  },
  {
    kind: 'disk-failing',
    says: /FAILED! for \/dev\/sda on pve2/,
    plant: (sim) => Object.assign(sim.nodes[1]!.hardware.disks[0]!, { health: 'FAILED!' }),
  },
  {
    kind: 'disk-worn',
    says: /0 % of its life/,
    plant: (sim) => Object.assign(sim.nodes[1]!.hardware.disks[0]!, { wearout: 0 }),
  },
  {
    kind: 'zfs-unhealthy',
    says: /tank on pve3 is DEGRADED/,
    plant(sim) {
      const vdevs = [{ name: 'mirror-0', state: 'DEGRADED', disks: ['/dev/sdc', '/dev/sdd'] }]
      sim.nodes[2]!.pools = [{ kind: 'zfspool', name: 'tank', total: 1e12, vdevs }]
    },
  },
  {
    kind: 'zfs-data-errors',
    says: /tank on pve3 has damaged data/,
    plant: (sim) => addOnlinePool(sim, { dataErrorCount: 2 }),
  },
  {
    kind: 'zfs-disk-faults',
    says: /tank on pve3 .*: sdd \(CKSUM\), sdf \(FAULTED\), sde \(INUSE\)\./,
    plant: (sim) =>
      addOnlinePool(sim, {
        checksumErrorsByDisk: { '/dev/sdd': 33 },
        cache: [{ name: '/dev/sdf', state: 'FAULTED' }],
        spares: [{ name: '/dev/sde', state: 'INUSE' }],
      }),
  },
  {
    kind: 'zfs-status',
    says: /tank on pve3 reports: "One or more devices has experienced an unrecoverable error"\./,
    plant: (sim) =>
      addOnlinePool(sim, {
        status:
          'One or more devices has experienced an unrecoverable error.  An attempt was made to correct the error.',
      }),
  },
  {
    kind: 'thin-metadata-nearly-full',
    says: /metadata of thin pool pve\/data on pve1 is 88 % full/,
    plant: (sim) => fillThinMetadata(sim, 0.88),
  },
  { kind: 'thin-metadata-full', says: /is 99 % full/, plant: (sim) => fillThinMetadata(sim, 0.99) },
  {
    kind: 'disk-warning',
    says: /TEMPERATURE EXCEEDED .* for \/dev\/sda on pve2/,
    plant(sim) {
      sim.nodes[1]!.hardware.disks[0]!.health = 'WARNING - SPECIFIED TEMPERATURE EXCEEDED [asc=b, ascq=1]'
    },
  },
  {
    kind: 'replication-failed',
    says: /to pve2 fails: got timeout/,
    fix: 'vm replicate 106 pve2',
    plant: (sim) => addReplicatedVm(sim, 106, { error: 'got timeout' }),
  },
  {
    kind: 'replication-late',
    says: /app107\) to pve2 is late/,
    fix: 'vm replicate 107 pve2',
    plant: (sim) => addReplicatedVm(sim, 107, { stalledAt: nowOf(sim) - day }),
  },
  {
    kind: 'replication-disabled',
    says: /to pve2 is disabled/,
    fix: 'vm replicate 108 pve2 enable:true',
    plant: (sim) => addReplicatedVm(sim, 108, { isDisabled: true }),
  },
  {
    kind: 'snapshot-old',
    says: /Snapshot before of .* is 40 days old/,
    fix: 'vm delsnapshot 109 before',
    plant(sim) {
      const { snapshots, keys } = addSoundVm(sim, 109, { keys: { scsi0: 'local-lvm:vm-109-disk-0,size=1G' } })
      snapshots.push({ name: 'before', snaptime: nowOf(sim) - 40 * day, vmstate: false, keys: { ...keys } })
    },
  },
  {
    kind: 'disk-unused',
    says: /unused disk Storage:vm-110-disk-1/,
    fix: 'vm disk delete 110 unused0',
    plant: (sim) => addSoundVm(sim, 110, { keys: { unused0: 'Storage:vm-110-disk-1' } }),
  },
  {
    kind: 'lock-stale',
    says: /app111\) is locked \(backup\)/,
    fix: 'vm unlock 111',
    plant: (sim) => Object.assign(addSoundVm(sim, 111), { lock: 'backup' }),
  },
  {
    kind: 'certificate-expiring',
    says: /of pve2 expires on/,
    fix: 'node renew-certificate pve2',
    plant: (sim) => Object.assign(sim.nodes[1]!, acmeCertificate(sim, 5)),
  },
  {
    kind: 'certificate-expired',
    says: /of pve2 expired on/,
    fix: 'node renew-certificate pve2',
    plant: (sim) => Object.assign(sim.nodes[1]!, acmeCertificate(sim, -1)),
  },
  {
    kind: 'token-expiring',
    says: /quorum@pve!bot is valid only until .* `pveum user token modify quorum@pve bot --expire 0`/,
    plant: (sim) =>
      Object.assign(configOf(sim).access.users.get('quorum@pve')!.tokens.get('bot')!, {
        expire: nowOf(sim) + 20 * day,
      }),
  },
  {
    kind: 'authority-expiring',
    says: /authority is valid only until/,
    plant: (sim) =>
      Object.assign(configOf(sim), { authority: { ...configOf(sim).authority, notAfter: nowOf(sim) + day } }),
  },
  {
    kind: 'repository-unsubscribed',
    says: /pve2 uses an enterprise repository/,
    fix: 'node set pve2 repository:no-subscription',
    plant: (sim) => Object.assign(sim.nodes[1]!, { repositories: { enterprise: true } }),
  },
  {
    kind: 'repository-missing',
    says: /pve3 has no Proxmox VE repository/,
    fix: 'node set pve3 repository:no-subscription',
    plant: (sim) => Object.assign(sim.nodes[2]!, { repositories: { enterprise: false } }),
  },
  {
    kind: 'repository-malformed',
    says: /sources.list: malformed entry/,
    plant: (sim) =>
      answerWith(sim, /pve1\/apt\/repositories/, {
        files: [],
        errors: [{ path: '/etc/apt/sources.list', error: 'malformed entry' }],
      }),
  },
  {
    kind: 'reboot-pending',
    says: /pve2 needs a reboot/,
    fix: 'node update pve2',
    plant(sim) {
      sim.nodes[1]!.updatedPackages = [
        {
          name: 'proxmox-kernel-6.17.9-1-pve-signed',
          old: '',
          version: '6.17.9-1',
          origin: 'Proxmox',
          state: 'Installed',
        },
      ]
    },
  },
  {
    kind: 'version-behind',
    says: /pve3 runs Proxmox VE 9.2.11, another node/,
    fix: 'node update pve3',
    plant(sim) {
      publishUpdates(sim, sim.nodes[2]!)
      const manager = sim.nodes[2]!.updates!.find(({ name }) => name === 'pve-manager')!
      for (const node of sim.nodes.slice(0, 2)) node.updatedPackages = [{ ...manager, state: 'Installed' }]
    },
  },
  {
    kind: 'ha-local-disk',
    says: /scsi0 is on the local storage local-lvm/,
    fix: 'vm disk move 112 scsi0 storage:Storage',
    plant: (sim) => addSoundVm(sim, 112, { state: 'ha', keys: { scsi0: 'local-lvm:vm-112-disk-0,size=1G' } }),
  },
  {
    kind: 'ha-blocked',
    says: /on pve2, pve3: ide2 \(local\)/,
    fix: 'vm cdrom 113 eject drive:ide2',
    plant: (sim) => addSoundVm(sim, 113, { state: 'ha', keys: { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' } }),
  },
  {
    kind: 'ha-cannot-migrate',
    says: /pve1 would not finish shutting down: HA could not migrate VM 189 .* because of amd-sev/,
    plant(sim) {
      configOf(sim).options.ha = 'shutdown_policy=migrate'
      addSoundVm(sim, 189, { state: 'ha', keys: { 'amd-sev': 'type=std' } })
    },
  },
  {
    kind: 'bridge-missing',
    says: /net0 of VM 190 .* bridge vmbr7, which is missing on pve1/,
    plant: (sim) => addSoundVm(sim, 190, { keys: { net0: 'virtio,bridge=vmbr7' } }),
  },
  { kind: 'ha-no-manager', says: /no working manager/, plant: (sim) => reportHa(sim, { master: deadService }) },
  { kind: 'ha-dead-lrm', says: /starts nothing on pve1/, plant: (sim) => reportHa(sim, { lrm: deadService }) },
  {
    kind: 'ha-disarmed',
    says: /is disarmed/,
    plant: (sim) => reportHa(sim, { fencing: { 'armed-state': 'disarmed' } }),
  },
  {
    kind: 'ha-error',
    says: /1 guest in the state "error"/,
    plant: (sim) => reportHa(sim, { service: { state: 'error' } }),
  },
  {
    kind: 'ha-overfills',
    says: /If pve1 fails, HA puts .* more on pve\d/,
    fix: 'impact pve1',
    needsWorkInside: true,
    plant(sim) {
      addSoundVm(sim, 139, { state: 'ha', keys: { memory: String(80 * 1024) } })
    },
  },
  {
    kind: 'ha-pinned',
    says: /only on pve1/,
    plant(sim) {
      addSoundVm(sim, 114, { state: 'ha' })
      const keys = { resources: 'vm:114', nodes: 'pve1', strict: 1 }
      configOf(sim).ha.rules.set('only', { rule: 'only', type: 'node-affinity', order: 1, keys })
    },
  },
  {
    kind: 'ha-no-failover',
    says: /If pve1 fails, VM 150 \(app150\) stays down/,
    plant(sim) {
      addSoundVm(sim, 150, { state: 'ha' })
      addSoundVm(sim, 151, { state: 'ha', node: 'pve2' })
      const { rules } = configOf(sim).ha
      rules.set('two', {
        rule: 'two',
        type: 'node-affinity',
        order: 2,
        keys: { resources: 'vm:150', nodes: 'pve1,pve2', strict: 1 },
      })
      rules.set('apart', {
        rule: 'apart',
        type: 'resource-affinity',
        order: 3,
        keys: { resources: 'vm:150,vm:151', affinity: 'negative' },
      })
    },
  },
  {
    kind: 'disk-not-backed-up',
    says: /Backups of VM 119 \(app119\) leave out scsi1/,
    plant: (sim) => addSoundVm(sim, 119, { keys: { scsi1: 'Storage:vm-119-disk-1,backup=0,size=1G' } }),
  },
  { kind: 'backup-no-job', says: /app120\) is in no enabled backup job/, plant: (sim) => addVmWithoutJob(sim, 120) },
  {
    kind: 'backup-only-local',
    says: /app121\) is backed up only to local on its own node pve1/,
    plant: (sim) => addVmWithLocalBackup(sim, 121),
  },
  {
    kind: 'support-ended',
    says: /Proxmox VE 8 ended on 2026-08-31.* `pve8to9`/,
    plant: (sim) => answerWith(sim, /pve\d\/version/, { version: '8.4.21' }),
  },
  {
    kind: 'secure-boot-old',
    says: /still boots.* BitLocker first.* `qm enroll-efi-keys 122` on pve1/,
    plant: (sim) => addSoundVm(sim, 122, { keys: oldEfiDisk(122) }),
  },
  {
    kind: 'secure-boot-needs-update',
    says: /pve1 first needs Proxmox VE 9\.1\.7/,
    plant(sim) {
      addSoundVm(sim, 123, { keys: oldEfiDisk(123) })
      answerWith(sim, /pve\d\/version/, { version: '9.0.11' })
    },
  },
  {
    kind: 'scheduler-stopped',
    says: /no backup job or replication starts there.* `systemctl start pvescheduler`/,
    plant: (sim) => sim.nodes[1]!.services.set('pvescheduler', 'stopped'),
  },
  { kind: 'ha-lrm-stopped', says: /pve-ha-lrm is not running on pve3/, plant: (sim) => stopWithHa(sim, 'pve-ha-lrm') },
  { kind: 'ha-crm-stopped', says: /pve-ha-crm is not running on pve3/, plant: (sim) => stopWithHa(sim, 'pve-ha-crm') },
  {
    kind: 'votes-too-few',
    says: /only two nodes and no QDevice/,
    plant: (sim) => answerWith(sim, /config\/nodes/, [{ node: 'pve1' }, { node: 'pve2' }]),
  },
  {
    kind: 'qdevice-disconnected',
    says: /QDevice is not connected/,
    plant: (sim) => Object.assign(configOf(sim).corosync!, { qdevice: { isConnected: false } }),
  },
  {
    kind: 'qdevice-node-disconnected',
    says: /pve2 has lost the QDevice.*not connected/,
    plant(sim) {
      configOf(sim).corosync!.qdevice = { isConnected: true }
      sim.nodes[1]!.qdeviceFault = 'disconnected'
    },
  },
  {
    kind: 'qdevice-ended',
    says: /pve2 has lost the QDevice.*not running/,
    plant(sim) {
      configOf(sim).corosync!.qdevice = { isConnected: true }
      sim.nodes[1]!.qdeviceFault = 'ended'
    },
  },
  {
    kind: 'clock-apart',
    says: /clocks of pve3 and pve[12] are at least \d+ s apart/,
    fix: 'node sync-time pve3',
    plant: (sim) => Object.assign(sim.nodes[2]!, { clockAhead: 90 }),
  },
]

/** Stops a service on pve3. Also adds an HA guest, so that the cluster is using HA. */
function stopWithHa(sim: SimCluster, service: string): void {
  addSoundVm(sim, 124, { state: 'ha' })
  sim.nodes[2]!.services.set(service, 'stopped')
}

const deadService = { status: 'pve1 (old timestamp - dead?, Sun Nov 22 21:18:12 2026)' }

/**
 * Fakes the HA status. The response describes a working HA with one guest, with `changes` applied to its entries by
 * type. For example, `{ service: { state: 'error' } }` puts the guest in the error state.
 */
function reportHa(sim: SimCluster, changes: Record<string, Record<string, string>>): void {
  const active = { status: 'pve1 (active, Sun Nov 22 21:18:12 2026)' }
  const working = { master: active, lrm: active, fencing: {}, service: { sid: 'vm:100', state: 'started' } }
  const entries = Object.entries(working).map(([type, entry]) => ({
    id: type,
    type,
    node: 'pve1',
    ...entry,
    ...changes[type],
  }))
  sim.intercept = async ({ path }, carryOut) =>
    path === '/cluster/ha/status/current' ? new Reply(entries) : carryOut()
}
