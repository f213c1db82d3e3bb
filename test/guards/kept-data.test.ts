/** A plan that deletes data names all of it, or says what it could not read. */
import { expect, test } from 'vitest'
import { fail } from '../../src/simulator/base/fault.ts'
import { visibleText } from '../card-text.ts'
import { approve, openSite, runJob } from './guard-case.ts'

test('deleting a guest keeps a disk that only has its VMID in the name', async () => {
  const site = await openSite('cluster')
  site.addVm({ name: 'predecessor', keys: { scsi0: 'Storage:vm-100-disk-7' } })
  site.addVm()

  const job = await approve(site, await site.harness.say('vm delete web', 'admin'))
  expect(await runJob(site, job)).toBe('the job has finished')

  const volumes = await site.harness.services.volumes('main').storageContents('pve3', 'Storage')
  expect(volumes.filter(({ vmid }) => vmid === 100).map(({ volid }) => volid)).toEqual(['Storage:vm-100-disk-7'])
})

test('a plan that prunes backups says so if it could not list them', async () => {
  const { harness, cluster } = await openSite('cluster')
  const line = 'backup schedule web 02:30 storage:NASAccess keep:3'
  const warning = 'Some backups on NASAccess could not be checked'
  expect(visibleText(await harness.say(line, 'admin'))).not.toContain(warning)

  cluster.intercept = ({ path }, carryOut) => {
    if (path.endsWith('/content')) throw fail("storage 'NASAccess' is not online")
    return carryOut()
  }
  expect(visibleText(await harness.say(line, 'admin'))).toContain(warning)
})
