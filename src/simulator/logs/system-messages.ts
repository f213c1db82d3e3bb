/**
 * Builds the lines that systemd and the watchdog log when a simulated node boots, shuts down or is fenced (reset by its
 * own watchdog after losing quorum).
 *
 * An orderly shutdown ends with `Journal stopped`, while after a power cut the log simply ends. Clients distinguish
 * these cases by the exact wording, which differs between releases. So we imitate both the old wording (systemd 247 in
 * Proxmox VE 7) and the new.
 */

import { isPve9, type NodeContext, type SimCluster } from '../model/model.ts'
import { runningKernel } from '../model/packages.ts'
import { beginBoot, daemonPid, type LogMessage, writeLog } from './journal.ts'
import { kernel } from './kernel-messages.ts'

export type ShutdownCommand = 'shutdown' | 'reboot'
export type ShutdownOrigin = 'api' | 'shell' | 'power-key'

const hasOldSystemd = (sim: SimCluster): boolean => sim.pve.version === '7.2'

/** The Proxmox services, in the order in which they start. */
const SERVICES: [unit: string, description: string][] = [
  ['watchdog-mux.service', 'Proxmox VE watchdog multiplexer'],
  ['pve-cluster.service', 'The Proxmox VE cluster filesystem'],
  ['pvestatd.service', 'PVE Status Daemon'],
  ['pvedaemon.service', 'PVE API Daemon'],
  ['pve-ha-crm.service', 'PVE Cluster HA Resource Manager Daemon'],
  ['pveproxy.service', 'PVE API Proxy Server'],
  ['pve-ha-lrm.service', 'PVE Local HA Resource Manager Daemon'],
]

/** Builds a systemd progress line, such as `Started pvedaemon.service - PVE API Daemon.` */
export function unitJob(sim: SimCluster, verb: string, unit: string, description?: string): LogMessage {
  let name = unit
  if (description !== undefined) name = hasOldSystemd(sim) ? description : `${unit} - ${description}`
  return { program: 'systemd', unit, text: `${verb} ${name}${verb.endsWith('ing') ? '...' : '.'}` }
}

const aboutUnit = (unit: string, text: string): LogMessage => ({ program: 'systemd', unit, text: `${unit}: ${text}` })

/**
 * Builds the line for a unit that has exited. systemd doesn't learn how the processes of a scope ended, so it logs this
 * success message even after a crash.
 */
export const unitEnded = (sim: SimCluster, unit: string): LogMessage =>
  aboutUnit(unit, hasOldSystemd(sim) ? 'Succeeded.' : 'Deactivated successfully.')

export function unitOutOfMemory(sim: SimCluster, unit: string): LogMessage[] {
  const killed = aboutUnit(unit, 'A process of this unit has been killed by the OOM killer.')
  // The old systemd logs a scope, in which a VM runs, as successful even after an out-of-memory kill.
  const cannotFail = hasOldSystemd(sim) && unit.endsWith('.scope')
  return [killed, cannotFail ? unitEnded(sim, unit) : aboutUnit(unit, "Failed with result 'oom-kill'.")]
}

export function logKernelStart(place: NodeContext): void {
  const { sim, node } = place
  const release = runningKernel(sim, node)
  const messages = [
    kernel(`Linux version ${release} (build@proxmox) #1 SMP PREEMPT_DYNAMIC`),
    kernel(`Command line: BOOT_IMAGE=/boot/vmlinuz-${release} root=/dev/mapper/pve-root ro quiet`),
    kernel('NMI watchdog: Enabled. Permanently consumes one hw-PMU counter.'),
    { program: 'systemd-journald', text: 'Journal started' },
    logind('Watching system buttons on /dev/input/event0 (Power Button)'),
    { program: 'watchdog-mux', text: "Watchdog driver 'Software Watchdog', version 0" },
  ]

  beginBoot(node)
  writeLog(place, datedAt(node.bootedAt, messages))
}

export function logServicesStart(place: NodeContext, time: number): void {
  const { sim } = place
  const messages = SERVICES.map(([unit, description]) => unitJob(sim, 'Started', unit, description))
  messages.push(unitJob(sim, 'Reached target', 'multi-user.target', 'Multi-User System'))
  writeLog(place, datedAt(time, messages))
}

