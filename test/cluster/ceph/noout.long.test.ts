import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { cancelAtOnce, writerOf } from '../../features/updates/cluster.ts'
import { ProofInstallation } from '../../proof/proof-installation.ts'
import { Caller } from '../../simulator/calls.ts'
import { until } from '../../until.ts'

let proof: ProofInstallation
beforeAll(async () => {
  proof = await ProofInstallation.open({ scenario: 'ceph' })
  proof.tempo = 20
})
beforeEach(async () => {
  await proof.stopWorker()
  proof.around = (_, proceed) => proceed()
  proof.intercept = (_, carryOut) => carryOut()
  await proof.installation.sim.cluster.clock.sleep(180)
  await setNoout(0)
})
afterAll(() => proof.close())

async function setNoout(value: number) {
  await new Caller(proof.installation.sim).call('PUT', '/cluster/ceph/flags/noout', { value })
  proof.effects.length = 0
}

const run = async (line: string) => (await proof.runToEnd(await proof.order(line))).message
const sent = () => proof.effects.map(({ params }) => params.command ?? `noout=${Number(params.value)}`)

test('a reboot sets and removes noout once, although its worker is killed around each of these steps', async () => {
  const tried = new Set<string>()
  const dieOnce = async (point: string) => {
    if (!/noout|redundancy/.test(point) || tried.has(point)) return
    tried.add(point)
    proof.killWorker()
    await new Promise(() => {})
  }
  proof.around = async (what, proceed) => {
    await dieOnce(`before ${what}`)
    const result = await proceed()
    await dieOnce(`after ${what}`)
    return result
  }
  expect(fieldOf(await run('node reboot pve2'), 'Ceph')).toMatch(/^Redundancy is whole.*is removed/)
  expect(sent()).toEqual(['noout=1', 'reboot', 'noout=0'])
  expect(tried.size).toBeGreaterThanOrEqual(12)
})

test('a flag that a person has set stays', async () => {
  await setNoout(1)
  expect(fieldOf(await run('node reboot pve2'), 'Ceph')).toContain('so it stays')
  expect(sent()).toEqual(['reboot'])
})

test('a reboot that is cancelled while the node goes down is followed until the node is back, and removes noout', async () => {
  const card = await proof.order('node reboot pve2')
  let cancelling: Promise<void> | undefined
  proof.intercept = async ({ params }, carryOut) => {
    if (params.command) cancelling = cancelAtOnce(proof, card.id)
    return carryOut()
  }
  const { message } = await proof.runToEnd(card)
  await cancelling

  expect(message.title).toBe('Node pve2: rebooted, 3 of 3 votes present')
  expect(visibleText(message)).toContain('could no longer be stopped')
  expect(sent()).toEqual(['noout=1', 'reboot', 'noout=0'])
})

test('a reboot that Proxmox refuses removes noout', async () => {
  proof.intercept = ({ params }, carryOut) => (params.command ? Promise.reject(fail('refused')) : carryOut())
  expect(fieldOf(await run('node reboot pve2'), 'Left on the cluster')).toBe('Node pve2 is online.')
  expect(sent()).toEqual(['noout=1', 'noout=0'])
})

test('a node that does not return keeps noout, and its frozen guest can leave HA while the job waits', async () => {
  const { cluster } = proof.installation.sim
  const node = cluster.nodes[2]!
  const failBoot = () => void (node.power === 'booting' && cutPower(cluster, node))
  cluster.listeners.add(failBoot)
  onTestFinished(() => {
    cluster.listeners.delete(failBoot)
    powerOn(cluster, node)
  })
  const proxmox = writerOf(proof.installation.sim)
  await addVm(proxmox, 300, 'frozen', { node: 'pve3', running: true })
  await proxmox.close()
  node.config.ha.resources.set('vm:300', { sid: 'vm:300', type: 'vm', keys: { state: 'started' } })
  await proof.settle()

  const reboot = await proof.order('node reboot pve3')
  await proof.startWorker()
  await until(async () => node.offBy === 'cut', 'the failed boot')
  const removal = await proof.endOf((await proof.order('ha remove 300')).id)
  expect(removal.message.error).toBeUndefined()
  expect(node.config.ha.resources.has('vm:300')).toBe(false)
  expect((await proof.card(reboot.id)).message.state).toBe('running')

  const { message } = await proof.endOf(reboot.id)
  expect(message.error?.code).toBe('not-back')
  expect(fieldOf(message, 'Left on the cluster')).toMatch(/pve3 is offline.*node recover pve3.*noout stays set/s)
  expect(sent()).not.toContain('noout=0')

  const expectations = new Expectations({
    redis: proof.redis,
    prefix: 'proof',
    recordCrypto: proof.installation.recordCrypto,
    now: () => 0,
  })
  const outage = (await expectations.list('main')).find(({ job }) => job === reboot.message.job)!
  expect(outage.until - outage.from).toBeGreaterThanOrEqual(900_000)
})

test('the card names a flag that could not be removed', async () => {
  proof.intercept = (_, carryOut) => (proof.effects.length === 0 ? carryOut() : Promise.reject(fail('refused')))
  expect(visibleText(await run('node reboot pve2'))).toContain('flags/noout --value 0')
})

test('a drill holds noout until redundancy is whole, and `ceph status` leaves the node and the flag to it', async () => {
  const { cluster } = proof.installation.sim
  let status: Promise<string> | undefined
  async function askStatus(): Promise<string> {
    await cluster.clock.sleep(90)
    return visibleText((await proof.order('ceph status')).message)
  }
  proof.around = async (_, proceed) => {
    if (cluster.nodes[2]!.power === 'off') status ??= askStatus()
    await status
    return proceed()
  }

  expect(fieldOf(await run('drill run pve3'), 'Ceph')).toMatch(/^Redundancy is whole.*is removed/)
  expect(await status).toMatch(/pve3: A job is working on it.*OSD_DOWN.*noout/s)
  expect(await status).not.toMatch(/Next step: (?!Wait for job)/)
  expect(sent()).toEqual(['noout=1', 'shutdown', 'noout=0'])
})

test('a disk that fails at the last moment stops the reboot, and noout is removed', async () => {
  const { cluster } = proof.installation.sim
  proof.intercept = async (_, carryOut) => {
    if (proof.effects.length === 0) pullDisk(cluster, cluster.nodes[0]!, '/dev/sdb')
    await cluster.clock.sleep(30)
    return carryOut()
  }
  expect((await run('node reboot pve2')).error?.code).toBe('ceph-unsafe')
  expect(sent()).toEqual(['noout=1', 'noout=0'])
})
