/** The resource list during and right after the backup of a stopped VM, on a simulated cluster. */
import { expect, onTestFinished, test } from 'vitest'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

test('a stopped VM is listed as stopped as soon as its backup has ended', async () => {
  const harness = await CommandHarness.open({ scenario: 'cluster' })
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  cluster.clock.setSpeed(0)
  const keys = { scsi0: 'local-lvm:vm-700-disk-0,size=8G' }
  addGuest(cluster, { vmid: 700, name: 'archive', node: 'pve1', state: 'stopped', keys })
  await cluster.clock.advance(20)

  await harness.proxmox.backUp({ node: 'pve1', kind: 'qemu', vmid: 700 }, { storage: 'local' })
  const states: string[] = []
  while (states.at(-1) !== 'stopped, unlocked' || states.length < 5) {
    await cluster.clock.advance(1)
    const { status, lock = 'unlocked' } = (await harness.proxmox.resources()).guests.find(({ vmid }) => vmid === 700)!
    states.push(`${status}, ${lock}`)
  }

  expect(states.slice(-2)).toEqual(['prelaunch, backup', 'stopped, unlocked'])
})
