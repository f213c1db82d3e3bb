import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { openWriters } from '../../../src/app/clusters.ts'
import { startIncidentUpdaters } from '../../../src/app/features/incidents/updaters.ts'
import { openEventLog } from '../../../src/app/features/watch/watch.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { homeView } from '../../../src/chat/slack/home.ts'
import { ShutdownStore } from '../../../src/features/power/shutdown-store.ts'
import { newState } from '../../../src/features/watch/state.ts'
import { startUps } from '../../../src/simulator/ups/nut-server.ts'
import { onRequests } from '../../bench/requests.ts'
import { makeShutdownRecord } from '../../features/power/shutdown-records.ts'
import { listen, listenAndHangUp } from '../../fixtures/tcp.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { elementsOf, type SlackStandIn, viewProblems } from '../../stand-ins/slack/index.ts'
import { worst } from '../renderings.ts'
import { cardWith, read, workspace } from './installation.ts'

let installation: TestInstallation
let slack: SlackStandIn
let closeBot: (() => Promise<void>) | undefined
let botCount = 0

beforeAll(async () => {
  // `onRequests` knows a node by its port, which a pipe does not have.
  installation = await TestInstallation.start({ transport: 'tls', speed: 10 })
})
afterAll(() => installation.close())
beforeEach(async () => {
  slack = await workspace()
})
afterEach(async () => {
  await closeBot?.()
  await slack.close()
  expect(slack.violations).toEqual([])
})

/** ana and luis are operators in the cluster's channel alone, eva is a viewer, and the guest has no role. */
async function startBot(more: object = {}) {
  const { botToken, appToken, apiUrl, users } = slack
  const channels = [`slack:${slack.channels.ops}`]
  const config = {
    chat: { slack: { botToken, appToken, apiUrl }, web: { listen: '127.0.0.1:0', signIn: 'none' } },
    channels: [{ cluster: 'main', post: channels }],
    roles: [
      { role: 'operator', who: [`slack:${users.ana}`, `slack:${users.luis}`], channels },
      { role: 'viewer', who: [`slack:${users.eva}`] },
    ],
    people: [{ name: 'ana', ids: [`slack:${users.ana}`], language: 'es' }],
    approvals: { destroys: 1 },
    ...more,
  }
  const prefix = `home${++botCount}`
  closeBot = (await installation.bot(prefix, config, { tempo: 20 })).close
  return { prefix, config }
}

async function openHome(user: string) {
  const before = slack.home(user)
  await slack.openHome(user)
  return slack.until(() => slack.home(user) !== before && slack.home(user))
}

const linksOf = (view: Parameters<typeof elementsOf>[0]) => elementsOf(view).flatMap(({ element }) => element.url ?? [])
const linkTo = ({ channel, ts }: { channel: string; ts: string }) =>
  expect.stringContaining(`/archives/${channel}/p${ts.replace('.', '')}`)

test('it begins with the verdict of `status`, in the language of the person', async () => {
  await startBot()
  await slack.slash('/pve', 'status', { user: 'luis', channel: 'ops' })
  const card = await cardWith(slack, 'ops', 'pve3')

  const home = await openHome('luis')
  expect(read({ blocks: home.blocks[0] })).toBe(read({ blocks: card.blocks[0] }))
  expect(read(home)).toMatch(/Waiting for you None Open incidents None Cluster main .*pve3/s)
  expect(read(await openHome('ana'))).toMatch(/Tus pendientes Ninguno Incidentes abiertos Ninguno Clúster main/)
})

test('a power cut leads the tab, also while no worker runs', async () => {
  const { sim, folder } = installation
  const ups = await startUps(sim.cluster, { pace: 'real' })
  onTestFinished(() => ups.close())
  const cluster = {
    name: 'main',
    endpoints: sim.endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { ca: `${folder}/ca.pem` },
    ups: { address: `127.0.0.1:${ups.address.port}` },
  }
  await startBot({ clusters: [cluster] })
  expect(read(await openHome('luis'))).not.toContain('battery')

  ups.change({ mains: 'off' })
  const readVerdict = async () => read({ blocks: (await openHome('luis')).blocks[0] })
  await expect.poll(readVerdict, { interval: 1000 }).toContain('main runs on battery')
  ups.change({ mains: 'on' })
})

test('somebody without a role learns nothing about the cluster, also after others have looked', async () => {
  await startBot()
  await openHome('luis')

  const text = read(await openHome('guest'))
  expect(text).toContain('You have no role')
  expect(text).not.toMatch(/main|pve|incident/i)
})

test('a role that is limited to a pool shows neither the cluster nor its incidents', async () => {
  await startBot({ roles: [{ role: 'operator', who: [`slack:${slack.users.luis}`], pools: ['web'] }] })

  expect(read(await openHome('luis'))).toMatch(/^Waiting for you None Updated/)
})

