/**
 * The systemd journal of a node. It is plain data, so it outlives a reboot and is saved with the cluster.
 *
 * The other files in this folder supply the texts, and endpoints/nodes/logs.ts serves them. Entries are kept in the
 * order of their time, so a message can be dated back. Each has the id of its boot, by which a client finds the last
 * lines before a crash. Only about the last 3000 are kept.
 */

import { sha1Hex } from '../base/random.ts'
import type { Journal } from '../model/journal.ts'
import type { NodeContext, SimNode } from '../model/model.ts'
import { recurringMessages } from './recurring.ts'

export interface LogMessage {
  /** The syslog identifier, such as `kernel` or `pvedaemon`. */
  program: string
  /** It may have several lines. */
  text: string
  /** @default that of the daemon; the kernel has none */
  pid?: number
  /** The unit that wrote it, or that a message of systemd is about. @default that of the daemon */
  unit?: string
  /** Simulated seconds. @default now */
  time?: number
}

const KEPT_ENTRIES = 3000
/** Old entries go in batches, so that a full journal does not move all of its entries for each new one. */
const DROPPED_AT_ONCE = 500

const DAEMONS: Record<string, { pid: number; unit: string }> = {
  systemd: { pid: 1, unit: 'init.scope' },
  'systemd-journald': { pid: 310, unit: 'systemd-journald.service' },
  dmeventd: { pid: 402, unit: 'dm-event.service' },
  'systemd-logind': { pid: 640, unit: 'systemd-logind.service' },
  'watchdog-mux': { pid: 645, unit: 'watchdog-mux.service' },
  qmeventd: { pid: 652, unit: 'qmeventd.service' },
  sshd: { pid: 790, unit: 'ssh.service' },
  pmxcfs: { pid: 900, unit: 'pve-cluster.service' },
  corosync: { pid: 930, unit: 'corosync.service' },
  pvestatd: { pid: 955, unit: 'pvestatd.service' },
  pvedaemon: { pid: 962, unit: 'pvedaemon.service' },
  'pve-ha-crm': { pid: 970, unit: 'pve-ha-crm.service' },
  pveproxy: { pid: 975, unit: 'pveproxy.service' },
  'pve-ha-lrm': { pid: 984, unit: 'pve-ha-lrm.service' },
  'pve-guests': { pid: 990, unit: 'pve-guests.service' },
}

export const daemonPid = (program: string): number | undefined => DAEMONS[program]?.pid

/** A node that is off writes nothing. */
export function writeLog(place: NodeContext, messages: readonly LogMessage[]): void {
  if (place.node.power === 'off') return

  const journal = updateJournal(place)
  const now = place.sim.clock.now()
  for (const message of messages) insert(place.node, journal, message, message.time ?? now)
}

/** Adds lines that the simulator would not write by itself, and raises the limit so that no older lines are dropped. */
export function appendLog(place: NodeContext, messages: readonly LogMessage[]): void {
  updateJournal(place).keptEntries += messages.length
  writeLog(place, messages)
}

/** Adds the recurring messages up to now. That happens only when the journal is used, so an idle node needs no timer. */
export function updateJournal({ sim, node }: NodeContext): Journal {
  const journal = node.journal ?? beginBoot(node)
  if (node.power === 'off') return journal

  const now = sim.clock.now()
  for (const message of recurringMessages(node, journal.recurredUntil, now)) {
    insert(node, journal, message, message.time)
  }
  journal.recurredUntil = now
  return journal
}

/** Later entries belong to the boot at `node.bootedAt`. */
export function beginBoot(node: SimNode): Journal {
  const earlier = node.journal ?? { entries: [], keptEntries: KEPT_ENTRIES, lastSerial: 0 }
  const bootId = sha1Hex(`${node.name} ${node.bootedAt} ${earlier.lastSerial}`).slice(0, 32)
  node.journal = { ...earlier, bootId, recurredUntil: node.bootedAt }
  return node.journal
}

function insert(node: SimNode, journal: Journal, { program, text, pid, unit }: LogMessage, time: number): void {
  const { entries } = journal
  const nodeTime = time + (node.clockAhead ?? 0)
  const previousIndex = entries.findLastIndex((entry) => entry.time <= nodeTime)
  // A message that is dated back to an earlier boot belongs to that boot.
  const bootId = time < node.bootedAt ? (entries[previousIndex]?.bootId ?? journal.bootId) : journal.bootId

  journal.lastSerial += 1
  entries.splice(previousIndex + 1, 0, {
    serial: journal.lastSerial,
    bootId,
    time: nodeTime,
    program,
    pid: pid ?? DAEMONS[program]?.pid,
    unit: unit ?? DAEMONS[program]?.unit,
    text,
  })

  if (entries.length >= journal.keptEntries + DROPPED_AT_ONCE) entries.splice(0, DROPPED_AT_ONCE)
}
