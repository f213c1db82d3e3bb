import { afterAll, beforeAll, expect, test } from 'vitest'
import { openDrills } from '../../../src/app/features/drills/drills.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { openRuntime, strings } from '../../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import { CardStage } from '../../../src/core/cards/outbox.ts'
import type { Language } from '../../../src/core/language.ts'
import type { Message } from '../../../src/core/message.ts'
import { type DrillReport, postReport } from '../../../src/features/drills/report/report.ts'
import { drillPicture } from '../../../src/features/drills/report/report-picture.ts'
import { read, workspace } from '../../chat/slack/installation.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { type DiscordStandIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'

let installation: TestInstallation
let slack: SlackStandIn
let discord: DiscordStandIn
let bot: Awaited<ReturnType<TestInstallation['bot']>>
let runtime: Awaited<ReturnType<typeof openRuntime>>
let drills: ReturnType<typeof openDrills>
const closers: (() => Promise<unknown>)[] = []

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 0 })
  slack = await workspace()
  discord = await startDiscord({ users: [{ name: 'luis', locale: 'en-US' }], channels: [{ name: 'ops' }] })
  const settings = {
    chat: {
      slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
      discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
      web: { listen: '127.0.0.1:0', signIn: 'none' },
    },
  }
  bot = await installation.bot('pictures', settings)
  const env = await installation.environment('pictures', settings)
  const environment = {
    ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }),
    redis: parseRedisUrl(installation.redis.url),
  }
  const config = loadConfig({ role: 'worker', env })
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  runtime = await openRuntime({ config, environment, key, name: 'test', membership: localMembership(true) })
  drills = openDrills(runtime, {})
  closers.push(() => runtime.close())
})

afterAll(async () => {
  for (const close of closers) await close()
  await Promise.all([discord.close(), slack.close()])
  await installation.close()
})

const report: DrillReport = {
  id: 'j-1',
  cluster: 'main',
  node: 'pve1',
  kind: 'shutdown',
  by: 'web:ana',
  startedAt: 1_800_000_000,
  endedAt: 1_800_000_240,
  verdict: 'passed',
  settled: true,
  lostAt: 1_800_000_070,
  backAt: 1_800_000_180,
  timeline: [{ at: 1_800_000_070, what: 'pve1 offline' }],
  guests: [100, 101].map((vmid) => ({
    sid: `vm:${vmid}`,
    name: `Win${vmid}`,
    from: 'pve1',
    predicted: { outcome: 'moves', to: 'pve2' },
    to: 'pve2',
    downAt: 1_800_000_020,
    upAt: 1_800_000_090,
    downSeconds: 70,
    uncertaintySeconds: 2,
    verdict: 'as-predicted',
  })),
}

/** Posts the report of a drill in the thread of its card. */
async function postIn(target: string, card: string, language: Language): Promise<void> {
  const own = { ...report, id: `j-${card}` }
  const message = { title: strings[language].ha.drill.labels.drill, state: 'ok', job: own.id } as const
  await runtime.outbox.put({ key: card, target, message, language, stage: CardStage.final })
  let count = 0
  const postInThread = (name: string, line: object) => {
    const threaded = { ...line, title: (line as { title: string }).title, state: 'info' } as const
    const key = `${card}.${own.id}.${name}`
    return runtime.outbox.put({ key, target, thread: card, language, stage: ++count, message: threaded })
  }
  const context = { postInThread, strings: strings[language], job: { language, cluster: 'main' }, drills }
  await postReport(context as unknown as Parameters<typeof postReport>[0], own)
}

/** A PNG with the rows of a node and two VMs, twice as large as it is shown. */
function expectPicture(png: Buffer): void {
  expect(png.subarray(0, 8).toString('hex')).toBe('89504e470d0a1a0a')
  expect([png.readUInt32BE(16), png.readUInt32BE(20)]).toEqual([960, 2 * (86 + 84 + 3 * 30)])
}

