/**
 * Creates a cluster and joins hosts by address, with real processes and passwords that the requester enters.
 * For the joins, the configuration has passwords of its own, which no host may receive.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { labRoles } from '../../../src/app/membership.ts'
import { createLoginsByEnteredPassword, logInAsRoot } from '../../../src/cluster/hosts/root-login.ts'
import type { Message } from '../../../src/core/message.ts'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { visibleText } from '../../card-text.ts'
import { findFreePort } from '../../fixtures/free-port.ts'
import {
  type LocalBot,
  ownAddresses,
  TestInstallation,
  until,
  type WorkerProcess,
} from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { makeHostCertificate, RecordingHost } from './recording-host.ts'

const stored = { cluster: 'stored-for-the-cluster', host: 'stored-for-a-host' }
const passwordOf = (name: string): string => `entered-for-${name}`

let installation: TestInstallation
let chat: Chat
let worker: WorkerProcess
let settings: { clusters: [object]; hosts: object[]; roles: object[]; http: object }
let stranger: RecordingHost
let listedHost: RecordingHost
/** Every request that a simulated node has carried out. */
const simulatedRequests: string[] = []
const usedLinks = new Set<string>()

const node = (name: string): SimNode => installation.sim.cluster.nodes.find((one) => one.name === name)!
const addressOf = (name: string): string =>
  installation.sim.endpoints[installation.sim.cluster.nodes.indexOf(node(name))]!
const joins = (name: string) => node(name).tasks.filter(({ type }) => type === 'clusterjoin')

beforeAll(async () => {
  installation = await TestInstallation.start({ scenario: 'empty', speed: 200, ...ownAddresses() })
  const { sim } = installation
  for (const one of sim.cluster.nodes) one.shadow.set('root@pam', passwordOf(one.name))
  sim.cluster.intercept = (call, carryOut) => {
    simulatedRequests.push(JSON.stringify([call.path, call.params]))
    return carryOut()
  }

  const certificate = await makeHostCertificate('pve4')
  stranger = await RecordingHost.start(certificate)
  listedHost = await RecordingHost.start(certificate)
  const listen = `127.0.0.1:${await findFreePort()}`
  settings = {
    clusters: [
      {
        name: 'main',
        endpoints: [addressOf('pve1')],
        tokens: { read: sim.readToken, act: sim.token },
        tls: { ca: `${installation.folder}/ca.pem` },
        root: { password: stored.cluster },
      },
    ],
    // These names are what the stranger's address and certificate resemble.
    hosts: ['localhost', 'pve4'].map((name) => ({
      name,
      endpoint: `https://${listedHost.address}`,
      password: stored.host,
      tls: { fingerprints: [certificate.fingerprint] },
    })),
    roles: [...labRoles, { role: 'admin', who: ['web:second'] }],
    http: { listen, publicUrl: `http://${listen}`, monitoring: { listen: '127.0.0.1:0' } },
  }
})

afterAll(async () => {
  stranger?.close()
  listedHost?.close()
  await installation?.close()
})

const offers = (action: string) => (message: Message) => message.actions?.some(({ id }) => id === action) === true

/** Types the line, confirms it and has it approved. Returns the id of its card. */
async function orderJoin(address: string, channel: string): Promise<string> {
  await chat.say('admin', `cluster join ${address}`, channel)
  const { id } = await chat.card(offers('confirm'), 'the plan', channel)
  await chat.click('admin', id, 'confirm')
  await chat.card(offers('approve'), 'the request for an approval', channel)
  await chat.click('second', id, 'approve')
  return id
}

/** Answers the next one-time link in the channel. Returns the title of its card. */
async function enterPassword(password: string, channel: string): Promise<string> {
  const linkOf = ({ text = '' }: Message) => /http:\S+\/secret\/s-[\da-f]+/.exec(text)?.[0]
  const isNew = (message: Message) => linkOf(message) !== undefined && !usedLinks.has(linkOf(message)!)
  const { message } = await chat.card(isNew, 'a one-time link', channel, 30_000)
  const link = linkOf(message)!
  usedLinks.add(link)

  const code = /\b\d{6}\b/.exec(message.text!.replace(link, ''))![0]
  const reply = await fetch(link, { method: 'POST', body: new URLSearchParams({ code, secret: password }) })
  expect(reply.status).toBe(200)
  return message.title
}

