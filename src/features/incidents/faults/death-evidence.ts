/**
 * Searches a node's system log for the reason why a guest's process ended: the kernel killed it for lack of memory
 * (OOM), QEMU crashed, or a container's init crashed.
 *
 * An OOM kill logs its victim's control group, such as `/qemu.slice/100.scope`, which identifies the guest. A crash
 * only logs a process, so we match it with the guest whose end systemd or qmeventd (Proxmox's cleanup daemon) logs
 * right afterwards.
 *
 * We never report a shutdown from inside the guest as the cause, because it logs the same cleanup as a killed process.
 */
import type { LogLine } from '../../../cluster/nodes/logs/parse-log.ts'
import type { DeathCause } from './guest-fault.ts'

/** systemd and qmeventd log the end of a guest's process within this time after it crashes. */
const cleanupSeconds = 5

const isKernel = ({ program, pid }: LogLine): boolean => program === 'kernel' && pid === undefined
const isSystemd = ({ program, pid }: LogLine): boolean => program === 'systemd' && pid === 1

/**
 * Matches the kernel's summary of an OOM kill (see `mm/oom_kill.c`), such as:
 *
 *     oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),task_memcg=/lxc/101,task=init,pid=4242
 *
 * VMs run in the control group `/qemu.slice/VMID.scope`, and containers under `/lxc/VMID`.
 */
const oomKill = /^oom-kill:constraint=(\w+),.*task_memcg=([^,]*),task=([^,]*),pid=(\d+)/
const vmGroup = /^\/qemu\.slice\/(\d+)\.scope/
/** A container only stops if its init is killed, which runs at the top of its control group or in `init.scope`. */
const containerInitGroup = /^\/lxc\/(\d+)(?:\/ns)?(?:\/init\.scope)?$/
/** Matches the line after that summary, such as `Out of memory: Killed process 4242 (kvm)`. */
const killedProcess = /[Oo]ut of memory.*: Killed process (\d+) /
/** Matches systemd's line about an OOM kill, which is the only trace if the kernel has rate-limited its messages. */
const scopeKilled = /^(\d+)\.scope: Failed with result 'oom-kill'/

/**
 * Matches the start of a crash line, such as `CPU 0/KVM[4242]: segfault at`, and captures the thread's name. The full
 * line ends with the file of the crashed code (see the kernel's `arch/x86/mm/fault.c` and `kernel/traps.c`).
 */
const crashedThread = /^(?:traps: )?(.{1,15})\[\d+\]:? (?:segfault at|general protection fault|trap invalid opcode)/
/** Matches QEMU's main and virtual CPU threads. Others have names like `worker`, so we recognize them by `qemuFile`. */
const qemuThread = /^(?:kvm|CPU \d+\/KVM)$/
const qemuFile = ' in qemu-system-'
/**
 * Matches a crash of a container's init. The kernel logs PIDs as the node sees them, so PID 1 is the node's systemd.
 */
const initSegfault = /^(?:systemd|init)\[(?!1\])\d+\]: segfault at/
/**
 * Matches a failed assertion from glibc (the first alternative) or GLib. Proxmox patches QEMU to log these under the
 * program name `QEMU`.
 */
const failedAssertion = /Assertion .* failed|assertion failed|code should not be reached/
/** Matches systemd's line for the end of a guest, such as `100.scope: Deactivated successfully`. */
const unitEnded =
  /^(?:(\d+)\.scope|pve-container@(\d+)\.service): (?:Deactivated successfully|Succeeded|Failed with result)/
const cleanupBegun = /^Starting cleanup for (\d+)$/

/** What the log shows about the death of one guest, and when. */
export interface DeathEvidence {
  /** The guest's ID, such as `vm:100`. */
  guest: string
  atSeconds: number
  cause: DeathCause
}

/** Returns all evidence in the log lines, which must be sorted oldest first. */
export function findDeathEvidence(lines: readonly LogLine[]): DeathEvidence[] {
  return [...findScopeKills(lines), ...findOomKills(lines), ...findCrashes(lines)]
}