test('the picture of a drill is in its thread: Slack', async () => {
  await postIn(`slack:${slack.channels.ops}`, 'c-slack', 'es')
  const card = await slack.until(() => slack.messages('ops').find((one) => read(one).includes('Simulacro')), 20_000)
  const shown = await slack.until(() => card.replies.find(({ files }) => files.length === 1), 20_000)
  const [file] = shown.files as { url_private_download: string; title: string }[]
  expect(file!.title).toBe('Win100: 70 s; Win101: 70 s')
  expectPicture(await slack.file(file!.url_private_download))
  const attached = await slack.until(() => card.replies.find(({ files }) => files.length === 2), 20_000)
  expect(attached.files).toMatchObject([{ name: 'j-c-slack.md' }, { name: 'j-c-slack.json' }])
  expect(slack.violations).toEqual([])
})

test('the picture of a drill is in its thread: Discord', async () => {
  await postIn(`discord:${discord.channels.ops}`, 'c-discord', 'en')
  const card = await discord.until(() => discord.messages('ops').find((one) => textOf(one).includes('Drill')), 20_000)
  const sent = await discord.until(
    () => discord.calls('create_message').find(({ files }) => files.length === 1),
    20_000,
  )
  expect(sent.params.channel_id).toBe(card.id)
  expectPicture(sent.files[0]!)
  const report = discord.calls('create_message').find(({ files }) => files.length === 2)
  expect(JSON.stringify(report?.body)).toContain('attachment://j-c-discord.md')
  expect(JSON.stringify(sent.body)).toContain('Win100: 70 s; Win101: 70 s')
  expect(discord.violations).toEqual([])
})

test('a card that is edited to show the result gets the picture: Slack and Discord', async () => {
  const image = { alt: 'the timeline', url: (await drills.draw(drillPicture(report, strings.en)))! }
  const show = async (message: Message, stage: number): Promise<void> => {
    await runtime.outbox.put({ key: 'c-edit-slack', target: `slack:${slack.channels.ops}`, message, stage })
    await runtime.outbox.put({ key: 'c-edit-discord', target: `discord:${discord.channels.ops}`, message, stage })
  }
  await show({ title: 'Measuring', state: 'running' }, CardStage.running)
  const card = await slack.until(() => slack.messages('ops').find((one) => read(one).includes('Measuring')), 20_000)
  await discord.until(() => discord.messages('ops').find((one) => textOf(one).includes('Measuring')), 20_000)

  await show({ title: 'Drill passed', state: 'ok', image }, CardStage.final)

  const edit = await discord.until(
    () => discord.calls('update_message').find(({ files }) => files.length === 1),
    20_000,
  )
  expectPicture(edit.files[0]!)
  const upload = await slack.until(() => card.replies.find(({ files }) => files.length === 1), 20_000)
  expect(upload.files).toMatchObject([{ title: image.alt }])
  expect([...slack.violations, ...discord.violations]).toEqual([])
})

test('in the web chat the picture is in the thread, in `drill report`, and `drill history` shows the trend', async () => {
  await postIn('web:ops', 'c-web', 'es')
  const isShown = ({ image }: { image?: unknown }, { threadId }: { threadId?: string }) =>
    image !== undefined && threadId === 'c-web'
  const line = await bot.card(isShown, 'the picture', 'ops')
  expect(line.message.image!.alt).toBe('Win100: 70 s; Win101: 70 s')
  expectPicture(bytesOf(line.message.image!.url))
  await drills.saveReport(report)
  await bot.say('viewer', 'drill report', 'ops', 'es')
  const again = await bot.card(
    ({ title, image }, { threadId }) => /^Simulacro superado/.test(title) && !!image && !threadId,
    'the report',
    'ops',
  )
  expectPicture(bytesOf(again.message.image!.url))
  await bot.say('viewer', 'drill history', 'ops', 'es')
  const history = await bot.card(
    ({ title }) => title === '1 simulacro, el más reciente: superado',
    'the history',
    'ops',
  )
  expect(history.message.image!.alt).toMatch(/pve1 apagado ordenado: 70 s$/)
  expect(bytesOf(history.message.image!.url).subarray(1, 4).toString()).toBe('PNG')
  const { message } = await bot.card(
    ({ files }, { threadId }) => files !== undefined && threadId === 'c-web',
    'the files',
    'ops',
  )
  expect(message.files!.map(({ name }) => name)).toEqual(['j-c-web.md', 'j-c-web.json'])
  expect(JSON.parse(message.files![1]!.text)).toMatchObject({ id: 'j-c-web', verdict: 'passed' })
})

const bytesOf = (url: string) => Buffer.from(/^data:image\/png;base64,(.+)$/.exec(url)![1]!, 'base64')
