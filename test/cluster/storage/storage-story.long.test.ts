/** Storages added by real jobs on a real Redis: what was typed, planned and confirmed, on the simulated cluster. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { guardClients } from '../../../src/cluster/guests/guards/guarded-client.ts'
import { UserError } from '../../../src/core/errors.ts'
import type { Worker } from '../../../src/core/worker.ts'
import type { ProxmoxWriter } from '../../../src/proxmox/port.ts'
import { toMessageError } from '../../../src/syntax/error-message.ts'
import { CommandHarness, catalogue, strings } from '../../commands/fixtures/harness.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { type Order as Ordered, toyInstallation } from '../../fixtures/toy-installation.ts'
import { until } from '../../until.ts'

type Order = Ordered & { id: string }

const GIB = 1024 ** 3
const password = 'correct-horse-battery'
const free = 'array:0.0.1.scsi-36001405c0ffee000000000000000001'
const workers = Object.fromEntries(
  ['storage-add', 'storage-update', 'storage-delete', 'storage-download', 'blueprint-apply'].flatMap((name) => {
    const worker = catalogue.worker(name)
    return worker ? [[name, worker]] : []
  }),
)

let testRedis: TestRedis
let harness: CommandHarness

beforeAll(async () => {
  ;[testRedis, harness] = await Promise.all([TestRedis.start(), CommandHarness.open()])
  harness.grants.push({ role: 'admin', who: ['ana'] })
  const { shared, nodes } = harness.sim.cluster
  const box = (total: number, login?: { username: string; password: string }) => ({
    total,
    baseUsed: 0,
    volumes: [],
    ...(login ? { login } : {}),
  })
  shared.set('cifs:172.16.1.21:data', box(500 * GIB, { username: 'lab', password }))
  shared.set('pbs:172.16.1.22:main', box(900 * GIB, { username: 'quorum@pbs', password }))
  delete shared.get('iscsi:172.16.1.30:iqn.2001-05.com.example:array.lun0')!.volumes[1]!.holds
  shared.set('ceph:pool1', box(3000 * GIB))
  shared.set('ceph:cephfs', box(3000 * GIB))
  for (const node of nodes) {
    node.pools = [
      { kind: 'zfspool', name: 'tank', total: 800 * GIB, datasets: ['tank/vm'] },
      { kind: 'lvmthin', name: 'pve/fast', total: 200 * GIB },
    ]
  }
})
afterAll(async () => {
  await harness.close()
  await testRedis.close()
})

/** Typed, confirmed, and approved by somebody else where that is asked. */
async function ordered(line: string, language = 'en', who = 'admin'): Promise<Order> {
  const before = harness.enqueued.length
  harness.forgetLanguages()
  const card = await harness.say(line, who, language)
  const { message } = card.state === 'waiting' ? await harness.click(card.key, 'confirm', who) : { message: card }
  if (message.actions?.some(({ id }) => id === 'approve')) await harness.click(card.key, 'approve', 'ana')
  const job = harness.enqueued[before]
  if (!job) throw new Error(`${line}: ${JSON.stringify(card)}`)
  return { ...job, card: `c-${job.id}` } as Order
}

const installationWith = () => toyInstallation(testRedis, { workers })
type TestInstallation = ReturnType<typeof installationWith>
const section = (id: string) => harness.sim.cluster.nodes[0]!.config.storages.get(id)

/** Hands over what a job asks for, as the bot's machine does. */
async function handOver({ redis, prefix, secrets }: TestInstallation, secret: string): Promise<void> {
  const [key] = await until(async () => {
    const keys = await redis.keys(`${prefix}:secret:*`)
    return keys.length > 0 ? keys : undefined
  }, 'a secret to be asked for')
  await secrets.put(key!.slice(key!.lastIndexOf(':') + 1), secret)
}

/** Orders it, waits for its end and returns its card. */
async function play(
  installation: TestInstallation,
  line: string,
  { secret, language }: { secret?: string; language?: string } = {},
) {
  const id = await installation.order(await ordered(line, language))
  if (secret !== undefined) await handOver(installation, secret)
  await installation.ended(id)
  return (await installation.card(id))!
}

/** What Redis holds under the prefix of each job, as a dump would show it. */
async function dump({ redis, prefix }: TestInstallation): Promise<string> {
  await redis.config('SET', 'rdbcompression', 'no')
  const keys = await redis.keys(`${prefix}:*`)
  return (await Promise.all(keys.map((key) => redis.dumpBuffer(key)))).map((one) => one?.toString('latin1')).join('\n')
}

