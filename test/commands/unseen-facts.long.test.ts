/** What the lists of Proxmox do not show: hidden guests, snippets and the cache of ZFS. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { replan } from '../../src/orders/replan.ts'
import { Reply } from '../../src/simulator/base/reply.ts'
import { visibleText } from '../card-text.ts'
import { CommandHarness } from './fixtures/harness.ts'

const GiB = 1024 ** 3
const plain = { node: 'pve1', kind: 'qemu', vmid: 110 } as const
let harness: CommandHarness

async function say(line: string, language = 'en') {
  harness.forgetLanguages()
  const card = await harness.say(line, 'admin', language)
  return { ...card, all: visibleText(card) }
}

beforeAll(async () => {
  harness = await CommandHarness.open()
  const { clock, nodes } = harness.sim.cluster
  const shared = { scsi0: 'Storage:1', ide2: 'Storage:cloudinit' }
  await harness.machine(110, 'plain', { running: true, config: { scsi0: 'Storage:1', memory: 512 } })
  await harness.machine(111, 'web', { running: true, config: shared })
  await harness.machine(9001, 'base', { config: { template: 1 } })
  await harness.machine(9002, 'base', { node: 'pve2', config: { template: 1 } })
  await harness.machine(9003, 'cloud', { config: { ...shared, template: 1 } })

  const { guests, ha } = nodes[0]!.config
  guests.get(111)!.keys.cicustom = 'vendor=local:snippets/vendor.yaml'
  guests.get(9003)!.keys.cicustom = 'user=local:snippets/user.yaml,network=local:snippets/net.yaml'
  ha.resources.set('vm:111', { sid: 'vm:111', type: 'vm', keys: { state: 'started' } })
  clock.setSpeed(0)
  await clock.advance(120)
})

afterEach(() => {
  delete harness.sim.cluster.intercept
})
afterAll(() => harness.close())

describe('a token that may see no guests and no storages', () => {
  test.for(['status', 'down', 'impact pve1', 'node reboot pve1', 'vm list', 'capacity', 'why pve1'])(
    'gets no reassurance from %s',
    async (line, { onTestFinished }) => {
      const { roles } = harness.sim.cluster.nodes[0]!.config.access
      const auditor = roles.get('PVEAuditor')!
      roles.set('PVEAuditor', new Set(['Sys.Audit']))
      onTestFinished(() => void roles.set('PVEAuditor', auditor))

      const card = await say(line)
      expect(card.state).not.toBe('ok')
      expect(card.all).toMatch(/Guests are hidden.*VM\.Audit/)
      expect(card.all).not.toMatch(/is healthy/)
      expect((await say(line, 'es')).all).toContain('Hay guests ocultos')
    },
  )
})

describe('a snippet on a local storage', () => {
  test('keeps HA from starting its VM elsewhere', async () => {
    const { all } = await say('impact pve1')
    expect(all).toContain('local:snippets/vendor.yaml')
    expect(all).not.toContain('restarts on')
  })

  test.each([
    ['user:ana', 'user-from-snippet'],
    ['ip:10.0.0.5/24', 'network-from-snippet'],
  ])('would override %s, which is refused', async (argument, code) => {
    expect((await say(`vm create app template:cloud ${argument}`)).error?.code).toBe(code)
  })

  test('keeps a clone on its node, unless a person names another', async () => {
    expect((await say('vm create app template:cloud')).title).toContain('pve1')
    expect((await say('vm create app template:cloud node:pve2')).all).toContain('only if pve2 has its own copy')
  })
})

test.each(['vm create app template:base', 'vm clone base app'])(
  '%s takes the template of the named node',
  async (line) => {
    expect((await say(`${line} node:pve2`)).all).toContain('base (9002)')
    expect((await say(line)).error?.code).toBe('ambiguous-guest')
  },
)

describe('nodes whose memory is taken by the cache of ZFS', () => {
  function fillMemory(arcsize?: number) {
    harness.sim.cluster.intercept = async ({ path }, carryOut) => {
      const reply = await carryOut()
      if (path !== '/cluster/resources' && !path.endsWith('/rrddata')) return reply

      const rows = JSON.parse(JSON.stringify(reply.data))
      for (const row of rows) {
        if (row.type === 'node') Object.assign(row, { mem: 63.75 * GiB, maxmem: 64 * GiB })
        if (row.storage === 'local-lvm') row.plugintype = 'zfspool'
        if (row.time) row.arcsize = arcsize
      }
      return new Reply(rows)
    }
  }

  test.each(['node drain pve1', 'vm migrate plain pve2', 'vm create app iso:debian-12.iso'])(
    'have room for %s',
    async (line) => {
      const { fields } = await say(line)
      fillMemory(0)
      expect((await say(line)).fields).not.toEqual(fields)
      fillMemory(48 * GiB)
      const warnings = (await say(line)).fields?.map(({ name }) => name)
      expect(warnings).toEqual(fields?.map(({ name }) => name))
    },
  )

  test('are named as such where its size is not reported', async () => {
    fillMemory()
    expect((await say('node drain pve1')).all).toContain('ZFS has an unknown part')
  })
})

describe('a scheduled job', () => {
  async function replanAfter(line: string, edit: Record<string, string>) {
    const card = await say(`${line} at:in 2 minutes`)
    if (card.state === 'waiting') await harness.click(card.key, 'confirm', 'admin')
    await harness.proxmox.updateGuest(plain, edit)
    return replan(harness.enqueued.at(-1)!, harness.services, async () => {})
  }

  test.each(['shutdown plain', 'reboot plain', 'snapshot plain nightly'])(
    'runs after a note and a tag: vm %s',
    async (line) => {
      const edit = { description: line, tags: line.split(' ')[0]! }
      expect((await replanAfter(`vm ${line}`, edit)).kind).toBe('go')
    },
  )

  test('names what has changed when it asks again', async () => {
    expect((await replanAfter('vm shutdown plain', { onboot: '1' })).kind).toBe('replaced')
    expect(JSON.stringify([...harness.outbox.cards.values()])).toContain('Changed: onboot.')
  })
})
