/**
 * Matchers for the log messages that indicate why a node went down, which we call signs. The patterns are taken from
 * the source code of the programs in Proxmox VE 7 to 9.
 *
 * Most messages come from the HA watchdog, corosync, the kernel, or systemd, which logs an orderly shutdown.
 *
 * Each pattern is tied to one program and anchored at the start of the message, so it can't be triggered by a user name
 * or cron job that quotes the text. Capture groups provide details: for example, `signs.nicHang(line)?.[1]` is the name
 * of the network card that hung.
 */
import type { LogLine } from './parse-log.ts'

/** Tests a log line, and returns the regular expression's match or `null`. */
export type Sign = (line: LogLine) => RegExpExecArray | null

const fromProgram =
  (program: string, pattern: RegExp): Sign =>
  (line) =>
    line.program === program ? pattern.exec(line.text) : null

/** Matches real kernel messages. A line from `logger -t kernel` has the same program name, but also has a PID. */
const fromKernel =
  (pattern: RegExp): Sign =>
  (line) =>
    line.pid === undefined ? fromProgram('kernel', pattern)(line) : null

/**
 * Matches messages from systemd as PID 1. A user's systemd instance reaches its own shutdown target at every logout.
 */
const fromInit =
  (pattern: RegExp): Sign =>
  (line) =>
    line.pid === 1 ? fromProgram('systemd', pattern)(line) : null

const anyOf =
  (...alternatives: Sign[]): Sign =>
  (line) =>
    alternatives.find((sign) => sign(line))?.(line) ?? null

