/** Longer stories of outages, failed starts and backups, and ordinary work that must open no incident. */

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { readBackupResults } from '../../../src/features/watch/backup-results.ts'
import { hasFailedOnBusyGuest } from '../../../src/features/watch/busy-guests.ts'
import { newState } from '../../../src/features/watch/state.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { TaskLogReply, TasksReply } from '../../../src/proxmox/replies/task.ts'
import { inWholeRun } from '../../sample.ts'
import { buttons, field, guests, mail, startLab } from './cards/outage-site.ts'
import type { OutageLab } from './outage-lab.ts'

describe('a loss of quorum', () => {
  test('is one incident that predicts self-fencing and stays open until the VM without HA runs again', async () => {
    const lab = await startLab()
    lab.apply('cutPower', 'pve2', 'pve3')
    await lab.pass(16)
    expect(lab.card().text).toContain('Nodes pve2 and pve3 are off or unreachable. web and db run on pve1.')
    expect(field(lab.card(), 'What happens next')).toMatch(/^pve1 resets itself about 60 s .* web and db stop then\./)
    expect(field(lab.card(undefined, 'es'), 'Qué pasará')).toMatch(/^pve1 se reinicia solo .* se detienen web y db\./)
    expect(buttons(lab.card())).toEqual(['Power on pve2', 'If pve2 stays down', 'Power on pve3'])

    await lab.pass(600)
    expect(lab.card().title).toBe('Cluster main lost quorum: it is read-only; 2 VMs affected')
    expect(lab.card().text).toContain('pve1 has probably reset itself (self-fencing). web and db are not running.')

    lab.apply('powerOn', 'pve2', 'pve3')
    await lab.pass(300)
    expect(lab.incidents).toMatchObject([{ state: 'open', alerts: 1 }])
    expect(lab.card().text).toMatch(/^db is not running\. web has started on pve1 \(downtime (9|10|11) min/)
    expect(lab.listSteps().map(({ label }) => label)).toEqual(['Start db', 'Screen of web'])
    expect(lab.card().actions?.map(({ label }) => label)).toEqual(['Acknowledge', 'Start db', 'Note', 'Resolve'])

    await lab.startGuest(101)
    await lab.pass(12)
    expect(lab.card().title).toMatch(/^Resolved: cluster main had no quorum for 10 min/)
    expect(lab.card().text).toMatch(/^web and db are running\. Downtime: db 14 min/)
  })

  test('does not count against a node that fails only later', async () => {
    const lab = await startLab({ nodeCount: 5, guests: [] })
    lab.apply('cutPower', 'pve3', 'pve4', 'pve5')
    await lab.pass(600)
    lab.apply('cutPower', 'pve2')
    await lab.pass(60)
    lab.apply('powerOn', 'pve3', 'pve4', 'pve5')
    await lab.pass(120)
    lab.apply('powerOn', 'pve2')
    await lab.pass(300)

    const titles = lab.incidents.map((incident) => lab.card(incident).title)
    expect(titles).toContainEqual(expect.stringMatching(/^Resolved: node pve2 was offline for 3 min/))
  })

  test("does not take a new VM for deleted when Quorum's clock is behind", async () => {
    const lab = await startLab({ guests: [mail], clockLagSeconds: 300 })
    lab.apply('cutPower', 'pve2', 'pve3')
    await lab.pass(60)
    lab.apply('powerOn', 'pve2', 'pve3')
    await lab.pass(300)
    expect(lab.card().text).toMatch(/^mail is not running\./)
    expect(buttons(lab.card())).toEqual(['Start mail'])
  })
})

describe('a start that fails', () => {
  test.each([
    ['reboot', 101],
    ['start', 102],
  ])("after another client's %s is one incident with the cause, until the VM runs", async (action, vmid) => {
    const lab = await startLab()
    lab.configOf(vmid).keys.memory = '4000000'
    await lab.call('POST', `/nodes/pve1/qemu/${vmid}/status/${action}`)
    await lab.pass(80)
    expect(lab.card().title).toMatch(/^VM .* did not start$/)
    expect(lab.card().text).toContain('Cannot allocate memory')

    lab.restartWorker()
    await lab.startGuest(vmid)
    await lab.pass(80)
    lab.configOf(vmid).keys.memory = '512'
    await lab.startGuest(vmid)
    await lab.pass(60)
    expect(lab.incidents).toMatchObject([{ state: 'resolved', alerts: 1 }])
  })

  test('under HA has the cause on its card', async () => {
    const lab = await startLab()
    lab.configOf(100).keys.memory = '4000000'
    await lab.call('POST', '/nodes/pve1/qemu/100/status/reboot')
    await lab.pass(60)
    expect(lab.readLog()?.[0]).toContain('Cannot allocate memory')
  })

  test('at the boot of a failed node belongs to the incident of that node', async () => {
    const lab = await startLab({ guests: [mail] })
    Object.assign(lab.configOf(103).keys, { memory: '4000000', onboot: 1 })
    lab.apply('cutPower', 'pve2')
    await lab.pass(30)
    lab.apply('powerOn', 'pve2')
    await lab.pass(240)
    expect(lab.incidents).toHaveLength(1)
    expect(lab.readLog()?.[0]).toContain('Cannot allocate memory')
  })
})

describe('while the HA service of a node restarts', () => {
  /** HA freezes the guests of that node, which keep running. */
  async function restartHaService(lab: OutageLab) {
    const node = lab.runningOn(100)!
    const stopping = lab.sim.ha!.control(node, 'pve-ha-lrm', 'stop')
    await lab.pass(40)
    await stopping
    await lab.sim.ha!.control(node, 'pve-ha-lrm', 'start')
    await lab.pass(40)
    expect(lab.incidents[0]!.timeline.map(({ event }) => event?.kind)).toContain('guest.frozen')
  }

  async function recoverWeb() {
    const lab = await startLab({ guests: guests.slice(0, 1) })
    lab.apply('cutPower', 'pve1')
    await lab.pass(240)
    return lab
  }

  test('a resolved incident keeps its outcome', async () => {
    const lab = await recoverWeb()
    lab.apply('powerOn', 'pve1')
    await lab.pass(240)
    const resolved = lab.card()
    expect(resolved).toMatchObject({ state: 'ok', text: expect.stringMatching(/^web is running\. Downtime/) })

    await restartHaService(lab)
    expect(lab.card()).toEqual(resolved)
  })

  test('an open incident does not call a running guest down', async () => {
    const lab = await recoverWeb()
    const { text } = lab.card()
    const texts = new Set<string | undefined>()
    lab.afterPoll = () => texts.add(lab.card().text)
    await restartHaService(lab)
    expect([...texts]).toEqual([text])
    expect(text).toMatch(/^web has started on/)
  })
})

describe('no incident is opened', () => {
  test('when pvestatd hangs', async () => {
    const lab = await startLab()
    lab.sim.nodes[0]!.reporting = false
    await lab.pass(400)
    lab.sim.nodes[0]!.reporting = true
    await lab.pass(60)
    expect(lab.events).toEqual([])
  })

  test.each([
    ['a rollback', '/nodes/pve1/qemu/100/snapshot/before/rollback', { start: 1 }, true],
    ...inWholeRun([
      'a backup in suspend mode',
      '/nodes/pve1/vzdump',
      { vmid: 100, mode: 'suspend', storage: 'local' },
      false,
    ]),
    ...inWholeRun(['a reboot', '/nodes/pve1/qemu/100/status/reboot', {}, false]),
  ] as const)('by %s of a VM under HA, at any moment of HA’s round', async (_, path, params, collidesWithHa) => {
    const lab = await startLab()
    await lab.call('POST', '/nodes/pve1/qemu/100/snapshot', { snapname: 'before' })
    await lab.pass(160)
    for (let round = 0; round < 25; round++) {
      await lab.sim.clock.advance(0.4)
      await lab.call('POST', path, params)
      await lab.pass(40)
    }
    const failedStarts = lab.sim.nodes[0]!.tasks.filter((task) => task.type === 'qmstart' && task.exitstatus !== 'OK')
    expect(failedStarts.length > 0).toBe(collidesWithHa)
    expect(lab.runningOn(100)).toBeDefined()
    expect(lab.events).toEqual([])
  })
})

test.each(['qmrestore', 'qmreboot', 'vzdump'])(
  'only a start that fails on the lock of a running %s is excused',
  (type) => {
    const start = { id: '100', node: 'pve1', type: 'qmstart', starttime: 50, endtime: 51, exit: 'VM is locked' } as Task
    const other = { id: '100', node: 'pve1', type, starttime: 10 } as Task
    expect(hasFailedOnBusyGuest(start, [other])).toBe(true)
    expect(hasFailedOnBusyGuest(start, [{ ...other, endtime: 20 }])).toBe(false)
    expect(hasFailedOnBusyGuest(start, [{ ...other, id: '101' }])).toBe(false)
    expect(hasFailedOnBusyGuest({ ...start, exit: 'no space left' }, [other])).toBe(false)
  },
)

describe('a backup job', () => {
  test('names each failed guest with its reason, until a later job has backed it up', async () => {
    const lab = await startLab()
    const runJob = async () => {
      await lab.call('POST', '/nodes/pve1/vzdump', { vmid: '100,101,102', storage: 'local' })
      await lab.pass(90)
    }
    lab.configOf(101).lock = 'snapshot'
    lab.configOf(102).lock = 'migrate'
    await runJob()
    expect(lab.card().title).toBe('Backup of VM 101 (db) and VM 102 (old) failed on pve1')
    expect(field(lab.card(), 'Not backed up')).toBe(
      'VM 101 (db): VM is locked (snapshot)\nVM 102 (old): VM is locked (migrate)',
    )
    delete lab.configOf(101).lock
    await runJob()
    expect(buttons(lab.card())).toEqual(['Back up old'])
    delete lab.configOf(102).lock
    await runJob()
    expect(lab.incidents).toMatchObject([{ state: 'resolved' }])
  })

  test('is understood as Proxmox 9.2 logs it', async () => {
    const lines = gunzipSync(readFileSync('test/recordings/operations/backupjob.jsonl.gz'))
      .toString()
      .trim()
      .split('\n')
    const dataOf = (name: string) => lines.map((line) => JSON.parse(line)).find((one) => one.name === name).body.data
    const taskLog = async () => TaskLogReply.parse({ lines: dataOf('backupjob.scheduled-one-fails.task-log') })
    const tasks = TasksReply.parse(dataOf('backupjob.tasks'))
    expect(Object.values(await readBackupResults({ taskLog }, tasks, newState(0, 0, 0), {})).flat()).toEqual([
      { vmid: '113', outcome: 'failed', error: 'CT is locked (snapshot)' },
      ...['121', '203', '204'].map((vmid) => ({ vmid, outcome: 'done' })),
    ])
  })
})
