/** The journal of a node: how the API reads it, and what each way of going down leaves in it. */
import { once } from 'node:events'
import { get } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import {
  cutNetwork,
  cutPower,
  healNetwork,
  powerOn,
  shutDown,
} from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { exhaustMemory, hangNetworkCard } from '../../../src/simulator/faults/node-faults.ts'
import { appendLog, writeLog } from '../../../src/simulator/logs/journal.ts'
import { logTime } from '../../../src/simulator/logs/local-time.ts'
import { restoreCluster, saveCluster } from '../../../src/simulator/saved-cluster.ts'
import { StillLab } from '../still-lab.ts'

let lab: StillLab
afterEach(() => lab.close())

const pve3 = () => lab.place('pve3').node

/** What pve3 wrote between `act` and its next boot. */
async function lastWords(act: () => unknown): Promise<string> {
  const log = await lab.logOf('pve3', async () => {
    await act()
    await lab.pass(90)
    powerOn(lab.cluster, pve3())
    healNetwork(lab.cluster, pve3())
    await lab.pass(30)
  })
  expect(log).toMatch(/^-- Boot [0-9a-f]{32} --\n.* pve3 kernel: Linux version /m)
  return log.slice(0, log.indexOf('-- Boot'))
}

async function armWatchdog(): Promise<void> {
  await lab.addRunningGuest('pve3', 'qemu', 100)
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await lab.pass(60)
}

async function readJournal(query: string): Promise<string[]> {
  const { endpoints, ca, readToken } = lab.sim
  const headers = { authorization: `PVEAPIToken=${readToken.id}=${readToken.secret}` }
  const request = get(`${endpoints[0]}/api2/json/nodes/pve3/journal?${query}`, { ca, headers, agent: false })

  const [response] = await once(request, 'response')
  return JSON.parse(gunzipSync(await buffer(response)).toString()).data
}

