/** From three separate hosts to a cluster and back by chat: real Redis, real processes, simulated hosts. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { labRoles } from '../../../src/app/membership.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { isQuorate, type SimNode } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { program, TestInstallation, until, type WorkerProcess } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

let installation: TestInstallation
let chat: Chat & { close(): Promise<void> }
let worker: WorkerProcess
let lone: object
const logs: (readonly string[])[] = []
const sharePassword = 'share-password-of-the-nas'

const host = (name: string): SimNode => installation.sim.cluster.nodes.find((node) => node.name === name)!
const joins = (name: string) => host(name).tasks.filter(({ type }) => type === 'clusterjoin')

/** quorum.yaml while no host is in a cluster: each is pinned by its own certificate. */
function site(ofHost: (name: string) => object, endpoints = installation.sim.endpoints) {
  const { sim } = installation
  const hosts = sim.cluster.nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: sim.endpoints[i],
    tls: { fingerprints: [certificate.fingerprint] },
    ...ofHost(name),
  }))
  const cluster = {
    name: 'main',
    endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { ca: `${installation.folder}/ca.pem` },
    poll: '250ms',
  }
  const roles = [...labRoles, { role: 'admin', who: ['web:second'] }]
  return { hosts, clusters: [cluster], roles, channels: [{ cluster: 'main', post: ['web:ops'] }] }
}

async function startWorker(settings: object): Promise<void> {
  worker = await installation.worker('saga', settings, ['--root'])
  logs.push(worker.log)
}

beforeAll(async () => {
  installation = await TestInstallation.start({ scenario: 'azuay', seed: 7, speed: 200 })
  const smb = { total: 2 ** 40, baseUsed: 0, volumes: [], login: { username: 'lab', password: sharePassword } }
  installation.sim.cluster.shared.set('cifs:172.16.1.21:data', smb)
  const { password } = installation.sim.root
  lone = site(() => ({ password }))
  chat = await installation.bot('saga', lone)
  // The configuration has no password for pve3.
  await startWorker(site((name) => (name === 'pve3' ? {} : { password })))
})

afterAll(() => installation?.close())

const ended = (state: string) => ['ok', 'warning', 'failed'].includes(state)

/** Types a line and confirms it; its card, or the refusal. */
async function order(line: string, channel: string, user = 'admin', language?: string) {
  await chat.say(user, line, channel, language)
  const answers = (state: string) => state === 'waiting' || state === 'refused' || ended(state)
  const asked = await chat.card(({ state }) => answers(state), `${line}: a plan`, channel)
  if (asked.message.state === 'waiting') await chat.click(user, asked.id, 'confirm')
  return asked
}

const endOf = async (id: string, channel: string, timeoutMs = 20_000) =>
  (await chat.card(({ state }, listed) => listed.id === id && ended(state), `the end of ${id}`, channel, timeoutMs))
    .message

test('node check measures the hosts before they are in a cluster', async () => {
  const { table, text } = (await order('node check', 'check')).message
  const [, verdict, found] = table?.rows.find(([what]) => what === 'IP address') ?? []

  expect(verdict).toBe('pass')
  for (const address of ['172.16.1.103/24', '172.16.1.104/24']) expect(found).toContain(address)
  // It cannot be measured without a password.
  expect(text).toContain('pve3')
})

test('cluster create makes a cluster of the first host; before, no other host can join', async () => {
  const early = await order('cluster join pve2', 'early')
  expect(early.message.error).toMatchObject({ code: 'no-own-cluster', hint: 'cluster create NAME first:pve1' })
  const other = await order('cluster create pvecluster first:pve2', 'other')
  expect(other.message.error).toMatchObject({ code: 'other-first', hint: 'cluster create pvecluster first:pve1' })
  const foreign = await order('cluster create pvecluster link0:10.9.9.9', 'foreign')
  expect(foreign.message.error?.code).toBe('join-link')

  const root = host('pve1').config.access.users.get('root@pam')!
  root.tfa = true
  const withFactor = await order('cluster create office first:pve1', 'factor')
  expect((await endOf(withFactor.id, 'factor')).error).toMatchObject({
    code: 'second-factor-in-job',
    hint: 'Do it by hand, as root on pve1: `pvecm create office # pve1`',
  })
  delete root.tfa

  host('pve1').slowRestartSeconds = 600
  const { id } = await order('cluster create pvecluster first:pve1', 'story')
  expect(await endOf(id, 'story')).toMatchObject({
    state: 'warning',
    title: 'Cluster pvecluster created: pve1 has quorum',
  })
  expect(host('pve1').config.corosync?.nodes).toHaveLength(1)
  expect(host('pve1').tasks.find(({ type }) => type === 'clustercreate')?.exitstatus).toBe('OK')
  delete host('pve1').slowRestartSeconds
})

