/**
 * The starting states in which the proof suite types the commands' examples. Many jobs can't start on a healthy
 * cluster: `node rescue`, for example, needs a dead node. examples.ts tries these situations in order to find one for
 * each job.
 */
import { IncidentStore } from '../../src/features/incidents/incident-store.ts'
import { createProxmoxWriter } from '../../src/proxmox/client.ts'
import { insertDisk } from '../../src/simulator/ceph/controls.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { publishUpdates } from '../../src/simulator/model/packages.ts'
import type { Scenario } from '../../src/simulator/scenarios.ts'
import { pasteLine } from '../../src/simulator/system/paste.ts'
import { prepareExamples } from '../commands/fixtures/example-cluster.ts'
import { makeResolvedIncident } from '../features/incidents/failback-incident.ts'
import { findFreePort } from '../fixtures/free-port.ts'
import type { TestInstallation } from '../fixtures/test-installation.ts'
import { ProofInstallation } from './proof-installation.ts'

/** A description of one starting state. */
interface Situation {
  scenario: Scenario
  /** Whether to add the VMs and users that the examples refer to. */
  hasExamples: boolean
  /** The commands to run first. */
  before: readonly string[]
  /** The nodes whose power is cut permanently. */
  deadNodes?: readonly string[]
  /** Guests that HA has recovered after a past failure of pve3. Maps each HA ID to the guest's new node. */
  recovered?: Record<string, string>
  /** Whether the bot serves the one-time links at which a user enters root's passwords. */
  servesLinks?: true
}

export const situations = {
  'in order': { scenario: 'cluster', hasExamples: true, before: [] },
  'with Ceph': { scenario: 'ceph', hasExamples: false, before: [] },
  'a node is off': { scenario: 'cluster', hasExamples: false, before: ['node shutdown pve3'] },
  'a node is dead': {
    scenario: 'cluster',
    hasExamples: false,
    before: ['vm create stranded node:pve1 storage:Storage'],
    deadNodes: ['pve1'],
  },
  'two nodes are dead': { scenario: 'cluster', hasExamples: false, before: [], deadNodes: ['pve2', 'pve3'] },
  'a node is drained': {
    scenario: 'cluster',
    hasExamples: true,
    before: ['ha prefer home pve3:2 pve1:1 guests:ha1', 'node drain pve3'],
  },
  'a node is back': { scenario: 'cluster', hasExamples: true, before: [], recovered: { 'vm:110': 'pve1' } },
  'shut down': { scenario: 'cluster', hasExamples: true, before: ['cluster shutdown'] },
  'single hosts': { scenario: 'azuay', hasExamples: false, before: [] },
  'a first node': {
    scenario: 'azuay',
    hasExamples: false,
    before: ['cluster create pvecluster first:pve1'],
    servesLinks: true,
  },
  'a blueprint is applied': { scenario: 'azuay', hasExamples: false, before: ['blueprint apply azuay'] },
} as const satisfies Record<string, Situation>

export type SituationName = keyof typeof situations

export async function openSituation(name: SituationName, settings: object = {}): Promise<ProofInstallation> {
  const { scenario, hasExamples, before, deadNodes = [], recovered, servesLinks }: Situation = situations[name]
  const prepare = async ({ sim }: TestInstallation) => {
    for (const [i, node] of sim.cluster.nodes.entries()) {
      node.wakeonlan = `02:00:00:00:00:0${i}`
      // Give the nodes different amounts of memory, so that the same command always picks the same node.
      node.hardware.memory *= 4 - i
    }
    if (scenario === 'ceph') insertDisk(sim.cluster, sim.cluster.nodes[1]!, '/dev/sdd')
    if (!hasExamples) return
    publishUpdates(sim.cluster, sim.cluster.nodes[2]!)
    for (const server of ['dc1.lab.test', '10.0.0.5']) {
      sim.cluster.directories.set(server, { binds: new Map(), users: [], groups: [] })
    }
    const { endpoints, token, ca } = sim
    const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
    await prepareExamples(sim.cluster, proxmox)
    await proxmox.close()
    // Stall scheduled replication. A run at the quarter hour would otherwise do the work of `vm replicate` in some runs
    // only.
    for (const job of sim.cluster.nodes[0]!.config.replication!.values()) job.stalledAt = sim.cluster.clock.now() - 60
  }
  const linkSettings = servesLinks ? await configureLinks() : {}
  const proof = await ProofInstallation.open({ scenario }, prepare, () => ({ ...linkSettings, ...settings }))
  if (before.length > 0) await runLines(proof, before)
  if (deadNodes.length > 0) await loseNodes(proof, deadNodes)
  if (recovered) await storeIncident(proof, recovered)
  return proof
}

async function configureLinks(): Promise<object> {
  const listen = `127.0.0.1:${await findFreePort()}`
  return { http: { listen, publicUrl: `http://${listen}`, monitoring: { listen: '127.0.0.1:0' } } }
}

/** Stores the incident that the cluster watcher would have created, since the proof suite doesn't run one. */
async function storeIncident({ redis, installation }: ProofInstallation, recovered: Record<string, string>) {
  const atSeconds = installation.sim.cluster.clock.now()
  const incident = makeResolvedIncident({ id: 'i-000001', node: 'pve3', atSeconds, recovered })
  await new IncidentStore(redis, 'proof', installation.recordCrypto).commit('main', [
    { before: undefined, after: incident },
  ])
}

async function runLines(proof: ProofInstallation, lines: readonly string[]): Promise<void> {
  await proof.startWorker()
  for (const line of lines) {
    const { message } = await proof.endOf((await proof.order(line)).id)
    if (message.state !== 'ok' && message.state !== 'warning') throw new Error(`${line}: ${JSON.stringify(message)}`)
    await proof.settle()
  }
  await proof.stopWorker()
  proof.effects.length = 0
}

/** Cuts the nodes' power. Any shell commands that a job then asks the user to run are run on a surviving node. */
async function loseNodes(proof: ProofInstallation, names: readonly string[]): Promise<void> {
  const { cluster } = proof.installation.sim
  for (const node of cluster.nodes) if (names.includes(node.name)) cutPower(cluster, node)
  await proof.settle()
  proof.paste = (line) => {
    const survivor = cluster.nodes.find(({ name }) => !names.includes(name))!
    if (!proof.pastedLines.has(line)) pasteLine(cluster, survivor, line)
    proof.pastedLines.add(line)
  }
}
