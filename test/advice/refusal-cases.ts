/** The repairs that refusals and `health` suggest, by a pattern of what they say. */
import { haltVm } from '../../src/simulator/faults/guest-faults.ts'
import type { AdviceCase } from './follow.ts'
import type { AdviceSite } from './site.ts'

const localDisk = { scsi0: 'local-lvm:vm-100-disk-0,size=8G' }
const localImage = { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' }

export async function addOnTwoNodes(site: AdviceSite, state: 'running' | 'stopped' = 'running'): Promise<void> {
  await site.add(state)
  await site.limitStorage('Storage', 'pve2,pve3')
  await site.pass(15)
}

async function addWithBridgeOnTwoNodes(site: AdviceSite): Promise<void> {
  for (const name of ['pve2', 'pve3'])
    site.node(name).interfaces.push({ iface: 'vmbr7', type: 'bridge', active: 1, autostart: 1 })
  await site.add('running', { net0: 'virtio=BC:24:11:00:01:00,bridge=vmbr7' })
}

const after =
  (state: Parameters<AdviceSite['add']>[0], step: AdviceCase['arrange']): AdviceCase['arrange'] =>
  async (site) => {
    await site.add(state)
    await step(site)
    await site.pass(15)
  }

export const refusalCases: [RegExp, AdviceCase][] = [
  [/pve1 cannot reach/, { ask: 'ha add 100', arrange: addOnTwoNodes, ends: 'runs' }],
  [
    /pve1 cannot reach/,
    { name: 'on 8.4', options: { pve: '8.4' }, ask: 'ha add 100', arrange: addOnTwoNodes, ends: 'runs' },
  ],
  [/vmbr7/, { ask: 'ha add 100', arrange: addWithBridgeOnTwoNodes, ends: 'runs' }],
  [/ide2/, { ask: 'ha add 100', arrange: (site) => site.add('running', localImage), ends: 'runs' }],
  [/usb0/, { ask: 'ha add 100', arrange: (site) => site.add('stopped', { usb0: 'host=10c4:ea60' }), ends: 'gone' }],

  [/is paused/, { ask: 'vm start 100', arrange: after('running', (site) => site.power('suspend')), ends: 'runs' }],
  [/has halted/, { ask: 'vm start 100', arrange: after('running', (site) => haltVm(site.sim, 100)), ends: 'runs' }],
  [
    /locked/,
    {
      ask: 'vm start 100',
      arrange: after('stopped', (site) => Object.assign(site.guest, { lock: 'backup' })),
      ends: 'gone',
    },
  ],
  [
    /HA state "error"/,
    {
      ask: 'vm start 100',
      arrange: after('ha', async (site) => {
        await site.setHa({ state: 'stopped' })
        await site.pass(60)
        Object.assign(site.service!, { state: 'error' })
      }),
      ends: 'gone',
    },
  ],

  [/scsi0/, { ask: 'vm migrate 100 pve3', arrange: (site) => site.add('running', localDisk), ends: 'runs' }],
  [/ide2/, { ask: 'vm migrate 100 pve3', arrange: (site) => site.add('running', localImage), ends: 'gone' }],

  [/scsi0/, { ask: 'health ha', arrange: (site) => site.add('ha', localDisk), ends: 'runs' }],
  [/ide2/, { ask: 'health ha', arrange: (site) => site.add('ha', localImage), ends: 'runs' }],
  [
    /vm unlock/,
    {
      ask: 'health locks',
      arrange: after('running', (site) => Object.assign(site.guest, { lock: 'backup' })),
      ends: 'runs',
    },
  ],
  [
    /unused0/,
    {
      ask: 'health unused-disks',
      arrange: (site) => site.add('running', { unused0: 'Storage:vm-100-disk-1' }),
      ends: 'runs',
    },
  ],
]
