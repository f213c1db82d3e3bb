/** Situations in which one node's response, one label or one task contradicts what the rest of the cluster shows. */
import { afterEach, describe, expect, test } from 'vitest'
import { crashGuest } from '../../src/simulator/faults/guest-faults.ts'
import { bootWithoutCorosync } from '../../src/simulator/faults/node-faults.ts'
import { nodeByName } from '../../src/simulator/model/model.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { removeMember } from '../../src/simulator/system/join.ts'
import { visibleText } from '../card-text.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { OutageLab } from '../features/incidents/outage-lab.ts'
import { simInstallation } from '../fixtures/sim-installation.ts'

let harness: CommandHarness
afterEach(() => harness?.close())

const node = (name: string) => nodeByName(harness.sim.cluster, name)!
const read = async (line: string, language = 'en') => visibleText(await harness.say(line, 'admin', language))

/** Opens a cluster with a stopped clock, on which `web` is under HA on pve3, and `db` runs on pve2. */
async function openCluster(): Promise<OutageLab> {
  harness = await CommandHarness.open({ speed: 0 })
  const { cluster } = harness.sim
  addGuest(cluster, { vmid: 100, name: 'web', node: 'pve3', state: 'ha', keys: {} })
  addGuest(cluster, { vmid: 101, name: 'db', node: 'pve2', state: 'running', keys: {} })
  await cluster.clock.advance(60)
  return OutageLab.watch(cluster)
}

const listKinds = (lab: OutageLab) => lab.events.map(({ kind }) => kind)

/** Checks the downtime of `web` on the incident's card. Proxmox's lists and corosync lag by up to ten seconds. */
function expectTrueDowntime(lab: OutageLab, cutAtSeconds: number): void {
  const trueSeconds = lab.runningOn(100)!.processes.get(100)!.startedAt - cutAtSeconds
  const [, minutes, seconds = 0] = /downtime[^)\d]*(\d+) min(?: (\d+) s)?/.exec(visibleText(lab.card()))!
  expect(Math.abs(Number(minutes) * 60 + Number(seconds) - trueSeconds)).toBeLessThan(20)
}

describe('a wrong clock', () => {
  // pve1 handles the requests and is the HA master. HA would restart `web` on pve1 or pve2.
  test.each([
    ['pve2', -45, '45 s behind'],
    ['pve3', 600, '600 s ahead'],
    ['pve1', -3600, '3600 s behind'],
    ['pve1', 45, '45 s ahead'],
  ])('of %s by %i s is named, and is no dead HA service', async (name, seconds, words) => {
    const lab = await openCluster()
    node(name).clockAhead = seconds
    await lab.pass(170)

    expect(listKinds(lab)).toEqual([])
    for (const line of ['ha status', 'impact pve3', 'status', `node status ${name}`]) {
      const text = await read(line)
      expect(text.match(/The clock of [^.]*/g), line).toEqual([`The clock of ${name} is ${words}`])
      expect(text, line).not.toMatch(/dead|drift|stays? down|does not work|standby/)
    }
    expect(await read('impact pve3')).toContain('HA would restart web')
    expect(await read('why web')).toContain('HA keeps it running')
    expect(await read('drill plan pve3')).toContain('All checks passed')
    expect(await read('health')).not.toMatch(/pve-ha-/)
  })

  test.each([-45, 600])('by %i s does not hide an HA service that has died', async (seconds) => {
    const lab = await openCluster()
    node('pve2').clockAhead = seconds
    await lab.pass(20)
    await Promise.all([lab.sim.ha!.control(node('pve2'), 'pve-ha-lrm', 'stop'), lab.pass(130)])

    expect(lab.events).toMatchObject([{ kind: 'lrm.dead', node: 'pve2' }])
    expect(await read('status')).toContain('HA starts nothing on pve2')
  })

  test.each([-600, -45, 45, 600])('by %i s neither makes a crash of a shutdown, nor hides a crash', async (seconds) => {
    const lab = await openCluster()
    node('pve2').clockAhead = seconds
    await lab.pass(30)
    await lab.call('POST', '/nodes/pve2/qemu/101/status/shutdown')
    await lab.pass(120)
    expect(listKinds(lab)).toEqual([])

    await lab.startGuest(101)
    await lab.pass(60)
    crashGuest(lab.sim, 101)
    await lab.pass(90)
    expect(listKinds(lab)).toEqual(['guest.died'])
  })

  test.each([
    ['pve1', -3600],
    ['pve2', 300],
  ])('of %s by %i s leaves the downtime of a failover true', async (name, seconds) => {
    const lab = await openCluster()
    node(name).clockAhead = seconds
    await lab.pass(30)
    const cutAtSeconds = lab.sim.clock.now()
    lab.apply('cutPower', 'pve3')
    await lab.pass(240)

    expectTrueDowntime(lab, cutAtSeconds)
  })
})

