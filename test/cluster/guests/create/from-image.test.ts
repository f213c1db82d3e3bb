/** The VM that `vm create image:…` makes from a cloud image. `../own-images.long.test.ts` finds the file. */
import { describe, expect, test } from 'vitest'
import { GiB } from '../../../../src/core/values/args.ts'
import { fail } from '../../../../src/simulator/base/fault.ts'
import { fieldOf, warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { sshKey } from '../installation.ts'
import { useSite } from './site.ts'

const site = useSite()

function addImage(node: string, file: string, size: number): void {
  const { volumes } = site.node(node).local.get('local')!
  volumes.push({ name: `import/${file}`, content: 'import', format: 'qcow2', size, ctime: 1 })
}

test('an official image is downloaded, and its VM runs with every setting that was typed', async () => {
  const login = `key:"${sshKey}" ip:10.7.0.9/24 gateway:10.7.0.1 dns:10.7.0.53`
  const job = await site.queue(`image:ubuntu-24.04 vmid:150 disk:Storage:9G vlan:7 for:1d ${login}`)
  const outcome = await job.run()

  expect(site.writes.map(({ path }) => path.replace('/nodes/pve2/', ''))).toEqual([
    'storage/local/download-url',
    'qemu',
    'qemu/150/resize',
    'qemu/150/status/start',
  ])
  expect(site.writes[1]!.params).toMatchObject({
    scsi0: 'Storage:0,import-from=local:import/noble-server-cloudimg-amd64.qcow2,iothread=1',
    ide2: 'Storage:cloudinit',
    boot: 'order=scsi0',
    serial0: 'socket',
    agent: '1',
    net0: 'virtio,bridge=vmbr0,tag=7,firewall=1',
    ciuser: 'ubuntu',
    sshkeys: encodeURIComponent(sshKey),
    ipconfig0: 'ip=10.7.0.9/24,gw=10.7.0.1',
    nameserver: '10.7.0.53',
  })
  expect(site.keysOf(150).scsi0).toContain('size=9G')
  expect(fieldOf(outcome, 'Log in')).toBe('`ssh ubuntu@10.7.0.9`')
  expect(job.storageTurns).toEqual([{ step: 'create', load: 'copies' }])
  expect(job.expiries).toHaveLength(1)
})

test('an image that the node has is not downloaded again', async () => {
  addImage('pve2', 'debian-13-generic-amd64.qcow2', GiB)
  site.config.access.pools.set('web', { poolid: 'web', vmids: new Set(), storages: new Set() })
  const { order } = await site.queue('image:debian-13 user:ana pool:web start:false')
  expect(order.payload).toMatchObject({ download: undefined, start: false, params: { ciuser: 'ana', pool: 'web' } })
})

test.each([
  ['3G', '5 GiB, the size of its image. A disk cannot shrink.'],
  ['5G', undefined],
])('with start:false and disk:%s, a VM from an image of 5 GiB stays off and notes: %s', async (size, note) => {
  addImage('pve1', 'shop.qcow2', GiB)
  const job = await site.queue(`image:shop.qcow2 disk:Storage:${size} start:false`)
  // Proxmox lists the size of the file, which can be less than that of the disk inside it.
  site.node('pve1').local.get('local')!.volumes.at(-1)!.size = 5 * GiB
  const outcome = await job.run()

  expect(fieldOf(outcome, 'Actual disk size')).toBe(note)
  expect([site.isRunning(100), outcome.actions?.map(({ line }) => line)]).toEqual([false, ['vm start 100']])
})

test.each(['shop.qcow2', 'debian-13'])(
  'a VM from %s, which may have no agent, is reported when it runs',
  async (image) => {
    addImage('pve1', 'shop.qcow2', GiB)
    const agentCalls: string[] = []
    site.beforeCall = ({ path }) => {
      if (path.includes('/agent/')) agentCalls.push(path)
    }

    const outcome = await site.create(`image:${image} key:"${sshKey}"`)

    expect(outcome).toMatchObject({ warnings: [], summary: { fields: [{ name: 'State', value: 'running' }] } })
    expect(agentCalls).toEqual([])
  },
)

test('a VM whose agent gives no address says where to look for it', async () => {
  site.beforeCall = ({ path }) => {
    if (path.includes('/agent/')) throw fail('QEMU guest agent is not running')
  }
  const { warnings } = await site.create(`image:almalinux-9 key:"${sshKey}"`)
  expect(warnings).toEqual([expect.stringMatching(/Look for app in your DHCP server.*`vm nic set 100 /)])
})

test('a failed job names the VM that it has left', async () => {
  const job = await site.queue('image:debian-13 disk:Storage:9G')
  site.beforeCall = ({ path }) => {
    if (path.endsWith('/resize')) throw fail('no space left on device')
  }
  await job.fail()
  expect(String(await job.worker.leftovers!(job.hookContext as never))).toContain('`vm delete 100`')
})

test("the default disk is large enough for a team's own image", async () => {
  addImage('pve1', 'shop.qcow2', 40 * GiB)
  const card = await site.explain('image:shop.qcow2')
  expect([fieldOf(card, 'Node'), fieldOf(card, 'Disk')]).toEqual(['pve1', 'NASAccess, 40 GiB'])
  expect(warningsOf(card).join()).toContain('only if it has cloud-init')
})

test.each([
  [`image:debian-13 key:"${sshKey}"`, /^This image comes without a guest agent[^\n]*$/],
  [`image:debian-13 key:"${sshKey}" ip:10.7.0.9/24`, /^$/],
  [`image:almalinux-9 key:"${sshKey}"`, /^$/],
  ['image:almalinux-9', /key/],
])('the warnings of "%s" match %s', async (args, warnings) => {
  expect(warningsOf(await site.explain(args)).join('\n')).toMatch(warnings)
})

describe('on Proxmox VE 7.2', () => {
  const older = useSite({ pve: '7.2' })

  test('a cloud image is refused', async () => {
    expect((await older.say('image:debian-13')).error?.code).toBe('no-import')
  })
})