test('a host that cannot join is refused in the language of the reader, and nothing is changed', async () => {
  const { config } = host('pve2')
  const root = host('pve1').config.access.users.get('root@pam')!
  const guest = {
    vmid: 105,
    type: 'qemu',
    node: 'pve2',
    keys: {},
    template: false,
    pending: {},
    snapshots: [],
  } as const
  const stranger = { userid: 'luis@pve', enable: true, expire: 0, groups: [], tokens: new Map() }
  const hosts = host('pve2').hosts
  const cases: { code: string; says: RegExp; hint: string; damage?: () => void; repair?: () => void }[] = [
    {
      code: 'join-guests',
      says: /^pve2 tiene guests \(1\)/,
      hint: 'qm destroy VMID',
      damage: () => config.guests.set(105, { ...guest, pending: {}, snapshots: [] }),
      repair: () => config.guests.clear(),
    },
    {
      code: 'join-would-lose',
      says: /que el clúster no tiene: luis@pve\./,
      hint: 'cluster unir pve2 perder:sí',
      damage: () => config.access.users.set('luis@pve', stranger),
      repair: () => config.access.users.delete('luis@pve'),
    },
    {
      code: 'root-second-factor',
      says: /^root@pam de pvecluster tiene un segundo factor/,
      hint: '`pvecm add pve1 --use_ssh` (en pve2',
      damage: () => {
        root.tfa = true
      },
      repair: () => {
        delete root.tfa
      },
    },
    {
      code: 'join-hosts-file',
      says: /asigna su propio nombre a 127\.0\.1\.1/,
      hint: 'nano /etc/hosts',
      damage: () => {
        host('pve2').hosts = '127.0.1.1 pve2.lab.test pve2\n'
      },
      repair: () => {
        host('pve2').hosts = hosts
      },
    },
  ]
  for (const { code, says, hint, damage, repair } of cases) {
    damage?.()
    const { id } = await order('cluster join pve2', code, 'admin', 'es')
    const { state, error } = await endOf(id, code)
    repair?.()
    expect({ state, code: error?.code }).toEqual({ state: 'failed', code })
    expect(error?.says).toMatch(says)
    expect(error?.hint).toContain(hint)
  }
  expect(joins('pve2')).toEqual([])
})

test('a failed join shows its reason, and job log has the log from the host', async () => {
  const { cluster } = installation.sim
  const member = host('pve1').config.corosync!.nodes[0]!
  // Somebody adds a link to the cluster after the job has checked the links.
  cluster.intercept = (call, carryOut) => {
    if (call.method === 'POST' && call.path === '/cluster/config/join') member.ring3 = '10.9.0.1'
    return carryOut()
  }
  const { error, job } = await endOf((await order('cluster join pve2', 'aborted')).id, 'aborted')
  delete cluster.intercept
  delete member.ring3
  host('pve2').tasks = host('pve2').tasks.filter(({ type }) => type !== 'clusterjoin')

  const reason = "corosync: link 3 exists in cluster config but wasn't specified for new node"
  expect(error).toMatchObject({ code: 'join-links-differ', raw: expect.stringContaining(reason) })
  await chat.say('admin', `job log ${job}`, 'aborted-log')
  const { message } = await chat.card(({ state }) => state !== 'running', 'the log', 'aborted-log')
  expect(message.log?.slice(-2)).toEqual([
    `An error occurred on the cluster node: ${reason}`,
    'TASK ERROR: Cluster join aborted!',
  ])
})