export const signs = {
  // From pve-ha-manager (watchdog-mux.c, LRM.pm). The warning was added in version 9.0, and the PID later.
  watchdogWarning: fromProgram('watchdog-mux', /^client (?:\(PID \d+\) )?watchdog is about to expire/),
  watchdogAverted: fromProgram('watchdog-mux', /^client (?:\(PID \d+\) )?watchdog was updated before expiring/),
  watchdogExpired: fromProgram(
    'watchdog-mux',
    /^client (?:\(PID \d+\) )?(?:watchdog expired|did not stop watchdog) - /,
  ),
  haLockLost: fromProgram('pve-ha-lrm', /^(?:lost lock 'ha_agent_|status change \w+ => lost_agent_lock)/),

  // From kronosnet (links.c, host.c), corosync (totemsrp.c, vsf_quorum.c) and pve-cluster (status.c).
  linkDown: fromProgram('corosync', /^\[KNET *\] link: host: (\d+) link: \d+ is down/),
  peersLost: fromProgram(
    'corosync',
    /^\[(?:KNET *\] host: host: \d+ has no active links|TOTEM *\] A processor failed)/,
  ),
  membersLeft: fromProgram('corosync', /^\[TOTEM *\] A new membership \S+ was formed\. Members.* left:([ \d]+)/),
  membersJoined: fromProgram('corosync', /^\[TOTEM *\] A new membership \S+ was formed\. Members joined:([ \d]+)/),
  membersFailed: fromProgram('corosync', /^\[TOTEM *\] Failed to receive the leave message\. failed:([ \d]+)/),
  quorumLost: anyOf(
    fromProgram('corosync', /^\[QUORUM\] This node is within the non-primary component/),
    fromProgram('pmxcfs', /^\[status\] notice: node lost quorum/),
  ),
  quorumBack: anyOf(
    fromProgram('corosync', /^\[QUORUM\] This node is within the primary component/),
    fromProgram('pmxcfs', /^\[status\] notice: node has quorum/),
  ),

  // From Linux (e1000e/netdev.c and related drivers, and sch_generic.c, which has put the card's name first since 6.8).
  nicHang: anyOf(
    fromKernel(
      /^\w+ \S+ ([\w.-]{1,15}): (?:Detected (?:Hardware|Tx) Unit Hang|NETDEV WATCHDOG: CPU: \d+: transmit queue)/,
    ),
    fromKernel(/^NETDEV WATCHDOG: ([\w.-]{1,15}) \(\S+\): transmit queue \d+ timed out/),
  ),
  nicUp: fromKernel(/^\w+ \S+ ([\w.-]{1,15}): (?:\S+ )?(?:NIC )?Link is Up/),

  // From Linux (oom_kill.c, panic.c). We skip `Memory cgroup out of memory`, which only means that one guest or service
  // hit its own limit.
  outOfMemory: anyOf(
    fromKernel(/^Out of memory(?: \(oom_kill_allocating_task\))?: Killed process \d+ \((.*?)\)/),
    fromKernel(/^Out of memory and no killable processes/),
    fromKernel(/^Kernel panic - not syncing: (?:Out of memory|System is deadlocked on memory)/),
  ),
  panic: fromKernel(/^Kernel panic - not syncing: /),
  // Kernel or hardware faults that a node can survive. We skip `traps: …` and `segfault at`, which are crashes of
  // ordinary programs.
  kernelFault: anyOf(
    fromKernel(/^(?:Oops\b|BUG: |kernel BUG at |general protection fault|Unable to handle kernel |PANIC\b)/),
    fromKernel(/^(?:invalid opcode|divide error|double fault|stack segment): \w+ \[#\d+\]/),
    fromKernel(/^(?:NMI )?watchdog: .*(?:soft lockup|hard LOCKUP)/),
    fromKernel(/^(?:rcu: )?INFO: (?:rcu_\w+ (?:self-)?detected .*stall|task .+ blocked for more than)/),
    fromKernel(/^(?:mce: |\{\d+\})?\[Hardware Error\]|^EDAC \w+: \d+ [CU]E |^Memory failure: /),
    fromKernel(/^thermal \S+ .*critical temperature reached/i),
    fromKernel(/^(?:blk_update_request: )?(?:I\/O|critical medium) error, dev (?:sd|nvme)|^EXT4-fs error /),
    fromKernel(/^nvme \w+: controller is down|^WARNING: Pool '.+' has encountered an uncorrectable I\/O failure/),
  ),
  boot: fromKernel(/^Linux version \d/),

  // From systemd (logind-dbus.c, logind-button.c, logind-session.c). On Proxmox VE 7 and 8 it never logs the caller.
  shutdownBegins: anyOf(
    fromProgram('systemd-logind', /^System is (?:rebooting|powering down|halting|shutting down)/),
    fromProgram('systemd-logind', /^The system will (?:reboot|power off|halt) now/),
    fromProgram('pve-ha-lrm', /^got shutdown request with shutdown policy /),
  ),
  shutdownEnds: anyOf(
    fromInit(
      /^Reached target (?:(?:reboot|poweroff|halt|shutdown)\.target|(?:System )?(?:Reboot|Power[- ]Off|Halt|Shutdown)\.)/,
    ),
    fromInit(/^Shutting down\.$/),
  ),
  isReboot: anyOf(
    fromProgram('systemd-logind', /^(?:System is rebooting|The system will reboot now)/),
    fromProgram('pve-ha-lrm', /^reboot LRM, /),
    fromInit(/^Reached target (?:reboot\.target|(?:System )?Reboot\.)/),
  ),
  // Who requested a shutdown. `shutdownCaller` captures a systemd unit, and `sudoShutdown` captures a user.
  powerKey: fromProgram('systemd-logind', /^Power key pressed/),
  shutdownCaller: fromProgram(
    'systemd-logind',
    /^(?:reboot|poweroff|halt|kexec) requested from client PID \d+ .*\(unit ([\w@.-]{1,80})\)\.*$/i,
  ),
  // Captures the session ID and the user, as in `New session 12 of user root.`
  session: fromProgram('systemd-logind', /^New session '?(\w+)'? of user '?(\w[\w.-]{0,31}?)(?:'|\.$)/),
  sessionEnd: fromProgram('systemd-logind', /^(?:Removed session|Session) '?(\w+)'?(?:\.$| logged out)/),
  sudoShutdown: fromProgram(
    'sudo',
    /^(\w[\w.-]{0,31}) : (?:[A-Z]+=\S* ; )+COMMAND=\S*\/(?:systemctl )?(?:reboot|poweroff|halt|shutdown)(?: |$)/,
  ),
} satisfies Record<string, Sign>

/** Matches any kernel error. A verdict shows these lines even if they don't prove a cause. */
export const kernelTrouble: Sign = anyOf(signs.kernelFault, signs.outOfMemory, signs.panic)
