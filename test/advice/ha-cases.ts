/** The cases of the diagnoses that `why` gives for a guest under HA: its state, its node, and HA's own faults. */
import { shutDown } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { setStorageNetwork } from '../../src/simulator/faults/storage-network.ts'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import type { Hardware } from '../../src/simulator/model/hardware.ts'
import type { AdviceCase } from './follow.ts'
import type { AdviceSite } from './site.ts'

type Step = AdviceCase['arrange']

/** Starts with the guest running under HA on pve2. */
const underHa =
  (step: Step = () => {}, keys: ConfigKeys = {}): Step =>
  async (site) => {
    await site.add('ha', keys)
    await step(site)
  }

const withHardwareOnPve1 =
  (changes: Partial<Hardware>): Step =>
  (site) => {
    const node = site.node('pve1')
    node.hardware = { ...node.hardware, ...changes }
    return site.pass(15)
  }

const requested = (state: string, seconds = 60): Step =>
  underHa(async (site) => {
    await site.setHa({ state })
    await site.pass(seconds)
  })

const inGroup = (nodes: string, step: Step = () => {}, options = { strict: false }): Step =>
  underHa(async (site) => {
    await site.prefer(nodes, options)
    await site.pass(90)
    await step(site)
  })

const untilState = (site: AdviceSite, state: string) => site.passUntil(() => site.service?.state === state)

const control = (site: AdviceSite, node: string, unit: string, verb: 'start' | 'stop') =>
  void site.sim.ha!.control(site.node(node), unit, verb)

const controlAll = (site: AdviceSite, unit: string, verb: 'start' | 'stop') => {
  for (const { name } of site.sim.nodes) control(site, name, unit, verb)
}

const startManagers = {
  says: /pve-ha-crm/,
  act: (site: AdviceSite) => controlAll(site, 'pve-ha-crm', 'start'),
}

const setMaintenance = (site: AdviceSite, verb: 'enable' | 'disable') =>
  site.config.ha.commands.push(`${verb}-node-maintenance pve2`)

/** Makes every start of the guest fail, by a CD image that doesn't exist, and asks HA to start it. */
async function failStarts(site: AdviceSite): Promise<void> {
  await requested('stopped')(site)
  site.guest.keys.ide2 = 'NASAccess:iso/gone.iso,media=cdrom'
  await site.setHa({ state: 'started' })
}
const repairImage = { says: /Correct the cause/, act: (site: AdviceSite) => delete site.guest.keys.ide2 }

async function giveUp(site: AdviceSite): Promise<void> {
  await failStarts(site)
  await untilState(site, 'error')
  await site.pass(15)
}

async function keepApartFromAll(site: AdviceSite): Promise<void> {
  await site.addOther(101, 'pve1')
  await site.addOther(102, 'pve3')
  await site.relate('negative', 'vm:100,vm:101,vm:102')
  await site.pass(30)
}

async function disarm(site: AdviceSite, state: string): Promise<void> {
  await site.call('POST', '/cluster/ha/status/disarm-ha', { 'resource-mode': 'freeze' })
  await site.passUntil(() => site.config.ha.manager.disarm?.state === state)
}

const nic = (bridge: string) => ({ net0: `virtio=BC:24:11:00:01:00,bridge=${bridge}` })
const unlessMeant = (act: Step) => ({ says: /Correct what this card names/, act })

