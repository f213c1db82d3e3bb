/** What the owners of a lone host, and of two nodes with replicated ZFS, are told. */

import { expect, test } from 'vitest'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { openSite } from './small-site.ts'

test('a join says that the QDevice must go first', async () => {
  const harness = await openSite({ scenario: 'pair' })
  harness.hosts.push({ name: 'pve3', endpoint: 'https://pve3.lab.test:8006' })
  expect(visibleText(await harness.say('cluster join pve3', 'admin'))).toContain('pvecm qdevice remove')
})

test('without shared storage, a rescue is offered only for a guest with a replica', async () => {
  const harness = await openSite({ scenario: 'pair' })
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(300)
  expect(await harness.say('node recover pve2', 'admin')).toMatchObject({ state: 'warning', actions: [] })

  cluster.nodes[0]!.config.replication!.set('103-0', { guest: 103, target: 'pve1' })
  expect((await harness.say('node recover pve2', 'admin')).actions).toMatchObject([{ line: 'node rescue pve2' }])
})
