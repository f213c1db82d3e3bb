import { expect, onTestFinished, test } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { makeShutdownRecord } from './shutdown-records.ts'

test('`ha arm` starts no guest that a running shutdown has stopped', async () => {
  const harness = await CommandHarness.open({ speed: 0 })
  onTestFinished(() => harness.close())
  addGuest(harness.sim.cluster, { vmid: 100, name: 'db', node: 'pve1', state: 'ha', keys: {} })
  await harness.proxmox.updateHaResource('vm:100', { state: 'ignored' })
  await harness.sim.cluster.clock.advance(60)
  await harness.power.saveShutdown(
    'main',
    makeShutdownRecord(Date.now(), { phase: 'stopping', ignoredSids: ['vm:100'] }),
  )

  const job = { id: 'j-down', title: '', cluster: 'main', requester: 'web:admin', locks: [], upids: [], createdAt: 0 }
  harness.jobs.views = [{ ...job, worker: 'cluster-shutdown', state: 'running' }]
  expect((await harness.say('ha arm', 'admin')).error?.code).toBe('is-armed')

  harness.jobs.views = []
  await harness.say('ha arm', 'admin')
  expect(harness.enqueued).toMatchObject([{ payload: { sids: ['vm:100'] } }])
})
