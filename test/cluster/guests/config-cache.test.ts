/** What Quorum keeps of the guests' configurations in Redis, and what that is good for after a restart. */
import { expect, onTestFinished, test } from 'vitest'
import { openConfigStore } from '../../../src/cluster/guests/config/config-store.ts'
import { StartBlockerCache } from '../../../src/cluster/ha/prediction/start-blocker-cache.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { openSite } from '../../guards/guard-case.ts'

test('a new process knows where the guests of a failed node can start, and no secret is stored', async ({ signal }) => {
  const testRedis = await TestRedis.start()
  onTestFinished(() => testRedis.close())
  const keyspace = { ...testRedis.newKeyspace(), redis: testRedis.connection() }
  const site = await openSite('cluster')
  const startProcess = () => new StartBlockerCache(site.harness.reader, openConfigStore(keyspace))

  const secrets = { description: 'the password is hunter4x', cipassword: 'hunter4x' }
  for (let vmid = 300; vmid < 330; vmid++) {
    site.addVm({ vmid, name: `vm${vmid}`, state: 'ha', keys: { scsi0: `local-lvm:vm-${vmid}-disk-0`, ...secrets } })
  }
  await site.wait(60)

  // The first refresh reads all HA guests, although later ones only read 20.
  await startProcess().refresh(Date.now(), signal)
  await site.powerOff(3)

  const restarted = startProcess()
  await restarted.refresh(Date.now(), signal)
  for (let vmid = 300; vmid < 330; vmid++) expect(restarted.find(`vm:${vmid}`, 'pve3')?.length).toBeGreaterThan(0)

  const stored = JSON.stringify(await keyspace.redis.hgetall(`${keyspace.prefix}:guest-configs:main`))
  expect(stored).toContain('vm-329-disk-0')
  expect(stored).not.toContain('hunter4x')
})
