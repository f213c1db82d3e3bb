/**
 * Test cases for the safety checks that prevent disks, backups and guests from being lost, or written by two owners.
 * Each case sets up a dangerous situation and expects a command to be rejected with an error `code` (see
 * guard-case.ts).
 */
import { freezeVm } from '../../src/simulator/faults/guest-faults.ts'
import { type Change, type GuardCase, inTurn } from './guard-case.ts'

const web = { node: 'pve3', kind: 'qemu', vmid: 100 } as const
const iso = 'NASAccess:iso/Win11.iso'
const backup = 'backup/vzdump-qemu-900-2025_01_31-02_00_00.vma.zst'
const portal = '172.16.1.30'
const target = 'iqn.2001-05.com.example:array.lun0'
const lun = 'array:0.0.0.scsi-36001'

const protect: Change = (site) => site.setKeys({ protection: 1 })
const insertIso: Change = (site) => site.setKeys({ ide2: `${iso},media=cdrom` })
const addUnusedDisk: Change = (site) => site.addVm({ keys: { unused0: 'Storage:vm-100-disk-1' } })

const setLock =
  (lock: string): Change =>
  ({ config }) =>
    Object.assign(config.guests.get(100)!, { lock })

const start: Change = async (site) => {
  await site.harness.proxmox.guestPower(web, 'start')
  await site.wait(20)
}

const takeSnapshot: Change = async (site) => {
  await site.harness.proxmox.createSnapshot(web, { snapname: 'clean' })
  await site.wait(20)
}

const deleteSnapshot: Change = async (site) => {
  await site.harness.proxmox.deleteSnapshot(web, 'clean')
  await site.wait(20)
}

const addArray: Change = ({ config }) => {
  const options = { portal, target }
  config.storages.set('array', { storage: 'array', type: 'iscsi', content: [], shared: true, disable: false, options })
  config.storages.get('Storage')!.options.base = lun
}

/** Attaches the same disk to VM 100 and to a second VM. */
const shareDisk =
  (scsi0: string): Change =>
  (site) => {
    site.addVm({ keys: { scsi0 } })
    site.addVm({ vmid: 101, name: 'twin', keys: { scsi0 } })
  }

/** Removes a guest from the resource list, as Proxmox does if the token isn't allowed to audit it. */
const hideGuest =
  (hiddenVmid: number): Change =>
  (site) =>
    site.rewrite(/cluster\/resources$/, (rows: { vmid?: number }[]) => rows.filter(({ vmid }) => vmid !== hiddenVmid))

