/** What the card of a job says is left on the cluster, when a task or a read after it fails. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { fail } from '../../../src/simulator/base/fault.ts'
import type { InterceptedCall } from '../../../src/simulator/model/intercept.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, fieldOf, guestsOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat
/** Runs before the cluster carries out a call, and may refuse it. */
let beforeCall: ((call: InterceptedCall) => void) | undefined

const onPve1 = 'node:pve1 storage:local-lvm'
const storage = () => installation.sim.cluster.nodes[0]!.local.get('local-lvm')!
const isContentList = ({ method, path }: InterceptedCall): boolean => method === 'GET' && path.endsWith('/content')
const type = (line: string) => new Channel(chat).type(line)
const typeAndReadLeft = async (line: string) => fieldOf(await type(line), 'Left on the cluster')

/** The next change of this kind allocates a disk and then fails without removing it. */
function failLeavingDisk(path: RegExp, vmid: number): void {
  beforeCall = (call) => {
    if (call.method === 'GET' || !path.test(call.path)) return
    storage().volumes.push({ name: `vm-${vmid}-disk-7`, content: 'images', format: 'raw', size: 4096, vmid, ctime: 0 })
    throw fail('got timeout')
  }
}

/** After the next change, so many lists of a storage's contents fail. */
function failListsAfterChange(count: number): void {
  let remaining = 0
  beforeCall = (call) => {
    if (call.method !== 'GET') remaining = count
    if (isContentList(call) && remaining-- > 0) throw fail("command '/sbin/lvs' failed: exit code 5")
  }
}

async function createVmWithUnusedDisk(name: string): Promise<void> {
  await new Channel(chat).done(`vm create ${name} ${onPve1} disk:1G`)
  const { keys } = guestsOf(installation).find((guest) => guest.name === name)!
  keys.unused0 = String(keys.scsi0).split(',')[0]!
  delete keys.scsi0
}

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  installation.sim.cluster.intercept = (call, carryOut) => {
    beforeCall?.(call)
    return carryOut()
  }
  ;[chat] = await Promise.all([installation.bot('leftovers'), installation.localWorker('leftovers')])
  await new Channel(chat).done('vm create source vmid:700 node:pve1 storage:Storage disk:1G')
})
afterEach(() => {
  beforeCall = undefined
  storage().failsEfiDisks = false
})
afterAll(() => installation.close())

test('the EFI disk of a VM that could not be created is named, with a command that would remove it', async () => {
  storage().failsEfiDisks = true
  const card = await type(`vm create win vmid:701 preset:windows-11 ${onPve1} disk:1G`)

  const command = 'storage delete local-lvm:vm-701-disk-0 node:pve1'
  expect(fieldOf(card, 'Left on the cluster')).toBe(
    `Disk local-lvm:vm-701-disk-0, which belongs to no guest. To remove it: \`${command}\``,
  )
  expect(visibleText(card)).toContain('/usr/share/pve-edk2-firmware/OVMF_VARS_4M.ms.fd')
  expect(await type(`${command} --explain`)).toMatchObject({
    state: 'info',
    title: expect.stringContaining('vm-701-disk-0'),
  })
})

test('what is left is unknown if the storage cannot be read', async () => {
  storage().failsEfiDisks = true
  failListsAfterChange(Number.POSITIVE_INFINITY)

  expect(await typeAndReadLeft(`vm create win vmid:702 preset:windows-11 ${onPve1} disk:1G`)).toBe(
    'unknown whether a disk is left: local-lvm (pve1) could not be read',
  )
})

test.each([
  [`vm clone source name:copy vmid:703 full:true storage:local-lvm`, /clone$/, 703],
  [`ct create box alpine vmid:704 ${onPve1} disk:1G`, /lxc$/, 704],
  ['vm disk move source scsi0 local-lvm', /move_disk$/, 700],
])('the disk that is left by "%s" is named, but no log proves it to be ours', async (line, path, vmid) => {
  failLeavingDisk(path, vmid)

  const left = await typeAndReadLeft(line)
  expect(left).toContain(`Disk local-lvm:vm-${vmid}-disk-7, which`)
  expect(left).not.toContain('storage delete')
})

test('a lock that a failed migration leaves is named, with the command that removes it', async () => {
  await new Channel(chat).done('vm create stuck vmid:705 node:pve1 storage:Storage disk:1G')
  beforeCall = ({ method, path }) => {
    if (method === 'GET' || !path.endsWith('/migrate')) return
    guestsOf(installation).find(({ vmid }) => vmid === 705)!.config.lock = 'migrate'
    throw fail('got timeout')
  }

  expect(await typeAndReadLeft('vm migrate stuck pve2')).toContain(
    'It is locked (migrate). If no task is using it: `vm unlock 705`',
  )
})

test('a deleted disk is reported as deleted although one read afterwards fails', async () => {
  await createVmWithUnusedDisk('once')
  failListsAfterChange(1)

  expect(await type('vm disk delete once unused0')).toMatchObject({
    state: 'ok',
    title: expect.stringMatching(/deleted$/),
  })
})

test('a change whose result can never be read ends with a warning, not as failed', async () => {
  await createVmWithUnusedDisk('always')
  failListsAfterChange(Number.POSITIVE_INFINITY)

  const card = await type('vm disk delete always unused0')
  expect(card).toMatchObject({ state: 'warning', title: expect.stringMatching(/sent, result unknown$/) })
  expect(fieldOf(card, 'Warning')).toContain("'/sbin/lvs' failed")
})
