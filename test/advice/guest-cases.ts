/** The cases of the diagnoses that `why` gives for a guest without HA, and for its process, backups and locks. */
import { expect } from 'vitest'
import { fail } from '../../src/simulator/base/fault.ts'
import { launch } from '../../src/simulator/endpoints/qemu/qemu-process.ts'
import { haltVm, vanishGuest } from '../../src/simulator/faults/guest-faults.ts'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import { startTask } from '../../src/simulator/system/tasks.ts'
import { visibleText } from '../card-text.ts'
import type { AdviceCase } from './follow.ts'
import type { AdviceSite } from './site.ts'

type Step = AdviceCase['arrange']

const running =
  (step: Step = () => {}, keys: ConfigKeys = {}): Step =>
  async (site) => {
    await site.add('running', keys)
    await step(site)
    await site.pass(15)
  }

const container = { rootfs: 'Storage:vm-100-disk-0,size=8G' }
/** A device of its node, with which `why` doesn't also suggest `ha add`. */
const usb = { usb0: 'host=10c4:ea60' }
const nic = 'virtio=BC:24:11:00:01:00,bridge=vmbr0'
const withStatus = (qmpstatus: string) => running((site) => Object.assign(site.process!, { qmpstatus }))

/** Starts a backup that lasts for minutes. */
async function backUp(site: AdviceSite, mode: string, seconds = 16): Promise<void> {
  for (const volume of site.sim.shared.get('lvm:vg_array')!.volumes) Object.assign(volume, { size: 60e9, used: 60e9 })
  await site.call('POST', '/nodes/pve2/vzdump', { vmid: '100', mode, storage: 'NASAccess' })
  await site.pass(seconds)
}

async function failStart(site: AdviceSite): Promise<void> {
  await site.add('stopped', { ide2: 'NASAccess:iso/gone.iso,media=cdrom' })
  await site.power('start')
}

/** Leaves a process that hangs on its disk, behind a start task that has timed out. */
async function hangInStart(site: AdviceSite): Promise<void> {
  await site.add('stopped')
  const place = { sim: site.sim, node: site.node('pve2') }
  startTask(site.sim, place.node, { type: 'qmstart', id: '100', user: 'root@pam' }, async () => {
    launch(place, site.guest, { isOpeningDisk: true })
    throw fail(`start failed: command '/usr/bin/kvm -id 100' failed: got timeout`)
  })
  await site.pass(30)
}

/** Stores a job of the admin for the guest, as the job queue would. */
function addJob({ harness }: AdviceSite, job: object): void {
  const subjects = { changes: ['guest:100'], uses: [] }
  const common = { id: 'j-1', cluster: 'main', requester: 'web:admin', title: 'Job', upids: [], locks: [], subjects }
  harness.jobs.views = [{ ...common, createdAt: Date.now(), startedAt: Date.now(), ...job } as never]
}