describe('storage add: each type with its own parameters, checked on every node', () => {
  test.each<[line: string, options: object, shown: RegExp, secret?: string]>([
    ['storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess', { server: '172.16.1.20' }, /^active, /],
    [
      'storage add array type:iscsi portal:172.16.1.30 target:iqn.2001-05.com.example:array.lun0',
      { portal: '172.16.1.30' },
      /^active$/,
    ],
    [`storage add data type:lvm vg:vg_data base:${free} wipe:true`, { base: free, vgname: 'vg_data' }, /4 TiB/],
    ['storage add thin type:lvmthin vg:pve thinpool:fast', { vgname: 'pve', thinpool: 'fast' }, /200 GiB/],
    ['storage add zpool type:zfspool pool:tank/vm', { pool: 'tank/vm' }, /800 GiB/],
    ['storage add folder type:dir path:/srv/isos', { path: '/srv/isos' }, /active/],
    [
      'storage add smb type:cifs server:172.16.1.21 share:data username:lab',
      { share: 'data', username: 'lab' },
      /500 GiB/,
      password,
    ],
    [
      'storage add pbs type:pbs server:172.16.1.22 datastore:main username:quorum@pbs',
      { datastore: 'main' },
      /900 GiB/,
      password,
    ],
    ['storage add ceph type:rbd pool:pool1', { pool: 'pool1' }, /3 TiB/],
    [
      'storage add cfs type:cephfs fsname:cephfs monhost:10.0.0.7 username:admin',
      { 'fs-name': 'cephfs', monhost: '10.0.0.7' },
      /3 TiB/,
      'AQD-the-key-of-ceph==',
    ],
  ])('%s', async (line, options, shown, secret) => {
    const installation = installationWith()
    installation.worker({ proxmox: () => harness.proxmox, polled: harness.proxmox })
    const card = await play(installation, line, secret === undefined ? {} : { secret })
    const id = line.split(' ')[2]!
    expect(card).toMatchObject({ state: 'ok', title: `Storage ${id} added: available on every node` })
    for (const node of ['pve1', 'pve2', 'pve3']) {
      expect(card.fields?.find(({ name }) => name === node)?.value).toMatch(shown)
    }
    expect(section(id)?.options).toMatchObject(options)
    if (secret !== undefined) {
      const all = (await dump(installation)) + JSON.stringify(harness.enqueued)
      expect(all).toContain(id)
      expect(all).not.toContain(secret)
    }
    expect(installation.faults).toEqual([])
    const again = await harness.say(line.replace(' wipe:true', ''), 'admin')
    expect(again).toMatchObject({ state: 'ok', title: expect.stringContaining('already exists with these settings') })
  })

  test('an existing storage with other settings is refused, with the command that changes them', async () => {
    const line = 'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso nodes:pve1'
    expect((await harness.say(line, 'admin')).error).toMatchObject({
      code: 'storage-differs',
      hint: 'storage update isos content:iso nodes:pve1',
    })
    const twice = 'storage add array2 type:iscsi portal:172.16.1.30 target:iqn.2001-05.com.example:array.lun0'
    expect((await harness.say(twice, 'admin')).error).toMatchObject({ code: 'target-taken' })
  })
})

