/** What `ha group create` and `ha group set` refuse, warn of and ask about, before anything is written. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import create from '../../../../commands/ha/group/create.ts'
import set from '../../../../commands/ha/group/set.ts'
import { UserError } from '../../../../src/core/errors.ts'
import { cutPower } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../../card-text.ts'
import { fieldOf, warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { freezeCluster } from '../../../commands/fixtures/read-each-once.ts'
import { GroupSite, openSite, versions } from './group-site.ts'

const restartsDns = 'Containers do not migrate live: HA stops dns, then starts them on another node.'
const moves = (guests: string, from: string, to: string, group: string) =>
  `HA migrates ${guests} from ${from} to ${to}, which group ${group} prefers.`

describe.each(versions)('on Proxmox VE %s', (pve) => {
  let site: GroupSite
  beforeAll(async () => {
    site = await GroupSite.open(pve, {
      groups: {
        shop: { nodes: 'pve1:2,pve2:1', guests: ['web', 'db'], restricted: true },
        names: { nodes: 'pve2,pve3', guests: ['dns'], nofailback: true },
      },
    })
    await freezeCluster(site.harness)
  })
  afterAll(() => site.harness.close())

  test.each([
    ['ha group create shop pve3', 'ha-group-exists'],
    ['ha group create None pve1', 'ha-group-reserved'],
    ['ha group create a pve1', 'ha-bad-name'],
    ['ha group create 1st pve1', 'ha-bad-name'],
    ['ha group create a.b pve1', 'ha-bad-name'],
    [`ha group create ${'a'.repeat(65)} pve1`, 'ha-bad-name'],
    ['ha group create other pve1:2,PVE1:1', 'ha-bad-group-nodes'],
    ['ha group create other pve1:1001', 'ha-bad-group-nodes'],
    ['ha group create other pve2,pve1:-1', 'ha-bad-group-nodes'],
    ['ha group create other nodes:,', 'ha-bad-group-nodes'],
    ['ha group set shop pve2,pve1:high', 'ha-bad-group-nodes'],
    ['ha group create other pve1,pve9', 'unknown-node'],
    ['ha group set shop pve1,pve9', 'unknown-node'],
    ['ha group set shop guests:mail,4711', 'unknown-guest'],
    ['ha group set shop guests:9000', 'ha-template'],
    ['ha group set shops pve1', 'ha-no-group'],
    ['ha group set shop', 'ha-nothing-to-change'],
    ['ha group set shop pve2:1,pve1:2 guests:db restricted:true nofailback:false', 'ha-nothing-to-change'],
    ['ha group set names nofailback:true', 'ha-nothing-to-change'],
  ])('`%s` is refused: %s', async (line, code) => {
    expect((await site.say(line)).error?.code).toBe(code)
  })

  test.each(['ab', 'a'.repeat(64), 'Rack_2-b'])('a group may be called %s', async (name) => {
    expect(await site.say(`ha group create ${name} pve2,pve3 guests:mail`)).toMatchObject({ state: 'queued' })
  })

  test.each(['ha group create other pve1', 'ha group set shop pve1,pve2'])(
    'a viewer may not type `%s`',
    async (line) => {
      expect((await site.say(line, 'viewer')).error?.code).toBe('not-allowed')
    },
  )

  test.each([
    ['ha group create shop pve2:1,PVE1:2 guests:db restricted:true nofailback:false', []],
    ['ha group create shop pve1:1,pve2:2 guests:web,db restricted:true nofailback:true', ['nodes', 'failback']],
    ['ha group create shop pve1:2,pve2:1 guests:web,mail restricted:false nofailback:false', ['guests', 'restricted']],
    ['ha group create shop pve1:2 guests:4711 restricted:true nofailback:false', ['nodes', 'guests']],
  ])('in a pasted block, `%s` counts as done unless it differs: %j', async (line, differsIn) => {
    const withAlreadyDone = vi.spyOn(UserError.prototype, 'withAlreadyDone')
    onTestFinished(() => withAlreadyDone.mockRestore())

    await site.say(line)
    expect(withAlreadyDone).toHaveBeenCalledWith({ differsIn })
  })

  test.each([
    ['ha group set shop pve1:2,pve3:2', []],
    ['ha group set shop pve1:1,pve3:2', [moves('web, db', 'pve1', 'pve3', 'shop')]],
    ['ha group set shop pve2,pve3', [moves('web, db', 'pve1', 'pve2 or pve3', 'shop')]],
    ['ha group set shop pve1:1,pve3:2 nofailback:true', []],
    ['ha group set shop pve1:1,pve3:2 restricted:false nofailback:true', []],
    ['ha group set shop pve2:1,pve3:2 nofailback:true', [moves('web, db', 'pve1', 'pve3', 'shop')]],
    ['ha group set shop pve1 restricted:false', []],
    ['ha group set names guests:db', []],
    ['ha group set names pve1:1,pve3:2', []],
    [
      'ha group set shop guests:mail,old',
      [moves('mail', 'pve2', 'pve1', 'shop'), 'Not managed by HA yet, so this adds to HA: mail, old.'],
    ],
  ])('`%s` runs without a question, and announces what HA will do', async (line, warnings) => {
    const card = await site.say(line)
    expect([card.state, warningsOf(card)]).toEqual(['queued', warnings])
  })

  test.each([
    'ha group set names pve3 nofailback:false',
    'ha group set names pve2:1,pve3:2 restricted:true',
    'ha group create other pve3 guests:dns',
  ])('`%s` asks first, because a container would restart', async (line) => {
    const card = await site.say(line)
    expect([card.state, warningsOf(card)[0]]).toEqual(['waiting', restartsDns])
  })

  test('a group that is restricted to one node says that its guests would stay down', async () => {
    expect(warningsOf(await site.say('ha group set shop pve1 nofailback:true'))).toEqual([
      expect.stringMatching(/^web and db would each stay down.*To repair it: `ha group set shop nodes:pve1:1,pve2`$/),
    ])
  })

  test.each([
    ['add pve3 to shop', 'pve1:2,pve2:1,pve3:1'],
    ['remove pve2 from shop', 'pve1:2'],
    ['make shop prefer pve2', 'pve2:3,pve1:2'],
  ])('the sentence "%s" keeps the other nodes of the group', async (sentence, nodes) => {
    expect(visibleText(await site.say(sentence))).toMatch(new RegExp(`ha group set shop (nodes:)?${nodes}(?![,:])`))
  })

  test('the plan shows each setting before and after, and all guests of the group', async () => {
    const card = await site.say('ha group set shop pve1:2,pve3:1 restricted:false guests:dns')
    expect(fieldOf(card, 'Nodes')).toBe('gains pve3; loses pve2 → pve1:2 pve3:1')
    expect(fieldOf(card, 'Restricted')).toBe('yes → no')
    expect(fieldOf(card, 'Guests')).toBe('dns (ct:200), web (vm:100), db (vm:101)')
  })

  test.each([
    {
      line: 'ha group create other pve2:2,pve3 guests:mail restricted:true',
      '8.4': [
        'ha-manager groupadd other --nodes pve2:2,pve3 --restricted 1',
        'ha-manager add vm:102 --state started --max_restart 1 --max_relocate 1 --group other',
      ],
      '9.2': [
        'ha-manager add vm:102 --state ignored --max_restart 1 --max_relocate 1',
        'ha-manager rules add node-affinity other --resources vm:102 --nodes pve2:2,pve3 --strict 1',
        'ha-manager set vm:102 --state started',
      ],
    },
    {
      line: 'ha group set shop restricted:false nofailback:true',
      '8.4': ['ha-manager groupset shop --nodes pve1:2,pve2:1 --restricted 0 --nofailback 1'],
      '9.2': [
        'ha-manager set vm:101 --failback 0',
        'ha-manager set vm:100 --failback 0',
        'ha-manager rules set node-affinity shop --resources vm:100,vm:101 --nodes pve1:2,pve2:1 --strict 0',
      ],
    },
  ])('`$line --explain` shows the same change for a shell', async ({ line, [pve]: commands }) => {
    expect(fieldOf(await site.say(`${line} --explain`), 'By hand, in a shell')?.split('\n')).toEqual(commands)
  })
})

describe.each(versions)('on a cluster with a problem, on Proxmox VE %s', (pve) => {
  test('a group may name a node that is down, but nothing is changed without quorum', async () => {
    const site = await openSite(pve)
    const { cluster } = site
    cutPower(cluster, cluster.nodes[2]!)
    await site.pass(30)
    await site.run('ha group create shop pve3')

    cutPower(cluster, cluster.nodes[1]!)
    await site.pass(30)
    for (const line of ['ha group create other pve1', 'ha group set shop pve1'])
      expect((await site.say(line)).error?.code, line).toBe('no-quorum')
  })

  test('a migration by HA to a CPU with fewer features needs a confirmation', async () => {
    const site = await openSite(pve, { managed: ['db'], groups: { shop: { nodes: 'pve1', guests: ['web'] } } })
    site.guest('web').keys.cpu = 'host'
    const pve2 = site.cluster.nodes[1]!
    pve2.hardware = { ...pve2.hardware, cpuFlags: 'fpu svm' }
    await freezeCluster(site.harness)

    for (const line of ['ha group create amd nodes:pve2:2,pve3:1 guests:web', 'ha group set shop pve2']) {
      const card = await site.say(line)
      expect(card.state, line).toBe('waiting')
      expect(warningsOf(card)[0]).toMatch(/^HA would migrate web live from pve1 to pve2, which can fail or crash it/)
    }
    for (const rest of ['pve2:2,pve3:1 guests:db', 'pve3 guests:web', 'pve2 guests:web nofailback:true'])
      expect((await site.say(`ha group create other ${rest}`)).state, rest).toBe('queued')
  })

  test('a guest is added to HA only if it can start on each node that the group allows', async () => {
    const site = await openSite(pve)
    for (const node of [site.cluster.nodes[0]!, site.cluster.nodes[2]!])
      node.interfaces.push({ iface: 'vmbr1', type: 'bridge', active: 1, autostart: 1 })
    site.guest('web').keys.net0 = 'virtio=BC:24:11:00:00:01,bridge=vmbr1'
    await freezeCluster(site.harness)

    for (const rest of ['pve1,pve3', 'pve1,pve2 restricted:true']) {
      const { error } = await site.say(`ha group create dmz ${rest} guests:db,web`)
      expect(error?.says, rest).toMatch(/web.*vmbr1.*pve2|web.*pve2.*vmbr1/)
    }
    expect((await site.say('ha group create dmz pve1,pve3 restricted:true guests:db,web')).state).toBe('queued')
  })

  test('a guest that could not fail over is named on the plan and the result, with a line that repairs it', async () => {
    const site = await openSite(pve, { managed: ['web'] })
    for (const node of [site.cluster.nodes[0]!, site.cluster.nodes[2]!])
      node.interfaces.push({ iface: 'vmbr1', type: 'bridge', active: 1, autostart: 1 })
    site.guest('web').keys.net0 = 'virtio=BC:24:11:00:00:01,bridge=vmbr1'

    const card = await site.run('ha group create dmz pve1:3,pve2:2,pve3:1 guests:web')
    expect(card.outcome?.warnings).toEqual([expect.stringMatching(/^web would stay down if pve1 failed\..*vmbr1/)])
    expect(warningsOf(card)).toContain(card.outcome?.warnings?.[0])

    const repair = 'ha group set dmz nodes:pve1:3,pve3:1'
    expect(card.outcome?.actions?.map(({ line }) => line)).toEqual([repair])
    expect((await site.run(repair)).outcome?.warnings).toEqual([])
  })
})

test('one line adds up to ten guests to HA, not counting those that HA has already', async () => {
  const site = await openSite('8.4', { managed: ['web'] })
  const vmids = Array.from({ length: 11 }, (_, index) => 300 + index)
  for (const vmid of vmids) await site.harness.proxmox.createGuest('pve1', 'qemu', { vmid, name: `vm${vmid}` })
  await site.pass(30)

  expect((await site.say(`ha group create big pve1 guests:${vmids}`)).error?.code).toBe('ha-too-many-guests')
  expect((await site.say(`ha group create big pve1 guests:web,${vmids.slice(1)}`)).state).toBe('queued')
})

test('the plan for a large group reads the configuration of every guest, first of those that will move', async () => {
  const site = await openSite('8.4', { groups: { big: { nodes: 'pve1,pve2', guests: ['mail'] } } })
  const { guests } = site.cluster.nodes[0]!.config
  for (let vmid = 300; vmid < 322; vmid++) {
    guests.set(vmid, { ...site.guest('web'), vmid, node: vmid === 321 ? 'pve1' : 'pve2', keys: { name: `vm${vmid}` } })
    site.ha.resources.set(`vm:${vmid}`, { sid: `vm:${vmid}`, type: 'vm', keys: { state: 'started', group: 'big' } })
  }
  await site.pass(40)
  const readVmids = new Set<string>()
  site.intercept = ({ path }, carryOut) => {
    const vmid = /qemu\/(\d+)\/(?:config|pending)$/.exec(path)?.[1]
    if (vmid) readVmids.add(vmid)
    return carryOut()
  }

  await site.say('ha group set big pve2,pve3')
  expect([readVmids.size, [...readVmids][0]]).toEqual([23, '321'])
})

test.each([
  [create, { name: '1st', nodes: 'pve1' }, 'ha-bad-name'],
  [create, { name: 'shop', nodes: 'pve1:high' }, 'ha-bad-group-nodes'],
  [set, { name: 'shop', nodes: 'pve1:high' }, 'ha-bad-group-nodes'],
  [set, { name: 'shop' }, undefined],
])('a pasted block is checked for a bad name or node list before any line runs (%#)', (command, args, code) => {
  const check = () => command.checkValues!({ args } as never)
  if (code) expect(check).toThrow(expect.objectContaining({ code }))
  else expect(check).not.toThrow()
})

test('a confirmation is asked again if the group has changed since the question', async () => {
  const site = await openSite('8.4', { groups: { names: { nodes: 'pve1', guests: ['dns'] } } })
  const { key } = await site.say('ha group set names pve2')
  site.group('names')!.restricted = 1

  expect((await site.harness.click(key, 'confirm')).message.state).toBe('waiting')
  expect(site.harness.enqueued).toEqual([])
})

test('a name in other capitals is not taken for either of two groups', async () => {
  const site = await openSite('8.4', {
    groups: { Shop: { nodes: 'pve1', guests: ['web'] }, shop: { nodes: 'pve1', guests: ['db'] } },
  })
  expect((await site.say('ha group set SHOP pve1,pve2')).error?.code).toBe('ha-no-group')

  await site.run('ha group set Shop pve1,pve2')
  expect([site.group('Shop')?.nodes, site.group('shop')?.nodes]).toEqual(['pve1,pve2', 'pve1'])
})

test('a container that is stopped, or is due to move anyway, is no reason to ask', async () => {
  const site = await openSite('8.4', { groups: { names: { nodes: 'pve1', guests: ['dns'] } } })
  site.group('names')!.nodes = 'pve2'
  expect((await site.say('ha group set names pve2:2,pve3:1')).state).toBe('queued')

  site.group('names')!.nodes = 'pve1'
  site.resource('dns')!.state = 'stopped'
  await site.pass(90)
  expect((await site.say('ha group set names pve2,pve3 restricted:true')).state).toBe('queued')
})

describe('with other rules on Proxmox VE 9', () => {
  let site: GroupSite
  beforeAll(async () => {
    site = await GroupSite.open('9.2', {
      groups: {
        first: { nodes: 'pve1', guests: ['web'], restricted: true },
        not3: { nodes: 'pve3', guests: ['dns'], keys: { affinity: 'negative' } },
        odd: { nodes: 'pve3', guests: ['old'], keys: { weight: 5 } },
      },
      managed: ['db', 'mail'],
      together: ['web', 'db'],
      apart: ['web', 'mail'],
    })
    await freezeCluster(site.harness)
  })
  afterAll(() => site.harness.close())

  test.each([
    ['ha group create apart pve1', 'ha-name-taken'],
    ['ha group set together pve1', 'ha-no-group'],
    ['ha group set first pve1:2,pve2:1', 'ha-several-priorities'],
    ['ha group set first pve1:2,pve2:2', undefined],
    ['ha group create other pve2,pve3 guests:db', 'ha-no-common-node'],
    ['ha group create other pve1,pve3 guests:db', 'ha-together-two-rules'],
    ['ha group create other pve1,pve3 guests:web,db', undefined],
    ['ha group set first guests:db', undefined],
    ['ha group create other pve1 guests:mail', 'ha-apart-no-room'],
    ['ha group create other pve2 guests:mail', undefined],
    ['ha group set first guests:mail restricted:false', 'ha-apart-no-room'],
    ['ha group set first pve1,pve2 guests:mail restricted:false', undefined],
    ['ha group set not3 nodes:pve3', 'ha-avoids-nodes'],
    ['ha group set not3 restricted:true', undefined],
    ['ha group set odd restricted:true', 'ha-unknown-keys'],
    ['ha group set odd guests:dns', 'ha-unknown-keys'],
    ['ha group create other pve1 guests:old', 'ha-unknown-keys'],
    ['ha group set odd nofailback:true', undefined],
  ])('`%s` is refused with the code %s', async (line, code) => {
    expect((await site.say(line)).error?.code).toBe(code)
  })

  test('a rule that avoids one node is not called restricted to it', async () => {
    expect(warningsOf(await site.say('ha group set not3 restricted:true'))).toEqual([])
  })

  test('guests that must be apart are refused a group with too few nodes for them', async () => {
    const other = await openSite('9.2', { managed: ['web', 'mail'], apart: ['web', 'mail'] })
    await freezeCluster(other.harness)
    const createPair = (rest: string) => other.say(`ha group create pair guests:web,mail restricted:true nodes:${rest}`)

    expect((await createPair('pve1')).error?.code).toBe('ha-apart-no-room')
    expect(warningsOf(await createPair('pve1,pve2')).at(-1)).toMatch(/^web and mail would each stay down/)
    expect(warningsOf(await createPair('pve1,pve2,pve3'))).toEqual([])
  })
})
