import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  const { cluster } = harness.sim
  addGuest(cluster, { vmid: 100, name: 'web1', node: 'pve1', state: 'running', keys: {} })
  addGuest(cluster, {
    vmid: 101,
    name: 'dns1',
    node: 'pve2',
    state: 'running',
    keys: { rootfs: 'local-lvm:vm-101-disk-0' },
  })
})
beforeEach(() => {
  harness.forgetLanguages()
  for (const { keys } of config().guests.values()) delete keys.startup
})
afterAll(() => harness.close())

const config = () => harness.sim.cluster.nodes[0]!.config
const keysOf = (vmid: number) => config().guests.get(vmid)!.keys
const fieldOf = ({ fields }: Message, name: string) => fields?.find((field) => field.name === name)?.value

async function carryOut(line: string): Promise<void> {
  const jobCount = harness.enqueued.length
  const card = await harness.say(line)
  expect(card.error).toBeUndefined()
  await runJob(harness, harness.enqueued[jobCount]!)
}

test.each([
  [undefined, '2', 'order=2'],
  [undefined, 'down=60,order=02,up=0', 'order=2,up=0,down=60'],
  ['3,up=30', 'down=60', 'order=3,up=30,down=60'],
  ['order=3,up=30', '1', 'order=1,up=30'],
  ['order=3,up=30', 'up=none', 'order=3'],
  ['order=3', 'order=none', undefined],
  ['order=3,up=30', 'none', undefined],
])('%s becomes, after startup:%s, %s', async (before, typed, after) => {
  if (before !== undefined) keysOf(100).startup = before
  await carryOut(`vm set web1 startup:${typed}`)
  expect(keysOf(100).startup).toBe(after)
})

test('a container takes it too, also in Spanish', async () => {
  await carryOut('ct cambiar dns1 orden-de-inicio:orden=1,up=5')
  expect(keysOf(101).startup).toBe('order=1,up=5')

  await carryOut('ct cambiar dns1 orden-de-arranque:ninguno')
  expect(keysOf(101).startup).toBeUndefined()
})

test.each(['early', '-1', '1.5', 'up=1m', '1,2', 'up=', 'wait=5', 'order=100000', '2,onboot=1'])(
  'startup:%s is refused with the right form',
  async (typed) => {
    const card = await harness.say(`vm set web1 startup:${typed}`)
    expect(card.error?.code).toBe('bad-startup')
    expect(JSON.stringify(card)).toContain('startup:order=2,up=30,down=60')
  },
)

test('vm show says what it means, and nothing for a guest without it', async () => {
  keysOf(100).startup = '2,up=30,down=60'
  expect(fieldOf(await harness.say('vm show web1'), 'Start order')).toBe(
    'order 2, the next guest starts 30 s later, up to 60 s to shut down',
  )
  expect(fieldOf(await harness.say('vm show dns1'), 'Start order')).toBeUndefined()
})

test('a role that is limited to pools cannot delay the guests of others', async () => {
  config().access.pools.set('class', { poolid: 'class', vmids: new Set([100]), storages: new Set() })
  harness.grants.push({ role: 'operator', who: ['web:student'], pools: ['class'] })

  expect((await harness.say('vm set web1 onboot:true', 'student')).error).toBeUndefined()
  expect((await harness.say('vm set web1 startup:1,up=9999', 'student')).error?.code).toBe('startup-outside-pools')
})

test('Proxmox asks for Sys.Modify for a VM, and not for a container', async () => {
  const grant = config().access.acl.find(({ ugid, roleid }) => ugid === 'quorum@pve' && roleid === 'Quorum')!
  grant.roleid = 'PVEAdmin'
  onTestFinished(() => {
    grant.roleid = 'Quorum'
  })

  await expect(carryOut('vm set web1 startup:2')).rejects.toThrow('Sys.Modify')
  await carryOut('ct set dns1 startup:2')
  expect(keysOf(101).startup).toBe('order=2')
})
