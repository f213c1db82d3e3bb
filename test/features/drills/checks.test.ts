/** What a typed `drill run` refuses, what it warns of, and what it asks people to approve. */

import { describe, expect, onTestFinished, test } from 'vitest'
import type { OwnJob } from '../../../src/core/work/own-work.ts'
import type { JobView } from '../../../src/core/worker.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { KnownNodes } from '../../../src/proxmox/http/known-nodes.ts'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import type { CephPool } from '../../../src/simulator/model/ceph.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import drillWorker from '../../../workers/drills/drill.ts'
import { visibleText } from '../../card-text.ts'
import { setReader } from '../../commands/fixtures/readers.ts'
import { SteppedDrill } from './stepped-drill.ts'

type Change = (drill: SteppedDrill) => unknown

const line = 'drill run pve2 accept:db'
const storageLine = 'drill run pve2 kind:storage storage:Storage'
const noChange: Change = () => {}

/** Starts a task that never ends. */
const addTask = (type: string, node: number) => (drill: SteppedDrill) =>
  startTask(
    drill.site.cluster,
    drill.site.node(node),
    { type, id: '200', user: 'root@pam' },
    () => new Promise(() => {}),
  )

/** Adds a job of Quorum that changes these subjects. */
const addJob =
  (changes: string[], more: Partial<OwnJob & JobView> = {}): Change =>
  ({ site }) => {
    const job = { id: 'j-7', worker: 'guest-power', title: '', cluster: 'main', requester: 'web:ana', createdAt: 0 }
    site.harness.jobs.views.push({
      ...job,
      state: 'running',
      locks: [],
      upids: [],
      subjects: { changes, uses: [] },
      ...more,
    })
  }

const addJobWithTask =
  (node: number): Change =>
  (drill) =>
    addJob(['guest:200'], { upids: [addTask('vzdump', node)(drill).upid] })(drill)

const addCephPool =
  (settings: Partial<CephPool>): Change =>
  ({ site }) =>
    Object.assign(addCeph(site.cluster).pools.find(({ name }) => name === 'vms')!, settings)

const cutStorage =
  (...nodes: string[]): Change =>
  ({ site: { cluster } }) => {
    for (const node of nodes) setStorageNetwork(cluster, cluster.shared.get('lvm:vg_array')!, 'cut', node)
  }

const restoreBy =
  (restore: SteppedDrill['restore']): Change =>
  (drill) =>
    Object.assign(drill, { restore })

const setService =
  (sid: string, state: string): Change =>
  ({ site }) =>
    Object.assign(site.config.ha.manager.service_status![sid]!, { state })

const connectToPve2Only: Change = ({ site: { harness } }) => {
  const { endpoints, readToken: token, ca, connect } = harness.sim
  const nodes = Object.assign(new KnownNodes(), { connectInProcess: connect, learn: () => {} })
  const client = createProxmox({ cluster: 'main', endpoints: [endpoints[1]!], nodes, auth: { token }, tls: { ca } })
  onTestFinished(() => client.close())
  setReader(harness.services, () => client)
}

/** Lets the cluster settle for a minute after the change. */
const settled =
  (change: Change): Change =>
  async (drill) => {
    await change(drill)
    await drill.site.wait(60)
  }

async function type(typed: string, change: Change) {
  const drill = await SteppedDrill.open()
  await change(drill)
  return { drill, card: await drill.site.harness.say(typed) }
}

