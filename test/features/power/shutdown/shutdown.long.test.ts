import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { cutNetwork, cutPower } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import { inWholeRun } from '../../../sample.ts'
import { until } from '../../../until.ts'
import { openSimulator, openSite, textOf } from './site.ts'

const stopGroups = [
  ['build', 'metrics', 'wiki'],
  ['app', 'proxy', 'web'],
  ['db', 'files'],
  ['dns', 'ldap'],
]

const countOf = (calls: string[], name: string) => calls.filter((call) => call === name).length

function groupLike(names: string[]): string[][] {
  const rest = [...names]
  return stopGroups.map(({ length }) => rest.splice(0, length).sort())
}

describe.each([
  { pve: '9.2', haChange: 'disarmed' },
  { pve: '8.4', haChange: 'none' },
] as const)('on $pve', ({ pve, haChange }) => {
  test('guests stop in reverse order across nodes, then all nodes, and nothing is killed or reset', async () => {
    const { site, shutDown, waitUntilOff, readRecord } = await openSite(pve)

    const { card } = await shutDown()
    await waitUntilOff()

    expect(card).toMatchObject({
      state: 'ok',
      title: 'Cluster main is shut down',
      actions: [{ line: 'cluster start' }],
    })
    expect(textOf(card)).toContain('pve3: no longer answers')
    expect(groupLike(site.listNames('shut-down'))).toEqual(stopGroups)
    expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
    expect(site.describe()).toMatchObject({
      cephFlags: ['noout', 'norebalance'],
      ha: { 'vm:101': { requested: 'ignored' } },
    })

    const record = await readRecord()
    expect(record).toMatchObject({ phase: 'down', haChange, cephFlags: ['noout'], offVmids: [110, 111] })
    expect(record.guests.filter(({ stoppedAtSeconds }) => stoppedAtSeconds)).toHaveLength(10)
    expect(record.guests.filter(({ isHaManaged }) => isHaManaged).map(({ vmid }) => vmid)).toEqual([101, 102, 105, 106])
    expect(record.nodes.every(({ commandedAtMs, isCephMonitor }) => commandedAtMs && isCephMonitor)).toBe(true)
    expect(record.lastMeasured).toMatchObject({ guestCount: 10 })
  })
})

test('a worker that is killed at each of its writes sends each change once', async () => {
  const { site, shutDown, waitUntilOff, readRecord } = await openSite()

  const { calls, processCount } = await shutDown('person', { crashes: true })

  expect(processCount).toBeGreaterThan(40)
  const counts = ['updateHaResource', 'disarmHa', 'guestPower', 'setCephFlag', 'hostPower'].map((name) =>
    countOf(calls, name),
  )
  expect(counts).toEqual([4, 1, 10, 1, 3])
  await waitUntilOff()
  expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
  expect(await readRecord()).toMatchObject({
    phase: 'down',
    haChange: 'disarmed',
    ignoredSids: ['ct:106', 'vm:101', 'vm:102', 'vm:105'],
    cephFlags: ['noout'],
    offVmids: [110, 111],
  })
  expect((await readRecord()).guests).toHaveLength(10)
})

test.each(['migrate', ...inWholeRun('freeze')])(
  'with the shutdown policy %s HA stays armed, and no node resets',
  async (policy) => {
    const { harness, site, shutDown, waitUntilOff } = await openSite()
    await harness.proxmox.updateClusterOptions({ ha: `shutdown_policy=${policy}` })

    const { calls } = await shutDown()
    await waitUntilOff()

    expect(calls).not.toContain('disarmHa')
    expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
  },
)

test('HA that a person has disarmed with ignore is not in the record', async () => {
  const { harness, site, shutDown, readRecord } = await openSite()
  await harness.proxmox.disarmHa('ignore')
  await until(() => site.describe().armedState === 'disarmed', 'HA to be disarmed')

  const { calls } = await shutDown()

  expect(calls).not.toContain('disarmHa')
  expect(await readRecord()).toMatchObject({ phase: 'down', haChange: 'none' })
})

describe('a guest that ignores the shutdown', () => {
  async function waitForQuestion() {
    const opened = await openSite()
    opened.site.ignoreShutdown('app')
    const job = await opened.order()
    const ending = opened.installation.runToEnd(job, { crashes: false })
    const readLine = async () => (await opened.installation.cards.get(`${job.card}.${job.id}.question`))?.message
    return { ...opened, job, ending, readLine, question: await until(readLine, 'the question') }
  }

  test('is asked about after its down= time, and the shutdown goes on once it is forced', async () => {
    const { harness, site, question, ending, readLine, readRecord } = await waitForQuestion()
    expect(textOf(question)).toContain('VM 104 (app): Still runs 30 s after')
    expect(Object.keys(site.describe().running).sort()).toEqual(['app', 'db', 'dns', 'files', 'ldap'])

    const forceLine = question.actions![0]!.line!
    expect(await harness.say(forceLine, 'viewer')).toMatchObject({ state: 'refused' })
    expect(await harness.say(forceLine, 'admin')).toMatchObject({
      state: 'waiting',
      title: expect.stringContaining('Stop VM 104'),
    })
    await harness.proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 104 }, 'stop')
    const { card } = await ending

    expect(textOf(card)).toContain('Stopped by force, so unsaved data is lost: app.')
    expect((await readLine())?.actions).toBeUndefined()
    expect((await readRecord()).phase).toBe('down')
  })

  test('a cancel says what is left, and the next shutdown continues the record', async () => {
    const { harness, site, installation, job, ending, readLine, shutDown, readRecord } = await waitForQuestion()

    await installation.jobService.cancel(job.id, 'web:admin')
    const { card } = await ending

    expect(textOf(card)).toMatch(/Off: web, proxy, wiki, build, metrics\.[\s\S]*HA is disarmed\./)
    expect(textOf(card)).not.toMatch(/Decide in the thread|Flags set/)
    const lines = (await readLine())?.actions?.map(({ line }) => line)
    expect(lines).toEqual(['cluster start cluster:main', 'cluster shutdown cluster:main'])
    expect(site.describe().nodesOn).toHaveLength(3)

    await harness.proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 104 }, 'stop')
    await shutDown()

    const record = await readRecord()
    expect(record).toMatchObject({ id: job.id, phase: 'down', haChange: 'disarmed', offVmids: [110, 111] })
    expect(record.guests).toHaveLength(10)
    expect(record.lastMeasured).toBeUndefined()
  })
})

