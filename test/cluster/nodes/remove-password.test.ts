/** `cluster remove` in an installation without a root worker, where the requester enters root's password. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { labRoles } from '../../../src/app/membership.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { ask, form } from '../../fixtures/http.ts'
import { type LocalBot, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { fieldOf } from '../guests/installation.ts'

const remove = 'cluster remove pve3 unplugged:yes'
const password = 'password-of-the-members'

let installation: TestInstallation
let chat: LocalBot

const config = () => installation.sim.cluster.nodes[0]!.config
const listMembers = () => config().corosync!.nodes.map(({ name }) => name)

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 20 })
  const { cluster } = installation.sim
  for (const { shadow } of cluster.nodes) shadow.set('root@pam', password)
  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(120)

  const env = await installation.environment('remove', {
    roles: [...labRoles, { role: 'admin', who: ['web:second'] }],
    http: { listen: '127.0.0.1:0', publicUrl: 'https://bot.example.org', monitoring: { listen: '127.0.0.1:0' } },
  })
  chat = await installation.both(env)
})
afterAll(() => installation?.close())

/** Orders the removal, has it approved and enters the password. Returns the approver's question and the last card. */
async function removeWith(secret: string, channel: string): Promise<{ question: Message; end: Message }> {
  const waitForButton = (action: string) =>
    chat.card(({ actions = [] }) => actions.some(({ id }) => id === action), action, channel)
  const id = await chat.ask('admin', remove, channel)
  await waitForButton('confirm')
  await chat.click('admin', id, 'confirm')
  const { message: question } = await waitForButton('approve')
  await chat.click('second', id, 'approve')

  const { text = '' } = (await chat.card(({ text }) => /\/secret\//.test(text ?? ''), 'the link', channel)).message
  const path = /\/secret\/s-[\da-f]+/.exec(text)![0]
  await ask(chat.http + path, form({ code: /\b\d{6}\b/.exec(text)![0], secret }))

  const hasEnded = ({ state }: Message) => ['ok', 'warning', 'failed'].includes(state)
  const { message: end } = await chat.card((message, card) => card.id === id && hasEnded(message), 'the end', channel)
  return { question, end }
}

test('a second factor of root is refused before anybody approves, with the line to run by hand', async () => {
  const root = config().access.users.get('root@pam')!
  root.tfa = true
  const { error } = await chat.answerTo('admin', remove, 'factor')
  root.tfa = false

  expect(error).toMatchObject({ code: 'second-factor-in-job', hint: expect.stringContaining('pvecm delnode pve3') })
})

test('a mistyped password changes nothing, and the card offers the command again', async () => {
  const { end } = await removeWith('mistyped', 'mistyped')

  expect(end.error).toMatchObject({ code: 'entered-root-password', hint: remove })
  expect(listMembers()).toContain('pve3')
})

test('the question says that the password is needed, and neither the chat nor Redis gets it', async () => {
  const redis = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
  const monitor = await redis.monitor()
  const commands: string[] = []
  monitor.on('monitor', (_time, args: string[]) => commands.push(args.join(' ')))

  const { question, end } = await removeWith(password, 'right')
  await until(() => commands.some((command) => command.includes('removed from')), 'the result in Redis')
  monitor.disconnect()
  redis.disconnect()

  expect(fieldOf(question, "Needs root's password")).toContain('outside the chat')
  expect(end.title).toContain('pve3 removed from')
  expect(listMembers()).toEqual(['pve1', 'pve2'])
  expect(commands.join() + JSON.stringify(await chat.messages('right'))).not.toContain(password)
})
