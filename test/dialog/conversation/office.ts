/**
 * A fixture for testing multi-message conversations with the bot: a small office cluster, and `play`, which sends a
 * series of messages through the real dispatcher.
 */

import type { Message } from '../../../src/core/message.ts'
import type { ArgumentDefaults } from '../../../src/core/order.ts'
import { AlertThreads } from '../../../src/features/incidents/cards/alert-threads.ts'
import { cardKey } from '../../../src/features/incidents/cards/post-incident.ts'
import { writeLine } from '../../../src/syntax/write-line.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import { MemoryIncidents } from '../../commands/fixtures/memory-incidents.ts'
import { freezeCluster } from '../../commands/fixtures/read-each-once.ts'
import { watchChanges } from '../watch-changes.ts'

const vmids = { web1: 100, db1: 101, files: 102, web2: 103, test1: 104, dns: 200 }

/** Normalizes a command for comparison, by replacing VMIDs with guest names and sorting any `vmids:` list. */
export function withNames(line: string): string {
  const sorted = line.replace(/(?<=vmids:)\S+/, (list) => list.split(',').sort().join())
  return Object.entries(vmids).reduce(
    (text, [name, vmid]) => text.replace(new RegExp(` ${vmid}\\b`), ` ${name}`),
    sorted,
  )
}

/**
 * Opens the cluster. `web1` has the snapshot `before-update` and `db1` has a backup, both from today. Only `test1` is
 * stopped. No command needs approval.
 */
export async function openOffice(): Promise<CommandHarness> {
  const harness = await CommandHarness.open({ scenario: 'ceph' })
  const { proxmox, services, ended } = harness
  const web1 = { node: 'pve1', kind: 'qemu', vmid: 100 } as const
  const db1 = { node: 'pve2', kind: 'qemu', vmid: 101 } as const
  const files = { node: 'pve3', kind: 'qemu', vmid: 102 } as const
  const config = { scsi0: 'vms:8', memory: 2048, cores: 2 }

  for (const node of harness.sim.cluster.nodes) node.config.ha.resources.clear()
  await Promise.all(
    Object.entries({ web1, db1, files }).map(async ([name, guest]) => {
      await proxmox.guestPower(guest, 'stop').then(ended)
      await proxmox.updateGuest(guest, { name, memory: 2048, cores: 2 })
      await proxmox.guestPower(guest, 'start').then(ended)
    }),
  )

  const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'
  await Promise.all([
    harness.machine(103, 'web2', { running: true, config }),
    harness.machine(104, 'test1', { node: 'pve3', config }),
    proxmox
      .createGuest('pve1', 'lxc', { vmid: 200, hostname: 'dns', storage: 'vms', ostemplate, start: true })
      .then(ended),
    proxmox.createSnapshot(web1, { snapname: 'before-update' }).then(ended),
    proxmox.backUp(db1, { storage: 'NASAccess' }).then(ended),
  ])
  await freezeCluster(harness)

  services.approvals = () => 0
  return harness
}

/** Opens an incident for a crashed VM as if the admin had been paged, and returns the thread under its alert. */
export function alertAbout({ services, sim }: CommandHarness, vmid: number): string {
  const incidents = new MemoryIncidents((a, b) => a === b)
  const at = new Date(sim.cluster.clock.now() * 1000).toISOString()
  incidents.begin('i-crash1', {
    kind: 'guest.died',
    guest: `vm:${vmid}`,
    node: 'pve3',
    at,
  })

  const threads = new AlertThreads({
    incidents,
    pageCards: async () => [{ key: 'page-1', person: 'admin', identity: 'web:admin' }],
    threadBelow: async () => undefined,
    now: Date.now,
  })
  services.alerts = {
    clusterOfThread: async () => 'main',
    incidentOfThread: async () => undefined,
    clustersAlerting: async () => [],
    subjectsAbove: (conversation) => threads.subjectsAbove(conversation, services.channels),
    listPeopleOnCall: async () => [],
    isResponder: async () => true,
    traceChange: async () => {},
    showInThread: async () => {},
  }
  return cardKey('i-crash1', 'web:general')
}

export interface Played {
  cards: (Message & { key: string })[]
  /** The commands that were carried out, without their `at:` argument. `dueAtMs` is the scheduled time, if any. */
  changes: { line: string; dueAtMs: number | undefined; defaults: ArgumentDefaults | undefined }[]
}

/**
 * Sends `lines` as the admin, in a new conversation.
 * @param alert the name of a guest. If given, the lines are sent in the thread of an alert that this guest has crashed.
 */
export async function play(harness: CommandHarness, lines: readonly string[], alert?: string): Promise<Played> {
  const played: Played = { cards: [], changes: [] }
  harness.conversations.forget()
  harness.forgetLanguages()
  delete harness.services.alerts
  watchChanges(
    harness.services,
    async ({ path, values, dueAtMs, defaults }) =>
      void played.changes.push({ line: writeLine(catalogue.get(path)!, values), dueAtMs, defaults }),
  )

  const place = alert === undefined ? {} : { thread: alertAbout(harness, vmids[alert as keyof typeof vmids]) }
  for (const line of lines) played.cards.push(await harness.say(line, 'admin', 'en', place))
  return played
}