describe('storage add, killed', () => {
  const lineOf = (id: string) => `storage add ${id} type:nfs server:172.16.1.20 export:/volume1/NASAccess`

  /** The port of a process that dies at its nth call, before or after it has had its effect. */
  function port(sent: string[], at?: { n: number; after: boolean }) {
    const dying = gate()
    let calls = 0
    const proxmox = new Proxy(harness.proxmox, {
      get(target, name: keyof ProxmoxWriter) {
        const own = target[name] as (...args: unknown[]) => Promise<unknown>
        if (typeof own !== 'function') return own
        return async (...args: unknown[]) => {
          const isIt = ++calls === at?.n
          if (isIt && !at?.after) await dying.pass()
          sent.push(name)
          const answer = await own.apply(target, args)
          if (isIt) await dying.pass()
          return answer
        }
      },
    })
    return { proxmox, arrived: dying.arrived }
  }

  const began = Date.now()
  /** What an earlier process may have sent is waited for no longer than it takes here. */
  const fastNow = () => began + (Date.now() - began) * 20

  async function killedAt(order: Order, at: { n: number; after: boolean }) {
    const installation = installationWith()
    const sent: string[] = []
    const { proxmox, arrived } = port(sent, at)
    const first = installation.worker({ proxmox: () => proxmox })
    const job = await installation.order(order)
    await arrived
    await first.die()
    await installation.expireLocks(job)
    installation.worker({ proxmox: () => port(sent).proxmox, now: fastNow })
    await installation.ended(job)
    const { state, title } = (await installation.card(job))!
    return { at: JSON.stringify(at), state, title, sent: sent.filter((name) => name === 'createStorage').length }
  }

  test('at every call that it makes: the storage is added once, and one card shows it', async () => {
    const installation = installationWith()
    const calls: string[] = []
    installation.worker({ proxmox: () => port(calls).proxmox })
    const job = await installation.order(await ordered(lineOf('whole')))
    await installation.ended(job)
    const create = calls.indexOf('createStorage') + 1
    expect(create).toBeGreaterThan(1)
    const moments = [...calls.keys()].map((i) => ({ n: i + 1, after: false }))
    const all = [...moments, { n: create, after: true }]
    const orders: Order[] = []
    for (const i of all.keys()) orders.push(await ordered(lineOf(`killed${i}`)))
    const ends = await Promise.all(all.map((at, i) => killedAt(orders[i]!, at)))
    expect(ends).toEqual(
      all.map((at, i) => ({
        at: JSON.stringify(at),
        state: 'ok',
        title: `Storage killed${i} added: available on every node`,
        sent: 1,
      })),
    )
  })
})

