import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, test, vi } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { readBackupResults } from '../../../src/features/watch/backup-results.ts'
import { hasFailedOnBusyGuest } from '../../../src/features/watch/busy-guests.ts'
import { newState } from '../../../src/features/watch/state.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { TaskLogReply, TasksReply } from '../../../src/proxmox/replies/task.ts'
import { visibleText } from '../../card-text.ts'
import { type LabGuest, OutageLab } from './outage-lab.ts'

const guests: LabGuest[] = [
  { vmid: 100, name: 'web', node: 'pve1', start: 'ha' },
  { vmid: 101, name: 'db', node: 'pve1', start: 'by hand' },
  { vmid: 102, name: 'old', node: 'pve1', start: 'never' },
]
const mail: LabGuest = { vmid: 103, name: 'mail', node: 'pve2', start: 'by hand' }

const startLab = (options = {}) => OutageLab.start({ nodeCount: 3, guests, ...options })
const field = (card: Message, name: string) => card.fields?.find((one) => one.name === name)?.value
const buttons = (card: Message) => card.actions?.map(({ label }) => label).slice(1, -2)

describe('a loss of quorum', () => {
  test('is one incident that predicts self-fencing and stays open until the VM without HA runs again', async () => {
    const lab = await startLab()
    lab.apply('cutPower', 'pve2', 'pve3')
    await lab.pass(16)
    expect(lab.card().text).toContain('Nodes pve2 and pve3 are off or unreachable. web and db run on pve1.')
    expect(field(lab.card(), 'What happens next')).toMatch(/^pve1 resets itself about 60 s .* web and db stop then\./)
    expect(field(lab.card(undefined, 'es'), 'Qué pasará')).toMatch(/^pve1 se reinicia solo .* se detienen web y db\./)
    expect(buttons(lab.card())).toEqual(['Power on pve2', 'Power on pve3', 'If pve2 stays down'])

    await lab.pass(600)
    expect(lab.card().title).toBe('Cluster main lost quorum: it is read-only; 2 VMs affected')
    expect(lab.card().text).toContain('pve1 has probably reset itself (self-fencing). web and db are not running.')

    lab.apply('powerOn', 'pve2', 'pve3')
    await lab.pass(300)
    expect(lab.incidents).toMatchObject([{ state: 'open', alerts: 1 }])
    expect(lab.card().text).toMatch(/^db is not running\. web has started on pve1 \(downtime (9|10|11) min/)
    expect(buttons(lab.card())).toEqual(['Start db', 'Screen of web'])

    await lab.startGuest(101)
    await lab.pass(12)
    expect(lab.card().title).toMatch(/^Resolved: cluster main had no quorum for 10 min/)
    expect(lab.card().text).toMatch(/^web and db are running\. Downtime: db 14 min/)
  })

  test.each([2, 14])('says of each guest since when it is down, polled every %i s', async (pollSeconds) => {
    const lab = await startLab({ guests: [...guests, mail], pollSeconds })
    lab.apply('cutPower', 'pve2', 'pve3')
    const cardsWithWebDown: Message[] = []
    lab.afterPoll = () => {
      if (/web[^.]* down or unreachable/.test(lab.incidents[0] ? lab.card().text! : ''))
        cardsWithWebDown.push(lab.card())
    }
    await lab.pass(200)

    expect(cardsWithWebDown).not.toEqual([])
    for (const card of cardsWithWebDown) {
      expect(card.text).toMatch(/mail is down or unreachable since 1 Jan, 00:01 UTC\. web and db are .* 00:02 UTC\./)
      expect(card.text).toContain('pve1 has probably reset itself')
      expect(field(card, 'What happens next')).not.toContain('resets itself')
    }
  })

  test('resets no node and causes no downtime without HA', async () => {
    const lab = await startLab({ guests: guests.slice(1) })
    lab.apply('cutPower', 'pve2', 'pve3')
    await lab.pass(16)
    expect(field(lab.card(), 'What happens next')).toMatch(/^Until quorum is back/)
    await lab.pass(120)
    lab.apply('powerOn', 'pve2', 'pve3')
    await lab.pass(30)
    expect(visibleText(lab.card())).toContain('pve2 is still booting. pve3 is still booting.')
    await lab.pass(30)
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'db is running.' })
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

  test('blames the cluster network if all nodes respond', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve2', 'pve3')
    await lab.pass(16)
    expect(field(lab.card(), 'What to do')).toMatch(/^Check the cluster network/)
    expect(buttons(lab.card())).toEqual([])
  })

  test('is not reported when two of five nodes are cut off and are asked first', async () => {
    const lab = await startLab({ nodeCount: 5, reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve1', 'pve2')
    await lab.pass(20)
    expect(lab.incidents.map(({ subject }) => subject).sort()).toEqual(['node pve1', 'node pve2'])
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
    expect(lab.card().log?.[0]).toContain('Cannot allocate memory')
  })

  test('at the boot of a failed node belongs to the incident of that node', async () => {
    const lab = await startLab({ guests: [mail] })
    Object.assign(lab.configOf(103).keys, { memory: '4000000', onboot: 1 })
    lab.apply('cutPower', 'pve2')
    await lab.pass(30)
    lab.apply('powerOn', 'pve2')
    await lab.pass(240)
    expect(lab.incidents).toHaveLength(1)
    expect(lab.card().log?.[0]).toContain('Cannot allocate memory')
  })
})

describe('a lost node', () => {
  test('that answers is said to be on, and its guests are down only from its reset', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    let stoppedSeconds = 0
    lab.afterPoll = () => {
      if (!lab.runningOn(100)) stoppedSeconds += 2
    }
    lab.apply('cutNetwork', 'pve1')
    await lab.pass(20)
    expect(lab.card().text).toBe('pve1 is on, but cut off from the cluster. web and db are still running.')
    expect(field(lab.card(), 'What happens next')).toMatch(/^pve1 resets itself/)
    expect(visibleText(lab.card())).not.toMatch(/power/i)

    await lab.pass(280)
    expect(lab.card().text).toContain('pve1 is on, but cut off from the cluster. db is not running.')
    const { affected, timeline } = lab.incidents[0]!
    const onCard = affected.find(({ name }) => name === 'web')!
    const inThread = timeline.find(({ event }) => event?.kind === 'guest.running')!.event!
    for (const { downSeconds } of [onCard, inThread]) expect(Math.abs(downSeconds! - stoppedSeconds)).toBeLessThan(10)
  })

  test('that has missed a reading keeps the time of its reset, which no worker sees', async () => {
    const lab = await startLab({ reachesCutNodes: true })
    lab.apply('cutNetwork', 'pve1')
    const resetAtMs = lab.now() + 60_000
    await lab.pass(30)
    const asking = vi.spyOn(lab.proxmox, 'cutOffNodes').mockResolvedValue([])
    await lab.pass(8)
    expect(lab.card().text).not.toContain('still running')
    asking.mockRestore()
    await lab.pass(8)
    expect(lab.card().text).toContain('still running')

    await lab.sim.clock.advance(70)
    await lab.pass(8)
    const { downSince } = lab.incidents[0]!.affected.find(({ name }) => name === 'web')!
    expect(Math.abs(Date.parse(downSince!) - resetAtMs)).toBeLessThan(20_000)
  })

  test('may only be unreachable: its guest is not called stopped, and has had no downtime', async () => {
    const lab = await startLab({ guests: [mail] })
    lab.apply('cutNetwork', 'pve2')
    await lab.pass(400)
    expect(lab.card().text).toMatch(/^mail is down or unreachable since/)
    expect(field(lab.card(), 'What to do')).toContain('if it is on, check its network cable')
    lab.apply('healNetwork', 'pve2')
    await lab.pass(20)
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'mail is running.' })
  })

  test('is promised no recovery while all other nodes are in maintenance mode', async () => {
    const lab = await startLab({ guests: guests.slice(0, 1) })
    lab.sim.nodes[0]!.config.ha.commands.push('node-maintenance enable pve2', 'node-maintenance enable pve3')
    await lab.pass(60)
    await lab.readStartBlockers()
    lab.apply('cutPower', 'pve1')
    await lab.pass(16)
    expect(field(lab.card(), 'What happens next')).toContain('maintenance mode')
    expect(field(lab.card(), 'What happens next')).not.toContain('HA restarts')
  })

  test('has its guests named by a worker that starts after Proxmox has dropped the names', async () => {
    const lab = await startLab()
    lab.apply('cutPower', 'pve1')
    await lab.sim.clock.advance(400)
    lab.restartWorker()
    await lab.pass(10)
    expect(lab.card().text).toMatch(/^db is down or unreachable since/)
  })

  test('does not count a guest that somebody stopped a moment before', async () => {
    const lab = await startLab()
    await lab.call('POST', '/nodes/pve1/qemu/101/status/stop')
    await lab.pass(4)
    lab.apply('cutPower', 'pve1')
    await lab.pass(12)
    expect(lab.card().text).toMatch(/^web is down or unreachable since/)
  })

  test('does not take a new VM with the same VMID for its guest', async () => {
    const lab = await startLab({ guests: [mail] })
    lab.apply('cutPower', 'pve2')
    await lab.pass(30)
    lab.apply('powerOn', 'pve2')
    await lab.pass(90)
    await lab.call('DELETE', '/nodes/pve2/qemu/103')
    await lab.sim.clock.advance(5)
    await lab.call('POST', '/nodes/pve2/qemu', { vmid: 103, name: 'mail', start: 1 })
    await lab.sim.clock.advance(15)
    await lab.pass(10)
    expect(lab.runningOn(103)).toBeDefined()
    expect(lab.card()).toMatchObject({ state: 'ok', text: 'mail was deleted.' })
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
    ['a backup in suspend mode', '/nodes/pve1/vzdump', { vmid: 100, mode: 'suspend', storage: 'local' }, false],
    ['a reboot', '/nodes/pve1/qemu/100/status/reboot', {}, false],
  ])('by %s of a VM under HA, at any moment of HA’s round', async (_, path, params, collidesWithHa) => {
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
