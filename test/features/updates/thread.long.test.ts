import { expect, onTestFinished, test } from 'vitest'
import { openReaders } from '../../../src/app/clusters.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { startWatchers } from '../../../src/app/watch.ts'
import { startIncidentUpdaters } from '../../../src/app/worker/incidents.ts'
import { partsOf } from '../../chat/slack/installation.ts'
import { until } from '../../until.ts'
import { openOutdatedCluster } from './cluster.ts'

test('the migrations of `node update` are in its thread, with the names of the guests', async () => {
  const world = await openOutdatedCluster(2)
  const { endpoints, readToken: read, token: act } = world.installation.sim
  const main = {
    name: 'main',
    endpoints,
    tokens: { read, act },
    tls: { ca: `${world.installation.folder}/ca.pem` },
    poll: '250ms',
  }
  const parts = await partsOf(world.installation, 'worker', 'proof', {
    clusters: [main],
    channels: [{ post: ['web:general'] }],
  })
  const runtime = await openRuntime({ ...parts, name: 'worker' })
  const readers = openReaders(runtime)
  const updaters = startIncidentUpdaters(runtime, readers, false)
  const watchers = startWatchers(runtime, parts.config, readers)
  onTestFinished(async () => {
    await Promise.all([watchers.close(), ...updaters.map((one) => one.stop())])
    await runtime.close()
    await world.close()
  })

  const { id } = await world.runToEnd(await world.order('node update'))
  const readMoves = async () => (await world.messages()).filter(({ message }) => message.event?.kind === 'guest.moved')
  await until(async () => (await readMoves()).length >= 3, 'migrations of the three HA guests')

  for (const { threadId, message } of await readMoves()) {
    expect([threadId, message.title]).toEqual([id, expect.stringMatching(/^VM \d+ \(vm\d+\) migrated/)])
  }
}, 180_000)
