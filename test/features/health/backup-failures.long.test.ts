/** A backup fails and others follow, while its files cannot be listed. */
import { describe, expect, test } from 'vitest'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addSoundVm, configOf, linesOf, nasOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

function becomeAuditor(sim: SimCluster): void {
  configOf(sim).access.roles.set('Quorum', new Set())
}

async function openSite() {
  const { harness, sim, health } = await open()
  const guest = addSoundVm(sim, 100)
  for (const vmid of [101, 102]) addSoundVm(sim, vmid)

  async function backUp(vmids: string, node = 'pve1'): Promise<void> {
    await harness.proxmox.backUp({ node, kind: 'qemu', vmid: 100 }, { vmid: vmids, storage: 'NASAccess' })
    await sim.clock.advance(120)
  }

  async function backUpWithLocked(vmid: number, vmids: string): Promise<void> {
    const locked = configOf(sim).guests.get(vmid)!
    locked.lock = 'snapshot'
    await backUp(vmids)
    delete locked.lock
  }

  const readCard = async (): Promise<string> => linesOf(await health('health backups')).join('\n')
  return { sim, guest, backUp, backUpWithLocked, readCard }
}

describe.each<[string, (sim: SimCluster) => unknown]>([
  ['lacks VM.Backup', becomeAuditor],
  ['cannot be read', (sim) => Object.assign(nasOf(sim), { unreachable: true })],
  ['is disabled', (sim) => Object.assign(configOf(sim).storages.get('NASAccess')!, { disable: true })],
])('where the card says "%s"', (reason, hideFiles) => {
  test.each([
    ['100', '100,101'],
    ['100,101', '100'],
  ])('a failure in a backup of %s is ended by one of %s', async (first, second) => {
    const { sim, backUp, backUpWithLocked, readCard } = await openSite()
    await backUpWithLocked(100, first)
    await backUp(second)
    hideFiles(sim)

    const card = await readCard()
    expect(card).not.toContain('failed')
    expect(card).toContain(reason)
  })
})

test('neither an earlier success nor that of other guests ends a failure', async () => {
  const { sim, backUp, backUpWithLocked, readCard } = await openSite()
  await backUp('100')
  await backUpWithLocked(100, '100,101')
  await backUp('101,102')
  becomeAuditor(sim)
  expect(await readCard()).toContain('The last backup of VM 100')
})

test('a job that fails for another guest ends a failure too', async () => {
  const { sim, backUpWithLocked, readCard } = await openSite()
  await backUpWithLocked(100, '100,101')
  await backUpWithLocked(101, '100,101')
  becomeAuditor(sim)
  expect((await readCard()).match(/last backup of VM \d+/g)).toEqual(['last backup of VM 101'])
})

test('a job on the node to which the guest has moved ends its failure', async () => {
  const { sim, guest, backUp, backUpWithLocked, readCard } = await openSite()
  await backUpWithLocked(100, '100')
  guest.node = 'pve2'
  addSoundVm(sim, 103, { node: 'pve2' })
  await backUp('100,103', 'pve2')
  becomeAuditor(sim)
  expect(await readCard()).not.toContain('failed')
})

test('a job that has failed as a whole is reported until each of its guests is saved', async () => {
  const { sim, backUp, readCard } = await openSite()
  nasOf(sim).unreachable = true
  await backUp('100,101,102')
  nasOf(sim).unreachable = false

  for (const vmid of ['100', '101']) await backUp(vmid)
  expect(await readCard()).toContain('job on pve1 failed')
  await backUp('102')
  expect(await readCard()).not.toContain('failed')
})

test('behind more jobs than are read, only the files can show that a failure still holds', async () => {
  const { sim, backUp, backUpWithLocked, readCard } = await openSite()
  await backUpWithLocked(100, '100')
  for (let count = 0; count < 10; count++) await backUp('101,102')

  let logCount = 0
  sim.intercept = ({ path }, carryOut) => {
    if (path.endsWith('/log')) logCount += 1
    return carryOut()
  }
  expect(await readCard()).toContain('The last backup of VM 100')
  expect(logCount).toBe(9)

  becomeAuditor(sim)
  expect(await readCard()).toMatch(/^Backups \(100, 101, 102\): the token lacks VM.Backup/)
})