test('a VM with an I/O error is asked about at once', async () => {
  const { site, cluster, installation, order } = await openSite()
  site.halt('build', 'io-error')
  await cluster.clock.advance(20)
  const job = await order()

  const ending = installation.runToEnd(job, { crashes: false })
  const question = await until(() => installation.cards.get(`${job.card}.${job.id}.question`), 'the question')
  await installation.jobService.cancel(job.id, 'web:admin')
  await ending

  expect(textOf(question.message)).toMatch(/VM 108 \(build\): Its state is io-error/)
})

describe('the nodes', () => {
  test('those that Quorum reaches only through another get their command before that one', async () => {
    const { harness, shutDown, waitUntilOff } = await openSite()
    harness.proxmox.reachableNodes = async () => ['pve1']

    const { card } = await shutDown()
    await waitUntilOff()

    expect(textOf(card)).toContain('pve1: no longer answers\npve2: accepted the command')
  })

  test('those that answer with errors, and then refuse connections, are still on', async () => {
    const { cluster, shutDown, readRecord } = await openSimulator({})
    cluster.secondsOnWithoutProxy = 90
    let lastApiEndedAtMs = Number.POSITIVE_INFINITY
    cluster.listeners.add((event) => {
      if (event.kind === 'proxy') lastApiEndedAtMs = Date.now()
    })

    const { card } = await shutDown()

    expect(cluster.nodes.map(({ power }) => power)).toEqual(['off', 'off', 'off'])
    expect(card).toMatchObject({ state: 'ok', title: 'Cluster main is shut down' })
    expect((await readRecord()).lastMeasured?.endedAtMs).toBeGreaterThanOrEqual(lastApiEndedAtMs)
  })

  test('one that has lost only corosync is named as still on', async () => {
    const { cluster, shutDown } = await openSimulator({})
    cutNetwork(cluster, nodeByName(cluster, 'pve3')!)
    await cluster.clock.advance(20)

    const { card } = await shutDown()

    expect(card).toMatchObject({ state: 'warning', title: 'Cluster main is only partly shut down. Still on: pve3' })
    expect(textOf(card)).toContain('The command went to 2 nodes')
  })

  test('a host that is in no cluster shuts down alone', async () => {
    const { harness, shutDown } = await openSimulator({ scenario: 'empty' })

    const { card, calls } = await shutDown()

    expect(card).toMatchObject({ state: 'ok', title: 'Cluster main is shut down' })
    expect(calls.filter((call) => call !== 'guestPower')).toEqual(['hostPower'])
    await until(() => harness.sim.cluster.nodes[0]!.power !== 'on', 'the host to be off')
  })

  test('one whose command fails is named, and the others go down', async () => {
    const { harness, site, shutDown } = await openSite()
    const { hostPower } = harness.proxmox
    harness.proxmox.hostPower = (node, command, options) => hostPower(node === 'pve2' ? 'pve9' : node, command, options)

    const { card } = await shutDown()

    expect(card).toMatchObject({ state: 'warning', title: 'Cluster main is only partly shut down. Still on: pve2' })
    await until(() => site.describe().nodesOn.join() === 'pve2', 'the other nodes to be off')
  })

  test('one that is offline is named as unknown, and is not in the record', async () => {
    const { harness, cluster, shutDown, waitUntilOff, readRecord } = await openSite()
    await harness.proxmox.disarmHa('ignore')
    await cluster.clock.advance(40)
    cutPower(cluster, nodeByName(cluster, 'pve3')!)
    await cluster.clock.advance(40)

    const { card } = await shutDown()
    await waitUntilOff()

    expect(card).toMatchObject({
      state: 'warning',
      title: 'Cluster main may not be fully shut down. State unknown: pve3',
    })
    expect((await readRecord()).nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2'])
  })

  test("Quorum's own guest goes down with its node, which is the last, and only a BMC confirms off", async () => {
    const { harness, site, shutDown, readRecord } = await openSite('9.2', {
      powerControl: (node) => ({
        canCutPower: false,
        canCutNetwork: false,
        canCutStorage: false,
        restore: node === 'pve2' ? 'redfish' : 'person',
      }),
      readPower: async (node) => (site.describe().nodesOn.includes(node) ? 'on' : 'off'),
    })
    harness.power.ownPlace = { kind: 'guest', vmid: 100 }
    const commanded: string[] = []
    const { hostPower } = harness.proxmox
    harness.proxmox.hostPower = async (node, command, options) => {
      // One request takes longer to leave, as on a busy machine.
      if (node === 'pve3') await delay(100)
      commanded.push(node)
      return hostPower(node, command, options)
    }

    const { card, calls } = await shutDown()

    expect(countOf(calls, 'guestPower')).toBe(9)
    expect(commanded.at(-1)).toBe('pve1')
    expect((await readRecord()).offVmids).not.toContain(100)
    expect(textOf(card)).toContain('pve1: no longer answers\npve2: off, confirmed by its BMC')
  })
})