export const datedAt = (time: number, messages: readonly LogMessage[]): LogMessage[] =>
  messages.map((message) => ({ ...message, time }))

const logind = (text: string): LogMessage => ({ program: 'systemd-logind', text })

/**
 * Logs the start of a shutdown or reboot. The API just runs `reboot` or `poweroff` without starting a task or logging
 * anything, so the journal doesn't show who called it.
 */
export function logShutdownRequest(place: NodeContext, command: ShutdownCommand, origin: ShutdownOrigin): void {
  const { sim } = place
  const messages: LogMessage[] = []

  if (origin === 'shell') messages.push(...rootLogin(place))
  if (origin === 'power-key') {
    messages.push(logind(hasOldSystemd(sim) ? 'Power key pressed.' : 'Power key pressed short.'))
    messages.push(logind(hasOldSystemd(sim) ? 'Powering Off...' : 'Powering off...'))
  } else if (!hasOldSystemd(sim)) {
    messages.push(logind(`The system will ${command === 'reboot' ? 'reboot' : 'power off'} now!`))
  }

  messages.push(logind(command === 'reboot' ? 'System is rebooting.' : 'System is powering down.'))
  messages.push(unitJob(sim, 'Stopped target', 'multi-user.target', 'Multi-User System'))
  messages.push(unitJob(sim, 'Stopping', 'pve-guests.service', 'PVE guests'))
  writeLog(place, messages)
}

function rootLogin({ sim, node }: NodeContext): LogMessage[] {
  // Make up the admin's address, in the node's own subnet.
  const address = node.ip.replace(/\d+$/, '50')
  // Since OpenSSH 9.8, a separate program handles each connection.
  const sshd = { program: isPve9(sim) ? 'sshd-session' : 'sshd', unit: 'ssh.service', pid: node.nextPid }
  return [
    { ...sshd, text: `Accepted password for root from ${address} port 51842 ssh2` },
    { ...sshd, text: 'pam_unix(sshd:session): session opened for user root(uid=0) by (uid=0)' },
    logind('New session 7 of user root.'),
  ]
}

export function logHalt(place: NodeContext, command: ShutdownCommand): void {
  const { sim } = place
  const target = command === 'reboot' ? 'reboot.target' : 'poweroff.target'
  const action = command === 'reboot' ? 'Reboot' : 'Power-Off'
  const description = hasOldSystemd(sim) ? action : `System ${action.replace('-', ' ')}`

  writeLog(place, [
    { program: 'pve-guests', text: 'all VMs and CTs stopped' },
    unitJob(sim, 'Stopped', 'pve-guests.service', 'PVE guests'),
    ...SERVICES.toReversed().map(([unit, name]) => unitJob(sim, 'Stopped', unit, name)),
    { program: 'watchdog-mux', text: 'clean exit' },
    unitJob(sim, 'Reached target', target, description),
    { program: 'systemd', text: 'Shutting down.' },
    // This isn't an error. The kernel logs it whenever a watchdog stays armed for the rest of a reboot.
    kernel('watchdog: watchdog0: watchdog did not stop!'),
    { program: 'systemd-shutdown', pid: 1, text: 'Syncing filesystems and block devices.' },
    { program: 'systemd-shutdown', pid: 1, text: 'Sending SIGTERM to remaining processes...' },
    { program: 'systemd-journald', text: 'Journal stopped' },
  ])
}

const WATCHDOG_WARNING_SECONDS = 10

/**
 * Logs the watchdog's expiry. Call this just before the node is reset.
 *
 * Since Proxmox VE 9, watchdog-mux logs a warning and flushes the journal to disk. Older versions only log the expiry,
 * and the reset usually comes before that line reaches the disk, so we log nothing for them.
 */
export function logWatchdogExpiry(place: NodeContext): void {
  if (!isPve9(place.sim)) return

  const client = `client (PID ${daemonPid('pve-ha-lrm')})`
  const warnedAt = place.sim.clock.now() - WATCHDOG_WARNING_SECONDS
  writeLog(place, [
    { program: 'watchdog-mux', text: `${client} watchdog is about to expire`, time: warnedAt },
    { program: 'watchdog-mux', text: `${client} watchdog expired - disable watchdog updates` },
  ])
}
