/**
 * Defines the small sites (a single host or a pair of nodes) on which we test the commands' built-in examples.
 *
 * The examples refer to the nodes, guests and storages of a three-node cluster. We replace those names with the site's
 * own, so that each command gets as far as it would for the site's owner.
 */
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { QUORUM_GUEST } from '../../../src/simulator/small-sites.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { exampleLines, examplesAbout } from '../dead-ends.ts'
import { addPeople } from '../fixtures/example-cluster.ts'
import { CommandHarness } from '../fixtures/harness.ts'
import { readEachOnce } from '../fixtures/read-each-once.ts'

interface SmallSite {
  scenario: 'single' | 'pair'
  pve?: SimOptions['pve']
  change?(cluster: SimCluster): void
}

export const smallSites = {
  single: { scenario: 'single' },
  'a cluster of one': { scenario: 'single', pve: '8.4', change: ({ nodes }) => formCluster(nodes, 'office') },
  pair: { scenario: 'pair' },
  'pair on 7.2': { scenario: 'pair', pve: '7.2' },
  'pair without pve1': { scenario: 'pair', change: (cluster) => cutPower(cluster, cluster.nodes[0]!) },
  'pair without pve2': { scenario: 'pair', change: (cluster) => cutPower(cluster, cluster.nodes[1]!) },
} satisfies Record<string, SmallSite>

export type SiteName = keyof typeof smallSites

const commonNames = { web1: 'web', db1: 'spare', app1: 'spare', ha1: 'web', ha2: 'dns' }

/** Maps the names in the examples to each site's names. Uppercase keys are placeholders in the bot's suggestions. */
export const namesByScenario: Record<SmallSite['scenario'], Record<string, string>> = {
  single: { ...commonNames, dns1: 'dns', pve2: 'pve1', pve3: 'pve1', Storage: 'local-lvm', NODES: 'pve1' },
  pair: { ...commonNames, dns1: 'chatops', pve3: 'pve2', Storage: 'tank', NODES: 'pve1,pve2' },
}

const haStartSeconds = 60
const failoverSeconds = 600

export async function openSmallSite(name: SiteName): Promise<CommandHarness> {
  const { scenario, pve = '9.2', change }: SmallSite = smallSites[name]
  const harness = await CommandHarness.open({ scenario, pve, speed: 0, grant: 'setup-with-screens' })
  const { cluster } = harness.sim
  addExampleObjects(cluster)
  harness.hasRootWorker = true
  if (scenario === 'pair') harness.power.ownPlace = { kind: 'guest', vmid: QUORUM_GUEST }
  harness.incidents.begin('i-4f2a9c', { kind: 'storage.lost', storage: 'NASAccess', node: 'pve1' })
  await cluster.clock.advance(haStartSeconds)

  if (change) {
    change(cluster)
    await cluster.clock.advance(failoverSeconds)
  }
  readEachOnce(harness)
  return harness
}

/** Adds what the examples need: a user, a tag and a snapshot, and on a pair also a stopped VM and an HA group. */
function addExampleObjects(cluster: SimCluster): void {
  const { guests, ha } = cluster.nodes[0]!.config
  addPeople(cluster)

  if (cluster.scenario === 'pair') {
    const keys = { scsi0: 'tank:vm-104-disk-0,size=8G', net0: 'virtio=BC:24:11:00:01:04,bridge=vmbr0' }
    addGuest(cluster, { vmid: 104, name: 'spare', node: 'pve1', state: 'stopped', keys })

    const nodes = 'pve2:2,pve1:1'
    const rule = { rule: 'ha-rule', type: 'node-affinity', order: 1, keys: { resources: 'vm:101', nodes } } as const
    if (cluster.pve.version === '9.2') ha.rules.set('ha-rule', rule)
    else ha.groups.set('ha-rule', { nodes })
  }

  const spare = [...guests.values()].find(({ keys }) => keys.name === 'spare')!
  const snaptime = Math.floor(cluster.clock.now())
  spare.snapshots.push({ name: 'clean', snaptime, vmstate: false, keys: { ...spare.keys } })
  for (const { keys } of [spare, guests.get(100)!]) keys.tags = 'lab'
}

/**
 * Returns all examples with the site's names. Examples about a node or a guest are repeated for each one on the site.
 */
export function listSiteLines(name: SiteName, { nodes }: SimCluster): string[] {
  const names = namesByScenario[smallSites[name].scenario]
  const renamed = exampleLines.map((line) => line.replace(/\w+/g, (word) => names[word] ?? word))
  const aboutOneNode = renamed.filter((line) => line.match(/\bpve[12]\b/g)?.length === 1)
  const aboutEachNode = nodes.flatMap((node) => aboutOneNode.map((line) => line.replace(/\bpve[12]\b/, node.name)))
  const aboutEachGuest = [...nodes[0]!.config.guests.values()]
    .flatMap(examplesAbout)
    .map((line) => line.replace(/\w+/g, (word) => names[word] ?? word))
  return [...new Set([...renamed, ...aboutEachNode, ...aboutEachGuest])]
}