export const haCases = {
  'no-guest': { arrange: underHa((site) => site.config.guests.delete(100)), ends: 'gone' },
  'no-quorum': {
    arrange: underHa(async (site) => {
      await site.cut('pve3', 0)
      await site.cut('pve2', 40)
    }),
    byHand: { says: /Power on the nodes/, act: (site) => site.restore('pve3') },
    ends: 'runs',
  },
  'let-go': { arrange: underHa((site) => site.call('DELETE', '/cluster/ha/resources/100')), ends: 'passes' },
  ignored: { arrange: requested('ignored'), ends: 'runs' },
  disarmed: { arrange: underHa((site) => disarm(site, 'disarmed')), ends: 'runs' },
  disarming: { arrange: underHa((site) => disarm(site, 'disarming')), ends: 'runs' },
  template: {
    async arrange(site) {
      await site.add('template')
      site.config.ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
      await untilState(site, 'error')
    },
    ends: 'gone',
  },
  'no-master': {
    async arrange(site) {
      await site.add('running')
      await site.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
    },
    ends: 'passes',
  },
  'master-silent': {
    arrange: underHa(async (site) => {
      controlAll(site, 'pve-ha-crm', 'stop')
      await site.pass(90)
    }),
    byHand: startManagers,
    ends: 'runs',
  },
  'master-dead': {
    arrange: underHa(async (site) => {
      controlAll(site, 'pve-ha-lrm', 'stop')
      await site.pass(40)
      controlAll(site, 'pve-ha-crm', 'stop')
      await site.pass(90)
      for (const lrm of site.config.ha.lrm.values()) lrm.timestamp = site.config.ha.manager.timestamp!
    }),
    byHand: {
      says: /pve-ha-crm/,
      act: (site) => ['pve-ha-crm', 'pve-ha-lrm'].map((unit) => controlAll(site, unit, 'start')),
    },
    ends: 'runs',
  },
  'dead-lrm': {
    arrange: underHa((site) => Object.assign(site.config.ha.lrm.get('pve2')!, { state: 'lost_agent_lock' })),
    byHand: {
      says: /Check the service pve-ha-lrm on pve2/,
      act: (site) => control(site, 'pve2', 'pve-ha-lrm', 'start'),
    },
    ends: 'runs',
  },
  'ha-unknown': { arrange: underHa((site) => Object.assign(site.service!, { state: 'newer' })), ends: 'stays' },
  queued: {
    async arrange(site) {
      await site.addOther(101, 'pve1')
      await site.add('running')
      await site.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
    },
    ends: 'passes',
  },
  error: { arrange: underHa((site) => Object.assign(site.service!, { state: 'error' })), ends: 'runs' },
  'gave-up': { arrange: giveUp, byHand: repairImage, ends: 'runs' },
  'wrong-node': {
    async arrange(site) {
      await requested('stopped')(site)
      await site.setHa({ state: 'started' })
      await untilState(site, 'started')
      site.guest.node = 'pve3'
      await untilState(site, 'error')
    },
    ends: 'runs',
  },
  clearing: {
    async arrange(site) {
      await giveUp(site)
      await site.setHa({ state: 'disabled' })
    },
    byHand: { says: /When its state is "disabled"/, act: (site) => repairImage.act(site) && site.pass(30) },
    ends: 'runs',
  },
  frozen: {
    arrange: underHa(async (site) => {
      void site.sim.ha!.control(site.node('pve2'), 'pve-ha-lrm', 'restart')
      await untilState(site, 'freeze')
    }),
    ends: 'passes',
  },
  'frozen-node-gone': {
    arrange: underHa(async (site) => {
      shutDown(site.sim, site.node('pve2'), 'reboot')
      await untilState(site, 'freeze')
      site.node('pve2').staysOff = true
      await site.cut('pve2', 120)
      delete site.node('pve2').staysOff
    }),
    ends: 'runs',
  },
  fencing: {
    arrange: underHa(async (site) => {
      await site.cut('pve2', 0)
      await untilState(site, 'fence')
    }),
    ends: 'runs',
  },
  'no-target-strict': { arrange: inGroup('pve2', (site) => site.cut('pve2', 300), { strict: true }), ends: 'runs' },
  'no-target-apart': {
    arrange: underHa(async (site) => {
      await keepApartFromAll(site)
      await site.cut('pve2', 300)
    }),
    ends: 'runs',
  },
  'no-target': {
    arrange: underHa(async (site) => {
      site.config.ha.commands.push('enable-node-maintenance pve1', 'enable-node-maintenance pve3')
      await site.pass(60)
      await site.cut('pve2', 300)
    }),
    ends: 'runs',
  },
  moving: {
    arrange: underHa(async (site) => {
      await site.prefer('pve3')
      await site.passUntil(() => site.guest.lock === 'migrate')
    }),
    ends: 'passes',
  },
  'failed-starts': {
    async arrange(site) {
      await failStarts(site)
      await site.passUntil(() => site.service?.failed_nodes && site.service.state === 'started')
    },
    ends: 'passes',
  },
  'waits-for-lock': {
    async arrange(site) {
      await requested('stopped')(site)
      await site.setHa({ state: 'started' })
      site.config.ha.lrm.get('pve2')!.state = 'wait_for_agent_lock'
    },
    ends: 'passes',
  },
  starting: {
    async arrange(site) {
      await requested('stopped')(site)
      await site.setHa({ state: 'started' })
    },
    ends: 'passes',
  },
  stopping: { arrange: requested('stopped', 0), ends: 'passes' },
  'off-as-wanted': { arrange: requested('stopped'), ends: 'runs' },
  'off-disabled': { arrange: requested('disabled'), ends: 'runs' },

  'away-for-maintenance': {
    arrange: underHa((site) => setMaintenance(site, 'enable') && site.pass(120)),
    ends: 'stays',
  },
  'leaving-maintenance': {
    arrange: underHa((site) => setMaintenance(site, 'enable') && untilState(site, 'migrate')),
    ends: 'passes',
  },
  'cannot-leave': {
    arrange: inGroup('pve2', (site) => setMaintenance(site, 'enable') && site.pass(60), { strict: true }),
    byHand: unlessMeant((site) => setMaintenance(site, 'disable')),
    ends: 'runs',
  },
  'no-failover': {
    arrange: underHa(keepApartFromAll),
    byHand: unlessMeant((site) => site.call('DELETE', '/cluster/ha/rules/pair')),
    ends: 'runs',
  },
  'placement-unknown': {
    arrange: inGroup('pve2', (site) => Object.assign(site.config.ha.rules.get('prod')!.keys, { newer: 1 })),
    ends: 'stays',
  },
  'not-avoided': {
    arrange: inGroup('pve2', (site) =>
      Object.assign(site.config.ha.rules.get('prod')!.keys, { affinity: 'negative', nodes: 'pve3' }),
    ),
    ends: 'stays',
  },
  'failback-drained': { arrange: inGroup('pve2', (site) => site.type('node drain pve2')), ends: 'runs' },
  'failback-off': {
    arrange: underHa(async (site) => {
      await site.setHa({ failback: '0' })
      await site.prefer('pve3')
      await site.pass(30)
    }),
    ends: 'runs',
  },
  'favourite-away': { arrange: inGroup('pve3', (site) => site.cut('pve3', 300)), ends: 'stays' },
  follows: {
    arrange: underHa(async (site) => {
      await site.addOther(101, 'pve2')
      await site.relate('positive', 'vm:100,vm:101')
    }),
    ends: 'stays',
  },
  'kept-apart': {
    arrange: underHa(async (site) => {
      await site.addOther(101, 'pve3')
      await site.relate('negative', 'vm:100,vm:101')
      await site.prefer('pve3')
      await site.pass(60)
    }),
    ends: 'stays',
  },
  'on-favourite': { arrange: inGroup('pve2'), ends: 'stays' },
  'runs-as-wanted': { arrange: underHa(), ends: 'stays' },
  pinned: { arrange: inGroup('pve2', undefined, { strict: true }), ends: 'runs' },
  'rule-ignored': {
    arrange: inGroup('pve2', ({ config: { ha } }) =>
      ha.rules.set('second', { ...ha.rules.get('prod')!, rule: 'second', order: 9 }),
    ),
    byHand: unlessMeant((site) => site.config.ha.rules.delete('second')),
    ends: 'runs',
  },

  'disk-lost': {
    arrange: underHa(async (site) => {
      setStorageNetwork(site.sim, site.sim.shared.get('lvm:vg_array')!, 'cut', 'pve2')
      await site.pass(400)
    }),
    byHand: {
      says: /which pve2 cannot reach/,
      act: ({ sim }) => setStorageNetwork(sim, sim.shared.get('lvm:vg_array')!, 'up', 'pve2'),
    },
    ends: 'runs',
  },
  'storage-lacking': [
    { name: 'a local disk', arrange: underHa(undefined, { scsi0: 'local-lvm:vm-100-disk-0,size=8G' }), ends: 'runs' },
    {
      name: 'the local disk of a container',
      arrange: underHa(undefined, { rootfs: 'local-lvm:vm-100-disk-0,size=8G' }),
      ends: 'runs',
    },
    {
      name: 'a CD image',
      arrange: underHa(undefined, { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' }),
      ends: 'runs',
    },
    {
      name: 'a storage of two nodes',
      arrange: underHa((site) => site.limitStorage('Storage', 'pve2,pve3')),
      ends: 'runs',
    },
  ],
  'replica-lacking': { options: { scenario: 'odd' }, arrange: (site) => site.pass(60), ask: 'why 303', ends: 'gone' },
  'snippet-lacking': { arrange: underHa(undefined, { hookscript: 'local:snippets/hook.sh' }), ends: 'stays' },
  'device-lacking': { arrange: underHa(undefined, { usb0: 'host=10c4:ea60' }), ends: 'stays' },
  'bridge-lacking': {
    arrange(site) {
      for (const name of ['pve2', 'pve3'])
        site.node(name).interfaces.push({ iface: 'vmbr7', type: 'bridge', active: 1, autostart: 1 })
      return site.add('ha', nic('vmbr7'))
    },
    ends: 'runs',
  },
  'mapping-lacking': {
    arrange(site) {
      site.config.mappings = [
        { type: 'usb', id: 'key', map: ['pve2', 'pve3'].map((name) => `id=10c4:ea60,node=${name}`) },
      ]
      return site.add('ha', { usb0: 'mapping=key' })
    },
    ends: 'runs',
  },
  'content-lacking': {
    arrange: underHa((site) => Object.assign(site.config.storages.get('Storage')!, { content: ['rootdir'] })),
    ends: 'stays',
  },
  'threads-lacking': { arrange: underHa(withHardwareOnPve1({ cpus: 2 }), { cores: 4 }), ends: 'runs' },
  'machine-lacking': {
    arrange: underHa(withHardwareOnPve1({ qemuVersion: '9.2' }), { machine: 'pc-q35-10.0' }),
    ends: 'runs',
  },
  'start-unknown': {
    arrange: underHa((site) => Object.assign(site.guest.keys, { usb0: 'mapping=hidden' })),
    ends: 'stays',
  },
} satisfies Record<string, AdviceCase | AdviceCase[]>
