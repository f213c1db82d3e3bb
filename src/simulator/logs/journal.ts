/**
 * Maintains a simulated node's systemd journal. The other files in this folder build the messages, and
 * `endpoints/nodes/logs.ts` serves them through the API.
 *
 * The journal is plain data, so it survives a reboot and is saved with the cluster. Entries are kept sorted by time,
 * which allows a message to be backdated. Each entry has the ID of its boot, which lets a client find the last lines
 * before a crash. Only about the last 3000 entries are kept.
 */

import { sha1Hex } from '../base/random.ts'
import type { Journal } from '../model/journal.ts'
import type { NodeContext, SimNode } from '../model/model.ts'
import { recurringMessages } from './recurring.ts'

export interface LogMessage {
  /** The syslog identifier, such as `kernel` or `pvedaemon`. */
  program: string
  /** The message, which may span several lines. */
  text: string
  /** Defaults to the program's PID in `DAEMONS`. The kernel has none. */
  pid?: number
  /** The unit that wrote the message, or that a systemd message is about. Defaults to the program's unit. */
  unit?: string
  /** The simulated time in seconds. Defaults to now. */
  time?: number
}

const KEPT_ENTRIES = 3000
/** Old entries are dropped in batches of this size, so that a full array isn't shifted for every new entry. */
const DROP_BATCH_SIZE = 500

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

/** Adds messages to the node's journal. Does nothing if the node is off. */
export function writeLog(place: NodeContext, messages: readonly LogMessage[]): void {
  if (place.node.power === 'off') return

  const journal = updateJournal(place)
  const now = place.sim.clock.now()
  for (const message of messages) insert(place.node, journal, message, message.time ?? now)
}

/**
 * Like `writeLog`, but also raises the size limit so that no older entries are dropped. Tests use it to add lines that
 * the simulator wouldn't write itself.
 */
export function appendLog(place: NodeContext, messages: readonly LogMessage[]): void {
  updateJournal(place).keptEntries += messages.length
  writeLog(place, messages)
}

/**
 * Adds the recurring messages (such as cron's) that have become due, and returns the journal. They are only added when
 * the journal is used, so an idle node needs no timer.
 */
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

/**
 * Generates a new boot ID for the boot at `node.bootedAt`, which later entries will carry. Keeps the existing entries.
 */
export function beginBoot(node: SimNode): Journal {
  const earlier = node.journal ?? { entries: [], keptEntries: KEPT_ENTRIES, lastSerial: 0 }
  const bootId = sha1Hex(`${node.name} ${node.bootedAt} ${earlier.lastSerial}`).slice(0, 32)
  node.journal = { ...earlier, bootId, recurredUntil: node.bootedAt }
  return node.journal
}

function insert(node: SimNode, journal: Journal, { program, text, pid, unit }: LogMessage, time: number): void {
  const { entries } = journal
  // Entries are dated by the node's own clock, which may differ from the simulated time.
  const nodeTime = time + (node.clockAhead ?? 0)
  const previousIndex = entries.findLastIndex((entry) => entry.time <= nodeTime)
  // A message that is backdated to before this boot gets the boot ID of the entry that precedes it.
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

  if (entries.length >= journal.keptEntries + DROP_BATCH_SIZE) entries.splice(0, DROP_BATCH_SIZE)
}