async function endOf(id: string, channel: string): Promise<Message> {
  const hasEnded = ({ state }: Message) => ['ok', 'warning', 'failed'].includes(state)
  return (await chat.card((message, card) => card.id === id && hasEnded(message), 'its end', channel, 40_000)).message
}

describe('cluster create', () => {
  const line = 'cluster create office'
  const creations = () => node('pve1').tasks.filter(({ type }) => type === 'clustercreate')
  const asksForPassword = ({ text = '' }: Message): boolean => text.includes('/secret/')
  let asAfterSetup: object
  let bot: LocalBot

  beforeAll(async () => {
    asAfterSetup = { ...settings, clusters: [{ ...settings.clusters[0], root: undefined }], hosts: undefined }
    bot = await installation.bot('create', asAfterSetup)
    chat = bot
    worker = await installation.worker('create', asAfterSetup)
  })
  afterAll(() => Promise.all([bot.close(), worker.stop()]))

  async function orderCluster(channel: string, where: Chat = chat): Promise<string> {
    await where.say('admin', line, channel)
    const { id } = await where.card(offers('confirm'), 'the plan', channel)
    await where.click('admin', id, 'confirm')
    return id
  }

  test.each(['root', 'hosts'] as const)('with a password under %s:, it waits for a worker with --root', async (key) => {
    const entries = {
      root: { clusters: settings.clusters },
      hosts: { hosts: [{ name: 'pve1', endpoint: addressOf('pve1'), password: stored.host }] },
    }
    const other = await installation.both(await installation.environment(key, entries[key]))
    await orderCluster('general', other)

    await other.card((message) => visibleText(message).includes('--root'), 'the wait for that worker')
    expect(JSON.stringify(await other.messages())).not.toContain('secret set')
    expect(simulatedRequests.join()).not.toContain('stored-for')
    await other.close()
  })

  test('only an admin can order it, and not for a time at which nobody may be there', async () => {
    expect((await chat.answerTo('operator', line, 'role')).error?.code).toBe('not-allowed')
    expect((await chat.answerTo('admin', `${line} at:02:00`, 'at')).error?.code).toBe('at-needs-person')
  })

  test('if root has a second factor, the card has the shell line and nobody is asked for a password', async () => {
    const root = node('pve1').config.access.users.get('root@pam')!
    root.tfa = true
    const { error } = await endOf(await orderCluster('factor'), 'factor')
    delete root.tfa

    expect(error).toMatchObject({ code: 'second-factor-in-job', hint: expect.stringContaining('pvecm create office') })
    expect((await chat.messages('factor')).filter(({ message }) => asksForPassword(message))).toEqual([])
  })

  test('a wrong password changes nothing, and another try needs a new confirmation', async () => {
    const id = await orderCluster('mistyped')
    await enterPassword('mistyped', 'mistyped')

    const { error, job } = await endOf(id, 'mistyped')
    expect(error).toMatchObject({ code: 'create-mistyped-password', commands: [line] })
    expect((await chat.answerTo('admin', `job retry ${job}`, 'again')).error?.code).toBe('decide-again')
    expect(creations()).toEqual([])
  })

  test('a host whose certificate is not trusted does not receive the password', async () => {
    const proxmox = createProxmoxWriter({
      cluster: 'main',
      endpoints: [`https://${stranger.address}`],
      tls: { ca: installation.sim.ca },
      auth: { token: { id: 'quorum@pve!act', secret: new Secret('token') } },
    })
    const login = logInAsRoot(createLoginsByEnteredPassword(proxmox), { host: 'pve1' }, new Secret(passwordOf('pve1')))

    await expect(login.finally(() => proxmox.close())).rejects.toThrow(/certificate/i)
    expect(stranger.requests).toEqual([])
  })

  test('a worker without --root creates the cluster once, also across a crash, and keeps no password', async () => {
    const { clock } = installation.sim.cluster
    const id = await orderCluster('create')
    clock.setSpeed(1)
    expect(await enterPassword(passwordOf('pve1'), 'create')).toContain("root's password of pve1")
    await until(() => creations().length > 0, 'the task that creates it')

    const killed = worker
    await killed.kill9()
    clock.setSpeed(200)
    worker = await installation.worker('create', asAfterSetup)
    await enterPassword(passwordOf('pve1'), 'create')

    expect((await endOf(id, 'create')).title).toBe('Cluster office created: pve1 has quorum')
    expect(creations()).toHaveLength(1)
    expect(JSON.stringify([await chat.messages('create'), killed.log, worker.log])).not.toContain('entered-for')
    for (const link of usedLinks) expect((await fetch(link)).status).toBe(404)
  })
})

