/** A team whose roles come from a Slack group, with a real bot and worker. The bot goes down before a node does. */
import { expect, onTestFinished, test } from 'vitest'
import { cutNetwork } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { workspace } from '../../../chat/slack/installation.ts'
import { TestInstallation, until } from '../../../fixtures/test-installation.ts'
import { PushoverStandIn } from '../../../stand-ins/pushover/stand-in.ts'

test("without the bot, the phone of the group's member rings, and not that of the viewer who is on call", async () => {
  const users = [{ name: 'vera' }, { name: 'luis' }]
  const slack = await workspace({ users, usergroups: [{ id: 'S1', handle: 'ops', users: ['luis'] }] })
  const pushover = await PushoverStandIn.start()
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(async () => {
    await installation.close()
    await Promise.all([slack.close(), pushover.close()])
  })

  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  const people = users.map(({ name }) => ({
    name,
    ids: [`slack:${slack.users[name]}`],
    pushover: { user: pushover.addUser() },
  }))
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    chat: {
      web: { listen: '127.0.0.1:0', signIn: 'link' },
      slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    },
    people,
    roles: [
      { role: 'operator', who: ['slack:group:S1'] },
      { role: 'viewer', who: ['vera'] },
    ],
    oncall: {
      rotation: { everyone: ['vera', 'luis'] },
      policy: { critical: [{ after: '0s', notify: ['person', 'next'] }] },
      pushover: { url: pushover.url, token: pushover.token },
    },
  }
  const { redis } = installation.openKeyspace('groups')
  const bot = await installation.bot('groups', settings)
  await until(async () => (await redis.keys('groups:groups:*')).length === people.length, 'the groups to be stored')
  await bot.close()

  // The worker starts only now, so it has never learned the groups from the bot.
  await installation.localWorker('groups', settings)
  await until(async () => (await redis.keys('groups:*:beat')).length > 0, 'the first poll')
  cutNetwork(sim.cluster, sim.cluster.nodes[2]!)
  await until(async () => {
    await sim.cluster.clock.advance(3)
    return pushover.messages.length > 0
  }, 'an alert')

  expect(pushover.messages.map(({ user }) => user)).toEqual([people[1]!.pushover.user])
})
