/**
 * Test cases for the safety checks that preserve quorum, and prevent a node from being fenced or a guest from running
 * on two nodes. Each case sets up a dangerous situation and expects a command to be rejected with an error `code` (see
 * guard-case.ts).
 */
import { onTestFinished } from 'vitest'
import { powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { publishUpdates } from '../../src/simulator/model/packages.ts'
import { formCluster } from '../../src/simulator/system/hosts.ts'
import { pasteLine } from '../../src/simulator/system/paste.ts'
import { makeHostCertificate, RecordingHost } from '../cluster/nodes/recording-host.ts'
import { answerWith } from '../features/health/healthy-cluster.ts'
import { makeShutdownRecord } from '../features/power/shutdown-records.ts'
import { type Change, type GuardCase, inTurn } from './guard-case.ts'

const remove = 'cluster remove pve3 unplugged:yes'
const rescue = 'node rescue pve3'
const update = 'node update pve3'
const addBridge = 'node network pve3 vmbr1 type:bridge'

const addHaVm: Change = (site) => site.addHaVm()
const losePve3: Change = (site) => site.powerOff(3)
const loseQuorum: Change = (site) => site.powerOff(2, 3)
const loseEmptyPve3 = inTurn(({ config }) => config.guests.delete(100), losePve3)
const isolatePve3: Change = (site) => Object.assign(site.node(3), { member: false, isolated: true })
const addLocalVm: Change = (site) =>
  site.addVm({ state: 'running', keys: { scsi0: 'local-lvm:vm-100-disk-0,size=1G' } })
const editNetwork: Change = ({ harness }) => harness.proxmox.createInterface('pve3', { iface: 'vmbr9', type: 'bridge' })
const formClusterOfOne: Change = (site) => formCluster([site.node(1)], 'main')

const bootPve3: Change = (site) => {
  powerOn(site.cluster, site.node(3))
  return site.wait(200)
}

/** Gives the nodes a BMC that reports this power state. */
const reportPower =
  (state: string): Change =>
  ({ harness }) =>
    Object.assign(harness.powerDevices, { powerControl: () => ({ restore: 'redfish' }), readPower: async () => state })

/**
 * Makes the node's `power` entry ambiguous: it specifies no cluster, and another cluster has a node of the same name.
 */
const addAmbiguousBmc: Change = ({ harness }) => {
  const ambiguity = { section: 'power', cluster: 'main', rivals: ['test'], restore: 'redfish' }
  Object.assign(harness.powerDevices, {
    powerControl: (name: string) => ({ restore: 'person', ambiguity: { ...ambiguity, name } }),
  })
}

const recordShutdown: Change = ({ harness }) => {
  const nodes = [{ name: 'pve3', isCephMonitor: false, commandedAtMs: 1 }]
  return harness.power.saveShutdown('main', makeShutdownRecord(1, { nodes }))
}

const freezeHa: Change = async (site) => {
  await site.harness.proxmox.disarmHa('freeze')
  await site.wait(60)
}

const addUpdates: Change = ({ cluster }) => {
  for (const node of cluster.nodes) publishUpdates(cluster, node)
}

const setVotes =
  (number: number, votes: number): Change =>
  ({ config }) =>
    Object.assign(config.corosync!.nodes[number - 1]!, { votes })

/** Starts another host that also calls itself pve1, and makes it the case's `ADDRESS`. */
const startSecondPve1: Change = async (site) => {
  const host = await RecordingHost.start(await makeHostCertificate('pve1'))
  onTestFinished(() => host.close())
  host.actAs('pve1')
  site.hostAddress = host.address
}

const deadNodeCases: GuardCase[] = [
  { code: 'rescue-no-quorum', line: rescue, given: loseQuorum },
  { code: 'node-still-answers', line: rescue, given: isolatePve3 },
  { code: 'node-still-answers', line: 'cluster expect', given: inTurn((site) => site.powerOff(2), isolatePve3) },
  { code: 'node-still-powered', line: rescue, given: losePve3, meanwhile: reportPower('on') },
  { code: 'node-still-powered', line: 'cluster expect', given: loseQuorum, meanwhile: reportPower('on') },
  { code: 'ambiguous-entry', line: rescue, given: losePve3, meanwhile: addAmbiguousBmc },
  { code: 'ambiguous-entry', line: 'cluster expect', given: loseQuorum, meanwhile: addAmbiguousBmc },
  { code: 'ambiguous-entry', line: 'cluster start', given: inTurn(losePve3, recordShutdown, addAmbiguousBmc) },
  { code: 'node-returned', line: rescue, given: losePve3, meanwhile: bootPve3 },
  { code: 'votes-changed', line: 'cluster expect', given: loseQuorum, meanwhile: bootPve3 },
  {
    code: 'rescue-no-disks',
    line: `${rescue} guests:101`,
    given: inTurn((site) => site.addVm({ vmid: 101, keys: { scsi0: 'local-lvm:vm-101-disk-0' } }), losePve3),
  },
  { code: 'rescue-other-guest', line: `${rescue} guests:100`, given: inTurn(addHaVm, losePve3) },
  { code: 'rescue-held-by-ha', line: rescue, given: inTurn(addHaVm, freezeHa, losePve3) },
]

const membershipCases: GuardCase[] = [
  { code: 'leave-guests', line: remove, given: losePve3 },
  { code: 'leave-online-guests', line: remove },
  { code: 'leave-online', line: remove, given: loseEmptyPve3, meanwhile: bootPve3 },
  { code: 'leave-one-witness', line: remove, given: inTurn(setVotes(1, 3), loseQuorum) },
  {
    code: 'leave-no-majority',
    line: remove,
    given: inTurn(loseEmptyPve3, (site) => {
      const { nodes } = site.config.corosync!
      nodes.push({ ...nodes[2]!, name: 'pve4', nodeid: 4, votes: 2 })
      for (const node of site.cluster.nodes) node.expectedVotes = 2
    }),
  },
  {
    code: 'leave-qdevice',
    line: remove,
    given: inTurn(loseEmptyPve3, ({ config }) => Object.assign(config.corosync!, { qdevice: { isConnected: true } })),
  },
  {
    code: 'leave-ha-alone',
    line: remove,
    given: inTurn(loseEmptyPve3, ({ config }) =>
      config.ha.rules.set('near', {
        rule: 'near',
        type: 'node-affinity',
        order: 1,
        keys: { resources: 'vm:100', nodes: 'pve3' },
      }),
    ),
  },
  {
    code: 'leave-replication',
    line: remove,
    given: inTurn(loseEmptyPve3, ({ config }) => {
      config.replication = new Map([['9000-0', { guest: 9000, target: 'pve3' }]])
    }),
  },
  {
    code: 'leave-ceph',
    line: remove,
    given: inTurn(loseEmptyPve3, ({ harness }) => Object.assign(harness.reader, { cephNodes: async () => ['pve3'] })),
  },
  {
    code: 'join-lowered-votes',
    line: 'cluster join pve4',
    given: inTurn(loseQuorum, ({ harness, cluster, node }) => {
      pasteLine(cluster, node(1), 'pvecm expected 1')
      harness.hosts.push({ ...harness.hosts[2]!, name: 'pve4' })
    }),
  },
  { code: 'join-name-in-use', line: 'cluster join ADDRESS', given: startSecondPve1, meanwhile: () => {} },
  { code: 'join-no-such-link', line: 'cluster join pve2 link1:10.9.0.2', scenario: 'azuay', given: formClusterOfOne },
  {
    code: 'join-address-taken',
    line: 'cluster join pve2 link0:172.16.1.103',
    scenario: 'azuay',
    given: formClusterOfOne,
  },
  {
    code: 'same-link-address',
    line: 'cluster create main first:pve1 link0:172.16.1.103 link1:172.16.1.103',
    scenario: 'azuay',
  },
]

const removeBridge = 'node network pve3 vmbr1 remove:true'
const addSecondBridge: Change = (site) => site.node(3).interfaces.push({ iface: 'vmbr1', type: 'bridge' })
const useSecondBridge: Change = ({ config }) =>
  Object.assign(config.guests.get(100)!.keys, { net0: 'virtio,bridge=vmbr1' })
const garbleConfig: Change = ({ cluster }) => answerWith(cluster, /qemu\/100\/config$/, 'nonsense')

const networkCases: GuardCase[] = [
  { code: 'network-bridge-used', line: removeBridge, given: addSecondBridge, meanwhile: useSecondBridge },
  { code: 'network-guests-unread', line: removeBridge, given: inTurn(addSecondBridge, garbleConfig) },
  { code: 'no-quorum', line: 'node network pve1 vmbr1 type:bridge', given: loseQuorum },
  { code: 'network-drain-first', line: addBridge, given: addHaVm },
  { code: 'network-pending', line: addBridge, given: editNetwork },
  { code: 'network-changed', line: addBridge, meanwhile: editNetwork },
  { code: 'network-one-address', line: 'node network pve2,pve3 vmbr1 type:bridge address:10.0.0.1/24' },
  {
    code: 'network-port-taken',
    line: `${addBridge} ports:eno2`,
    given: (site) => site.node(3).interfaces.push({ iface: 'vmbr2', type: 'bridge', bridge_ports: 'eno2' }),
  },
  { code: 'network-not-back', line: 'node network pve3,pve2 vmbr1 type:bridge', meanwhile: losePve3, atStep: 'back' },
]

const updateCases: GuardCase[] = [
  { code: 'update-no-quorum', line: 'node update pve1', given: loseQuorum },
  { code: 'update-node-offline', line: 'node update pve1', given: losePve3 },
  { code: 'update-loses-quorum', line: update, given: setVotes(3, 2) },
  {
    code: 'update-node-offline',
    line: update,
    given: addUpdates,
    meanwhile: (site) => site.powerOff(2),
    atStep: 'drained',
  },
  { code: 'update-guests-left', line: update, given: addUpdates, meanwhile: addLocalVm, atStep: 'drained' },
  { code: 'update-cannot-drain', line: update, given: inTurn(addUpdates, addLocalVm) },
  {
    code: 'update-major',
    line: update,
    given: addUpdates,
    meanwhile: (site) => Object.assign(site.node(3).updates![1]!, { version: '10.0.1' }),
    mayWrite: /apt.update$/,
  },
  { code: 'update-ha-guest', line: update, given: inTurn(addHaVm, freezeHa) },
  {
    code: 'update-ha-service',
    line: update,
    given: inTurn(addHaVm, (site) =>
      site.rewrite(/manager_status$/, (status: object) => ({
        ...status,
        lrm_status: { pve2: { mode: 'active', timestamp: 1 } },
      })),
    ),
  },
  {
    code: 'update-running',
    line: update,
    given({ harness }) {
      const job = { id: 'j-1', worker: 'node-update', title: 'Update', cluster: 'main', requester: 'web:ana' }
      harness.jobs.views.push({ ...job, state: 'running', locks: [], createdAt: 0, upids: [] })
    },
  },
]

const shutdownCases: GuardCase[] = [
  { code: 'ha-frozen', line: 'cluster shutdown', given: inTurn(addHaVm, freezeHa) },
  { code: 'ha-frozen', line: 'cluster shutdown', given: addHaVm, meanwhile: freezeHa },
  { code: 'no-quorum', line: 'cluster shutdown', meanwhile: loseQuorum },
  {
    code: 'ha-must-be-armed',
    line: 'cluster shutdown',
    given: inTurn(addHaVm, freezeHa, ({ config }) => Object.assign(config.options, { ha: 'shutdown_policy=migrate' })),
  },
  {
    code: 'ha-not-disarmed',
    line: 'cluster shutdown',
    given: addHaVm,
    async meanwhile(site) {
      // Keep reporting HA as armed, as if Proxmox accepted the request to disarm but HA never acted on it.
      const armed = await site.harness.proxmox.haStatus()
      site.harness.proxmox.haStatus = async () => armed
    },
    mayWrite: /disarm|updateHaResource|ha\/resources/,
  },
]

export const quorumCases: GuardCase[] = [
  ...deadNodeCases,
  ...membershipCases,
  ...networkCases,
  ...updateCases,
  ...shutdownCases,
]