describe('a drill is refused', () => {
  test.each<[string, string, Change, string]>([
    ['a guest without HA is not accepted', 'drill run pve2 accept:web', noChange, 'db (vm:102) would be down'],
    ['another node is off', line, ({ site }) => site.powerOff(3), 'Without pve2 the cluster has no quorum'],
    [
      'the node has two of four votes',
      line,
      ({ site }) => Object.assign(site.config.corosync!.nodes[1]!, { votes: 2 }),
      'Without pve2 the cluster has no quorum',
    ],
    ['a snapshot is taken on the node', line, addTask('qmsnapshot', 2), 'are running: qmsnapshot 200 (pve2)'],
    ['a migration runs', line, addTask('qmigrate', 3), 'are running: qmigrate 200 (pve3)'],
    ['a backup of Quorum runs on the node', line, addJobWithTask(2), 'are running: vzdump 200 (pve2)'],
    ['a job changes one of its guests', line, addJob(['guest:102']), 'Another job of Quorum is running'],
    ['a job on another node is retrying', line, addJob(['node:pve3'], { state: 'retrying' }), '(j-7)'],
    ['a job does not say what it changes', line, addJob([]), '(j-7)'],
    ['a guest elsewhere is in error', line, setService('vm:200', 'error'), 'First: why GUEST (vm:200)'],
    ['a guest elsewhere is frozen', line, setService('vm:200', 'freeze'), 'First: why GUEST (vm:200)'],
    [
      'the node is in maintenance',
      'drill run pve3 expect:nothing',
      ({ site }) => Object.assign(site.config.ha.lrm.get('pve3')!, { mode: 'maintenance' }),
      'The HA service of pve3 is not ready',
    ],
    [
      'the HA service of the node has no lock',
      line,
      ({ site }) => Object.assign(site.config.ha.lrm.get('pve2')!, { state: 'wait_for_agent_lock' }),
      'The HA service of pve2 is not ready',
    ],
    ['HA would move nothing', 'drill run pve3', noChange, 'HA would move nothing'],
    [
      'an HA guest has a local ISO image',
      line,
      ({ site }) => site.setKeys({ ide2: 'local:iso/debian-12.iso,media=cdrom' }),
      'web (vm:100) cannot start on the other nodes',
    ],
    ['the node has lost a storage', line, cutStorage('pve2'), 'is unavailable: Storage (pve2)'],
    ['both other nodes have lost it', line, cutStorage('pve1', 'pve3'), 'is unavailable: Storage (pve1, pve3)'],
    [
      'HA has no node to migrate a guest to',
      `${line} kind:migrate expect:nothing`,
      (drill) => {
        drill.site.config.options.ha = 'shutdown_policy=migrate'
        drill.setRule('pve2', { strict: '1' })
      },
      'No node may receive web (vm:100)',
    ],
    ['Ceph would keep one copy', line, settled(addCephPool({ size: 2, minSize: 1 })), 'Ceph would stop or have no'],
    ['Ceph needs every copy', line, settled(addCephPool({ size: 3, minSize: 3 })), 'Ceph would stop or have no'],
    [
      'Ceph is degraded, if only on this node',
      line,
      settled(({ site }) => {
        addCeph(site.cluster)
        pullDisk(site.cluster, site.node(2), '/dev/sdb')
      }),
      'Data on Ceph is degraded',
    ],
    [
      'Ceph cannot be read',
      line,
      (drill) => Object.assign(drill, { failing: /ceph\/(?:osd|pool)/ }) && addCeph(drill.site.cluster),
      'It is unknown whether Ceph keeps enough copies',
    ],
    ['Quorum only has the address of this node', line, connectToPve2Only, 'reaches the cluster only through pve2'],
    ['nothing can cut the power', `${line} kind:power`, restoreBy('wake'), 'Nothing here can cut the power of pve2'],
    ['the network of a real node is to be cut', `${line} kind:network`, restoreBy('redfish'), 'Only the lab can'],
    ['the storage of a real node is to be cut', storageLine, restoreBy('redfish'), 'Only the lab can'],
    ['the storage is local', 'drill run pve2 kind:storage storage:local-lvm accept:db', noChange, 'is local to its'],
    ['the storage is unused', 'drill run pve2 kind:storage storage:NASAccess', noChange, 'No running guest on pve2'],
    ['the storage is lost already', storageLine, cutStorage('pve2'), 'pve2 cannot reach this storage'],
    ['any task could hang on the storage', storageLine, addTask('qmsnapshot', 2), 'qmsnapshot 200 (pve2)'],
    [
      'a guest without HA would hang',
      storageLine,
      settled((drill) => drill.addGuest('ct:103', 'cache', 'running')),
      'cache (ct:103) would hang too. To agree, add accept:cache',
    ],
    ['a shutdown names a storage', `${line} storage:Storage`, noChange, 'kind:storage'],
  ])('if %s', async (_, typed, change, reason) => {
    const { card } = await type(typed, change)

    expect(card.state).toBe('refused')
    expect(card.error?.says).toContain(reason)
  })

  test('until every guest without HA is accepted, by its name, VMID or HA ID', async () => {
    const addCache = settled((drill) => drill.addGuest('ct:103', 'Cache', 'running', { onboot: '1' }))
    const { drill, card } = await type('drill run pve2 kind:power accept:db expect:nothing', addCache)

    expect(card.error?.says).toContain('Not managed by HA, Cache (ct:103) would be down')
    expect(card.error?.hint).toMatch(/drill plan pve2 kind:power accept:(?:db,Cache|Cache,db) expect:nothing/)
    for (const accept of ['102,cache', '"DB; ct:103"']) {
      expect((await drill.site.harness.say(`drill run pve2 accept:${accept}`)).state, accept).toBe('waiting')
    }
  })
})

