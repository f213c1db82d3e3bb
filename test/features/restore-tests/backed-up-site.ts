/** Shared setup for testing `backup verify`, which test-restores a guest's backup. It runs without Redis. */
import { onTestFinished } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { Site } from '../../guards/guard-case.ts'
import { addBackup } from '../health/healthy-cluster.ts'

/**
 * Opens a simulated cluster with VM 100 (`web`) and a backup of it. The clock only moves while a job is waiting.
 * @param keys Additional configuration for the VM.
 */
export async function open(keys: Record<string, string | number> = {}) {
  const harness = await CommandHarness.open({ speed: 0, grant: 'setup-with-screens' })
  onTestFinished(() => harness.close())
  const site = new Site(harness)

  function addVm(vmid: number, name: string, more: object = {}) {
    const disk = `Storage:vm-${vmid}-disk-0,size=1G`
    const guest = addGuest(site.cluster, {
      vmid,
      name,
      node: 'pve1',
      state: 'stopped',
      keys: { scsi0: disk, agent: '1', memory: 64, ...more },
    })
    return { guest, backup: backUp(vmid, 3600) }
  }
  function backUp(vmid: number, ageSeconds = 0) {
    const backup = addBackup(site.cluster, vmid, ageSeconds)
    // Copy the configuration, so that later changes to the guest don't change its backup.
    backup.archived = { ...backup.archived }
    return backup
  }

  const web = addVm(100, 'web', keys)
  await site.wait(20)

  const { store } = harness.restoreTests
  const lastTest = async (vmid = 100) => (await store.history('main', vmid)).tests[0]
  const listVmids = () => [...site.config.guests.keys()].sort()
  const verify = (more = '') => done(harness, `backup verify web timeout:60 ${more}`)
  const showTest = async () => (await harness.say('vm show 100')).fields?.find(({ name }) => name === 'Restore test')
  return { harness, site, store, web, addVm, backUp, lastTest, listVmids, verify, showTest }
}