test('a confirmation waits for its requester, then the approval for the other operator', async () => {
  const { prefix, config } = await startBot()
  const worker = await installation.localWorker(prefix, config)
  onTestFinished(() => worker.close())
  await slack.slash('/pve', 'vm delete debian-12-template', { user: 'luis', channel: 'ops' })
  const card = await cardWith(slack, 'ops', 'Confirm')

  const asking = await openHome('luis')
  expect(read(asking)).toMatch(/debian-12-template.*Needs your confirmation/s)
  expect(linksOf(asking)).toEqual([linkTo(card)])
  expect(linksOf(await openHome('ana'))).toEqual([])

  await slack.click({ user: 'luis', target: card, actionId: 'confirm:' })
  await cardWith(slack, 'ops', 'Approve')
  const approving = await openHome('ana')
  expect(read(approving)).toMatch(/debian-12-template.*necesita tu aprobación/s)
  expect(linksOf(approving)).toEqual([linkTo(card)])
  for (const other of ['luis', 'eva']) expect(read(await openHome(other))).toContain('Waiting for you None')

  await slack.click({ user: 'ana', target: approving, actionId: 'Abrir' })
  await slack.click({ user: 'ana', target: card, actionId: 'reject:' })
  await cardWith(slack, 'ops', 'Rejected')
  await slack.click({ user: 'ana', target: approving, actionId: 'Actualizar' })
  await slack.until(() => read(slack.home('ana')).includes('Tus pendientes Ninguno'))
})

test('an open incident has a link to its card', async () => {
  const { prefix, config } = await startBot()
  const runtime = await openRuntime({ ...(await installation.settingsOf('worker', prefix, config)), name: 'worker' })
  const updaters = startIncidentUpdaters(runtime, openWriters(runtime), false)
  onTestFinished(async () => {
    await Promise.all(updaters.map((updater) => updater.stop()))
    await runtime.close()
  })
  const log = openEventLog(runtime, 'main')
  const at = new Date().toISOString()
  const event = { kind: 'node.lost', cluster: 'main', key: 'pve1', severity: 'critical', node: 'pve1', at } as const
  await log.append((await log.acquireLease('test', 60_000))!, await log.loadState(), newState(0, 0, 0), [event])
  const card = await cardWith(slack, 'ops', 'Node pve1 offline')
  await slack.until(() => slack.calls('chat.postMessage')[0]?.outcome === 'ok')

  await expect.poll(async () => linksOf(await openHome('eva'))).toEqual([linkTo(card)])
  expect(read(slack.home('eva'))).toMatch(/Open incidents \*❌ Node pve1 offline/)
})

test('many people at once cost Proxmox no more requests than one', async () => {
  await startBot({
    roles: [{ role: 'viewer', who: ['luis', 'eva', 'guest'].map((name) => `slack:${slack.users[name]}`) }],
  })
  const paths: string[] = []
  onTestFinished(onRequests(installation.sim.endpoints, ({ path }) => paths.push(path)))

  await Promise.all(['luis', 'eva', 'guest'].flatMap((user) => Array.from({ length: 5 }, () => slack.openHome(user))))
  await slack.until(() => slack.calls('views.publish').filter(({ outcome }) => outcome === 'ok').length === 15)
  expect(paths.filter((path) => path === '/cluster/tasks')).toHaveLength(1)
})

test('a cluster that cannot be read is said to be so', async () => {
  const tokens = { read: { ...installation.sim.readToken, secret: '11111111-2222-4333-8444-555555555555' } }
  await startBot({
    clusters: [
      { name: 'main', endpoints: installation.sim.endpoints, tokens, tls: { ca: `${installation.folder}/ca.pem` } },
    ],
  })

  expect(read(await openHome('eva'))).toMatch(
    /^\*\S+ Cluster main (?:cannot be read|has not answered yet).*Open incidents None/s,
  )
})

test.for([
  ['refuse', listenAndHangUp],
  ['never answer', () => listen('127.0.0.1', (socket) => socket.on('error', () => {}))],
] as const)('a cluster that was shut down says why, if its nodes %s', async ([, openPort]) => {
  const endpoints = [`https://127.0.0.1:${await openPort()}`]
  const tokens = { read: installation.sim.readToken }
  const { prefix, config } = await startBot({
    clusters: [{ name: 'main', endpoints, tokens, tls: { ca: `${installation.folder}/ca.pem` } }],
  })
  const runtime = await openRuntime({ ...(await installation.settingsOf('bot', prefix, config)), name: 'bot' })
  onTestFinished(() => runtime.close())
  const store = new ShutdownStore(runtime.queueRedis, prefix, installation.recordCrypto)
  await store.save('main', makeShutdownRecord(Date.now(), { orderedBy: 'ups' }))

  expect(read(await openHome('luis'))).toMatch(/its UPS was on battery.*cluster start/s)
})

test('the Messages tab publishes nothing, so an app without a Home tab works as before', async () => {
  await startBot()
  await slack.openHome('luis', 'messages')
  await openHome('eva')

  expect(slack.calls('views.publish')).toHaveLength(1)
})

test('`doctor` has Slack check the tab and the cards', async () => {
  await startBot({ roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`] }] })
  await slack.slash('/pve', 'doctor', { user: 'luis', channel: 'ops' })

  const card = await slack.until(() => slack.ephemerals('luis').find((one) => read(one).includes('Slack: cards')))
  expect(read(card)).toContain('Slack accepts all 8 kinds')
})

test('the worst of cards in 30 clusters stay within every limit', () => {
  const messages = Object.values(worst)
  const entries = Array.from({ length: 30 }, (_, index) => ({ message: messages[index % messages.length]! }))
  const clusters = entries.map(({ message }, index) => ({ name: `c${index}`, status: message }))
  const content = { clusters, waiting: entries, incidents: entries }

  expect(viewProblems(homeView({ look: { language: 'es' }, updated: '', content }, new Map()))).toEqual([])
})