const margin = 'one more failure would lose quorum'

test.each<[string, string, Change, string[]]>([
  ['a healthy cluster', line, noChange, []],
  ['a backup on another node', line, addTask('vzdump', 1), []],
  ['a snapshot elsewhere during a storage cut', storageLine, addTask('qmsnapshot', 1), []],
  [
    'a backup that has ended',
    line,
    (drill) => Object.assign(addTask('vzdump', 2)(drill), { endtime: 1, exitstatus: 'OK' }),
    [],
  ],
  ['a backup of Quorum on another node', line, addJobWithTask(1), []],
  ['a job that is only queued', line, addJob(['guest:102'], { state: 'queued' }), []],
  ['Ceph that keeps two copies', line, settled(addCephPool({ size: 3, minSize: 2 })), []],
  ['a node without the storage that is not the target', line, cutStorage('pve1'), []],
  ['a node without guests', 'drill run pve3 expect:nothing', noChange, []],
  ['the node of the HA master', 'drill run pve1', noChange, []],
  ['an open incident', line, ({ site }) => site.harness.incidents.begin('i-1', { kind: 'node.lost' }), ['(i-1)']],
  ['no way to power on', line, restoreBy('person'), ['it asks a person to do it']],
  ['a reboot with no way to power on', `${line} kind:reboot expect:nothing`, restoreBy('person'), []],
  ['no Wake-on-LAN address', line, restoreBy('wake'), ['Proxmox shows no Wake-on-LAN address']],
  [
    'a Wake-on-LAN address',
    line,
    (drill) => Object.assign(drill.site.node(2), { wakeonlan: '02:00:00:00:00:02' }) && restoreBy('wake')(drill),
    [],
  ],
  [
    'stopped guests with onboot',
    line,
    settled((drill) => {
      drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' })
      drill.addGuest('vm:106', 'elsewhere', 'stopped', { onboot: '1' }, 'pve3')
      drill.addGuest('vm:107', 'managed', 'stopped', { onboot: '1' })
      drill.site.config.ha.resources.set('vm:107', { sid: 'vm:107', type: 'vm', keys: { state: 'stopped' } })
    }),
    ['the boot of pve2 starts old (vm:105). The drill'],
  ],
  ['a VM without ACPI', line, ({ site }) => site.setKeys({ acpi: '0', agent: '0' }), ['web may ignore']],
  ['a power cut and no ACPI', `${line} kind:power`, ({ site }) => site.setKeys({ acpi: '0', agent: '0' }), []],
  ['a VM too large for its target', line, ({ site }) => site.setKeys({ memory: '1000000' }), ['enough memory for web']],
  ['a storage that only this node has', storageLine, cutStorage('pve1', 'pve3'), ['No other node can reach']],
])('a drill is offered with the right warnings for %s', async (_, typed, change, expected) => {
  const { card } = await type(typed, change)

  expect(card.error).toBeUndefined()
  const warnings = card.text!.split('\n').filter((text) => text.startsWith('⚠️'))
  const notes = [...warnings, ...card.fields!.filter(({ name }) => name === 'onboot').map(({ value }) => value)]
  expect(notes).toEqual([margin, ...expected].map((text) => expect.stringContaining(text)))
})