const guestCases: GuardCase[] = [
  { code: 'is-protected', line: 'vm delete web', given: protect },
  { code: 'under-ha', line: 'vm delete web', given: (site) => site.addHaVm() },
  { code: 'ambiguous-guest', line: 'vm delete web', given: (site) => site.addVm({ vmid: 101 }) },
  { code: 'guest-locked', line: 'vm disk detach web scsi0', given: setLock('backup') },
  { code: 'changed-since', line: 'vm delete web', meanwhile: addUnusedDisk },
  { code: 'still-running', line: 'vm delete web', meanwhile: start },
  {
    code: 'no-safe-vmid',
    line: 'vm create app',
    meanwhile(site) {
      site.config.options['next-id'] = 'lower=900,upper=901'
      const { volumes } = site.node(1).local.get('local')!
      volumes.push({ name: backup, content: 'backup', format: 'vma.zst', size: 9, ctime: 1, vmid: 900 })
    },
  },
  { code: 'another-guest', line: 'vm delete web', meanwhile: (site) => site.addVm({ name: 'payroll' }) },
  {
    code: 'another-guest',
    line: 'vm delete web',
    async beforeConfirm(site) {
      await site.wait(10)
      await site.harness.proxmox.deleteGuest(web)
      await site.wait(20)
      await site.harness.proxmox.createGuest('pve3', 'qemu', { vmid: 100, name: 'web' })
      await site.wait(20)
    },
  },
  {
    code: 'another-snapshot',
    line: 'vm rollback web clean',
    given: inTurn((site) => site.addVm({ keys: { scsi0: 'local-lvm:vm-100-disk-0' } }), takeSnapshot),
    beforeConfirm: inTurn(deleteSnapshot, takeSnapshot),
  },
  {
    code: 'another-snapshot',
    line: 'vm rollback web',
    given: inTurn((site) => site.addVm({ keys: { scsi0: 'local-lvm:vm-100-disk-0' } }), takeSnapshot),
    beforeConfirm: inTurn(deleteSnapshot, takeSnapshot),
  },
  // The snapshot begins and ends in the question's second, as when both lines have waited for one job.
  {
    code: 'another-snapshot',
    line: 'vm delsnapshot node:pve3 name:clean',
    given(site) {
      site.addVm({ keys: { scsi0: 'local-lvm:vm-100-disk-0' } })
      return site.wait(1.05 - (site.cluster.clock.now() % 1))
    },
    beforeConfirm: takeSnapshot,
  },
  {
    code: 'has-clones',
    line: 'vm delete web',
    scenario: 'odd',
    given(site) {
      const base = 'vmfiles:100/base-100-disk-0.qcow2'
      site.addVm({ state: 'template', keys: { scsi0: base } })
      site.addVm({ vmid: 101, name: 'clone', keys: { scsi0: `${base}/101/vm-101-disk-0.qcow2` } })
    },
  },
  { code: 'is-hibernated', line: 'vm unlock web', given: setLock('suspended') },
  {
    code: 'lock-in-use',
    line: 'vm unlock web',
    async given(site) {
      site.addVm({ keys: { scsi0: 'Storage:vm-100-disk-1,size=500G' } })
      await site.harness.proxmox.backUp(web, { storage: 'NASAccess' })
      await site.wait(3)
    },
  },
  { code: 'is-frozen', line: 'vm shutdown web', given: inTurn(start, ({ cluster }) => freezeVm(cluster, 100)) },
]

const diskCases: GuardCase[] = [
  { code: 'disk-used-elsewhere', line: 'vm disk delete no-size unused0', scenario: 'odd' },
  { code: 'disk-used-elsewhere', line: 'vm delete web', given: shareDisk('Storage:vm-100-disk-0,shared=1') },
  {
    code: 'disk-used-elsewhere',
    line: 'vm delete web',
    given: inTurn(shareDisk('Storage:vm-100-disk-1'), addUnusedDisk),
  },
  { code: 'disk-used-elsewhere', line: 'vm disk move web scsi0 local-lvm', given: shareDisk('Storage:vm-999-disk-0') },
  {
    code: 'foreign-disk',
    line: 'vm disk move twin scsi0 local-lvm',
    given: inTurn(shareDisk('Storage:vm-100-disk-0'), hideGuest(100)),
  },
  { code: 'volume-of-hidden-guest', line: 'storage delete Storage:vm-100-disk-0', given: hideGuest(100) },
  { code: 'foreign-disk', line: 'vm disk move physical-disk scsi2 vmfiles', scenario: 'odd' },
  { code: 'not-a-volume', line: 'vm disk resize physical-disk scsi1 +1G', scenario: 'odd' },
  { code: 'has-snapshots', line: 'vm disk move no-parent scsi0 Storage', scenario: 'odd' },
  { code: 'migrate-snapshots', line: 'vm migrate no-parent pve1', scenario: 'odd' },
  { code: 'path-in-use', line: 'ct disk attach local-folder path:/media', scenario: 'odd' },
  // Detaching an unused disk must be rejected, because Proxmox deletes one that is removed from the configuration.
  { code: 'not-detachable', line: 'vm disk detach web unused0', given: addUnusedDisk },
  { code: 'guest-protected', line: 'vm disk detach web scsi0', given: protect },
  { code: 'guest-protected', line: 'vm disk delete web unused0', given: inTurn(addUnusedDisk, protect) },
  {
    code: 'disk-not-listed',
    line: 'vm disk resize web scsi0 2G',
    given: (site) => site.setKeys({ scsi0: 'Storage:vm-100-disk-9' }),
  },
  { code: 'smaller-than-template', line: 'vm create copy template:9000 disk:1G' },
  {
    code: 'guest-changed',
    line: 'vm disk delete web unused0',
    given: addUnusedDisk,
    meanwhile: (site) => site.setKeys({ unused0: 'Storage:vm-100-disk-0', unused1: 'Storage:vm-100-disk-1' }),
    mayWrite: /config$/,
  },
  {
    code: 'disc-changed',
    line: 'vm cdrom web debian-12.iso',
    given: insertIso,
    meanwhile: (site) => site.setKeys({ ide2: 'Storage:vm-100-disk-1' }),
  },
]