describe('reading', () => {
  beforeEach(async () => {
    lab = await StillLab.start()
  })

  test('a page begins at the oldest line, and has 50 lines also with a limit of 0', async () => {
    const all = await lab.syslog('pve3')
    const { body } = await lab.player.call('pve1', {
      auth: 'token quorum@pve!bot',
      method: 'GET',
      path: '/nodes/pve3/syslog',
      params: { start: 2, limit: 0 },
    })

    expect(all[0]).toMatch(/^[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d pve3 kernel: Linux version /)
    expect(body).toEqual({ total: all.length, data: all.slice(2, 52).map((t, index) => ({ n: index + 3, t })) })
  })

  test('times are written and read in the zone of the node', async () => {
    const time = Math.floor(lab.cluster.clock.now()) - 100
    pve3().timezone = 'Asia/Kolkata'
    appendLog(lab.place('pve3'), [{ program: 'probe', text: 'here', time }])

    const local = logTime(pve3(), time)
    const utc = logTime({ timezone: 'UTC' }, time)
    expect(await lab.syslog('pve3', { since: local, until: local })).toContainEqual(
      expect.stringContaining(`${local.slice(8)} pve3 probe: here`),
    )
    expect((await lab.syslog('pve3', { since: utc, until: utc })).join()).not.toContain('probe')
  })

  test('a service selects its own lines and those of systemd about it, and never the kernel', async () => {
    await lab.addRunningGuest('pve3', 'qemu', 100)

    const lines = await lab.syslog('pve3', { service: 'pvedaemon' })
    expect(lines[0]).toContain('systemd[1]: Started pvedaemon.service - PVE API Daemon.')
    expect(lines.at(-1)).toMatch(/pvedaemon\[\d+\]: <quorum@pve!bot> end task UPID:pve3:.*:qmstart:100:.* OK$/)
    expect(await lab.syslog('pve3', { service: 'kernel' })).toEqual(['-- No entries --'])
  })

  test('a range that ends before it begins fails as journalctl does', async () => {
    await expect(lab.syslog('pve3', { since: '2026-02-02', until: '2026-02-01' })).rejects.toThrow('exit code 1')
  })

  test('both calls need Sys.Syslog', async () => {
    const { access } = pve3().config
    access.acl = [{ path: '/', type: 'user', ugid: 'quorum@pve', roleid: 'PVEAuditor', propagate: true }]

    for (const call of ['syslog', 'journal']) {
      const { status, reason } = await lab.call('GET', `/nodes/pve3/${call}`)
      expect([status, reason]).toEqual([403, 'Permission check failed (/nodes/pve3, Sys.Syslog)'])
    }
  })

  test('the journal is compressed, marks a reboot, and goes on from its last cursor', async () => {
    const before = await readJournal('lastentries=2')
    await lastWords(() => cutPower(lab.cluster, pve3()))
    appendLog(lab.place('pve3'), [{ program: 'probe', text: 'two\nlines' }])

    const since = await readJournal(`startcursor=${encodeURIComponent(before.at(-1)!)}`)
    expect(before).toHaveLength(4)
    expect(since).not.toContain(before[2])
    expect(since.at(-2)).toMatch(/pve3 probe: two\nlines$/)
    expect(await readJournal('')).toContain('-- Reboot --')
  })

  test('cron writes every hour while the node runs, and not while it is off', async () => {
    const countRuns = (log: string) => log.split('cron.hourly').length - 1

    expect(countRuns(await lab.logOf('pve3', () => lab.pass(7200)))).toBe(2)
    const whileOff = await lab.logOf('pve3', async () => {
      cutPower(lab.cluster, pve3())
      await lab.pass(7200 - 30)
      powerOn(lab.cluster, pve3())
      await lab.pass(30)
    })
    expect(countRuns(whileOff.slice(0, whileOff.indexOf('Journal started')))).toBe(0)
  })

  test('old entries go, unless a test has appended them', () => {
    const many = Array.from({ length: 20_000 }, (_, index) => ({ program: 'noise', text: String(index) }))
    writeLog(lab.place('pve2'), many)
    appendLog(lab.place('pve3'), many)

    expect(lab.place('pve2').node.journal?.entries.length).toBeLessThan(3500)
    expect(pve3().journal?.entries[0]?.text).toContain('Linux version')
  })

  test('a saved cluster keeps its logs, and one that was saved without logs starts them', async () => {
    appendLog(lab.place('pve3'), [{ program: 'probe', text: 'saved' }])
    delete lab.place('pve2').node.journal
    const bytes = saveCluster(lab.sim)
    await lab.close()
    lab = new StillLab(await restoreCluster(bytes))

    expect((await lab.syslog('pve3')).join('\n')).toContain('probe: saved')
    expect((await lab.syslog('pve2')).join('\n')).toContain('cron.hourly')
  })
})

describe('a node goes down', () => {
  beforeEach(async () => {
    lab = await StillLab.start()
  })

  test('after a cut network it loses links, quorum and lock, and then the watchdog expires', async () => {
    await armWatchdog()

    expect(await lastWords(() => cutNetwork(lab.cluster, pve3()))).toMatch(
      /NIC Link is Down.*host: 1 link: 0 is down.*token timed out \(3650ms\).*node lost quorum.*lost lock 'ha_agent_pve3_lock.*about to expire.*watchdog expired/s,
    )
  })

  test('the survivors write the same after a lost network and a lost power supply', async () => {
    const corosyncTexts = async (act: () => void) => {
      const log = await lab.logOf('pve1', () => lastWords(act))
      return log.match(/(?<=corosync\[\d+\]: ).*/g)?.map((text) => text.replace(/\(1\.\w+\)/, ''))
    }

    const afterPower = await corosyncTexts(() => cutPower(lab.cluster, pve3()))
    expect(afterPower).toContain('  [TOTEM ] Failed to receive the leave message. failed: 3')
    await armWatchdog()
    expect(await corosyncTexts(() => cutNetwork(lab.cluster, pve3()))).toEqual(afterPower)
  })

  test('a hung card complains until the node is fenced, and works after the boot', async () => {
    await armWatchdog()
    const log = await lab.logOf('pve3', async () => {
      hangNetworkCard(lab.cluster, pve3())
      await lab.pass(120)
    })

    const [before = '', after] = log.split('-- Boot')
    expect(before.match(/Detected Hardware Unit Hang:\n {29} {2}TDH/g)?.length).toBeGreaterThan(20)
    expect(before).toContain('watchdog expired')
    expect(before).not.toContain('NIC Link is Down')
    expect(after).not.toContain('Hardware Unit Hang')
    expect(pve3().member).toBe(true)
  })

  test('without memory its last lines are those of the OOM killer', async () => {
    expect(await lastWords(() => exhaustMemory(lab.cluster, pve3()))).toMatch(
      /Out of memory: Killed process \d+ \(pvestatd\).*\n.*OOM killer.\n.*Failed with result 'oom-kill'.\n$/,
    )
  })

  test('after a power cut the log just ends', async () => {
    expect(await lastWords(() => cutPower(lab.cluster, pve3()))).toBe('')
  })

  test('a reboot by the API is orderly for all nodes, and no line names the caller', async () => {
    let own = ''
    const survivor = await lab.logOf('pve1', async () => {
      own = await lastWords(() => lab.call('POST', '/nodes/pve3/status', { command: 'reboot' }))
    })

    expect(own).toMatch(/System is rebooting\..*<root@pam> starting task \S+:stopall:.*Journal stopped\n$/s)
    expect(own).not.toContain('quorum@pve')
    expect(survivor).toContain('Node 3 was shut down by sysadmin')
    expect(survivor).not.toContain('A processor failed')
  })

  test.each([
    ['power-key', /Power key pressed short\..*System is powering down\./s],
    ['shell', /Accepted password for root from .*The system will power off now!/s],
  ] as const)('a shutdown by %s shows its origin', async (origin, lines) => {
    expect(await lastWords(() => shutDown(lab.cluster, pve3(), 'shutdown', origin))).toMatch(lines)
  })
})

test.each(['7.2', '8.4'] as const)('on %s no line of the watchdog outlives the fencing', async (version) => {
  lab = await StillLab.start(version)
  await armWatchdog()

  const log = await lastWords(() => cutNetwork(lab.cluster, pve3()))
  expect(log).toContain('status change active => lost_agent_lock')
  expect(log).not.toContain('watchdog-mux')
})
