import { expect, onTestFinished, test } from 'vitest'
import { readHa } from '../../../src/cluster/guests/ha-state.ts'
import { describeOutlook } from '../../../src/cluster/ha/prediction/outlook.ts'
import { predictRecoveries } from '../../../src/cluster/ha/prediction/recovery.ts'
import { StartBlockerCache } from '../../../src/cluster/ha/prediction/start-blocker-cache.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { type CommandHarness, strings } from '../../commands/fixtures/harness.ts'
import { MemoryConfigStore } from '../../commands/fixtures/memory-config-store.ts'
import { openOddHarness } from '../../commands/fixtures/odd-harness.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { fieldOf } from '../guests/installation.ts'

async function predictForPve1({ proxmox }: CommandHarness, cache: StartBlockerCache, signal: AbortSignal) {
  return predictRecoveries(await readHa(proxmox, signal), ['pve1'], (sid, node) => cache.find(sid, node))
}

test('which guests can start nowhere else is still known after their node has failed', async ({ signal }) => {
  const harness = await openOddHarness()
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  const cache = new StartBlockerCache(harness.proxmox, new MemoryConfigStore())
  await cache.refresh(Date.now(), signal)
  harness.sim.cluster.nodes[0]!.config.guests.get(302)!.keys.scsi1 = 'Storage:vm-302-disk-1'
  expect((await predictForPve1(harness, cache, signal)).get('vm:302')?.outcome).toBe('down')
  await cache.refresh(Date.now() + 600_000, signal)
  cutPower(cluster, cluster.nodes[0]!)
  await cluster.clock.advance(30)
  await cache.refresh(Date.now() + 1_200_000, signal)
  const guests = ['vm:300', 'vm:302', 'ct:303', 'vm:304', 'ct:305', 'vm:308', 'vm:316']
  const recoveries = await predictForPve1(harness, cache, signal)
  const tied = guests.filter((sid) => recoveries.get(sid)?.outcome === 'down')
  expect(tied).toEqual(['vm:308', 'vm:316'])
})

test('a restart is only promised once the configuration of the guest has been read', async ({ signal }) => {
  const harness = await openOddHarness()
  onTestFinished(() => harness.close())
  const cache = new StartBlockerCache(harness.proxmox, new MemoryConfigStore())
  const forecast = async () => {
    const recovery = (await predictForPve1(harness, cache, signal)).get('vm:300')
    const guests = [{ guest: 'vm:300', haState: 'started', recovery }]
    return describeOutlook(
      { node: { name: 'pve1', state: 'offline' }, guests, hasQuorum: true },
      { strings: strings.en, language: 'en' },
    ).next
  }
  expect(await forecast()).toMatch(/^HA tries to restart vm:300.*could not verify/)
  await cache.refresh(Date.now(), signal)
  expect(await forecast()).toMatch(/^HA restarts vm:300/)
})

test('a local disk keeps a guest down after a power loss, but a migration copies it', async () => {
  const harness = await openOddHarness()
  onTestFinished(() => harness.close())
  const rowOf = async (line: string) =>
    (await harness.say(line)).table?.rows.find(([guest]) => guest?.includes('vm:302'))?.join()
  expect(await rowOf('impact pve1 kind:power')).toContain('stays down')
  expect(await rowOf('impact pve1 kind:migrate')).toContain('migrates live')

  const { fields = [] } = await harness.say('impact pve1 kind:migrate')
  const reason = fields.find(({ name }) => name.includes('half-replicated'))?.value
  expect(reason).toMatch(/copy its scsi.*node drain pve1 local:true/)
})

test('the card of a failed node promises a restart only for the guest that can start elsewhere', async () => {
  const installation = await TestInstallation.start({ scenario: 'odd', speed: 0 })
  onTestFinished(() => installation.close())
  const { cluster } = installation.sim
  const { resources } = cluster.nodes[0]!.config.ha
  for (const sid of resources.keys()) if (sid !== 'vm:300' && sid !== 'vm:308') resources.delete(sid)
  await cluster.clock.advance(60)
  const paths: string[] = []
  cluster.intercept = (call, carryOut) => carryOut().finally(() => paths.push(call.path))
  const { endpoints, readToken: read, token: act } = installation.sim
  const main = {
    name: 'main',
    endpoints,
    tokens: { read, act },
    tls: { ca: `${installation.folder}/ca.pem` },
    poll: '250ms',
  }
  const chat = await installation.both(
    await installation.environment('tied', { clusters: [main], channels: [{ post: ['web:general'] }] }),
  )
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  onTestFinished(() => redis.disconnect())
  await until(async () => (await redis.exists('tied:watch:main:kept')) === 1, 'the watcher to know the cluster')
  await until(() => paths.includes('/cluster/replication'), 'the guests to be read')
  cutPower(cluster, cluster.nodes[0]!)
  await cluster.clock.advance(15)
  cluster.clock.setSpeed(1)
  const { message } = await chat.card(
    ({ title }, { threadId }) => !threadId && title.startsWith('Node pve1'),
    'the incident',
    'general',
    40_000,
  )
  expect(fieldOf(message, 'What happens next')).toMatch(/HA restarts replicated on.*HA cannot start mapped-usb on/)
})
