import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'
import { cardWith, chatOf, read, workspace } from './installation.ts'

let installation: TestInstallation
let slack: SlackStandIn
let running: { close(): unknown }[]
let directMessages: string

const type = (line: string, channel = 'private') => slack.slash('/pve', line, { user: 'luis', channel })
const shownAlone = (part: string) =>
  slack.until(() => slack.ephemerals('luis').findLast((one) => read(one).includes(part)))

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 20 })
  slack = await workspace({
    channels: [{ name: 'ops' }, { name: 'public', hasBot: false }, { name: 'private', isPrivate: true, hasBot: false }],
  })
  const config = chatOf(slack, {
    roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`, `slack:${slack.users.ana}`] }],
  })
  const bot = await installation.bot('uninvited', config, { tempo: 10 })
  running = [await installation.localWorker('uninvited', config), bot, slack, installation]
  directMessages = await slack.dm('luis')
  for (const name of ['web1', 'db1']) {
    await type(`vm create name:${name} disk:1G`, 'ops')
    await cardWith(slack, 'ops', `(${name}) created`)
  }
})
afterEach(() => expect(slack.violations.filter((one) => !one.includes('not invited'))).toEqual([]))
afterAll(async () => {
  for (const part of running) await part.close()
})

test('a job from a private channel says how to invite the bot, and its end arrives', async () => {
  const earlierCount = slack.ephemerals('luis').length
  await type('backup run web1')
  expect(read(await shownAlone('✅'))).toContain('/invite @Quorum')
  expect(slack.ephemerals('luis').length - earlierCount).toBeLessThanOrEqual(2)
  await cardWith(slack, directMessages, '✅')
})

test('the end arrives as a direct message when the response URL has expired', async () => {
  await type('vm create name:late disk:1G')
  slack.advance(31 * 60_000)
  await cardWith(slack, directMessages, '(late) created')
})

test('what needs an approval is refused there', async () => {
  await type('vm delete web1')
  expect(read(await shownAlone('nobody else can see the request'))).toContain('/invite @Quorum')
  expect(JSON.stringify(slack.ephemerals('luis'))).not.toContain('approve:')
})

test('the later lines of a block arrive from there, and one that needs an approval is refused', async () => {
  await type('vm create name:pasted disk:1G\n/pve vm delete pasted')
  await cardWith(slack, directMessages, 'nobody else can see the request')

  await type('whoami\n/pve vm start nowhere9')
  await cardWith(slack, directMessages, 'nowhere9')
})

test.each(['mention', 'directMessage'] as const)(
  'a block in a %s is answered in order after a failed post',
  async (how) => {
    const channel = how === 'mention' ? 'ops' : directMessages
    const earlierCount = slack.messages(channel).length
    const message = { user: 'luis', channel, text: '```/pve vm show web1\n/pve vm show db1```' }
    slack.fail('chat.postMessage', 503)
    await slack[how](message)

    const listNames = () =>
      slack
        .messages(channel)
        .slice(earlierCount)
        .flatMap(({ text }) => /\((web1|db1)\)/.exec(text)?.[1] ?? [])
    await slack.until(() => listNames().length === 2)
    expect(listNames()).toEqual(['web1', 'db1'])
  },
)

test('what needs only a confirmation works there', async () => {
  await type('vm start db1', 'ops')
  await slack.until(() => slack.messages('ops').filter((one) => /✅.*db1/.test(one.text)).length === 2)
  await type('vm stop db1')
  await slack.click({ user: 'luis', target: await shownAlone('✋'), actionId: 'confirm:' })
  await slack.until(() => slack.ephemerals('luis').some(({ text }) => /✅.*db1/.test(text)))
})

test.each(['confirm', 'cancel'])('an offer ends there with a click on %s', async (actionId) => {
  await type(`create a vm called ${actionId}app1 with a 1G disk`)
  await slack.click({ user: 'luis', target: await shownAlone('💬'), actionId })
  await slack.until(() => !slack.ephemerals('luis').some(({ text }) => text.includes('💬')))
})

test('the request for a password arrives as a direct message', async () => {
  await type('storage add smb type:cifs server:172.16.1.20 share:backups username:luis')
  await slack.click({ user: 'luis', target: await shownAlone('smb'), actionId: 'confirm:' })
  await cardWith(slack, directMessages, 'quorum secret set')
})

test('an export is a whole file, and its card shows the beginning', async () => {
  await type('audit export json most:8', 'ops')
  const card = await cardWith(slack, directMessages, '8 recent entries')
  const file = await slack.until(() => card.replies[0]?.files[0])
  const entries = String(await slack.file(String(file.url_private), 'luis'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(entries).toHaveLength(8)
  expect(read(card)).toContain(`"seq":${entries[0].seq},`)
})

test('in a public channel without the bot, the text in place of a file says how to get the file', async () => {
  await type('blueprint export', 'public')
  const card = await cardWith(slack, 'public', 'as a blueprint')
  expect((await slack.until(() => card.replies[0])).text).toContain('/invite @Quorum')
})

test('an alert for a channel without the bot reaches the admins', async () => {
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  const outbox = new BullOutbox(redis, 'uninvited', installation.recordCrypto)
  running.unshift(outbox, { close: () => redis.disconnect() })
  const message = { title: 'Node pve1 offline', state: 'failed' } as const
  await outbox.put({ key: 'alert', target: `slack:${slack.channels.private}`, message, stage: 1 })
  expect(read(await cardWith(slack, directMessages, 'Node pve1 offline'))).toContain('/invite @Quorum')
})

test('a pasted link is planned whole, although Slack shortens its label', async () => {
  const url = `https://cdimage.debian.org/${'long-folder/'.repeat(8)}debian-13.iso`
  await slack.mention({ user: 'luis', channel: 'ops', text: `storage download ${url} --explain` })
  await shownAlone(`--url ${url}`)
})