test.each([
  [
    line,
    ['Shut down pve2 as a drill?', 'web will be down until HA starts it on pve3', 'db has no HA', 'within: 4 min'],
  ],
  ['drill run pve1 kind:power --explain', ['Cut the power of pve1 as a drill?', 'within: 5 min', 'chassis power off']],
  [`${line} kind:reboot expect:nothing --explain`, ['Reboot pve2', 'pvesh create /nodes/pve2/status --command reboot']],
  [`${line} --explain`, ['pvesh create /nodes/pve2/status --command shutdown']],
  [storageLine, ['Cut pve2 off from Storage as a drill?', 'cut off for: 1 min 30 s']],
])('the question of `%s` says what will happen', async (typed, texts) => {
  const { card } = await type(typed, noChange)

  for (const text of texts) expect(visibleText(card)).toContain(text)
  expect(visibleText(card).includes('must recover within')).toBe(typed !== storageLine)
})

describe('the job of a drill', () => {
  test('needs an operator and an approval, and holds its node and guests', async () => {
    const { drill } = await type(line, ({ site }) => {
      site.harness.services.approvals = (approvalClass) => (approvalClass === 'drill' ? 1 : 0)
    })
    const { harness } = drill.site
    expect((await harness.say(line, 'viewer')).state).toBe('refused')

    const { key } = await harness.say('drill run PVE1 kind:power expect:nothing accept:a,b')
    await harness.click(key, 'confirm')
    expect(harness.enqueued).toEqual([])
    await harness.click(key, 'approve', 'admin')

    const payload = { node: 'pve1', kind: 'power', accept: ['a', 'b'], expectsNothing: true }
    const drilled = { nodes: ['pve1'], vmids: [200] }
    expect(harness.enqueued).toMatchObject([{ worker: 'drill', node: 'pve2', payload, drilled }])
    // No other drill may take a second node down, and a cancel must not leave this one off.
    expect(drillWorker.locks(payload as never)).toEqual(['ha', 'cluster'])
    expect(drillWorker.onCancel).toBe('undo')
  })

  const openIncident: Change = ({ site }) => site.harness.incidents.begin('i-1', { kind: 'node.lost' })
  const closeIncident: Change = async ({ site }) =>
    Object.assign((await site.harness.incidents.get('i-1'))!, { state: 'resolved' })
  const setMaster =
    (node: string): Change =>
    ({ site }) =>
      Object.assign(site.config.ha.manager, { master_node: node })
  const setOnboot: Change = (drill) => drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' })

  test.each<[string, Change, Change, number]>([
    ['its guest would go to another node', noChange, (drill) => drill.setRule('pve2:3,pve1:2'), 0],
    ['there is a new warning', noChange, openIncident, 0],
    ['a warning has gone', openIncident, closeIncident, 1],
    ['the HA master has left the node', setMaster('pve2'), setMaster('pve1'), 1],
    ['the HA master has moved to the node', noChange, setMaster('pve2'), 0],
    [
      'the only new warning is of a guest that the drill stops again',
      (drill) => drill.addGuest('vm:105', 'old', 'stopped'),
      setOnboot,
      1,
    ],
  ])('is only queued for the confirmed plan, or a safer one: %s', async (_, before, meanwhile, jobCount) => {
    const { drill, card } = await type(line, before)
    await meanwhile(drill)

    await drill.site.harness.click(card.key, 'confirm')

    expect(drill.site.harness.enqueued).toHaveLength(jobCount)
  })
})

test.each([
  ['drill the node of web', 0, ['drill run pve2 accept:db']],
  ['pretend pve3 died', 5, ['drill run pve3 accept:g0,g1,g2,g3,g4 expect:nothing']],
  ['pretend pve3 died', 6, []],
])('the sentence "%s", with %i guests without HA on pve3, offers %j', async (sentence, count, commands) => {
  const addGuests: Change = (drill) => {
    for (let i = 0; i < count; i++) drill.addGuest(`vm:30${i}`, `g${i}`, 'running', {}, 'pve3')
  }

  const { card } = await type(sentence, settled(addGuests))

  const offered = card.actions!.flatMap(({ line }) => line?.match(/^drill run .*accept:.*/) ?? [])
  expect([...new Set(offered)]).toEqual(commands)
})
