/**
 * Logs written for this test in the format of journalctl, so that the verdicts do not rest on the simulator's lines
 * alone.
 */
import { describe, expect, test } from 'vitest'
import { adviseOn } from '../../../../src/cluster/nodes/logs/describe-verdict.ts'
import { judgeEndedBoot } from '../../../../src/cluster/nodes/logs/judge.ts'
import { parseLog } from '../../../../src/cluster/nodes/logs/parse-log.ts'
import { findDeparture } from '../../../../src/cluster/nodes/logs/survivors.ts'

const toSeconds = (time: string): number => Date.parse(`2026-03-01T${time}Z`) / 1000
const clock = { nowSeconds: toSeconds('12:00:00'), timeZone: 'UTC', offsetSeconds: 0 }

/** Each row is `TIME PROGRAM: TEXT`. */
function parse(rows: string[]) {
  const journal = rows.toSorted((a, b) => a.slice(0, 8).localeCompare(b.slice(0, 8)))
  return parseLog(
    journal.map((row) => `Mar 01 ${row.replace(' ', ' pve3 ')}`),
    clock,
    clock.nowSeconds,
  )
}

function judge(rows: string[], { survivor = [] as string[], nextBoot = '03:04:00' } = {}) {
  const departure = findDeparture([{ node: 'pve1', log: { outcome: 'read', lines: parse(survivor), isCut: false } }], 3)
  const lines = parse(['02:17:01 CRON[90]: (root) CMD (cd / && run-parts --report /etc/cron.hourly)', ...rows])
  return judgeEndedBoot({ node: 'pve3', lines, nextBootSeconds: toSeconds(nextBoot), departure })
}

const vanishes = (time: string) => [
  `${time} corosync[9]:   [KNET  ] link: host: 3 link: 0 is down`,
  `${time} corosync[9]:   [TOTEM ] A new membership (1.2f) was formed. Members left: 3`,
  `${time} corosync[9]:   [TOTEM ] Failed to receive the leave message. failed: 3`,
]
const linksLost = [
  '03:00:01 corosync[9]:   [KNET  ] link: host: 1 link: 0 is down',
  '03:00:01 corosync[9]:   [KNET  ] host: host: 1 has no active links',
  '03:00:07 corosync[9]:   [QUORUM] This node is within the non-primary component and will NOT provide any services.',
  '03:00:07 pmxcfs[8]: [status] notice: node lost quorum',
]
const quorumBack = (time: string) => `${time} pmxcfs[8]: [status] notice: node has quorum`
const lockLost = "03:00:12 pve-ha-lrm[11]: lost lock 'ha_agent_pve3_lock - cfs lock update failed - Permission denied"
const warning = '03:00:48 watchdog-mux[5]: client (PID 11) watchdog is about to expire'
const expiry = '03:00:58 watchdog-mux[5]: client watchdog expired - disable watchdog updates'
const hang = (time: string) => `${time} kernel: e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:`
const memoryKill = (time: string, victim = 'kvm') =>
  `${time} kernel: Out of memory: Killed process 42 (${victim}) total-vm:9000kB, anon-rss:8000kB, file-rss:0kB`
const reboot = [
  '03:00:00 systemd-logind[6]: System is rebooting.',
  '03:00:20 systemd[1]: Reached target reboot.target - System Reboot.',
  '03:00:20 kernel: watchdog: watchdog0: watchdog did not stop!',
]

describe('self-fencing', () => {
  test.each([[[warning]], [[expiry]], [[warning, expiry]]])('is proven by the watchdog: %s', (watchdog) => {
    expect(judge([...linksLost, lockLost, ...watchdog])).toMatchObject({ cause: 'self-fenced', fencing: 'proven' })
  })

  test('rests on a few lines of both sides, in the order of their times', () => {
    const { evidence } = judge([...linksLost, lockLost, warning], { survivor: vanishes('03:00:08') })
    expect(evidence.map(({ node, program }) => `${node} ${program}`)).toEqual([
      'pve3 corosync',
      'pve3 corosync',
      'pve1 corosync',
      'pve3 watchdog-mux',
    ])
  })

  test("is only likely if the watchdog's line was lost", () => {
    expect(judge([...linksLost, lockLost])).toMatchObject({ cause: 'self-fenced', fencing: 'likely' })
  })

  test('is found if quorum returned too late for the watchdog', () => {
    expect(judge([...linksLost, quorumBack('03:00:56'), expiry]).cause).toBe('self-fenced')
  })

  test('is not blamed on links that were never lost', () => {
    expect(judge([expiry]).cause).toBe('watchdog')
  })
})

