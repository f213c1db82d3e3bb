/** Cuts the power of a simulated node, and collects what each card claims of its HA guests and what then happens. */
import { expect, onTestFinished, vi } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { OutageLab } from '../../features/incidents/outage-lab.ts'

export type Claim = 'restarts' | 'stays down' | 'unknown' | 'nothing'

export interface TestGuest {
  vmid: number
  name: string
  node: string
  /** Its HA settings. It is outside HA without them. */
  ha?: Record<string, string | number>
  /** The nodes that have the bridge of its network device. Default: all. */
  bridgeOn?: readonly string[]
}

/** Starts three nodes with these guests. */
export async function openCluster(pve: '8.4' | '9.2', guests: readonly TestGuest[]): Promise<CommandHarness> {
  const harness = await CommandHarness.open({ pve, speed: 0 })
  onTestFinished(() => harness.close())
  const { proxmox } = harness
  const { cluster } = harness.sim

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

/** Lets HA settle, then watches the cluster as a worker does. The harness's commands see the watcher's incidents. */
export async function watch(harness: CommandHarness): Promise<OutageLab> {
  await harness.sim.cluster.clock.advance(300)
  const lab = await OutageLab.watch(harness.sim.cluster)
  vi.spyOn(harness.incidents, 'list').mockImplementation(async () => lab.incidents)
  return lab
}

/** Cuts a node's power, and returns at the first alert. */
export async function failNode(lab: OutageLab, node: string): Promise<void> {
  lab.apply('cutPower', node)
  for (let polls = 0; polls < 30 && !findIncident(lab, node); polls += 1) await lab.pass(2)
  expect(findIncident(lab, node)).toBeDefined()
}

const findIncident = ({ incidents }: OutageLab, node: string) =>
  incidents.find((incident) => incident.kind === 'node.lost' && incident.node === node)

const claimPatterns: [Claim, RegExp][] = [
  ['unknown', /(?:HA tries to restart|What HA does for) (.*?) (?:on another|in \d|is unknown)/g],
  ['stays down', /([^.\n]*) stays? down:/g],
  ['stays down', /(?:HA cannot start|HA cannot restart|HA finds no node that may run) ([^.:]*)/g],
  ['restarts', /HA restarts (.*?) on /g],
  ['restarts', /Guests managed by HA that are still on \w+: ([^.]*)/g],
]

/** Reads from a card about a failure what it says will become of a guest. */
export function readClaim(card: Message, name: string): Claim {
  const text = visibleText(card)
  const namesGuest = ([, names]: RegExpMatchArray) => names!.split(/\W+/).includes(name)
  return claimPatterns.find(([, pattern]) => [...text.matchAll(pattern)].some(namesGuest))?.[0] ?? 'nothing'
}

/** The claims of the incident's card and of the commands, for a guest of a failed node. */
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

/** What `impact` predicts for each guest, by name: `restarts on pve2`, `stays down`, … */
export async function readImpact(harness: CommandHarness, node: string): Promise<Record<string, string>> {
  const rows = (await harness.say(`impact ${node}`)).table?.rows ?? []
  return Object.fromEntries(rows.map(([guest, predicted]) => [guest!.split(' ')[0], predicted!.split(';')[0]]))
}
