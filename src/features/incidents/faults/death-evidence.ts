/**
 * Searches a node's system log for the reason why a guest's process ended: a kill by the kernel for lack of memory
 * (OOM), a crash of QEMU, or a crash of a container's init.
 *
 * An OOM kill names its victim's control group, such as `/qemu.slice/100.scope`, and so the guest. A crash names only a
 * process, so it is matched with the guest that systemd or qmeventd (Proxmox's cleanup daemon) notes as ended right
 * afterwards. A shutdown from inside the guest logs the same cleanup as a killed process, so it is never named as the
 * cause.
 */
import type { LogLine } from '../../../cluster/nodes/logs/parse-log.ts'
import type { DeathCause } from './guest-fault.ts'

/** systemd and qmeventd note the end of a guest's process within this time after its crash. */
const cleanupSeconds = 5

const isKernel = ({ program, pid }: LogLine): boolean => program === 'kernel' && pid === undefined
const isSystemd = ({ program, pid }: LogLine): boolean => program === 'systemd' && pid === 1

/** The kernel's summary of a kill (`mm/oom_kill.c`). VMs run in `/qemu.slice/VMID.scope`, containers below `/lxc/VMID`. */
const oomKill = /^oom-kill:constraint=(\w+),.*task_memcg=([^,]*),task=([^,]*),pid=(\d+)/
const vmGroup = /^\/qemu\.slice\/(\d+)\.scope/
/** A container stops only when its init is killed, which runs at the top of its group or in `init.scope`. */
const containerInitGroup = /^\/lxc\/(\d+)(?:\/ns)?(?:\/init\.scope)?$/
const killedProcess = /[Oo]ut of memory.*: Killed process (\d+) /
/** All that is left of a kill where the kernel has limited its messages. */
const scopeKilled = /^(\d+)\.scope: Failed with result 'oom-kill'/

/** The kernel names the thread that crashed, and at the end the file of its code (`arch/x86/mm/fault.c`, `kernel/traps.c`). */
const crashedThread = /^(?:traps: )?(.{1,15})\[\d+\]:? (?:segfault at|general protection fault|trap invalid opcode)/
/** A virtual CPU is the thread `CPU 0/KVM`. Others have names such as `worker`, and are known only by the file. */
const qemuThread = /^(?:kvm|CPU \d+\/KVM)$/
const qemuFile = ' in qemu-system-'
/** The kernel logs process ids as the node sees them, where 1 is the node's own systemd. */
const initSegfault = /^(?:systemd|init)\[(?!1\])\d+\]: segfault at/
/** The first is from glibc, the others from GLib. Proxmox patches QEMU to log them as the program `QEMU`. */
const failedAssertion = /Assertion .* failed|assertion failed|code should not be reached/
const unitEnded =
  /^(?:(\d+)\.scope|pve-container@(\d+)\.service): (?:Deactivated successfully|Succeeded|Failed with result)/
const cleanupBegun = /^Starting cleanup for (\d+)$/

/** What the log shows about one guest, and when. */
export interface DeathEvidence {
  /** `vm:100`. */
  guest: string
  atSeconds: number
  cause: DeathCause
}

/** All evidence in the lines, which are oldest first. */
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

/** The scope of a VM has no memory limit of its own, so the node's memory ran out. */
function findScopeKills(lines: readonly LogLine[]): DeathEvidence[] {
  return lines.filter(isSystemd).flatMap((line) => {
    const vmid = scopeKilled.exec(line.text)?.[1]
    if (vmid === undefined) return []

    const cause: DeathCause = { code: 'node-out-of-memory', lines: formatLines([line]) }
    return [{ guest: `vm:${vmid}`, atSeconds: line.atSeconds, cause }]
  })
}

/** A crash names only a process id. It counts for a guest if that is the only one of its type that ends right afterwards. */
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