/** The handle with which the job in a channel asks for a secret. */
async function handleIn(channel: string): Promise<string> {
  const asks = await chat.card(({ text }) => /quorum secret set/.test(text ?? ''), 'the question', channel)
  const [, handle = ''] = /quorum secret set (\S+?)`/.exec(asks.message.text ?? '') ?? []
  return handle
}

/** Types a secret on the bot's machine. */
async function handOver(handle: string, secret: string): Promise<void> {
  const child = spawn(process.execPath, [`${program}/src/cli.js`, 'secret', 'set', handle], {
    env: await installation.environment('saga', lone),
    stdio: ['pipe', 'ignore', 'pipe'],
  })
  child.stdin.end(`${secret}\n`)
  const [code] = await once(child, 'exit')
  expect(code).toBe(0)
}

test('a password that is not in the configuration is asked for outside of the chat; a wrong one changes nothing', async () => {
  const { id } = await order('cluster join pve3', 'asks')
  await handOver(await handleIn('asks'), 'not-the-password')
  const { error } = await endOf(id, 'asks')
  expect(error).toMatchObject({
    code: 'entered-root-password',
    says: 'Wrong root password for pve3. Nothing was changed.',
    hint: `\`job retry ${id.replace('c-', 'j-')}\` (asks for it again)`,
  })
  expect(joins('pve3')).toEqual([])
})

test('two joins at once, with bot and worker killed: the hosts join one after the other, each once', async () => {
  await worker.stop()
  // Proxmox's own task fails after the vote; the restart of pveproxy makes the certificate.
  host('pve3').failsJoin = true
  // As after `cluster create`: no other host is a way into the cluster yet.
  const { endpoints, root } = installation.sim
  await startWorker(site(() => ({ password: root.password }), endpoints.slice(0, 1)))
  const { clock } = installation.sim.cluster
  // Slow enough to be in the middle of it.
  clock.setSpeed(20)
  const dying = worker
  const standby = startWorker(lone)
  const [one, two] = await Promise.all([
    order('cluster join pve2', 'ana'),
    order('cluster join pve3', 'luis', 'second'),
  ])
  await until(() => !isQuorate(installation.sim.cluster, host('pve1')), 'the cluster to be without quorum')
  clock.setSpeed(0)
  await until(async () => {
    const messages = await Promise.all(['ana', 'luis'].map((channel) => chat.messages(channel)))
    return messages.flat().some(({ message }) => message.event?.kind === 'quorum.lost' && message.job !== undefined)
  }, 'the event in the thread of its job')
  clock.setSpeed(20)
  await Promise.all([dying.kill9(), chat.close()])
  clock.setSpeed(200)
  chat = await installation.bot('saga', lone)
  await standby
  const ends = await Promise.all([endOf(one.id, 'ana', 40_000), endOf(two.id, 'luis', 40_000)])
  expect(ends.map(({ title }) => title)).toEqual(
    ['pve2', 'pve3'].map((name) =>
      expect.stringContaining(`${name} joined cluster pvecluster; pve1 confirms its vote`),
    ),
  )
  const [first, second] = [...joins('pve2'), ...joins('pve3')].sort((a, b) => a.starttime - b.starttime)
  expect([joins('pve2').length, joins('pve3').length]).toEqual([1, 1])
  expect(second!.starttime).toBeGreaterThanOrEqual(first!.endtime!)
  expect(isQuorate(installation.sim.cluster, host('pve1'))).toBe(true)
  expect(visibleText(ends[1]!)).toContain('Restarting pveproxy on pve3 created it')
  // Nobody was alerted, neither by the new cluster nor by the joins.
  const alerts = (await chat.messages('ops')).filter(({ message }) => message.event ?? message.incident)
  expect(alerts).toEqual([])
  const again = await order('cluster join pve2', 'again')
  expect(again.message).toMatchObject({ state: 'ok', title: 'pve2 is already a member of pvecluster' })
})

