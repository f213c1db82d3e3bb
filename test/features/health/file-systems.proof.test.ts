import { describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { SlashSyntax } from '../../../src/chat/discord/syntax.ts'
import { checkCard, summarize } from '../../../src/features/health/cards.ts'
import { fileSystems } from '../../../src/features/health/checks/file-systems.ts'
import { untilAborted } from '../../../src/features/health/gate.ts'
import { runChecks } from '../../../src/features/health/run-checks.ts'
import { fillFileSystem } from '../../../src/simulator/model/file-systems.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { spellMessage } from '../../../src/syntax/spell-message.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import {
  addSoundContainer,
  addSoundVm,
  addVmWithAgent,
  answerWith,
  configOf,
  linesOf,
  uncheckedOf,
} from './healthy-cluster.ts'
import { open } from './open-health.ts'

const GiB = 1024 ** 3

/** A row of an agent's answer, for a file system of 100 GiB. */
const row = (name: string, mountpoint: string, type: string, usedGiB: number, more: object = {}) => ({
  name,
  mountpoint,
  type,
  'used-bytes': usedGiB * GiB,
  'total-bytes': 100 * GiB,
  disk: [],
  ...more,
})

const onDisk = (key: string) => ({ disk: [{ serial: `0QEMU_QEMU_HARDDISK_drive-${key}` }] })

/** The VMIDs whose agents are asked from now on. */
function watchAgents(sim: SimCluster): number[] {
  const vmids: number[] = []
  const before = sim.intercept ?? ((_, carryOut) => carryOut())
  sim.intercept = (call, carryOut) => {
    const vmid = /(\d+)\/agent\//.exec(call.path)?.[1]
    if (vmid) vmids.push(Number(vmid))
    return before(call, carryOut)
  }
  return vmids
}

async function openWithAnswer(result: unknown) {
  const opened = await open()
  addVmWithAgent(opened.sim, 100)
  answerWith(opened.sim, /get-fsinfo/, { result })
  return { ...opened, card: await opened.health('health filesystems') }
}

describe("an agent's answer", () => {
  test('Linux: only writable local file systems count, each device once, as df counts them', async () => {
    const { card } = await openWithAnswer([
      row('sda1', '/', 'erofs', 100),
      row('loop3', '/snap/core/1', 'squashfs', 100),
      row('sr0', '/media/cd', 'iso9660', 100),
      row('nas', '/mnt/nas', 'nfs4', 99),
      row('tmpfs', '/run', 'tmpfs', 99),
      row('sdb1', '/var/lib/docker/bind', 'ext4', 96, onDisk('scsi1')),
      row('sdb1', '/data', 'ext4', 96, { ...onDisk('scsi1'), 'total-bytes-privileged': 105 * GiB }),
      row('sda2', '/boot', 'ext4', 91, onDisk('scsi0')),
      row('sda3', '/home', 'xfs', 89),
    ])
    expect(linesOf(card)).toEqual([
      expect.stringContaining('`/data/` is 96 % full (96 GiB of 100 GiB)'),
      expect.stringContaining('`/boot/` is 91 % full'),
    ])
    expect(card.actions!.map(({ line }) => line)).toEqual([
      'vm disk resize 100 scsi1 +25G',
      'snooze filesystems 100/data,100/boot for:7d',
    ])
  })

  test('Windows: drives count, but not CDs or volumes without a letter', async () => {
    const { card } = await openWithAnswer([
      row('\\\\?\\Volume{1}\\', 'C:\\', 'NTFS', 97),
      row('\\\\?\\Volume{2}\\', 'D:\\', 'CDFS', 100),
      row('\\\\?\\Volume{3}\\', 'E:\\', 'UDF', 100),
      row('\\\\?\\Volume{4}\\', 'System Reserved', 'NTFS', 98),
      { name: '\\\\?\\Volume{5}\\', mountpoint: 'System Reserved', type: 'FAT32', disk: [] },
    ])
    expect(linesOf(card)).toEqual([expect.stringMatching(/`C:\\` is 97 % full .*vm disk resize 100 size:\+10G/)])
    expect(card.actions![0]!.line).toBe('snooze filesystems 100/C for:7d')
  })

  test('mount points stay short text, and a guest has at most three findings', async () => {
    const hostile = `/x\` <!channel> @everyone \`/pve vm stop 1\`\n\u202e\u001b[31m${'a'.repeat(5000)}`
    const many = Array.from({ length: 500 }, (_, i) => row(`sdc${i}`, `/mnt/${i}`, 'ext4', 91))
    const { card } = await openWithAnswer([row('sda1', hostile, 'ext4', 99, onDisk('scsi0 +9T')), ...many])

    expect(linesOf(card)).toHaveLength(3)
    expect(linesOf(card)[0]).toMatch(/^In VM 100 \(app100\), `[\w/?]{60,61}` is 99 % full/)
    expect(card.actions![0]!.line).toMatch(/^snooze filesystems [\w/,]+ for:7d$/)
  })

  test('a mount point that is named like a command is not rewritten as one', async () => {
    const { card } = await openWithAnswer(
      ['/', '/backup', '/status'].map((mountpoint) => row(mountpoint, mountpoint, 'ext4', 99)),
    )
    const catalogue = await loadCatalogue()
    for (const shown of [spellMessage(card, 'es', catalogue), new SlashSyntax(catalogue).rewrite(card)]) {
      expect(linesOf(shown).map((line) => line.split('`')[1])).toEqual(['/', '/backup/', '/status/'])
    }
  })

  test.each([
    ['the recorded empty list', []],
    ['an error', { error: { class: 'CommandNotFound', desc: 'The command guest-get-fsinfo has been disabled' } }],
    ['rows without sizes', [{ name: 'sda1', mountpoint: '/', type: 'ext4', disk: [] }]],
    ['a negative size', [row('sda1', '/', 'ext4', -1)]],
    ['too many rows', Array.from({ length: 1001 }, () => row('sda1', '/', 'ext4', 1))],
  ])('%s is unknown', async (_, result) => {
    const { card } = await openWithAnswer(result)
    expect(card).toMatchObject({ state: 'info', text: expect.stringContaining('Unknown: 1 without usable figures.') })
  })
})

describe('coverage', () => {
  test('the card counts the guests that are checked and those that are unknown, without alarm', async () => {
    const { harness, services, sim, health, report } = await open()
    addVmWithAgent(sim, 100)
    addSoundContainer(sim, 101)
    addSoundVm(sim, 102)
    expect(await health('health filesystems')).toMatchObject({
      state: 'ok',
      text: 'File systems were checked in 2 of 2 running guests. In containers, only the root file system is checked.',
    })

    addSoundVm(sim, 103, { state: 'running' })
    addVmWithAgent(sim, 104)
    delete sim.nodes[0]!.processes.get(104)!.shutdownSeconds
    const card = await health()
    expect(card).toMatchObject({ title: 'Health of main: no findings', state: 'ok' })
    expect(uncheckedOf(card)).toContain('1 without a guest agent, 1 whose agent does not')
    expect((await harness.say('status')).state).toBe('ok')

    const asked = watchAgents(sim)
    expect(linesOf(await health('health filesystems'))).toEqual([
      expect.stringMatching(/^app103 \(103\): no guest agent is configured/),
      expect.stringMatching(/^app104 \(104\): the guest agent does not answer/),
    ])
    expect(asked).toEqual([100, 103])

    const summary = await summarize(services.health, 'main', await report())
    expect(checkCard(summary, fileSystems, { language: 'es', tz: 'UTC' }).text).toContain(
      '2 de 4 guests en ejecución. Sin datos: 1 sin agente QEMU, 1 cuyo agente no responde.',
    )
  })

  test('during an upgrade only the agents on nodes with version 9 are asked', async () => {
    const { sim, health } = await open()
    addVmWithAgent(sim, 100)
    addVmWithAgent(sim, 101, { node: 'pve2' })
    answerWith(sim, /pve2\/version/, { version: '8.4.1' })
    const asked = watchAgents(sim)

    expect(uncheckedOf(await health())).toContain('1 on Proxmox VE before 9.')
    expect(asked).toEqual([100])
  })

  test('the agent of a guest in watch.except is not asked', async () => {
    const { sim, services, health } = await open()
    addVmWithAgent(sim, 100)
    services.isLeftOut = (_cluster, sid) => sid === 'vm:100'
    const asked = watchAgents(sim)

    expect(linesOf(await health('health filesystems'))).toEqual([
      'app100 (100): left out by `watch.except` in quorum.yaml.',
    ])
    expect(asked).toEqual([])
  })

  test('a token without the privilege leaves VMs unknown, and the card names it', async () => {
    const { sim, health } = await open()
    addVmWithAgent(sim, 100)
    const { roles, acl } = configOf(sim).access
    roles.set('Narrow', new Set(['Sys.Audit', 'VM.Audit', 'Datastore.Audit']))
    for (const entry of acl) entry.roleid = 'Narrow'

    expect(linesOf(await health('health filesystems'))).toEqual([
      'app100 (100): the token lacks VM.GuestAgent.Audit. See `/pve doctor`',
    ])
  })
})

describe('rounds', () => {
  async function openWithBudget() {
    const opened = await open()
    const { harness, services, sim } = opened
    const { signal } = new AbortController()
    const check = async (maxCount: number, agentSignal = signal) => {
      await sim.clock.advance(40)
      const budget = { maxGuests: 0, agents: { maxCount, signal: agentSignal }, gate: untilAborted(signal), signal }
      const report = await runChecks({ proxmox: harness.proxmox, services, cluster: 'main' }, budget)
      return checkCard(await summarize(services.health, 'main', report), fileSystems, { language: 'en', tz: 'UTC' })
    }
    return { ...opened, check }
  }

  test('a fixed number of agents is asked in turn, a full one every time, and none during its backup', async () => {
    const { sim, check } = await openWithBudget()
    for (const vmid of [100, 101, 102, 103]) addVmWithAgent(sim, vmid)
    addVmWithAgent(sim, 104).lock = 'backup'
    fillFileSystem(sim, 101, 0.99)
    const asked = watchAgents(sim)

    expect((await check(2)).text).toContain('2 of 5 running guests. Unknown: 3 not asked yet.')
    for (let round = 0; round < 2; round++) await check(2)
    expect((await check(2)).text).toContain('4 of 5 running guests. Unknown: 1 not asked yet. The oldest reading is')
    expect(asked).toEqual([100, 101, 101, 102, 101, 103, 101, 100])
  })

  test('a finding is kept with its age, until its guest stops or another one runs in its place', async () => {
    const { harness, sim, check } = await openWithBudget()
    for (const vmid of [100, 101, 102]) {
      addVmWithAgent(sim, vmid)
      fillFileSystem(sim, vmid, 0.99)
    }
    await check(3)

    await sim.clock.advance(40)
    for (const vmid of [101, 102]) await harness.proxmox.guestPower({ node: 'pve1', kind: 'qemu', vmid }, 'stop')
    await sim.clock.advance(40)
    addVmWithAgent(sim, 102)

    expect(linesOf(await check(0))).toEqual([
      expect.stringMatching(/app100.*As read on/),
      expect.stringMatching(/^app102 \(102\): not asked yet/),
    ])
  })

  test('an agent that hangs is given up when the time for agents is over, and the others are reported', async () => {
    const { sim, check } = await openWithBudget()
    for (const vmid of [100, 101]) addVmWithAgent(sim, vmid)
    const timeout = new AbortController()
    sim.intercept = (call, carryOut) => {
      if (!call.path.includes('101/agent')) return carryOut()
      timeout.abort(new DOMException('too slow', 'TimeoutError'))
      return new Promise(() => {})
    }

    expect((await check(2, timeout.signal)).text).toContain('1 of 2 running guests. Unknown: 1 not asked yet.')
  })

  test('usage that wavers around a limit is posted once, and again when it becomes critical', async () => {
    const { harness, sim, round, kinds } = await open()
    addVmWithAgent(sim, 100)
    await round()
    const fill = async (usedShare: number) => {
      fillFileSystem(sim, 100, usedShare)
      return (await round()).map(({ message }) => message.title)
    }

    expect(await fill(0.91)).toEqual(['New: File systems in main: 1 finding'])
    expect([...(await fill(0.88)), ...(await kinds())]).toEqual(['vm-file-system-nearly-full'])
    await harness.say('snooze filesystems app100')
    expect(await harness.say('health')).toMatchObject({ state: 'ok', fields: [{ name: 'Snoozed' }] })

    expect(await fill(0.96)).toEqual(['New: File systems in main: 1 finding (1 critical)'])
    expect([...(await fill(0.93)), ...(await kinds())]).toEqual(['vm-file-system-full'])
    expect([...(await fill(0.5)), ...(await kinds())]).toEqual([])
  })

  test("a VM's finding stays after its disk has grown, because the file system has not", async () => {
    const { harness, sim, health } = await open()
    addVmWithAgent(sim, 100)
    fillFileSystem(sim, 100, 0.99)

    await done(harness, (await health()).actions![0]!.line!)
    expect(configOf(sim).guests.get(100)!.keys.scsi0).toContain('size=2G')
    expect(linesOf(await health())).toEqual([expect.stringContaining('is 99 % full')])
  })
})

test.each([
  'which vms are running out of disk space',
  'are any containers low on space',
  'is the disk of any vm filling up',
  'se está llenando el disco de alguna vm',
  'qué vms se están quedando sin espacio',
  'salud sistemas-de-archivos',
])('"%s" leads to the check', async (line) => {
  const { health } = await open()
  expect((await health(line)).title).toMatch(/File systems|Sistemas de archivos/)
})
