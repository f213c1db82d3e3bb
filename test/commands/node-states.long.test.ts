import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Reply } from '../../src/simulator/base/reply.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../card-text.ts'
import { fieldOf } from '../cluster/guests/installation.ts'
import { sample } from '../sample.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'
import { readEachOnce } from './fixtures/read-each-once.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(103, 'spare', { node: 'pve3' })
  await prepareExamples(harness.sim.cluster, harness.proxmox)
  harness.sim.cluster.clock.setSpeed(0)
  await harness.sim.cluster.clock.advance(11)
})
afterAll(() => harness.close())

const say = (line: string) => harness.say(line, 'admin')

/** The examples of all commands that read a cluster, in a form that changes nothing. */
const lines = [
  ...new Set(
    catalogue.entries
      .filter(({ command }) => command.scope === 'cluster')
      .flatMap(({ command }) =>
        command.examples.map((example) => (command.risk === 'reads' ? example.input : `${example.input} --explain`)),
      ),
  ),
]

async function outcomesOf(some: string[]) {
  const outcomes: string[] = []
  for (const line of some) {
    const { error, title } = await say(line)
    outcomes.push(`${line.toLowerCase()}: ${error?.code ?? title}`)
  }
  return outcomes
}

/** The same while nothing changes in the cluster. */
const stillOutcomesOf = (some: string[]) => {
  const sendEveryRead = readEachOnce(harness)
  return outcomesOf(some).finally(sendEveryRead)
}

test('every command finds a node in any case of letters', async () => {
  const withNodes = [
    ...lines.filter((line) => /pve[1-3]/.test(line)),
    'backup run node:pve1 --explain',
    'storage update NASAccess nodes:pve1,pve2 --explain',
    'backup restore app1 node:pve2 overwrite:true --explain',
  ]
  expect(await stillOutcomesOf(withNodes.map((line) => line.replace(/pve(?=[1-3])/g, 'PVE')))).toEqual(
    await stillOutcomesOf(withNodes),
  )
})

test('every command but top answers the same while a node sends no statistics', async () => {
  const { nodes } = harness.sim.cluster
  const otherLines = sample(lines, { oneIn: 8, salt: 'statistics' }).filter((line) => !/^top\b/.test(line))
  const expected = await stillOutcomesOf(otherLines)
  nodes[0]!.reporting = false
  onTestFinished(() => {
    nodes[0]!.reporting = true
  })
  expect(await stillOutcomesOf(otherLines)).toEqual(expected)
  expect((await say('top pve1')).title).toBe('Node pve1: load unknown')
})

test('a node without statistics whose storage hangs is asked once, and its storages stay unknown', async () => {
  const { cluster } = harness.sim
  let hangingCount = 0
  cluster.nodes[1]!.reporting = false
  let endHang = (): void => {}
  const hang = new Promise<void>((resolve) => {
    endHang = resolve
  })
  cluster.intercept = ({ path }, carryOut) => {
    if (path !== '/nodes/pve2/storage') return carryOut()
    hangingCount++
    return hang.then(carryOut)
  }
  onTestFinished(() => {
    endHang()
    delete cluster.intercept
    cluster.nodes[1]!.reporting = true
  })
  await harness.proxmox.resources()
  const { storages } = await harness.proxmox.resources()
  expect(storages.filter(({ status }) => status === 'unknown')).toEqual(storages.filter(({ node }) => node === 'pve2'))
  expect(hangingCount).toBe(1)
})

test('a renamed guest is found by its new name at once, and its old name means the guest that has it now', async () => {
  const rename = (node: string, vmid: number, name: string) =>
    harness.proxmox.updateGuest({ node, kind: 'qemu', vmid }, { name })
  await rename('pve1', 101, 'retired')
  await rename('pve3', 103, 'db1')
  expect((await harness.proxmox.resources()).guests.find(({ vmid }) => vmid === 101)?.name).toBe('db1')
  expect((await say('vm show retired')).title).toContain('101')
  expect((await say('why retired')).title).toContain('101')
  expect((await say('vm start db1 --explain')).title).toContain('103')
  await rename('pve1', 101, 'db1')
  await rename('pve3', 103, 'spare')
})

