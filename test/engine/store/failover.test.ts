import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import { isInUse, showPresence } from '../../../src/engine/store/presence.ts'
import { openQueue, startQueueWorker } from '../../../src/engine/store/queues.ts'
import { connect, waitUntilConnected } from '../../../src/engine/store/redis.ts'
import { probeWrite } from '../../../src/engine/store/write-probe.ts'
import { until } from '../../until.ts'
import { RedisServers, swapRoles } from './redis-servers.ts'

test('after a failover behind one address, every connection finds the new primary, and no write is lost', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-redis-'))
  const servers = new RedisServers(folder)
  onTestFinished(async () => {
    servers.close()
    await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  const [primary, replica] = await servers.startPair()
  const forwarder = await servers.openAddress(primary)
  const address = parseRedisUrl(forwarder.url)!
  const open = async (mode: 'queue' | 'request') => {
    const connection = connect(address, mode, () => {})
    onTestFinished(() => connection.disconnect())
    await waitUntilConnected(connection)
    return connection
  }

  const [redis, request, subscriber] = await Promise.all([open('queue'), open('request'), open('queue')])
  const done: string[] = []
  const queue = openQueue('jobs', { redis, prefix: 'q' }, {})
  const worker = startQueueWorker('jobs', { redis, prefix: 'q' }, async ({ name }) => done.push(name), {})
  onTestFinished(() => worker.close(true))
  showPresence(subscriber, 'q')
  await worker.waitUntilReady()
  await until(() => isInUse(primary.redis, 'q'), 'the subscription')

  await swapRoles(primary, replica)
  const writes = Promise.all([redis.rpush('list', 'a'), redis.rpush('list', 'b'), queue.add('during', {})])
  // The address still leads to the old primary. The second probe falls between two connections.
  await until(async () => !(await primary.redis.info('replication')).includes('link_status:down'), 'the copy')
  expect([await probeWrite(request, 'q'), await probeWrite(request, 'q')]).toEqual(['read-only', 'read-only'])
  const transaction = redis.multi().rpush('list', 'c').exec()

  forwarder.server = replica
  await Promise.all([writes, transaction])
  expect(await replica.redis.lrange('list', 0, -1)).toEqual(['a', 'b', 'c'])
  await until(async () => (await probeWrite(request, 'q')) === 'writable', 'a request to be taken')
  await until(() => isInUse(replica.redis, 'q'), 'the subscription to move')
  await until(() => done.includes('during'), 'the job')
})
