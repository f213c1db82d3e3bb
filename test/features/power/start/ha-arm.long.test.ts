/** A cluster that was shut down, powered on by hand, and given `ha arm` in place of `cluster start`. */
import { expect, test } from 'vitest'
import { powerOn } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { inWholeRun } from '../../../sample.ts'
import { until } from '../../../until.ts'
import { openSite } from '../shutdown/site.ts'

test.each(['9.2', ...inWholeRun('8.4')] as const)(
  'on %s, `ha arm` gives back the guests that the shutdown took out of HA',
  async (pve) => {
    const { harness, cluster, site, installation, shutDown, waitUntilOff } = await openSite(pve)
    await harness.proxmox.updateHaResource('ct:106', { state: 'ignored' })
    await shutDown()
    await waitUntilOff()
    for (const node of cluster.nodes) powerOn(cluster, node)
    await cluster.clock.advance(400)
    await until(() => harness.proxmox.clusterStatus().catch(() => undefined), 'an answer of the cluster')
    await harness.proxmox.updateHaResource('vm:101', { state: 'stopped' })

    for (const line of ['ha status', 'down']) {
      const title = expect.stringContaining('2 guests out of HA since the shutdown')
      expect(await harness.say(line)).toMatchObject({ state: 'warning', title })
    }

    const { card } = await installation.carryOut('ha arm')
    expect(card).toMatchObject({ state: 'ok', title: 'HA armed' })
    await until(() => 'db' in site.describe().running, 'the start of db')
    expect(site.describe().ha).toMatchObject({
      'vm:101': { requested: 'stopped' },
      'vm:102': { requested: 'started' },
      'vm:105': { requested: 'started' },
      'ct:106': { requested: 'ignored' },
    })

    // From now on, `ignored` is somebody's decision.
    await harness.proxmox.updateHaResource('vm:102', { state: 'ignored' })
    expect((await harness.say('ha status')).title).not.toContain('shutdown')
    expect((await harness.say('ha arm', 'admin')).error?.code).toBe(pve === '9.2' ? 'is-armed' : 'cannot-disarm')

    await installation.carryOut('cluster start', { crashes: false })
    expect(harness.power.shutdowns.get('main')?.phase).toBe('started')
    expect(site.describe().ha['vm:102']?.requested).toBe('ignored')
  },
)