test('new guests use a bridge that their node has', async () => {
  const { cluster } = harness.sim
  cluster.intercept = async ({ path }, carryOut) =>
    path.endsWith('/network')
      ? new Reply([
          { iface: 'office', type: 'vnet' },
          { iface: 'vmbr1', type: 'OVSBridge' },
        ])
      : carryOut()
  onTestFinished(() => void delete cluster.intercept)
  for (const line of ['vm create new1', 'vm create new1 image:debian-13', 'ct create new1']) {
    expect(visibleText(await say(`${line} --explain`)), line).toContain('bridge=vmbr1')
  }
  expect((await say('vm create new1 template:9000')).error?.says).toContain('vmbr1')
})

test('new guests avoid a drained node, unless it is named', async () => {
  await harness.drains.save('main', { node: 'pve1', drainedAtMs: 0, guests: [] })
  await harness.drains.save('main', { node: 'pve3', drainedAtMs: 0, guests: [] })
  for (const line of ['vm create new1', 'ct create new1', 'vm clone ha1 new1']) {
    expect(fieldOf(await say(`${line} --explain`), 'Node'), line).toBe('pve2')
    expect(visibleText(await say(`${line} node:pve3 --explain`)), line).toContain('node undrain pve3')
  }
})

test('the log of a listed task is found by its ID, its UPID and its guest', async () => {
  const { table } = await say('task list app1 type:vzdump')
  expect(table?.rows).toMatchObject([
    [expect.stringContaining('app1 (120)'), 'OK', expect.any(String), expect.any(String), 'quorum@pve!bot'],
  ])
  const task = harness.sim.cluster.nodes[1]!.tasks.find(({ type }) => type === 'vzdump')!
  for (const id of [table!.rows[0]![3], table!.marks![0]![3]!.short, `task:${task.upid}`, task.upid]) {
    const { log, error } = await say(`task log ${id} lines:3`)
    expect(log, JSON.stringify(error)).toEqual(task.lines.slice(-3))
  }
  expect((await say('task log app1')).title).toBe('Snapshot app1 (120) on pve2: done')
  expect((await say('task list failed:true')).table).toBeUndefined()
})

describe('five minutes after a node went off', () => {
  beforeAll(async () => {
    const { cluster } = harness.sim
    cutPower(cluster, cluster.nodes[2]!)
    await cluster.clock.advance(310)
    cluster.clock.setSpeed(20)
  })

  test.each(['why spare', 'vm show spare', 'ha add spare', 'backup list spare'])(
    '%s says that the names of its guests are unknown',
    async (line) => {
      expect((await say(line)).error).toMatchObject({
        code: 'guest-names-unknown',
        says: expect.stringMatching(/pve3.*103/),
      })
    },
  )

  test.each(['vm show 103', 'vm console 103'])('%s gives the answer of `why`', async (line) => {
    const card = await say(line)

    // The last field says why the guest's address is unknown, which `why` does not mention.
    expect(card.fields?.at(-1)?.name).toBe('Configured address')
    expect({ ...card, fields: card.fields?.slice(0, -1), key: '' }).toEqual({ ...(await say('why 103')), key: '' })
  })

  test('answers name what could not be read', async () => {
    expect((await say('storage show NASAccess')).text).toContain('pve3: VM 103')
    expect(visibleText(await say('task list'))).toContain('The tasks of pve3 are unknown')
    expect(JSON.stringify(await say('blueprint export'))).toContain('does not answer: VM 103')
  })

  test('nothing that its guests may use is removed', async () => {
    expect((await say('storage remove NASAccess')).error?.code).toBe('guests-unread')
    expect((await say('storage delete NASAccess:iso/Win11.iso')).error?.code).toBe('guests-unread')
  })

  test('no command fails because it asks that node', async () => {
    expect(
      (await outcomesOf(sample(lines, { oneIn: 8, salt: 'off' }))).filter((outcome) =>
        /: (?:node-unreachable|internal|proxmox-\w+)$/.test(outcome),
      ),
    ).toEqual([])
  })
})
