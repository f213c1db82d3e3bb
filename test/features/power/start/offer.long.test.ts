/** The offer to start a cluster whose nodes have come back. */

import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../../src/config.ts'
import { connect } from '../../../../src/engine/store/redis.ts'
import { ShutdownStore } from '../../../../src/features/power/shutdown-store.ts'
import { suggestStart } from '../../../../src/features/power/start/offer.ts'
import type { ClusterView } from '../../../../src/features/watch/freshness.ts'
import { readerOf } from '../../../commands/fixtures/readers.ts'
import { TestInstallation } from '../../../fixtures/test-installation.ts'
import { makeShutdownRecord } from '../shutdown-records.ts'
import { StoppedSite } from './stopped-site.ts'

const answering: ClusterView = { state: 'fresh', since: '', answeredBy: 'pve1' }

/** Returns all cards that are posted by then. */
async function checkForOffer({ harness }: StoppedSite, view: ClusterView) {
  const watch = { view: async () => view, loadState: async () => ({ revision: 0, lastCursor: 0 }) }
  await suggestStart('main', readerOf(harness.services), watch, harness.services)
  return [...harness.outbox.cards.values()]
}

test('it is posted once when the nodes are back, and not while they go down or are off', async () => {
  const stopped = await StoppedSite.open({ upTo: 'guests' })
  stopped.commandNodes()
  expect(await checkForOffer(stopped, answering)).toEqual([])

  await stopped.stopNodes()
  expect(await checkForOffer(stopped, { state: 'unseen', since: '' })).toEqual([])

  stopped.pressPower('pve1', 'pve2', 'pve3')
  await stopped.waitForBoot()
  await checkForOffer(stopped, answering)
  const [offer, ...others] = await checkForOffer(stopped, answering)

  expect(others).toEqual([])
  expect(offer).toMatchObject({ target: 'web:general', cluster: 'main' })
  expect(offer!.message.title).toBe('Cluster main is waiting for its start: pve1, pve2, pve3 came back')

  await stopped.harness.click(offer!.key, 'run.cluster.start', 'operator')
  expect(stopped.harness.enqueued).toMatchObject([{ worker: 'cluster-start', payload: { orderedBy: 'person' } }])
})

test('it is left to the UPS rule, unless the UPS has stopped answering', async () => {
  const stopped = await StoppedSite.open()
  const { power } = stopped.harness
  stopped.record.orderedBy = 'ups'
  power.rule = { runtimeLeftMs: 600_000, countdownMs: 60_000, forceAfterMs: 120_000, stableForMs: 300_000 }
  stopped.pressPower('pve1', 'pve2', 'pve3')
  await stopped.waitForBoot()

  power.ups = { state: 'read', source: 'mains', isBatteryLow: false }
  expect(await checkForOffer(stopped, answering)).toEqual([])

  power.ups = { state: 'unknown', fault: 'unreachable' }
  expect(await checkForOffer(stopped, answering)).toHaveLength(1)
})

test('a running installation posts it by itself, and its button finishes the start', async () => {
  const installation = await TestInstallation.start({ speed: 20 })
  onTestFinished(() => installation.close())
  const chat = await installation.both(await installation.environment('offer'))

  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  const longAgoMs = Date.now() - 3600_000
  await new ShutdownStore(redis, 'offer', installation.recordCrypto).save('main', makeShutdownRecord(longAgoMs))
  redis.disconnect()

  const offer = await chat.card(({ title }) => title.includes('is waiting for its start'), 'the offer')
  await chat.click('operator', offer.id, 'run.cluster.start')

  const { message } = await chat.card(({ state, job }) => state === 'ok' && job !== undefined, 'the end of the start')
  expect(message.title).toBe('Cluster main is up again')
})