test('NFS, iSCSI, LVM and SMB storages are added, and every node reaches them', async () => {
  const nodes = ['pve1', 'pve2', 'pve3']
  const target = 'iqn.2001-05.com.example:array.lun0'
  const added = async (line: string, channel: string) => {
    const { id } = await order(line, channel)
    const { state, title, fields } = await endOf(id, channel)
    expect({ line, state, title }).toMatchObject({
      state: 'ok',
      title: expect.stringContaining('available on every node'),
    })
    expect(fields?.map(({ name }) => name)).toEqual(expect.arrayContaining(nodes))
  }
  await added('storage add NASAccess type:nfs server:172.16.1.20 export:/volume1/NASAccess', 'nas')
  await added(`storage add array type:iscsi portal:172.16.1.30 target:${target}`, 'array')
  const [ours, foreign] = [0, 1].map((n) => `array:0.0.${n}.scsi-36001405c0ffee00000000000000000${n}`)
  const holds = () =>
    installation.sim.cluster.shared.get(`iscsi:172.16.1.30:${target}`)!.volumes.map((lun) => lun.holds)
  const before = JSON.stringify(holds())
  const unproved = await order(`storage add Storage type:lvm vg:vg_storage base:${foreign}`, 'unproved')
  expect(unproved.message.error).toMatchObject({ code: 'lun-not-proved', says: expect.stringContaining('(4 TiB)') })
  await added(`storage add Storage type:lvm vg:vg_array base:${ours}`, 'lvm')
  expect(JSON.stringify(holds())).toBe(before)

  const sum = '0123456789abcdef'.repeat(4)
  const { id } = await order(`storage download https://example.com/debian-13.iso checksum:${sum}`, 'iso')
  expect(await endOf(id, 'iso')).toMatchObject({
    state: 'ok',
    title: expect.stringMatching(/^NASAccess:iso\/debian-13/),
  })

  const share = await order('storage add smb type:cifs server:172.16.1.21 share:data username:lab', 'smb')
  await handOver(await handleIn('smb'), sharePassword)
  expect(await endOf(share.id, 'smb')).toMatchObject({ state: 'ok' })
  const { config } = host('pve1')
  expect([...config.storages.keys()].sort()).toEqual(['NASAccess', 'Storage', 'array', 'local', 'local-lvm', 'smb'])
})

test('a node is removed when two members report it as offline, and only with the approval of another person', async () => {
  const alive = await order('cluster remove pve3 unplugged:yes', 'alive')
  expect(alive.message.error).toMatchObject({ code: 'leave-online' })
  cutPower(installation.sim.cluster, host('pve3'))
  await until(() => !host('pve3').member, 'pve3 to be missed')
  const replication = new Map(['pve2', 'pve3'].map((target, i) => [`100-${i}`, { guest: 100, target }]))
  host('pve1').config.replication = replication
  const asked = await order('cluster remove pve3 unplugged:yes replication:delete', 'gone')
  expect(asked.message.fields).toContainEqual({ name: 'Seen offline by', value: 'pve1, pve2' })
  await chat.card(({ actions }) => actions?.some(({ id }) => id === 'approve') === true, 'the approval', 'gone')
  await chat.click('second', asked.id, 'approve')
  const { title } = await endOf(asked.id, 'gone')
  expect(title).toBe('pve3 removed from pvecluster. Reinstall it before you start it on this network again')
  expect([...replication.keys()]).toEqual(['100-0'])
  expect(host('pve1').config.corosync?.nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2'])
})

test('no password and no token is found in Redis, in a log or in the chat', async () => {
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  await redis.config('SET', 'rdbcompression', 'no')
  const keys = await redis.keys('*')
  const dumps = await Promise.all(keys.map((key) => redis.dumpBuffer(key)))
  redis.disconnect()
  const messages = await Promise.all(
    ['check', 'story', 'asks', 'ana', 'luis', 'nas', 'array', 'lvm', 'iso', 'smb', 'gone', 'join-guests'].map(
      (channel) => chat.messages(channel),
    ),
  )
  const all = [...dumps.map((bytes) => bytes?.toString('latin1') ?? ''), JSON.stringify(messages), ...logs.flat()].join(
    '\n',
  )
  expect(all).toContain('pvecluster')
  expect(all).toContain('vg_array')
  const { root, token, readToken } = installation.sim
  for (const secret of [root.password, token.secret, readToken.secret, sharePassword, 'not-the-password']) {
    expect(all).not.toContain(secret)
  }
})
