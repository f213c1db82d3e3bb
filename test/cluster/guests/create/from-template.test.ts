/** What `vm create template:…` clones, what it changes in the clone, and what it refuses. */
import { describe, expect, test } from 'vitest'
import { ReadBackFailed } from '../../../../src/core/observed.ts'
import { GiB } from '../../../../src/core/values/args.ts'
import { fail } from '../../../../src/simulator/base/fault.ts'
import { fieldOf, warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { sshKey } from '../installation.ts'
import { useSite } from './site.ts'

const site = useSite()
const changeTemplate = (keys: object) => Object.assign(site.keysOf(9001), keys)
const createStopped = (args = '') => site.create(`template:cloud start:false ${args}`)
const refusalOf = async (args: string) => (await site.explain(args)).error?.code

test.each([
  ['template:9000', 9000, { full: '0' }],
  ['template:9000 storage:NASAccess', 9000, { full: '1', storage: 'NASAccess', format: 'qcow2', target: undefined }],
  ['template:cloud', 9001, { full: '0', target: 'pve2' }],
  ['template:cloud storage:storage', 9001, { full: '1', storage: 'Storage', target: 'pve2' }],
  ['template:cloud disk:local-lvm:4G', 9001, { full: '1', storage: 'local-lvm' }],
])('"%s" clones %i with %j', async (args, source, options) => {
  const job = await site.queue(`${args} start:false`)
  const outcome = await job.run()

  const params = { ...options, newid: '100', name: 'app', description: `Quorum job ${job.id}` }
  expect(site.writes[0]).toEqual({ method: 'POST', path: `/nodes/pve1/qemu/${source}/clone`, params })
  expect(job.order.node, 'the node of the clone task').toBe('pve1')
  expect(job.storageTurns).toEqual([{ step: 'clone', load: 'copies' }])
  expect(site.isRunning(100)).toBe(false)
  expect(outcome.actions?.map(({ line }) => line)).toEqual(['vm start 100'])
})

test('a template on a storage without linked clones is copied', async () => {
  changeTemplate({ scsi0: 'Storage:base-9001-disk-0,size=4G', scsi1: 'Storage:base-9001-disk-1,size=3G' })
  const card = await site.explain('template:cloud')
  expect([fieldOf(card, 'Clone'), fieldOf(card, 'Data to copy')]).toEqual([expect.stringMatching(/^full/), '7 GiB'])
})

test('only a full clone needs room for all of the disks', async () => {
  changeTemplate({ scsi1: 'NASAccess:9001/base-9001-disk-1.qcow2,size=3G' })
  site.setRow('storage/pve2/NASAccess', { maxdisk: 10 * GiB, disk: 4 * GiB })
  site.setRow('storage/pve2/Storage', { maxdisk: 10 * GiB, disk: 3 * GiB })
  expect(await refusalOf('template:cloud')).toBeUndefined()
  expect(await refusalOf('template:cloud storage:Storage')).toBeUndefined()
  site.setRow('storage/pve2/Storage', { disk: 4 * GiB })
  expect(await refusalOf('template:cloud storage:Storage')).toBe('too-little-space')
})

test.each([
  [{ sockets: 2, vcpus: 4 }, 'cores:3', { cores: '3', sockets: '1', vcpus: '3' }],
  [{}, 'cores:3', { cores: '3', sockets: '1' }],
  [{ balloon: 512 }, 'memory:511M', { memory: '511', balloon: '511' }],
  [{ balloon: 512 }, 'memory:2G', { memory: '2048' }],
  [{}, 'memory:16M', { memory: '16' }],
  [{ tags: 'old', ciuser: 'root' }, '', {}],
  [{ ipconfig0: 'ip=10.0.0.2/24,gw=10.0.0.1,ip6=auto' }, '', { ipconfig0: 'ip=dhcp,ip6=auto' }],
  [{ ipconfig0: 'ip=10.0.0.2/24,gw=10.0.0.1' }, 'ip:9.9.9.9/32', { ipconfig0: 'ip=9.9.9.9/32,gw=10.0.0.1' }],
])('a template with %j and "%s" gets the changes %j', async (keys, args, changes) => {
  changeTemplate(keys)
  await createStopped(args)
  const params = { ipconfig0: 'ip=dhcp', ...changes }
  expect(site.writes.slice(1)).toEqual([{ method: 'PUT', path: '/nodes/pve2/qemu/100/config', params }])
})

test('a clone that needs no change gets no second request', async () => {
  await site.create('template:9000 start:false memory:2G disk:16G')
  expect(site.writes).toHaveLength(1)
})

test.each([
  ['', 'bridge=vmbr0,firewall=1,tag=20'],
  ['vlan:30', 'bridge=vmbr0,firewall=1,tag=30'],
  ['vlan:0', 'bridge=vmbr0,firewall=1'],
  ['bridge:trunk', 'bridge=trunk,firewall=1,tag=20'],
  ['bridge:plain', 'bridge=plain,firewall=1'],
])('with "%s" the network card has %s, and keeps the MAC address of the clone', async (args, options) => {
  site.node('pve2').vnets = ['trunk', 'plain'].map((name) => ({ name, zone: 'lab', isVlanAware: name === 'trunk' }))
  let clonedCard: unknown
  site.beforeCall = ({ method }) => {
    if (method === 'PUT') clonedCard = site.keysOf(100).net0
  }
  await createStopped(args)
  expect(site.keysOf(100).net0).toBe(`${String(clonedCard).split(',')[0]},${options}`)
})

test("the template's first card and its system disk are changed, whatever their keys are", async () => {
  const keys = site.keysOf(9001)
  changeTemplate({ net1: 'e1000=BC:24:11:00:00:01,bridge=vmbr3,trunks=5', virtio1: keys.scsi0, boot: 'order=virtio1' })
  delete keys.net0
  delete keys.scsi0
  site.node('pve3').interfaces.push({ iface: 'vmbr3', type: 'bridge', bridge_ports: 'eno2' })

  await createStopped('ip:10.0.0.9/24 vlan:7 disk:4608M')
  expect(site.named('app')).toMatchObject([{ node: 'pve3' }])
  expect(site.keysOf(100)).toMatchObject({
    net1: expect.stringMatching(/^e1000=.*,bridge=vmbr3,tag=7,trunks=5$/),
    ipconfig1: 'ip=10.0.0.9/24',
    virtio1: expect.stringContaining('size=4608M'),
  })
})

test("the node fits the template's sockets and memory, and has the bridges of all its cards", async () => {
  const nodeFor = async (keys: object) => {
    changeTemplate(keys)
    return fieldOf(await site.explain('template:cloud'), 'Node')
  }
  site.node('pve1').interfaces.push({ iface: 'vmbr5', type: 'bridge' })
  expect(await nodeFor({ sockets: 4 })).toBe('pve2')
  expect(await nodeFor({ sockets: 5 })).toBe('pve3')
  expect(await nodeFor({ sockets: 1, memory: '32769' })).toBe('pve3')
  expect(await nodeFor({ net1: 'virtio,bridge=vmbr5' })).toBe('pve1')
})

test("the node can use the template's storage, and a local disc keeps the VM on the template's node", async () => {
  site.setRow('storage/pve2/NASAccess', { status: 'unknown' })
  changeTemplate({ unused0: 'local-lvm:vm-9001-disk-5' })
  expect(fieldOf(await site.explain('template:cloud'), 'Node')).toBe('pve3')
  changeTemplate({ ide0: 'local:iso/alpine-virt-3.22.iso,media=cdrom' })
  expect(fieldOf(await site.explain('template:cloud'), 'Node')).toBe('pve1')
})

test.each([
  ['template:cloud disk:4095M', 'smaller-than-template'],
  ['template:cloud disk:9000G', 'too-little-space'],
  ['template:cloud disk:local-lvm:400G', 'too-little-space'],
  ['template:cloud disk:400G storage:local-lvm', 'too-little-space'],
  ['template:cloud memory:15M', 'too-little-memory'],
  ['template:cloud vmid:9000', 'vmid-taken'],
  ['template:cloud bridge:vmbr7', 'unknown-bridge'],
  ['template:cloud gateway:10.0.0.1', 'gateway-without-address'],
  ['template:cloud storage:local', 'not-for-images'],
  ['template:cloud storage:nowhere', 'not-on-target'],
  ['template:cloud node:pve2 storage:local-lvm', 'clone-to-local-storage'],
  [`template:cloud key:"${sshKey.slice(0, -4)}"`, 'bad-key'],
  ['template:cloud key:"BEGIN OPENSSH PRIVATE KEY"', 'private-key'],
  ['template:9000 node:pve2', 'source-is-local'],
  ['template:9000 user:ana', 'no-cloud-init'],
  [`template:9000 key:"${sshKey}"`, 'no-cloud-init'],
  ['template:9000 ip:10.0.0.5/24', 'no-cloud-init'],
  ['template:9000 dns:10.0.0.53', 'no-cloud-init'],
  ['template:diskless disk:8G', 'template-without-disk'],
  ['template:ordinary', 'not-a-vm-template'],
  ['template:container', 'not-a-vm-template'],
  ['template:locked', 'guest-locked'],
  ['template:passthrough', 'clone-of-node-path'],
])('"%s" is refused with %s', async (args, code) => {
  site.addGuest(150, { name: 'ordinary' })
  site.addGuest(9002, { name: 'diskless' }, { template: true })
  site.addGuest(9003, { hostname: 'container' }, { template: true, type: 'lxc' })
  site.addGuest(9004, { name: 'locked' }, { template: true, lock: 'backup' })
  site.addGuest(9005, { name: 'passthrough', scsi1: '/dev/sdb,size=1G' }, { template: true })
  expect(await refusalOf(args)).toBe(code)
})

test('the plan shows the VM, and how to create it by hand', async () => {
  const card = await site.explain(`template:cloud vmid:105 cores:3 disk:6G vlan:7 ip:10.0.0.9/24 key:"${sshKey}"`)

  expect(card.title).toContain('Create VM app on pve2')
  expect(Object.fromEntries(card.fields!.map(({ name, value }) => [name, value]))).toMatchObject({
    VMID: '105',
    Source: 'cloud (9001)',
    Clone: expect.stringMatching(/^linked/),
    Storage: 'NASAccess',
    Cores: '3',
    Memory: '1 GiB',
    Disk: '6 GiB',
    Network: 'vmbr0, VLAN 7, 10.0.0.9/24',
    'SSH key': 'ssh-ed25519 …HItV6/T+',
  })
  expect(fieldOf(card, 'Fixed addresses from the source')).toBeUndefined()
  expect(fieldOf(card, 'By hand, in a shell')?.split('\n')).toEqual([
    'qm clone 9001 105 --name app --full 0 --target pve2   # pve1',
    'qm set 105 --cores 3 --sockets 1 --ipconfig0 ip=10.0.0.9/24 --sshkeys FILE --net0 virtio,bridge=vmbr0,firewall=1,tag=7   # pve2',
    'qm resize 105 scsi0 6144M   # pve2',
    'qm start 105   # pve2',
  ])
  expect(warningsOf(await site.explain('template:9000')).join()).toContain('local-lvm')
})

test("a clone keeps its template's notes, but not its job or expiry", async () => {
  changeTemplate({ description: '# Shop\nQuorum job j-old\nQuorum expiry: 2020-01-01T00:00:00.000Z' })
  const job = await site.queue('template:cloud start:false')
  await job.run()
  expect(site.writes[0]!.params.description).toBe(`# Shop\n\nQuorum job ${job.id}`)
})

test('the job fails if Proxmox accepts a setting and does not keep it', async () => {
  site.beforeCall = ({ method }) => (method === 'PUT' ? null : undefined)
  expect(await (await site.queue('template:9000 memory:3G')).fail()).toBe('not-there-after')
  expect(site.isRunning(100)).toBe(false)
})

test('the job fails if the disk has not grown after its task', async () => {
  const job = await site.queue('template:cloud disk:5G')
  job.afterSend = async (step) => {
    if (step !== 'resize') return
    await site.cluster.clock.advance(10)
    site.keysOf(100).scsi0 = String(site.keysOf(100).scsi0).replace('size=5G', 'size=4G')
  }
  expect(await job.fail()).toBe('not-there-after')
})

test.each(['start:false', 'template:cloud start:false'])(
  'the result of "%s" is unknown if the finished VM cannot be read',
  async (args) => {
    const job = await site.queue(args)
    await job.run()
    const [lastStep = ''] = Object.keys(job.steps).slice(-1)
    delete job.steps[lastStep]
    site.beforeCall = ({ path }) => {
      if (path.endsWith('/100/config')) throw fail('ipcc_send_rec failed')
    }

    await expect(job.run()).rejects.toBeInstanceOf(ReadBackFailed)
  },
)

describe('the result of a started VM', () => {
  const key = `key:"${sshKey}"`

  /** Gives the template an agent that reports two addresses after so many seconds. Returns when it was asked. */
  function addAgent(seconds: number): number[] {
    const askedAt: number[] = []
    const addresses = ['10.5.0.7', '10.5.0.8'].map((ip) => ({
      'ip-address': ip,
      'ip-address-type': 'ipv4',
      prefix: 24,
    }))
    changeTemplate({ agent: '1' })
    site.beforeCall = ({ path }) => {
      if (!path.includes('/agent/')) return undefined
      askedAt.push(site.cluster.clock.now())
      if (askedAt.length === 1) throw fail('QEMU guest agent is not running')
      const hasLease = askedAt.at(-1)! - askedAt[0]! >= seconds
      return { result: [{ name: 'eth0', 'ip-addresses': hasLease ? addresses : [] }] }
    }
    return askedAt
  }

  test.each([
    [58, `ip:dhcp user:ana ${key}`, '10.5.0.7', '`ssh ana@10.5.0.7`'],
    [62, `user:ana ${key}`, 'unknown', undefined],
    [0, 'user:ana', '10.5.0.7', undefined],
    [0, `ip:10.0.0.9/24 ${key}`, '10.0.0.9', '`ssh admin@10.0.0.9`'],
  ])('has the address that the agent reports within a minute: %i s, %s', async (seconds, args, address, login) => {
    addAgent(seconds)
    changeTemplate({ ciuser: 'admin' })
    const outcome = await site.create(`template:cloud ${args}`)

    expect(site.isRunning(100)).toBe(true)
    expect(['State', 'IP address', 'Log in'].map((name) => fieldOf(outcome, name))).toEqual(['running', address, login])
    expect(outcome.actions?.map(({ line }) => line)).toEqual(['vm show 100'])
  })

  test('does not wait for an address if the VM has no agent', async () => {
    const askedAt = addAgent(0)
    changeTemplate({ agent: '0' })
    expect(fieldOf(await site.create('template:cloud'), 'IP address')).toBe('unknown')
    expect(askedAt).toEqual([])
  })

  test('names no user if a snippet decides who can log in', async () => {
    changeTemplate({ ciuser: 'admin', sshkeys: encodeURIComponent(sshKey), cicustom: 'user=local:snippets/user.yaml' })
    expect((await site.queue('template:cloud')).order.payload).toMatchObject({ user: undefined })
  })

  test.each(['template:cloud', 'start:true'])('is a failure if the VM of "%s" has stopped again', async (args) => {
    const job = await site.queue(args)
    job.afterSend = async (step) => {
      if (step !== 'start') return
      await site.cluster.clock.advance(10)
      site.node('pve2').processes.delete(100)
    }
    expect(await job.fail()).toBe('stopped-after-start')
  })
})

describe.each(['7.2', '8.4'] as const)('on Proxmox VE %s', (pve) => {
  const older = useSite({ pve })

  test('the disk grows, and the job does not keep asking an agent that its token may not ask', async () => {
    let agentRequestCount = 0
    older.beforeCall = ({ path }) => void (path.includes('/agent/') && agentRequestCount++)
    await older.create('template:9000 disk:20G')
    expect(older.keysOf(100).scsi0).toContain('size=20G')
    expect(agentRequestCount).toBe(1)
  })
})
