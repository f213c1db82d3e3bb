/**
 * Helpers for testing that Quorum's predictions about a node failure come true. They cut the power of a simulated node
 * and extract what the alert and commands such as `why` and `impact` say will happen to each guest.
 */
import { expect, onTestFinished, vi } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { OutageLab } from '../../features/incidents/outage-lab.ts'
import { readImpactOutcome } from './impact-outcome.ts'

export type Claim = 'restarts' | 'stays down' | 'unknown' | 'nothing'

export interface TestGuest {
  vmid: number
  name: string
  node: string
  /** The guest's HA settings. If omitted, the guest isn't managed by HA. */
  ha?: Record<string, string | number>
  /** The nodes that have the bridge that the guest's network device uses. Defaults to all nodes. */
  bridgeOn?: readonly string[]
}

/** Starts a simulated three-node cluster with these guests. */
export async function openCluster(pve: '8.4' | '9.2', guests: readonly TestGuest[]): Promise<CommandHarness> {
  const harness = await CommandHarness.open({ pve, speed: 0 })
  onTestFinished(() => harness.close())
  const { proxmox } = harness
  const { cluster } = harness.sim
  // The simulator would take three real seconds for each request to a node that has failed.
  cluster.clock.pause = async () => {}

  for (const { vmid, name, node, bridgeOn } of guests) {
    const bridge = bridgeOn ? `vmbr${vmid}` : 'vmbr0'
    for (const host of cluster.nodes.filter(({ name }) => bridgeOn?.includes(name))) {
      host.interfaces.push({ iface: bridge, type: 'bridge', active: 1, autostart: 1 })
    }
    await proxmox.createGuest(node, 'qemu', { vmid, name, memory: 64, net0: `virtio,bridge=${bridge}` })
  }
  await cluster.clock.advance(10)

  for (const { vmid, node, ha } of guests) {
    if (ha) await proxmox.createHaResource({ sid: `vm:${vmid}`, ...ha })
    else await proxmox.guestPower({ node, kind: 'qemu', vmid }, 'start')
  }
  await cluster.clock.advance(60)
  return harness
}

/** Lets HA settle, then starts monitoring the cluster as a worker would. Commands will see the resulting incidents. */
export async function watch(harness: CommandHarness): Promise<OutageLab> {
  await harness.sim.cluster.clock.advance(300)
  const lab = await OutageLab.watch(harness.sim.cluster)
  vi.spyOn(harness.incidents, 'list').mockImplementation(async () => lab.incidents)
  return lab
}

/** Cuts a node's power, and advances the clock until Quorum has opened an incident for it. */
export async function failNode(lab: OutageLab, node: string): Promise<void> {
  lab.apply('cutPower', node)
  for (let polls = 0; polls < 30 && !findIncident(lab, node); polls += 1) await lab.pass(2)
  expect(findIncident(lab, node)).toBeDefined()
}

const findIncident = ({ incidents }: OutageLab, node: string) =>
  incidents.find((incident) => incident.kind === 'node.lost' && incident.node === node)

/** The phrases that make each claim, in order of precedence. The capture group contains the guests' names. */
const claimPatterns: [Claim, RegExp][] = [
  ['unknown', /(?:HA tries to restart|What HA does for) (.*?) (?:on another|in \d|is unknown)/g],
  ['stays down', /([^.\n]*) stays? down:/g],
  ['stays down', /(?:HA cannot start|HA cannot restart|HA finds no node that may run) ([^.:]*)/g],
  ['restarts', /HA restarts (.*?) on /g],
  ['restarts', /Guests managed by HA that are still on \w+: ([^.]*)/g],
]

/** Returns what a chat message about a failure says will happen to the named guest. */
export function readClaim(card: Message, name: string): Claim {
  const text = visibleText(card)
  const mentionsGuest = ([, names]: RegExpMatchArray) => names!.split(/\W+/).includes(name)
  return claimPatterns.find(([, pattern]) => [...text.matchAll(pattern)].some(mentionsGuest))?.[0] ?? 'nothing'
}

/** Returns what the alert and each command say about the guests of a failed node, by guest name and then by source. */
export async function readClaims(harness: CommandHarness, lab: OutageLab, node: string, names: readonly string[]) {
  const shared = {
    alert: lab.card(findIncident(lab, node)),
    'why NODE': await harness.say(`why ${node}`),
    down: await harness.say('down'),
    'node recover': await harness.say(`node recover ${node}`),
  }

  const claims: Record<string, Record<string, Claim>> = {}
  for (const name of names) {
    const cards = { ...shared, 'why GUEST': await harness.say(`why ${name}`) }
    claims[name] = Object.fromEntries(Object.entries(cards).map(([source, card]) => [source, readClaim(card, name)]))
  }
  return claims
}

/**
 * Reads what the card of `impact` says about each guest that it names, and returns it by name, such as
 * `restarts on pve2` or `stays down`.
 */
export async function readImpact(harness: CommandHarness, node: string): Promise<Record<string, string>> {
  const card = await harness.say(`impact ${node}`)
  const names = [...harness.sim.cluster.nodes[0]!.config.guests.values()].map(({ keys }) => keys.name ?? keys.hostname)
  const outcomes = names.map((name) => [name, readImpactOutcome(card, String(name))])
  return Object.fromEntries(outcomes.filter(([, outcome]) => outcome !== undefined))
}
