/** A cluster on which restore tests run without Redis. */
import { onTestFinished } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { Site } from '../../guards/guard-case.ts'
import { addBackup } from '../health/healthy-cluster.ts'

/** A cluster whose clock moves only while a job waits, with the VM 100 `web` and its backup. */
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
