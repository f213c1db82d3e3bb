import { expect, onTestFinished, test } from 'vitest'
import { openReaders } from '../../../src/app/clusters.ts'
import { startIncidentUpdaters } from '../../../src/app/features/incidents/updaters.ts'
import { openEventLog, startWatchers } from '../../../src/app/features/watch/watch.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { listKnownGuests } from '../../../src/features/watch/inventory.ts'
import { until } from '../../until.ts'
import { openOutdatedCluster } from './cluster.ts'

test('the migrations of `node update` are in its thread, with the names of the guests', async () => {
  const proof = await openOutdatedCluster(2)
  const { endpoints, readToken: read, token: act } = proof.installation.sim
  const main = {
    name: 'main',
    endpoints,
    tokens: { read, act },
    tls: { ca: `${proof.installation.folder}/ca.pem` },
    poll: '250ms',
  }
  const parts = await proof.installation.settingsOf('worker', 'proof', {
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
    await proof.close()
  })

  // Wait until the new watcher has read the guests' names. Otherwise the first migration may be reported without one.
  const events = openEventLog(runtime, 'main')
  const knowsGuests = async () => listKnownGuests((await events.loadState()).state ?? {}).has('vm:201')
  await until(knowsGuests, "the watcher's first guest list")

  const { id } = await proof.runToEnd(await proof.order('node update'))
  const readMoves = async () => (await proof.messages()).filter(({ message }) => message.event?.kind === 'guest.moved')
  await until(async () => (await readMoves()).length >= 3, 'migrations of the three HA guests')

  for (const { threadId, message } of await readMoves()) {
    expect([threadId, message.title]).toEqual([id, expect.stringMatching(/^VM \d+ \(vm\d+\) migrated/)])
  }
})