function findOomKills(lines: readonly LogLine[]): DeathEvidence[] {
  const kernelLines = lines.filter(isKernel)
  const killsByPid = new Map(kernelLines.map((line) => [killedProcess.exec(line.text)?.[1], line]))

  return kernelLines.flatMap((line) => {
    const [, constraint, group = '', task = '', pid] = oomKill.exec(line.text) ?? []
    const guest = findKilledGuest(group, task)
    if (guest === undefined) return []

    // `CONSTRAINT_MEMCG` means that a control group has reached its own limit, and not that the node has run out.
    const code = constraint === 'CONSTRAINT_MEMCG' ? 'memory-limit' : 'node-out-of-memory'
    const kill = killsByPid.get(pid)
    return [{ guest, atSeconds: line.atSeconds, cause: { code, lines: formatLines(kill ? [line, kill] : [line]) } }]
  })
}

function findKilledGuest(group: string, task: string): string | undefined {
  const vmid = vmGroup.exec(group)?.[1]
  if (vmid !== undefined) return `vm:${vmid}`

  const containerId = containerInitGroup.exec(group)?.[1]
  const isInit = task === 'systemd' || task === 'init'
  return containerId !== undefined && isInit ? `ct:${containerId}` : undefined
}

/**
 * Finds the OOM kills that systemd logged. A VM's scope has no memory limit, so the node must have run out of memory.
 */
function findScopeKills(lines: readonly LogLine[]): DeathEvidence[] {
  return lines.filter(isSystemd).flatMap((line) => {
    const vmid = scopeKilled.exec(line.text)?.[1]
    if (vmid === undefined) return []

    const cause: DeathCause = { code: 'node-out-of-memory', lines: formatLines([line]) }
    return [{ guest: `vm:${vmid}`, atSeconds: line.atSeconds, cause }]
  })
}

/**
 * Finds crashes. The log only gives a process ID, so we attribute a crash to a guest if it is the only one of its type
 * (VM or container) that ends right afterwards.
 */
function findCrashes(lines: readonly LogLine[]): DeathEvidence[] {
  const ends = lines.flatMap((line) => {
    const guest = findEndedGuest(line)
    return guest === undefined ? [] : [{ guest, line }]
  })

  return lines.flatMap((crash) => {
    const code = classifyCrash(crash)
    if (code === undefined) return []

    const type = code === 'init-crash' ? 'ct' : 'vm'
    const endsAfterCrash = ends.filter(({ guest, line }) => guest.startsWith(type) && followsClosely(line, crash))
    const [first] = endsAfterCrash
    if (!first || endsAfterCrash.some(({ guest }) => guest !== first.guest)) return []
    return [
      { guest: first.guest, atSeconds: crash.atSeconds, cause: { code, lines: formatLines([crash, first.line]) } },
    ]
  })
}

const followsClosely = (later: LogLine, earlier: LogLine): boolean =>
  later.atSeconds >= earlier.atSeconds && later.atSeconds <= earlier.atSeconds + cleanupSeconds

function classifyCrash(line: LogLine): 'segfault' | 'abort' | 'init-crash' | undefined {
  if (isKernel(line) && isQemuCrash(line.text)) return 'segfault'
  if (isKernel(line) && initSegfault.test(line.text)) return 'init-crash'
  if (line.program === 'QEMU' && failedAssertion.test(line.text)) return 'abort'
  return undefined
}

function isQemuCrash(text: string): boolean {
  const thread = crashedThread.exec(text)?.[1]
  return thread !== undefined && (qemuThread.test(thread) || text.includes(qemuFile))
}

function findEndedGuest(line: LogLine): string | undefined {
  const vmid = line.program === 'qmeventd' ? cleanupBegun.exec(line.text)?.[1] : undefined
  if (vmid !== undefined) return `vm:${vmid}`
  if (!isSystemd(line)) return undefined

  const [, scopeId, containerId] = unitEnded.exec(line.text) ?? []
  if (scopeId !== undefined) return `vm:${scopeId}`
  return containerId === undefined ? undefined : `ct:${containerId}`
}

const formatLines = (lines: readonly LogLine[]): string[] => lines.map(({ program, text }) => `${program}: ${text}`)