describe('cluster join', () => {
  beforeAll(async () => {
    if (!node('pve1').config.corosync) formCluster([node('pve1')], 'office')
    chat = await installation.bot('join', settings)
    worker = await installation.worker('join', settings, ['--root'])
  })

  test('nobody is asked for a password for a server that is not Proxmox VE', async () => {
    const { error } = await endOf(await orderJoin(stranger.address, 'other'), 'other')

    expect(error?.code).toBe('join-not-proxmox')
    expect(stranger.requests).toEqual([expect.stringMatching(/^GET \/api2\/json\/access\/domains /)])
  })

  test.each([
    ['pve4', 'join-name-reserved'],
    ['pve1', 'join-name-in-use'],
    ['$(reboot)', 'join-bad-name'],
  ])('a host that calls itself %s is refused, and receives only the password entered for it', async (name, code) => {
    stranger.actAs(name)
    stranger.requests.length = 0
    const id = await orderJoin(stranger.address.replace('127.0.0.1', 'localhost'), code)
    await enterPassword('entered-for-the-stranger', code)

    expect((await endOf(id, code)).error?.code).toBe(code)
    const received = stranger.requests.join('\n')
    expect(received.match(/password=[^&\s]*/g)).toEqual(['password=entered-for-the-stranger'])
    expect(received).not.toMatch(/stored-for|PVEAPIToken/)
  })

  test('neither a retry nor a later job connects to that host', async () => {
    const { job } = (await chat.card(({ state }) => state === 'failed', 'the job', 'join-name-reserved')).message
    stranger.connectionCount = 0

    await chat.say('admin', `job retry ${job}`, 'retry')
    const { message } = await chat.card(({ error }) => error !== undefined, 'the refusal', 'retry')
    await chat.say('admin', 'cluster join pve4', 'later')
    const { id } = await chat.card(offers('confirm'), 'the plan', 'later')
    await chat.click('admin', id, 'confirm')
    await endOf(id, 'later')

    expect(message.error?.code).toBe('decide-again')
    expect(listedHost.requests.join()).toContain(stored.host)
    expect(stranger.connectionCount).toBe(0)
  })

  test('a host that shows another certificate once the password is entered does not receive it', async () => {
    const id = await orderJoin(stranger.address, 'changed')
    await chat.card(({ text = '' }) => text.includes('/secret/'), 'a one-time link', 'changed')
    stranger.showCertificate(await makeHostCertificate('pve4'))
    stranger.requests.length = 0
    await enterPassword('entered-for-the-stranger', 'changed')

    expect((await endOf(id, 'changed')).error?.code).toBe('join-certificate-changed')
    expect(stranger.requests).toEqual([])
  })

  test('a host joins with two entered passwords, and takes a VM at once', async () => {
    const id = await orderJoin(addressOf('pve2'), 'pve2')
    expect(await enterPassword(passwordOf('pve2'), 'pve2')).toContain("root's password of 127.")
    expect(await enterPassword(passwordOf('pve1'), 'pve2')).toContain("root's password of pve1")
    const end = await endOf(id, 'pve2')
    expect(end.title).toBe('pve2 joined cluster office; pve1 confirms its vote')

    await chat.say('admin', 'vm create web1 node:pve2', 'vm')
    await chat.card(({ title }) => title.endsWith('(web1) created on pve2'), 'the VM', 'vm')
    expect(simulatedRequests.join()).not.toContain('stored-for')
  })

  test('after a crash during the join, a worker without --root completes it, and the host joins once', async () => {
    const { clock } = installation.sim.cluster
    const id = await orderJoin(addressOf('pve3'), 'pve3')
    await enterPassword(passwordOf('pve3'), 'pve3')
    clock.setSpeed(5)
    await enterPassword(passwordOf('pve1'), 'pve3')
    await until(() => joins('pve3').length > 0, 'the task of the join')

    await worker.kill9()
    clock.setSpeed(200)
    worker = await installation.worker('join', settings)

    expect((await endOf(id, 'pve3')).title).toContain('pve3 joined cluster office')
    expect(joins('pve3')).toHaveLength(1)
    expect(JSON.stringify([await chat.messages('pve3'), worker.log])).not.toContain('entered-for')
  })
})