describe('errors, in the language of the reader', () => {
  let installation: TestInstallation
  const nas = () => harness.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
  const sum = '0'.repeat(64)
  const files = () => nas().volumes.map(({ name }) => name)

  beforeAll(() => {
    installation = installationWith()
    installation.worker({ proxmox: () => harness.proxmox, polled: harness.proxmox })
  })

  interface Case {
    line: string
    secret?: string
    spoil?: () => void
    repair?: () => void
    code: string
    en: RegExp
    es: RegExp
    hint: RegExp
  }
  const hangs: Case = {
    line: 'storage add bad type:nfs server:172.16.1.20 export:/volume1/NASAccess',
    spoil: () => {
      nas().unreachable = true
    },
    repair: () => {
      nas().unreachable = false
    },
    code: 'storage-not-online',
    en: /does not answer/,
    es: /no responde/,
    hint: /the node can reach it|nodo/,
  }
  let removed: ReturnType<typeof section>
  const cases: [what: string, Case][] = [
    ['an NFS server that hangs', hangs],
    [
      'an export that is not there',
      {
        line: 'storage add bad type:nfs server:172.16.1.20 export:/volume9',
        code: 'no-export',
        en: /Available: \/volume1\/NASAccess/,
        es: /Disponibles: \/volume1\/NASAccess/,
        hint: /^storage add bad type:nfs server:172.16.1.20 export:\/volume1/,
      },
    ],
    [
      'a thin pool that is not there',
      {
        line: 'storage add bad type:lvmthin vg:pve thinpool:dta',
        code: 'no-thin-pool',
        en: /pve on pve1 has no thin pool dta. Available: data, fast/,
        es: /pve en pve1 no tiene el thin pool dta. Disponibles: data, fast/,
        hint: /^storage add bad type:lvmthin vg:pve thinpool:data/,
      },
    ],
    [
      'a ZFS pool that is not there',
      {
        line: 'storage add bad type:zfspool pool:tonk',
        code: 'no-pool',
        en: /Available: tank, tank\/vm/,
        es: /Disponibles: tank, tank\/vm/,
        hint: /pool:tank$/,
      },
    ],
    [
      'a share that is not there',
      {
        line: 'storage add bad type:cifs server:172.16.1.21 share:date username:lab',
        secret: password,
        code: 'no-share',
        en: /has no share date. Available: data/,
        es: /no tiene el recurso date. Disponibles: data/,
        hint: /share:data/,
      },
    ],
    [
      'a wrong password of a share',
      {
        line: 'storage add bad type:cifs server:172.16.1.21 share:data username:lab',
        secret: 'wrong-password',
        code: 'storage-login',
        en: /refused the user name or password/,
        es: /rechazó el usuario o la contraseña/,
        hint: /again|otra vez/,
      },
    ],
    [
      'a datastore that is not there',
      {
        line: 'storage add bad type:pbs server:172.16.1.22 datastore:mian username:quorum@pbs',
        secret: password,
        code: 'no-datastore',
        en: /has no datastore mian/,
        es: /no tiene el datastore mian/,
        hint: /proxmox-backup-manager datastore list/,
      },
    ],
    [
      'a wrong password of a backup server',
      {
        line: 'storage add bad type:pbs server:172.16.1.22 datastore:main username:quorum@pbs',
        secret: 'wrong-password',
        code: 'storage-login',
        en: /refused/,
        es: /rechazó/,
        hint: /again|otra vez/,
      },
    ],
    [
      'a content that its type does not take',
      {
        line: 'storage add bad type:cephfs fsname:cephfs content:images',
        code: 'content-not-taken',
        en: /does not support images/,
        es: /no admite images/,
        hint: /storage list/,
      },
    ],
    [
      'a page that calls itself an image',
      {
        line: 'storage download https://example.com/page/c.iso',
        code: 'is-html',
        en: /a web page \(text\/html/,
        es: /una página web \(text\/html/,
        hint: /storage download URL/,
      },
    ],
    [
      'a checksum that does not fit',
      {
        line: `storage download https://example.com/c.iso checksum:${sum}`,
        code: 'checksum-mismatch',
        en: /Proxmox deleted it/,
        es: /Proxmox lo borró/,
        hint: /checksum|suma/,
      },
    ],
    [
      'a storage that was removed after the plan',
      {
        line: 'storage download https://example.com/c.iso storage:local',
        spoil: () => {
          removed = section('local')
          harness.sim.cluster.nodes[0]!.config.storages.delete('local')
        },
        repair: () => harness.sim.cluster.nodes[0]!.config.storages.set('local', removed!),
        code: 'no-such-storage',
        en: /The storage does not exist/,
        es: /El almacenamiento no existe/,
        hint: /^storage list$/,
      },
    ],
    [
      'a storage that is full',
      {
        line: 'storage download https://example.com/c.iso storage:NASAccess',
        spoil: () => {
          nas().baseUsed += nas().total
        },
        repair: () => {
          nas().baseUsed -= nas().total
        },
        code: 'too-big',
        en: /NASAccess has only -?[\d.]+ \w+ free/,
        es: /NASAccess solo tiene/,
        hint: /storage list/,
      },
    ],
  ]
  test.each(cases)('%s', async (_, { line, secret, spoil, repair, code, en, es, hint }) => {
    const order = await ordered(line, 'es')
    spoil?.()
    const id = await installation.order(order)
    if (secret !== undefined) await handOver(installation, secret)
    await installation.ended(id)
    repair?.()
    const card = (await installation.card(id))!
    expect({ state: card.state, code: card.error?.code }).toEqual({ state: 'failed', code })
    expect(card.error?.says).toMatch(es)
    expect(card.error?.hint).toMatch(hint)
    // The same end as another reader has it.
    const { error } = await installation.jobStore.status(id)
    const own = (catalogue.worker(order.worker) as Worker).text.en.errors
    const told = toMessageError(strings.en, own, UserError.unchecked(error!.code, error!.values), { job: id })
    expect(told.says).toMatch(en)
    expect(told.hint).toMatch(hint)
    expect(section('bad')).toBeUndefined()
    expect(files()).not.toContain('iso/c.iso')
  })

  test('a node that cannot use the new storage is named, with the message of Proxmox', async () => {
    nas().lostBy = new Set(['pve3'])
    const card = await play(installation, 'storage add partly type:nfs server:172.16.1.20 export:/volume1/NASAccess', {
      language: 'es',
    })
    delete nas().lostBy
    expect(card).toMatchObject({
      state: 'warning',
      title: 'Almacenamiento partly agregado: disponible en 2 de 3 nodos',
    })
    expect(JSON.stringify(card)).toMatch(
      /El nodo pve3 no puede usar partly: .*Los guests con un disco o una imagen ISO ahí no pueden/,
    )
  })

  test('a full storage is added with a warning and the command that shows its contents', async () => {
    nas().baseUsed += nas().total
    const card = await play(installation, 'storage add stuffed type:nfs server:172.16.1.20 export:/volume1/NASAccess')
    nas().baseUsed -= nas().total
    expect(card.state).toBe('warning')
    expect(JSON.stringify(card)).toMatch(/stuffed is full: 0 B of 8 TiB free on pve1.*storage contents stuffed/)
  })
})

describe('storage update and delete', () => {
  let installation: TestInstallation
  beforeAll(() => {
    installation = installationWith()
    installation.worker({
      proxmox: () => harness.proxmox,
      polled: harness.proxmox,
      ports: { guard: (clients, job) => guardClients(clients, job, harness.services.configStore) },
    })
  })
  const lines = async (line: string, who = 'admin') => (await harness.say(line, who)).error

  test('settings are shown before and after, and every node is checked', async () => {
    const asked = await harness.say('storage update partly content:iso nodes:pve1,pve2 --explain', 'admin')
    expect(asked.fields).toEqual(
      expect.arrayContaining([
        { name: 'content', value: 'backup, iso, vztmpl → iso' },
        { name: 'nodes', value: 'all → pve1, pve2' },
      ]),
    )
    const card = await play(installation, 'storage update partly content:iso nodes:pve1,pve2')
    expect(card).toMatchObject({ state: 'ok', title: 'Storage partly changed: available on pve1, pve2' })
    expect(section('partly')).toMatchObject({ content: ['iso'], nodes: ['pve1', 'pve2'] })
    const again = await harness.say('storage update partly content:iso', 'admin')
    expect(again).toMatchObject({ state: 'ok', title: 'Storage partly already has these settings' })
    await play(installation, 'storage update partly nodes:all disabled:true')
    expect(section('partly')).toMatchObject({ disable: true })
    expect(section('partly')?.nodes).toBeUndefined()
  })

  test('nothing is changed if somebody else has changed storage.cfg since the plan', async () => {
    const order = await ordered('storage update partly content:iso,backup')
    section('stuffed')!.content = ['iso']
    const id = await installation.order(order)
    await installation.ended(id)
    expect((await installation.card(id))?.error).toMatchObject({ code: 'changed-at-once' })
    expect(section('partly')?.content).toEqual(['iso'])
  })

  test('a protected backup is deleted only with the line that its refusal suggests', async () => {
    const nas = harness.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
    const name = 'backup/vzdump-qemu-900-2025_01_31-02_00_00.vma.zst'
    nas.volumes.push({ name, content: 'backup', format: 'vma.zst', size: 1024, vmid: 900, ctime: 1, protected: true })
    const line = `storage delete NASAccess:${name}`
    expect(await lines(line)).toMatchObject({ code: 'volume-protected', commands: [`${line} unprotect:true`] })
    expect(await play(installation, `${line} unprotect:true`)).toMatchObject({ state: 'ok' })
    expect(nas.volumes.map((volume) => volume.name)).not.toContain(name)
  })

  test('an unused image is deleted; an inserted image and a disk are refused, with the VM that uses them', async () => {
    await harness.machine(100, 'web', { config: { ide2: 'NASAccess:iso/Win11.iso,media=cdrom' } })
    expect(await lines('storage delete NASAccess:iso/Win11.iso')).toMatchObject({
      code: 'volume-used',
      says: expect.stringContaining('web (100) ide2'),
      hint: expect.stringContaining('vm cdrom 100 eject drive:ide2'),
    })
    const byAnotherName = await lines('storage delete isos:iso/Win11.iso')
    expect(byAnotherName).toMatchObject({ code: 'volume-used', says: expect.stringContaining('web (100) ide2') })
    expect(await lines('storage delete local-lvm:vm-100-disk-0')).toMatchObject({
      code: 'volume-of-guest',
      says: expect.stringContaining('web (100) on pve1 (scsi0)'),
    })
    const card = await play(installation, 'storage delete NASAccess:iso/ubuntu-24.04.iso')
    expect(card).toMatchObject({ state: 'ok', title: 'NASAccess:iso/ubuntu-24.04.iso deleted' })
    expect(harness.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!.volumes).not.toContainEqual(
      expect.objectContaining({ name: 'iso/ubuntu-24.04.iso' }),
    )
    expect(await lines('storage delete NASAccess:iso/ubuntu-24.04.iso')).toMatchObject({ code: 'no-volume' })
  })

  test('an image that a VM uses since the plan is not deleted', async () => {
    const order = await ordered('storage delete NASAccess:iso/virtio-win.iso')
    const { keys } = harness.sim.cluster.nodes[0]!.config.guests.get(100)!
    keys.ide0 = 'NASAccess:iso/virtio-win.iso,media=cdrom'
    const id = await installation.order(order)
    await installation.ended(id)
    delete keys.ide0
    expect((await installation.card(id))?.error).toMatchObject({ code: 'volume-used' })
  })

  test('a disk without a VM is deleted only with an approval', async () => {
    const local = harness.sim.cluster.nodes[0]!.local.get('local-lvm')!
    local.volumes.push({ name: 'vm-777-disk-0', content: 'images', format: 'raw', size: GIB, vmid: 777, ctime: 0 })
    const card = await harness.say('storage delete local-lvm:vm-777-disk-0', 'admin')
    const { message } = await harness.click(card.key, 'confirm', 'admin')
    expect(message.actions?.map(({ id }) => id)).toContain('approve')
    const done = await play(installation, 'storage delete local-lvm:vm-777-disk-0')
    expect(done.state).toBe('ok')
    expect(local.volumes.map(({ name }) => name)).not.toContain('vm-777-disk-0')
  })
})

describe('warnings about storages', () => {
  const text = async (line: string, who = 'viewer', language = 'en') => {
    harness.forgetLanguages()
    return JSON.stringify(await harness.say(line, who, language))
  }

  test('about local disks of HA guests, nodes that cannot use a storage, and disks without redundancy', async () => {
    const { nodes, shared } = harness.sim.cluster
    for (const node of nodes) {
      node.pools!.find(({ name }) => name === 'tank')!.vdevs = [
        node.name === 'pve1'
          ? { name: 'mirror-0', state: 'ONLINE', disks: ['/dev/sdb', '/dev/sdc'] }
          : { name: '', state: 'ONLINE', disks: node.name === 'pve2' ? ['/dev/sdb'] : ['/dev/sdb', '/dev/sdc'] },
      ]
    }
    await harness.machine(101, 'db', { config: { scsi0: 'Storage:1' } })
    await harness.proxmox.createHaResource({ sid: 'vm:100', state: 'started' })
    await harness.proxmox.createHaResource({ sid: 'vm:101', state: 'started' })
    shared.get('lvm:vg_array')!.lostBy = new Set(['pve3'])

    const list = await text('storage list')
    expect(list).toContain('local-lvm is not shared. If pve1 fails, HA cannot recover web (100) on another node')
    expect(list).toContain('pve3 cannot use Storage now. HA may start db (101) there')
    expect(list).toContain('The ZFS pool tank on pve2 has one disk and no redundancy')
    expect(list).toContain('The ZFS pool tank on pve3 is striped over 2 disks (RAID 0)')
    expect(list).not.toContain('tank on pve1')

    expect(await text('storage show zpool', 'viewer', 'es')).toContain(
      'El pool ZFS tank en pve2 tiene un solo disco, sin redundancia: si el disco falla, se pierden todos los datos',
    )
    const storage = await text('storage show Storage')
    expect(storage).toContain('Storage (lvm): available on 2 of 3 nodes')
    expect(storage).toContain('db (101) scsi0')

    expect(await text('storage update Storage nodes:pve1,pve2 --explain', 'admin')).toContain(
      'Storage is not available on pve3, where HA may start db (101)',
    )
    const more = await text('storage add more type:zfspool pool:tank --explain', 'admin')
    expect(more).toContain('The ZFS pool tank on pve2 has one disk')
    expect(more).not.toContain('Proxmox does not know')
    expect(await text('storage add more type:dir path:/srv/x --explain', 'admin')).toContain(
      'A single disk or RAID 0 is not',
    )

    await harness.machine(102, 'mail', { config: { scsi0: 'Storage:1', scsi1: 'zpool:1' } })
    const add = await text('ha add mail anyway:true --explain', 'operator')
    expect(add).toContain('pve3 cannot use Storage now. HA may start mail (102) there')
    expect(add).toContain('The ZFS pool tank on pve2 has one disk')
    delete shared.get('lvm:vg_array')!.lostBy
  })
})

test('a blueprint that two people apply at once creates each VM once, and both jobs succeed', async () => {
  const installation = installationWith()
  installation.worker({ proxmox: () => harness.proxmox, polled: harness.proxmox })
  const orders = [await ordered('blueprint apply lab'), await ordered('blueprint apply lab', 'es', 'ana')]
  const jobs = await Promise.all(orders.map((order) => installation.order(order)))
  await Promise.all(jobs.map((job) => installation.ended(job)))
  const cards = await Promise.all(jobs.map((job) => installation.card(job)))
  expect(cards.map((card) => [card?.state, card?.title])).toEqual([
    ['ok', 'Blueprint lab applied: 4 steps'],
    ['ok', 'Plano lab aplicado: 4 pasos'],
  ])
  const created = harness.sim.cluster.nodes.flatMap(({ tasks }) => tasks).filter(({ type }) => type === 'qmcreate')
  expect(created.filter(({ id }) => ['500', '501'].includes(id))).toHaveLength(2)
  expect(installation.faults).toEqual([])
})