describe('a hung network card', () => {
  test.each([
    hang('02:59:59'),
    '03:00:09 kernel: r8169 0000:01:00.0 eno1: NETDEV WATCHDOG: CPU: 3: transmit queue 0 timed out 5376 ms',
    '03:00:09 kernel: NETDEV WATCHDOG: eno1 (r8169): transmit queue 0 timed out',
  ])('is the cause of the fencing that follows: %s', (line) => {
    expect(judge([line, ...linksLost, expiry])).toMatchObject({ cause: 'hung-nic', nic: 'eno1', fencing: 'proven' })
  })

  test('is the cause if it went on after the others had lost the node', () => {
    const finding = judge([hang('03:00:00'), hang('03:00:30')], { survivor: vanishes('03:00:07') })
    expect(finding).toMatchObject({ cause: 'hung-nic', fencing: undefined })
  })

  test('is named if somebody then switched the node off', () => {
    const finding = judge([hang('03:00:00'), ...linksLost, '03:02:00 systemd-logind[6]: System is powering down.'])
    expect(finding).toMatchObject({ cause: 'shutdown', wasCutOff: true, nic: 'eno1' })
  })

  test('is not the cause of a fencing half an hour later', () => {
    expect(judge([hang('02:30:00'), ...linksLost, expiry]).cause).toBe('self-fenced')
  })
})

test('memory that ran out is the cause, also of a fencing after corosync was killed', () => {
  expect(judge([memoryKill('03:00:00')], { survivor: vanishes('03:00:07') }).cause).toBe('out-of-memory')
  expect(judge([memoryKill('03:00:00', 'corosync'), expiry])).toMatchObject({
    cause: 'out-of-memory',
    fencing: 'proven',
  })
})

test('a kernel panic is named if it has reached the disk', () => {
  expect(judge(['03:00:00 kernel: Kernel panic - not syncing: Fatal exception']).cause).toBe('kernel-panic')
})

describe('an orderly end', () => {
  const caller = (unit: string) =>
    `02:59:59 systemd-logind[6]: reboot requested from client PID 77 ('reboot') (unit ${unit})...`
  const login = '02:40:00 systemd-logind[6]: New session 4 of user root.'

  test.each([
    [['02:59:59 systemd-logind[6]: Power key pressed short.'], { via: 'power-key' }],
    [
      ['02:59:59 sudo[70]:      ana : TTY=pts/0 ; PWD=/home/ana ; USER=root ; COMMAND=/usr/sbin/reboot'],
      { via: 'shell', user: 'ana' },
    ],
    [[login, caller('session-4.scope')], { via: 'shell', user: 'root' }],
    [[login, caller('pvedaemon.service')], { via: 'proxmox' }],
    [[caller('nut-monitor.service')], { via: 'service', unit: 'nut-monitor.service' }],
    [[login], { via: 'open-shell', user: 'root' }],
    [[login, '02:41:00 systemd-logind[6]: Removed session 4.'], undefined],
    [['02:30:00 systemd-logind[6]: Power key pressed short.'], undefined],
    [
      ['03:00:02 pve-guests[80]: <root@pam> starting task UPID:pve3:00000050:00000001:6B035AF6:stopall::root@pam:'],
      undefined,
    ],
  ])('after %s was asked for by %o', (rows, requester) => {
    expect(judge([...rows, ...reboot])).toMatchObject({ cause: 'reboot', requester })
  })

  test('is a shutdown in the words of version 7 too', () => {
    expect(judge(['03:00:20 systemd[1]: Reached target Power-Off.']).cause).toBe('shutdown')
  })

  test('says if the node was cut off before, but not if the shutdown itself ended its quorum', () => {
    expect(judge([...linksLost, '03:02:00 systemd-logind[6]: System is powering down.']).wasCutOff).toBe(true)
    expect(judge([...reboot, ...linksLost]).wasCutOff).toBeUndefined()
  })
})

