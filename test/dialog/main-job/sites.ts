/**
 * The three simulated clusters (sites) on which the conversation tests start. No command needs approval on them.
 *
 * - `new` has the single member pve1, and knows the standalone hosts pve2 and pve3.
 * - `office` has three members, four VMs, two HA groups, two templates and three ISO images.
 * - `alert` is the office just after pve1 has lost power.
 */
import { AlertThreads } from '../../../src/features/incidents/cards/alert-threads.ts'
import { cardKey } from '../../../src/features/incidents/cards/post-incident.ts'
import { GIB } from '../../../src/simulator/base/sizes.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { ConfigKeys } from '../../../src/simulator/model/guests.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

export type SiteName = 'new' | 'office' | 'alert'

export interface Site {
  harness: CommandHarness
  /** The thread in which the user writes, if any. */
  place: { thread?: string }
}

export const incidentId = 'i-4f2a9c'

const isos = ['debian-12.iso', 'ubuntu-24.04-live-server-amd64.iso', 'Win11.iso']
const guests = [
  { vmid: 100, name: 'web1', node: 'pve1', state: 'ha' },
  { vmid: 101, name: 'db1', node: 'pve2', state: 'running' },
  { vmid: 102, name: 'files', node: 'pve3', state: 'ha' },
  { vmid: 103, name: 'mail', node: 'pve2', state: 'running' },
  { vmid: 9000, name: 'debian-base', node: 'pve1', state: 'template' },
  { vmid: 9001, name: 'win2022-tpl', node: 'pve1', state: 'template' },
] as const

/** How long it takes for a change to show up in HA and in the statistics. */
export const settleSeconds = 30

export async function openSite(name: SiteName): Promise<Site> {
  const harness = await CommandHarness.open({ scenario: name === 'new' ? 'empty' : 'cluster', speed: 1 })
  const { nodes, clock } = harness.sim.cluster
  harness.services.approvals = () => 0
  harness.hasRootWorker = true

  if (name === 'new') formCluster(nodes.slice(0, 1), 'pvecluster')
  else await fillOffice(harness)
  await clock.advance(2 * settleSeconds)
  // Let the clients learn each node's real endpoint, so that they never try the simulator's made-up addresses.
  await Promise.all([harness.reader.learnNodes(), harness.proxmox.learnNodes()])

  return { harness, place: name === 'alert' ? { thread: await loseFirstNode(harness) } : {} }
}

async function fillOffice({ sim: { cluster }, drafts }: CommandHarness): Promise<void> {
  for (const node of cluster.nodes) {
    node.hardware.memory = 256 * GIB
    for (const backing of node.local.values()) backing.volumes = []
  }
  const nas = [...cluster.shared.values()].find(({ volumes }) => volumes[0]?.content === 'iso')!
  nas.volumes = isos.map((file) => ({ ...nas.volumes[0]!, name: `iso/${file}` }))

  for (const guest of guests) addGuest(cluster, { ...guest, keys: configOf(guest) })

  const keys = { resources: 'vm:100', nodes: 'pve1,pve2' }
  cluster.nodes[0]!.config.ha.rules.set('prod', { rule: 'prod', type: 'node-affinity', order: 1, keys })
  const nodes = ['pve2', 'pve3'].map((node) => ({ node, priority: 0 }))
  await drafts.keep('main', { name: 'office', nodes, strict: false })
}

/** Builds a guest's configuration. A clone inherits the disk's serial number, which lets us identify its source. */
const configOf = ({ vmid, name }: (typeof guests)[number]): ConfigKeys => ({
  boot: 'order=scsi0',
  cores: 2,
  memory: '2048',
  net0: `virtio=BC:24:11:00:${String(vmid).padStart(4, '0').replace(/^../, '$&:')},bridge=vmbr0`,
  ostype: name.startsWith('win') ? 'win11' : 'l26',
  scsi0: `Storage:vm-${vmid}-disk-0,serial=${name},size=8G`,
})

/** Cuts the power of pve1 and opens an incident as if the admin had been paged. Returns the thread under the alert. */
async function loseFirstNode({ sim: { cluster }, incidents, services }: CommandHarness): Promise<string> {
  cutPower(cluster, cluster.nodes[0]!)
  // A request for the dead node would fail only after three real seconds.
  cluster.clock.pause = async () => {}
  await cluster.clock.advance(settleSeconds)
  const at = new Date(cluster.clock.now() * 1000).toISOString()
  incidents.begin(incidentId, { kind: 'node.lost', node: 'pve1', at })

  const threads = new AlertThreads({
    incidents,
    pageCards: async () => [{ key: 'page-1', person: 'admin', identity: 'web:admin' }],
    threadBelow: async () => undefined,
    now: Date.now,
  })
  services.alerts = {
    clusterOfThread: async (conversation) => (await threads.incidentOfThread(conversation))?.cluster,
    incidentOfThread: async (conversation) => (await threads.incidentOfThread(conversation))?.id,
    clustersAlerting: async (speaker) => (await threads.alerting(speaker)).map((incident) => incident.cluster),
    subjectsAbove: (conversation) => threads.subjectsAbove(conversation, services.channels),
    listPeopleOnCall: async () => [],
    isResponder: async () => true,
    traceChange: async () => {},
    showInThread: async () => {},
  }
  return cardKey(incidentId, 'web:general')
}
