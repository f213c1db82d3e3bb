/**
 * Builds the messages that the Linux kernel logs about faults on a simulated node: a lost or hung network link, a
 * segmentation fault and an out-of-memory kill. Unlike many of the simulator's texts, these don't appear in any of our
 * recordings of real clusters.
 */
import type { LogMessage } from './journal.ts'

export const kernel = (text: string): LogMessage => ({ program: 'kernel', text })

/** The network card's driver, PCI address and interface name, with which its messages start. */
const NIC_PREFIX = 'e1000e 0000:00:1f.6 eno1'

export const LINK_DOWN = [
  kernel(`${NIC_PREFIX}: NIC Link is Down`),
  kernel('vmbr0: port 1(eno1) entered disabled state'),
]

export const LINK_UP = [
  kernel(`${NIC_PREFIX}: NIC Link is Up 1000 Mbps Full Duplex, Flow Control: Rx/Tx`),
  kernel('vmbr0: port 1(eno1) entered forwarding state'),
]

/** The single, multi-line message that the driver logs for a hung network card. The link stays up. */
export const CARD_HANG = kernel(
  [
    `${NIC_PREFIX}: Detected Hardware Unit Hang:`,
    '  TDH                  <2c>',
    '  TDT                  <71>',
    '  next_to_use          <71>',
    '  next_to_clean        <2b>',
    'buffer_info[next_to_clean]:',
    '  time_stamp           <10a3c51d2>',
    '  next_to_watch        <2c>',
    '  jiffies              <10a3c5a40>',
    '  next_to_watch.status <0>',
    'MAC Status             <80083>',
    'PHY Status             <796d>',
    'PHY 1000BASE-T Status  <3800>',
    'PHY Extended Status    <3000>',
    'PCI Status             <10>',
  ].join('\n'),
)

/** Returns the kernel's report of a segmentation fault. It mentions the process and the binary, but not the guest. */
export function segfault(command: string, pid: number, file: string): LogMessage[] {
  const where = `ip 000055d1c8a4b7e3 sp 00007ffd3b1c9a60 error 4 in ${file}[55d1c8600000+625000]`
  return [
    kernel(`${command}[${pid}]: segfault at 18 ${where}`),
    kernel('Code: 48 89 e5 41 54 53 48 8b 47 10 48 85 c0 74 1b <48> 8b 58 18 48 85 db 74 12 4c 8b 63 08'),
  ]
}

interface OomVictim {
  command: string
  pid: number
  /** The process's control group, such as `/qemu.slice/100.scope`. */
  cgroup: string
  residentBytes: number
  /** The control group that has reached its memory limit. Undefined if the whole node is out of memory. */
  limitedCgroup?: string
}

export function oomKill({ command, pid, cgroup, residentBytes, limitedCgroup }: OomVictim): LogMessage[] {
  const isGlobal = limitedCgroup === undefined
  const constraint = isGlobal ? 'CONSTRAINT_NONE' : 'CONSTRAINT_MEMCG'
  const scope = isGlobal ? 'global_oom' : `oom_memcg=${limitedCgroup}`
  const headline = isGlobal ? 'Out of memory' : 'Memory cgroup out of memory'

  const residentKib = Math.round(residentBytes / 1024)
  const task = `task_memcg=${cgroup},task=${command},pid=${pid},uid=0`
  const sizes = `total-vm:${residentKib + 1_204_816}kB, anon-rss:${residentKib}kB, file-rss:2304kB, shmem-rss:0kB`
  return [
    kernel(
      `${command} invoked oom-killer: gfp_mask=0x140cca(GFP_HIGHUSER_MOVABLE|__GFP_COMP), order=0, oom_score_adj=0`,
    ),
    kernel(`oom-kill:constraint=${constraint},nodemask=(null),cpuset=/,mems_allowed=0,${scope},${task}`),
    kernel(`${headline}: Killed process ${pid} (${command}) ${sizes}, UID:0 pgtables:4812kB oom_score_adj:0`),
  ]
}