describe('a log just ends', () => {
  const lastLine = '03:20:00 pvestatd[12]: status update time (5.1 seconds)'
  const ending = { survivor: vanishes('03:20:30'), nextBoot: '03:25:00' }

  test.each([
    ['nothing but the survivors seeing the node vanish', []],
    ['a kill for memory that the node outlived', [memoryKill('03:00:00')]],
    ['a flap of the links that it outlived', [...linksLost, lockLost, quorumBack('03:00:20')]],
    ['a hang that it outlived', [hang('03:00:00')]],
    [
      'a warning of the watchdog that was averted',
      [
        '03:19:50 watchdog-mux[5]: client watchdog is about to expire',
        '03:19:55 watchdog-mux[5]: client watchdog was updated before expiring',
      ],
    ],
    [
      'a guest at its own limit',
      ['03:19:59 kernel: Memory cgroup out of memory: Killed process 42 (java) total-vm:9kB'],
    ],
    ['the logout of a user', ['03:19:59 systemd[4242]: Reached target shutdown.target - Shutdown.']],
    ['a user name that quotes a sign', ['03:19:59 sshd[7]: Invalid user watchdog-mux[5]: client watchdog expired - x']],
    ['a cron job that quotes one', ['03:19:59 CRON[7]: (root) CMD (dmesg | grep "Detected Hardware Unit Hang")']],
    ['a process that calls itself kernel', ['03:19:59 kernel[7]: Out of memory: Killed process 42 (kvm) total-vm:9kB']],
  ])('after %s', (_, rows) => {
    expect(judge([...rows, lastLine], ending).cause).toBe('log-ends')
  })

  test('with a line that is no sign, of which only the time is told', () => {
    const { evidence, endedAtSeconds } = judge([lastLine], ending)
    expect(evidence.map(({ node }) => node)).toEqual(['pve1'])
    expect(endedAtSeconds).toBe(toSeconds('03:20:00'))
  })

  test('with a kill for memory, if the survivors saw the node for long after it', () => {
    expect(judge([memoryKill('03:00:00')], ending).cause).toBe('log-ends')
  })
})

describe('no cause is given', () => {
  test.each([
    ['a shutdown and an expired watchdog', [...reboot.slice(0, 1), expiry]],
    ['a shutdown and a lack of memory', [memoryKill('02:59:50'), ...reboot]],
    ['a hung card and a lack of memory', [hang('03:00:00'), memoryKill('03:00:20'), ...linksLost, expiry]],
    ['lost links and the kill of a guest', [memoryKill('03:00:00'), ...linksLost, expiry]],
    ['lost links without an active watchdog', linksLost],
    ['a hang without consequences', [hang('03:00:00')]],
  ])('for %s', (_, rows) => {
    expect(judge(rows).cause).toBe('ambiguous')
  })

  test('for lost links if the node stayed off, which a reset does not do', () => {
    expect(judge([...linksLost, lockLost], { nextBoot: '08:00:00' }).cause).toBe('ambiguous')
  })

  test('if the node announced its departure and its log shows no shutdown', () => {
    expect(judge([], { survivor: vanishes('03:00:07').slice(0, 2) }).cause).toBe('ambiguous')
  })
})

describe('trouble that the kernel has reported', () => {
  const laterLine = '03:00:00 pvestatd[7]: status update time (5.1 seconds)'
  const advise = (finding: ReturnType<typeof judge>) =>
    adviseOn({ ...finding, node: 'pve3', bootedAtSeconds: 0 }, { language: 'en', tz: 'UTC' })

  test.each([
    'general protection fault, probably for non-canonical address 0xffff100000000008: 0000 [#1] PREEMPT SMP NOPTI',
    'watchdog: BUG: soft lockup - CPU#3 stuck for 26s! [kvm:2090]',
    'BUG: kernel NULL pointer dereference, address: 0000000000000008',
    'INFO: task txg_sync:412 blocked for more than 120 seconds.',
    'mce: [Hardware Error]: Machine check events logged',
  ])('is shown instead of advice on the power supply: %s', (text) => {
    const finding = judge([`02:55:00 kernel: ${text}`, laterLine])
    expect(finding).toMatchObject({ cause: 'ambiguous', evidence: [{ text, atSeconds: toSeconds('02:55:00') }] })
    expect(advise(finding)).toContain('Read the log')
  })

  test('is shown before an orderly reboot too', () => {
    const finding = judge([memoryKill('02:50:00', 'corosync'), ...reboot])
    expect(finding.cause).toBe('reboot')
    expect(finding.evidence[0]?.text).toContain('(corosync)')
    expect(advise(finding)).toContain('Read the log')
  })

  test('does not include the crash of a program', () => {
    const crash = '02:59:00 kernel: traps: php[77] general protection fault ip:7f2 sp:7ff error:0 in libc.so.6'
    expect(judge([crash, laterLine])).toMatchObject({ cause: 'log-ends', evidence: [] })
  })
})
