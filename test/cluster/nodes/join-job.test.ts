/** The job of `cluster join`: what it checks before it changes anything, what it sends, and when it ends. */
import { beforeEach, describe, expect, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import type { TaskRequest } from '../../../src/core/step-runner.ts'
import { RELEASES, type SimNode } from '../../../src/simulator/model/model.ts'
import type { StorageEntry } from '../../../src/simulator/model/storages.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { NAS } from '../../../src/simulator/scenarios.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { until } from '../../until.ts'
import { JoinSite, passwordOf } from './join-site.ts'

const site = JoinSite.forEachTest()

const addUser = ({ config }: SimNode, userid: string) =>
  config.access.users.set(userid, { userid, enable: true, expire: 0, groups: [], tokens: new Map() })

function addStorage({ config }: SimNode, storage: string, entry: Partial<StorageEntry> = {}): void {
  const pool = { type: 'zfspool', content: ['images', 'rootdir'], options: { pool: 'rpool/data' } }
  config.storages.set(storage, { ...pool, shared: false, disable: false, ...entry, storage })
}

function addRootToken({ config }: SimNode): void {
  const { users } = config.access
  users.get('root@pam')!.tokens.set('read', users.get('quorum@pve')!.tokens.get('read')!)
}

describe('a host that cannot join is refused before the password of a member is used', () => {
  test.each<[string, (host: SimNode) => unknown, string, string]>([
    [
      'one stopped container',
      () => addGuest(site.sim.cluster, { vmid: 105, name: 'a', node: 'pve3', state: 'stopped', keys: { rootfs: '' } }),
      'join-guests',
      'pve3 has guests (1).',
    ],
    ['a clock that is 301 s ahead', (host) => (host.clockAhead = 301), 'join-clock', 'by 301 s. Allowed are 300 s.'],
    ['a clock that is 301 s behind', (host) => (host.clockAhead = -301), 'join-clock', 'The clock of pve3 differs'],
    ['an older version', (host) => (host.olderRelease = RELEASES['8.4']), 'join-version', 'pve3 has Proxmox VE 8.4'],
    ['a cluster of its own', (host) => formCluster([host], 'other'), 'join-in-cluster', 'already in a cluster: other.'],
    ['a cluster of the same name', (host) => formCluster([host], 'office'), 'join-in-cluster', 'a cluster: office.'],
    ['another name', (host) => (host.name = 'pve7'), 'join-other-host', 'address of pve3 is called pve7.'],
    [
      'the name of an offline member',
      ({ ip }) => site.node('pve1').config.corosync!.nodes.push({ name: 'pve3', nodeid: 3, votes: 1, ring0: ip }),
      'join-name-taken',
      'Cluster office already has a node called pve3',
    ],
    ['its name on loopback', (host) => (host.hosts = '127.0.1.1 pve3\n'), 'join-hosts-file', 'name to 127.0.1.1,'],
    ['a user of its own', (host) => addUser(host, 'luis@pve'), 'join-would-lose', 'does not have: luis@pve.'],
    ['a token of its own', (host) => addRootToken(host), 'join-would-lose', 'does not have: root@pam!read.'],
    ['a storage of its own', (host) => addStorage(host, 'tank'), 'join-would-lose', 'does not have: tank.'],
    [
      'no address on the second link',
      () => site.addLink(1, '10.9.0'),
      'join-range',
      'no address of pve3 (172.16.1.105) in',
    ],
    [
      'another password',
      (host) => host.shadow.set('root@pam', 'changed'),
      'root-password',
      'Wrong root password for pve3.',
    ],
  ])('with %s', async (_, change, code, says) => {
    const job = await site.order('cluster join pve3')
    change(site.node('pve3'))

    const { error } = await site.run(job)

    expect(error).toMatchObject({ code, says: expect.stringContaining(says) })
    expect(site.loginPasswords).not.toContain(passwordOf('pve1'))
    expect(site.joinRequests).toEqual([])
  })
})

test('no host joins if the cluster has lost quorum since the confirmation', async () => {
  const job = await site.order('cluster join pve3')
  await site.powerOff('pve2')

  expect((await site.run(job)).error?.code).toBe('no-quorum')
  expect(site.joinRequests).toEqual([])
})

describe("root's passwords", () => {
  test('none is used if root has a second factor in the cluster', async () => {
    site.node('pve1').config.access.users.get('root@pam')!.tfa = true

    const { error } = await site.join('cluster join pve3')

    expect(error).toMatchObject({ code: 'root-second-factor', says: expect.stringContaining('root@pam of office') })
    expect(site.loginPasswords).toEqual([])
  })

  test('a wrong one of the member never reaches the host, and the advice depends on where it came from', async () => {
    site.hosts[0]!.password = new Secret('outdated')
    const configured = await site.join('cluster join pve3')
    delete site.hosts[0]!.password
    site.answers = ['mistyped']
    const entered = await site.join('cluster join pve3')

    const wrongPassword = { code: 'root-password', says: 'Wrong root password for pve1. Nothing was changed.' }
    expect(configured.error).toMatchObject({ ...wrongPassword, hint: expect.stringContaining('quorum.yaml') })
    expect(entered.error).toMatchObject({
      ...wrongPassword,
      code: 'entered-root-password',
      hint: expect.stringContaining('job retry'),
    })
    expect(site.questions).toEqual(["root's password of pve1"])
    expect(site.joinRequests).toEqual([])
  })

  test("the cluster's is used for the member, but never sent to a new host", async () => {
    site.clusterEntry.root = { password: new Secret(passwordOf('pve1')) }
    for (const host of site.hosts) delete host.password
    site.answers = [passwordOf('pve3')]

    const { error } = await site.join('cluster join pve3')

    expect(error).toBeUndefined()
    expect(site.questions).toEqual(["root's password of pve3"])
    expect(site.loginPasswords[0]).toBe(passwordOf('pve3'))
  })
})

describe('a join', () => {
  test("sends the member's address, fingerprint and password, and reports the new vote", async () => {
    const memberFingerprint = site.node('pve1').certificate.fingerprint
    site.node('pve3').clockAhead = 5
    site.node('pve3').hosts += '# 127.0.1.1 pve3\n127.0.1.1 pve33\n'
    addUser(site.node('pve1'), 'only-in-the-cluster@pve')
    const announced: unknown[] = []
    const effects: TaskRequest[] = []

    const end = await site.join('cluster join pve3', {
      expectChanges: async (changes: unknown, limit: unknown) => void announced.push(changes, limit, site.joinRequests),
      step: { startTask: (_: string, effect: TaskRequest) => effects.push(effect) && effect.send() },
    })

    expect(site.joinRequests).toEqual([
      { hostname: '172.16.1.103', fingerprint: memberFingerprint, password: passwordOf('pve1'), link0: '172.16.1.105' },
    ])
    expect(site.entryOf('pve3')).toEqual({ name: 'pve3', nodeid: 3, votes: 1, ring0: '172.16.1.105' })
    expect(end).toMatchObject({ values: { host: 'pve3', cluster: 'office', by: 'pve1' }, warnings: [] })
    expect(end.cardFields).toEqual([
      { name: 'Links', value: 'link0: 172.16.1.105', weight: 'detail' },
      { name: 'Fingerprint of pve3', value: site.node('pve3').certificate.fingerprint },
    ])
    expect(site.node('pve3').tasks.map(({ type, exitstatus }) => `${type} ${exitstatus}`)).toEqual(['clusterjoin OK'])
    // After a crash, the job looks for this task instead of sending the request again.
    expect(effects).toMatchObject([{ node: 'pve3', types: ['clusterjoin'], by: expect.anything() }])
    // The loss of quorum and of the new node are announced before the request, so that they alert nobody.
    const changes = [{ kinds: expect.arrayContaining(['quorum.lost']) }, { nodes: ['pve3'] }]
    expect(announced).toMatchObject([changes, { forMs: 90_000 }, []])
  })

  test('keeps the numbers of the links, and takes a typed address or else a free one in each network', async () => {
    site.addLink(0, '10.8.0')
    site.addLink(2, '10.9.0')
    site.addLink(7, '10.7.0')
    site.entryOf('pve1')!.ring1 = '10.9.0.11'
    site.entryOf('pve2')!.ring1 = '10.9.0.12'
    site.addAddress('pve1', '10.9.0.11/24')
    for (const address of ['10.7.0.3', '10.7.0.4', '10.8.0.3', '10.9.0.3', '10.9.0.4'])
      site.addAddress('pve3', `${address}/24`)
    site.node('pve3').clockAhead = -5

    await site.join('cluster join pve3 link7:10.7.0.4')

    const rings = { ring0: '10.8.0.3', ring1: '10.9.0.3', ring2: '10.9.0.4', ring7: '10.7.0.4' }
    expect(site.entryOf('pve3')).toMatchObject(rings)
    expect(site.joinRequests).toMatchObject([{ hostname: '172.16.1.103' }])
  })

  test('warns of a cluster of two nodes, and of a pinned fingerprint that is now out of date', async () => {
    await site.reset(['pve1'])
    site.clusterEntry.endpoints = site.sim.endpoints
    site.clusterEntry.tls = { fingerprints: site.sim.fingerprints }

    const { warnings, summary } = await site.join('cluster join pve3')

    expect(summary?.fields).toMatchObject([{ value: site.node('pve3').certificate.fingerprint }])
    expect(warnings).toEqual([
      'The cluster has two nodes: if one fails, quorum is lost.',
      expect.stringMatching(/^Add the new fingerprint of pve3, reported by pve1,/),
    ])
  })

  test('of a blueprint does not warn of two nodes if another host joins next', async () => {
    const job = await site.order('cluster join pve3')

    const { warnings } = await site.run({ ...job, payload: { host: 'pve2', lose: false, more: true } })

    expect(warnings).toEqual(['It was already a member. Nothing was changed.'])
  })

  test.each([
    [40, []],
    [3600, [expect.stringMatching(/^pve3 does not show the certificate yet/)]],
  ])('waits a minute for the new certificate, which the node shows after %i s', async (seconds, warnings) => {
    const { clock } = site.sim.cluster
    const shownAt = clock.now() + seconds
    const root = { ...site.openRoot(), shows: async () => clock.now() >= shownAt }

    expect((await site.join('cluster join pve3', { root })).warnings).toEqual(warnings)
  })

  test('with lose:yes has a command for each storage that the node has lost or lacks', async () => {
    const [member, host] = [site.node('pve1'), site.node('pve3')]
    addStorage(host, 'local-zfs')
    host.config.storages.delete('local-lvm')
    host.local.delete('local-lvm')
    addStorage(member, 'nas', NAS)
    addStorage(member, 'limited', { ...NAS, nodes: ['pve2'] })
    addStorage(member, 'disabled', { ...NAS, nodes: ['pve2'], disable: true })
    addStorage(member, 'elsewhere', { nodes: ['pve1'] })
    addStorage(member, 'unreachable', { ...NAS, options: { ...NAS.options, server: '172.16.1.99' } })
    addStorage(member, 'prepared', { nodes: ['pve3'] })

    const { warnings = [] } = await site.join('cluster join pve3 lose:yes')

    expect(warnings.map((warning) => /`(.+)`/.exec(warning)?.[1]).sort()).toEqual([
      'storage add local-zfs type:zfspool pool:rpool/data content:images,rootdir nodes:pve3',
      'storage remove prepared',
      'storage show unreachable',
      'storage update limited nodes:pve2,pve3',
      'storage update local-lvm nodes:pve1,pve2',
    ])
  })

  test('ends only after the API workers that still show the old certificate', async () => {
    site.node('pve3').oldProxyWorkers = { calls: 0 }

    await site.join('cluster join pve3')

    expect(site.node('pve3').oldProxyWorkers?.until).toBeLessThan(site.sim.cluster.clock.now())
  })

  test('is not sent again by a job that resumes after a crash, or by a second job', async () => {
    const [job, secondJob] = [await site.order('cluster join pve3'), await site.order('cluster join pve3')]
    const results = new Map<string, unknown>()
    const crash = new Error('killed')
    const run = async (step: string, work: () => Promise<unknown>) => {
      if (!results.has(step)) results.set(step, await work())
      return results.get(step)
    }
    await expect(site.run(job, { step: { run }, pollUntil: () => Promise.reject(crash) })).rejects.toBe(crash)
    // Corosync lists the host after two seconds, and it votes after ten.
    await site.sim.cluster.clock.advance(2)

    const resumed = await site.run(job, { step: { run } })
    const second = await site.run(secondJob)

    expect(resumed).toMatchObject({ values: { host: 'pve3' }, warnings: [] })
    expect(second.warnings).toEqual(['It was already a member. Nothing was changed.'])
    expect(site.joinRequests).toHaveLength(1)
  })
})

test.each(['name', 'address'])('the log of a join by %s is still read after the certificate changes', async (by) => {
  site.answers = [passwordOf('pve3'), passwordOf('pve1')]
  const savedLines: string[] = []
  const { shows } = site.openRoot()
  const oldCertificate = site.node('pve3').certificate
  const hasNewCertificate = async () => {
    const { certificate } = site.node('pve3')
    return certificate !== oldCertificate && shows('pve3', certificate.fingerprint)
  }

  await site.join(`cluster join ${by === 'name' ? 'pve3' : site.addressOf('pve3')}`, {
    saveTaskLog: async (_upid: string, lines: string[]) => void savedLines.push(...lines),
    step: {
      async startTask(_step: string, { send }: TaskRequest) {
        const upid = await send()
        await site.sim.cluster.clock.advance(20)
        await until(hasNewCertificate, 'the new certificate')
        return upid
      },
    },
  })

  expect(savedLines).toContain("successfully added node 'pve3' to cluster.")
})

describe('a join by address', () => {
  let address: string
  beforeEach(() => {
    address = site.addressOf('pve3')
    site.answers = [passwordOf('pve3'), passwordOf('pve1')]
  })

  test('asks for both passwords although quorum.yaml has them, and obeys the typed link and lose:yes', async () => {
    site.addAddress('pve3', '172.16.1.205/24')
    addUser(site.node('pve3'), 'luis@pve')

    const end = await site.join(`cluster join ${address} link0:172.16.1.205 lose:yes`)

    expect(site.questions).toEqual([`root's password of ${address}`, "root's password of pve1"])
    expect(site.entryOf('pve3')?.ring0).toBe('172.16.1.205')
    expect(end).toMatchObject({ values: { host: 'pve3', cluster: 'office' }, warnings: [] })
  })

  test.each<[string, (host: SimNode) => unknown, string, string]>([
    ['a user of its own', (host) => addUser(host, 'luis@pve'), 'join-would-lose', 'cluster join ADDRESS lose:yes'],
    ['a mistyped password', () => (site.answers[0] = 'mistyped'), 'entered-root-password', 'cluster join ADDRESS'],
    [
      'a mistyped password of the member',
      () => (site.answers[1] = 'mistyped'),
      'entered-root-password',
      'cluster join ADDRESS',
    ],
    ["a member's name in capitals", (host) => (host.name = 'PVE2'), 'join-name-in-use', '`cluster remove pve2`'],
    ['the name of another listed host', (host) => (host.name = 'pve4'), 'join-name-reserved', '`cluster join pve4`'],
    ['no valid name', (host) => (host.name = 'pve 3'), 'join-bad-name', 'hostnamectl'],
    [
      'no realm of Proxmox VE',
      (host) => host.config.access.realms.delete('pve'),
      'join-not-proxmox',
      'Check the address',
    ],
  ])('of a host with %s is refused, with the next step', async (_, change, code, hint) => {
    site.harness.hosts.push({ name: 'pve4', endpoint: site.sim.endpoints[1]! })
    const job = await site.order(`cluster join ${address}`)
    change(site.node('pve3'))

    const { error } = await site.run(job)

    expect(error).toMatchObject({ code, hint: expect.stringContaining(hint.replace('ADDRESS', address)) })
    expect(site.questions.length > 0).toBe(code !== 'join-not-proxmox')
    expect(site.joinRequests).toEqual([])
  })
})