export const guestCases = {
  paused: { arrange: withStatus('paused'), ends: 'runs' },
  'paused-by': { arrange: running((site) => site.power('suspend')), ends: 'runs' },
  halted: { arrange: running((site) => haltVm(site.sim, 100)), ends: 'runs' },
  'start-failed': {
    async arrange(site) {
      await hangInStart(site)
      // The commands need QEMU's status, which Proxmox gives up on after some seconds.
      site.sim.clock.setSpeed(200)
    },
    ends: 'runs',
  },
  silent: { arrange: running((site) => Object.assign(site.process!, { isOpeningDisk: true }), usb), ends: 'stays' },
  unfamiliar: { arrange: withStatus('colo'), ends: 'stays' },
  'node-offline': { arrange: running((site) => site.cut('pve2', 60), { onboot: 1 }), ends: 'runs' },

  'off-unmanaged': { arrange: (site) => site.add('stopped'), ends: 'runs' },
  'stopped-by': { arrange: running((site) => site.power('stop')), ends: 'runs' },
  'stopped-without-task': {
    async arrange(site) {
      await site.add('stopped')
      await site.power('start')
      vanishGuest(site.sim, 100)
      await site.pass(15)
    },
    ends: 'runs',
  },
  'went-down-with-node': {
    async arrange(site) {
      await site.add('running', {}, 'pve3')
      await site.type('vm migrate 100 pve2')
      await site.cut('pve2', 60)
      site.harness.incidents.begin('i-1', { kind: 'node.lost', node: 'pve2' })
      const [incident] = await site.harness.incidents.list({ limit: 1 })
      incident!.affected.push({ guest: 'vm:100', name: 'app', node: 'pve2', state: 'down' })
      await site.restore('pve2')
    },
    ends: 'runs',
  },
  'never-started': {
    async arrange(site) {
      await site.call('POST', '/nodes/pve2/qemu', { vmid: '100', name: 'app', scsi0: 'Storage:1' })
      await site.pass(30)
    },
    ends: 'runs',
  },
  'last-cancelled': {
    arrange: running(async (site) => {
      await backUp(site, 'snapshot')
      const { upid } = site.node('pve2').tasks.at(-1)!
      await site.call('DELETE', `/nodes/pve2/tasks/${upid}`)
      addJob(site, { worker: 'backup-run', state: 'cancelled', endedAt: 1, upids: [upid], taskStoppedBy: 'web:admin' })
    }, usb),
    ends: 'stays',
  },
  'own-act': {
    arrange: running((site) => {
      vanishGuest(site.sim, 100)
      const payload = { vmid: 100, kind: 'qemu', name: 'app', action: 'reboot' }
      addJob(site, { worker: 'guest-power', path: 'vm reboot', state: 'running', payload })
    }),
    check: (card) => expect(visibleText(card)).toContain('job show'),
    ends: 'stays',
  },
  'last-failure': {
    arrange: failStart,
    byHand: { says: /Correct the cause first/, act: (site) => delete site.guest.keys.ide2 },
    ends: 'runs',
  },

  'runs-quorum': {
    arrange: running((site) => Object.assign(site.harness.power, { ownPlace: { kind: 'guest', vmid: 100 } })),
    ends: 'stays',
  },
  'runs-alone': { options: { scenario: 'single' }, arrange: (site) => site.pass(15), ask: 'why 201', ends: 'stays' },
  'runs-unreplicated': {
    options: { scenario: 'odd' },
    arrange: running(undefined, { scsi0: 'tank:vm-100-disk-0,size=8G' }),
    ends: 'stays',
  },
  'runs-tied': { arrange: running(undefined, usb), ends: 'stays' },
  'runs-unjudged': {
    arrange: running((site) => Object.assign(site.guest.keys, { usb0: 'mapping=hidden' })),
    ends: 'stays',
  },
  'runs-unmanaged': { arrange: running(), ends: 'runs' },
  'is-template': { arrange: (site) => site.add('template'), ends: 'stays' },

  'backup-runs': { arrange: running((site) => backUp(site, 'snapshot'), usb), ends: 'passes' },
  'backup-stopped': { arrange: running((site) => backUp(site, 'stop'), container), ends: 'passes' },
  'backup-paused': {
    async arrange(site) {
      await site.add('running')
      await backUp(site, 'suspend', 0)
      await site.passUntil(() => site.process?.qmpstatus === 'paused')
    },
    ends: 'passes',
  },
  'backup-unclear': {
    async arrange(site) {
      await site.add('stopped')
      await backUp(site, 'snapshot')
      site.node('pve2').tasks.at(-1)!.lines.length = 0
    },
    ends: 'passes',
  },
  'backup-while-off': {
    async arrange(site) {
      await site.add('stopped')
      await backUp(site, 'snapshot')
    },
    ends: 'passes',
  },
  'backup-not-cause': {
    arrange: running(async (site) => {
      await backUp(site, 'snapshot')
      vanishGuest(site.sim, 100)
    }, container),
    ends: 'passes',
  },
  locked: {
    async arrange(site) {
      await site.add('running', { ...usb, scsi0: 'local-lvm:vm-100-disk-0,size=8G' })
      await site.call('POST', '/nodes/pve2/qemu/100/snapshot', { snapname: 'before' })
      await site.passUntil(() => site.guest.lock)
    },
    ends: 'passes',
  },
  'stale-lock': { arrange: running((site) => Object.assign(site.guest, { lock: 'backup' })), ends: 'runs' },
  'stale-container-lock': {
    arrange: running((site) => Object.assign(site.guest, { lock: 'backup' }), container),
    ends: 'runs',
  },
  'bridge-missing': {
    arrange(site) {
      site.node('pve3').interfaces.push({ iface: 'vmbr7', type: 'bridge', active: 1, autostart: 1 })
      return site.add('stopped', { net0: nic.replace('vmbr0', 'vmbr7') })
    },
    byHand: {
      says: /Create the bridge/,
      act: (site) => site.node('pve2').interfaces.push({ iface: 'vmbr7', type: 'bridge', active: 1, autostart: 1 }),
    },
    ends: 'runs',
  },
  unplugged: { arrange: running(undefined, { net0: `${nic},link_down=1` }), ends: 'runs' },
} satisfies Record<string, AdviceCase | AdviceCase[]>