const backupCases: GuardCase[] = [
  { code: 'overwrite-with-other-guest', line: 'backup restore payroll 322 overwrite:true', scenario: 'odd' },
  { code: 'backup-of-earlier-guest', line: 'backup restore payroll overwrite:true', scenario: 'odd' },
  { code: 'not-the-original', line: 'backup restore ledger name:copy overwrite:true', scenario: 'odd' },
  { code: 'ambiguous-backup', line: 'backup restore ledger 2 overwrite:true', scenario: 'odd' },
  {
    code: 'must-be-stopped',
    line: 'backup restore ledger overwrite:true',
    scenario: 'odd',
    given: inTurn(
      ({ harness }) => harness.proxmox.guestPower({ ...web, node: 'pve1', vmid: 325 }, 'start'),
      (site) => site.wait(20),
    ),
  },
  {
    code: 'guest-changed',
    line: 'backup restore ledger overwrite:true',
    scenario: 'odd',
    meanwhile: (site) => site.setKeys({ scsi0: 'Storage:vm-325-disk-7' }, 325),
    atStep: 'restore',
  },
  {
    code: 'disk-used-elsewhere',
    line: 'backup restore ledger overwrite:true',
    scenario: 'odd',
    given(site) {
      const keys = { scsi0: 'Storage:vm-325-disk-7,shared=1,size=1G' }
      site.addVm({ keys })
      site.setKeys(keys, 325)
    },
  },
  { code: 'vmid-taken', line: 'backup restore ledger vmid:324', scenario: 'odd' },
  {
    code: 'guest-protected',
    line: 'backup restore ledger overwrite:true',
    scenario: 'odd',
    given: (site) => site.setKeys({ protection: 1 }, 325),
  },
]

const storageCases: GuardCase[] = [
  { code: 'volume-used', line: `storage delete ${iso}`, given: insertIso },
  { code: 'volume-used', line: `storage delete ${iso}`, meanwhile: insertIso },
  { code: 'storage-used', line: 'storage remove NASAccess', meanwhile: insertIso },
  { code: 'guests-unread', line: `storage delete ${iso}`, given: (site) => site.powerOff(3) },
  { code: 'guests-unread', line: 'storage remove NASAccess', given: (site) => site.powerOff(3) },
  {
    code: 'volume-of-guest',
    line: 'storage delete Storage:vm-100-disk-0',
    given: ({ config }) => config.guests.delete(100),
    meanwhile: (site) => site.addVm(),
  },
  {
    code: 'volume-protected',
    line: `storage delete NASAccess:${backup}`,
    given({ cluster }) {
      const { volumes } = cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
      volumes.push({
        name: backup,
        content: 'backup',
        format: 'vma.zst',
        size: 9,
        vmid: 900,
        ctime: 1,
        protected: true,
      })
    },
  },
  { code: 'target-taken', line: `storage add second type:iscsi portal:${portal} target:${target}`, given: addArray },
  { code: 'lun-in-use', line: `storage add second type:lvm vg:second base:${lun}`, given: addArray },
]

export const dataCases: GuardCase[] = [...guestCases, ...diskCases, ...backupCases, ...storageCases]