describe('a former member', () => {
  const moveLine = 'mv /etc/pve/nodes/pve2/qemu-server/101.conf /etc/pve/nodes/pve1/qemu-server/'

  test.each([20, 200])('that was removed %i s after it failed is not asked for', async (seconds) => {
    const lab = await openCluster()
    lab.apply('cutPower', 'pve2')
    await lab.pass(seconds)
    removeMember(lab.sim, node('pve1'), 'pve2')
    await lab.pass(120)

    const openProblems = lab.incidents.flatMap(({ problems }) => problems.filter(({ over }) => !over))
    expect(openProblems).toEqual([])
    for (const line of ['why 101', 'why pve2', 'down', 'status', 'vm start 101']) {
      for (const language of ['en', 'es']) expect(await read(line, language), line).toContain(moveLine)
      expect(await read(line), line).not.toMatch(/node wake|node recover|offline/)
    }

    lab.configOf(101).node = 'pve1'
    await lab.pass(20)
    expect(await read('down')).not.toContain('former')
    expect((await harness.say('vm start 101')).state).toBe('queued')
  })
})

describe('a node without corosync', () => {
  async function loseCorosync(): Promise<OutageLab> {
    const lab = await openCluster()
    bootWithoutCorosync(lab.sim, node('pve1'))
    await lab.pass(80)
    return lab
  }

  test('is reported as lost, and the other nodes are not reported as removed', async () => {
    const lab = await loseCorosync()
    expect(
      lab.events.filter(({ kind }) => /^(node\.(lost|removed|back)|quorum\.lost|cluster)/.test(kind)),
    ).toMatchObject([{ kind: 'node.lost', node: 'pve1' }])
  })

  test('does not make former members of the others if it is the only one that responds', async () => {
    await loseCorosync()
    const text = await read('status')
    expect(text).toMatch(/no quorum/i)
    expect(text).not.toMatch(/not in a cluster|former/i)
    expect(await read('why 101')).not.toContain('needs moving')
  })
})

describe('a VM that runs although its start task failed', () => {
  const wrongId = "VM 100 qmp command 'query-version' failed - got wrong command id '120:12' (expected 294:1)"

  /** Lets each start launch its VM, and then end with this error. */
  function failStarts({ sim }: OutageLab, error: string): void {
    sim.listeners.add((event) => {
      const hasStartEnded = event.kind === 'task' && event.task.type === 'qmstart' && event.task.exitstatus
      if (hasStartEnded) event.task.exitstatus = error
    })
  }

  test.each([
    [wrongId, []],
    ["VM 100 qmp command 'balloon' failed - got timeout", ['task.failed', 'task.done']],
    ['could not add the FDB entry', ['task.failed', 'task.done']],
  ])('with "%s" counts as recovered', async (error, taskEvents) => {
    const lab = await openCluster()
    failStarts(lab, error)
    const cutAtSeconds = lab.sim.clock.now()
    lab.apply('cutPower', 'pve3')
    await lab.pass(200)

    expect(lab.card().title).toBe('Node pve3 offline: 1 VM recovered elsewhere')
    expectTrueDowntime(lab, cutAtSeconds)
    expect(listKinds(lab).filter((kind) => kind.startsWith('task'))).toEqual(taskEvents)
    expect(await read('why web')).toMatch(/^VM 100 \(web\) is running on/)
    for (const line of ['why web', 'down', 'status']) expect(await read(line), line).not.toMatch(/not work|vm stop/)
  })

  test('ends the job that started it with a warning, and opens no incident', async () => {
    const lab = await openCluster()
    failStarts(lab, wrongId)
    addGuest(lab.sim, { vmid: 102, name: 'mail', node: 'pve1', state: 'stopped', keys: {} })
    await lab.pass(20)

    lab.sim.clock.setSpeed(20)
    const installation = await simInstallation(harness)
    const { card } = await installation
      .carryOut('vm start mail', { crashes: false })
      .finally(() => installation.close())
    lab.sim.clock.setSpeed(0)
    expect(card.state).toBe('warning')
    expect(visibleText(card)).toContain('wrong command id')

    await lab.pass(60)
    expect(lab.incidents).toEqual([])
    expect(await read('why mail')).not.toContain('failed')
  })
})
