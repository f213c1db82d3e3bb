/**
 * The log messages ("signs") that tell why a node went down, as the programs' source has them for Proxmox VE 7 to 9.
 *
 * Most come from four places: the watchdog with which high availability (HA) resets a node that has lost quorum;
 * corosync, which connects the nodes and counts their votes; the kernel; and systemd, which logs an orderly shutdown.
 *
 * Each is matched from the start of a line of its own program, so that a user name or a cron job that quotes one means
 * nothing. For example, `signs.nicHang(line)?.[1]` is the name of the network card if the kernel reports that it hangs.
 */
import type { LogLine } from './parse-log.ts'

/** Gives the parts of the message if the line is this sign. */
export type Sign = (line: LogLine) => RegExpExecArray | null

const fromProgram =
  (program: string, pattern: RegExp): Sign =>
  (line) =>
    line.program === program ? pattern.exec(line.text) : null

/** `logger -t kernel` has the name too, but also a process id. */
const fromKernel =
  (pattern: RegExp): Sign =>
  (line) =>
    line.pid === undefined ? fromProgram('kernel', pattern)(line) : null

/** The systemd of a user reaches its own shutdown target at every logout. */
const fromInit =
  (pattern: RegExp): Sign =>
  (line) =>
    line.pid === 1 ? fromProgram('systemd', pattern)(line) : null

const anyOf =
  (...alternatives: Sign[]): Sign =>
  (line) =>
    alternatives.find((sign) => sign(line))?.(line) ?? null

export const signs = {
  // pve-ha-manager: watchdog-mux.c and LRM.pm. The warning came with version 9.0, the process id later.
  watchdogWarning: fromProgram('watchdog-mux', /^client (?:\(PID \d+\) )?watchdog is about to expire/),
  watchdogAverted: fromProgram('watchdog-mux', /^client (?:\(PID \d+\) )?watchdog was updated before expiring/),
  watchdogExpired: fromProgram(
    'watchdog-mux',
    /^client (?:\(PID \d+\) )?(?:watchdog expired|did not stop watchdog) - /,
  ),
  haLockLost: fromProgram('pve-ha-lrm', /^(?:lost lock 'ha_agent_|status change \w+ => lost_agent_lock)/),

  // kronosnet: links.c and host.c. corosync: totemsrp.c and vsf_quorum.c. pve-cluster: status.c.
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

  // Linux: e1000e/netdev.c and its relatives, and sch_generic.c, which has named the card first since 6.8.
  nicHang: anyOf(
    fromKernel(
      /^\w+ \S+ ([\w.-]{1,15}): (?:Detected (?:Hardware|Tx) Unit Hang|NETDEV WATCHDOG: CPU: \d+: transmit queue)/,
    ),
    fromKernel(/^NETDEV WATCHDOG: ([\w.-]{1,15}) \(\S+\): transmit queue \d+ timed out/),
  ),
  nicUp: fromKernel(/^\w+ \S+ ([\w.-]{1,15}): (?:\S+ )?(?:NIC )?Link is Up/),

  // Linux: oom_kill.c and panic.c. `Memory cgroup out of memory` is about the limit of one guest or service.
  outOfMemory: anyOf(
    fromKernel(/^Out of memory(?: \(oom_kill_allocating_task\))?: Killed process \d+ \((.*?)\)/),
    fromKernel(/^Out of memory and no killable processes/),
    fromKernel(/^Kernel panic - not syncing: (?:Out of memory|System is deadlocked on memory)/),
  ),
  panic: fromKernel(/^Kernel panic - not syncing: /),
  // A fault of the kernel or the hardware that a node can survive. `traps: …` and `segfault at` are crashes of programs.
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

  // systemd: logind-dbus.c, logind-button.c and logind-session.c. That of Proxmox VE 7 and 8 never names the caller.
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
  powerKey: fromProgram('systemd-logind', /^Power key pressed/),
  shutdownCaller: fromProgram(
    'systemd-logind',
    /^(?:reboot|poweroff|halt|kexec) requested from client PID \d+ .*\(unit ([\w@.-]{1,80})\)\.*$/i,
  ),
  session: fromProgram('systemd-logind', /^New session '?(\w+)'? of user '?(\w[\w.-]{0,31}?)(?:'|\.$)/),
  sessionEnd: fromProgram('systemd-logind', /^(?:Removed session|Session) '?(\w+)'?(?:\.$| logged out)/),
  sudoShutdown: fromProgram(
    'sudo',
    /^(\w[\w.-]{0,31}) : (?:[A-Z]+=\S* ; )+COMMAND=\S*\/(?:systemctl )?(?:reboot|poweroff|halt|shutdown)(?: |$)/,
  ),
} satisfies Record<string, Sign>

/** What the kernel says of its own trouble. A verdict shows it even where it proves no cause. */
export const kernelTrouble: Sign = anyOf(signs.kernelFault, signs.outOfMemory, signs.panic)
