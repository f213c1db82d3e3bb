/** A real worker is stopped during a node's failure, and started again when that failure is over. */
import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../../src/config.ts'
import { connect } from '../../../../src/engine/store/redis.ts'
import { cutPower, powerOn } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { TestInstallation, until } from '../../../fixtures/test-installation.ts'
import { PushoverStandIn } from '../../../stand-ins/pushover/stand-in.ts'

const nextAfterSeconds = 15

test('the next person sleeps on, and the one who was alerted gets the end with a range of time', async () => {
  const installation = await TestInstallation.start({ seed: 5, speed: 0 })
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  const pushover = await PushoverStandIn.start()
  onTestFinished(async () => {
    redis.disconnect()
    await installation.close()
    await pushover.close()
  })

  const names = ['ana', 'luis']
  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  const steps = [
    { after: '0s', notify: ['person'] },
    { after: `${nextAfterSeconds}s`, notify: ['next'] },
  ]
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    people: names.map((name) => ({ name, pushover: { user: pushover.addUser() } })),
    oncall: {
      rotation: { everyone: names },
      policy: { critical: steps },
      pushover: { url: pushover.url, token: pushover.token },
    },
  }
  const worker = await installation.worker('restart', settings)
  await until(async () => (await redis.keys('restart:*:beat')).length > 0, 'the first poll')

  const { cluster } = sim
  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(10)
  await until(() => pushover.messages.length > 0, 'the alert')
  const dueAt = Date.now() + nextAfterSeconds * 1000
  await worker.kill9()

  powerOn(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(120)
  await until(() => Date.now() > dueAt, 'the next step to be due')
  await installation.worker('restart', settings)
  await until(async () => {
    await cluster.clock.advance(1)
    return pushover.messages.some(({ title }) => title.includes('Resolved'))
  }, 'the end')

  expect(pushover.messages).toMatchObject([
    { title: 'main: Node pve3 offline', priority: 2 },
    {
      title: expect.stringMatching(/^main: Resolved: node pve3 was offline for .* – /),
      priority: 0,
      user: pushover.messages[0]!.user,
    },
  ])
})
