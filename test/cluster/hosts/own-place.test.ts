import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { type DrillContext, prepareDrill } from '../../../src/features/drills/job/prepare.ts'
import { visibleText } from '../../card-text.ts'
import { fakeSteps } from '../../commands/fixtures/fake-steps.ts'
import { CommandHarness, strings } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
const read = async (line: string): Promise<string> => visibleText(await harness.say(line, 'admin'))

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  await harness.sim.cluster.clock.advance(60)
  const { snapshots, keys } = harness.sim.cluster.nodes[0]!.config.guests.get(103)!
  snapshots.push({ name: 'clean', snaptime: 1, vmstate: false, keys })
})
afterAll(() => harness.close())
beforeEach(() => {
  harness.power.ownPlace = { kind: 'guest', vmid: 103 }
  harness.power.ownAddresses = []
})

test("a drill on the node of Quorum's guest is refused, with a migration that works", async () => {
  const { error } = await harness.say('drill run pve2 accept:chatops', 'admin')
  expect(error?.code).toBe('checks-failed')

  const [remedy] = /vm migrate [^`]+/.exec(JSON.stringify(error))!
  expect((await harness.say(remedy, 'admin')).state).toBe('waiting')
  expect((await harness.say('drill run pve1', 'admin')).state).toBe('waiting')
})

test("nobody is asked to accept the loss of Quorum's guest", async () => {
  const card = await read('drill run pve2')
  expect(card).toContain('Quorum or its Redis runs on pve2')
  expect(card).not.toContain('accept:')
})

test('the job of a drill looks again where Quorum runs, before the fault', async () => {
  const context = {
    payload: { node: 'pve2', kind: 'shutdown', accept: ['chatops'], expectsNothing: false },
    job: { cluster: 'main' },
    proxmox: harness.proxmox,
    power: harness.power,
    powerDevices: harness.powerDevices,
    strings: strings.en,
    step: fakeSteps(),
    userError: (_code: string, { checks }: { checks: string }) => new Error(checks),
  }
  await expect(prepareDrill(context as unknown as DrillContext, undefined as never)).rejects.toThrow(
    'Quorum or its Redis runs on pve2',
  )
})

test('a drill on its node cannot be scheduled', async () => {
  expect(await read('drill schedule pve2 accept:chatops when:"0 10 * * 2#1"')).toContain(
    'Quorum or its Redis runs on pve2',
  )
})

test('the doctor names the stated place without a warning', async () => {
  const checks = await harness.services.doctor.examine({ language: 'en', signal: new AbortController().signal })
  expect(checks.filter(({ found }) => found.includes('chatops'))).toMatchObject([{ verdict: 'pass' }])
})

test('without the QDevice, `impact` says that the other node takes Quorum down, and a reboot is refused', async () => {
  const qdevice = harness.sim.cluster.nodes[0]!.config.corosync!.qdevice!
  qdevice.isConnected = false
  onTestFinished(() => {
    qdevice.isConnected = true
  })
  expect(await read('impact pve1')).toMatch(/reset pve2 too. That stops: db, chatops.*Quorum itself/s)
  expect(await read('node reboot pve1')).toContain('HA would then reset pve2')
})

test('the shutdown of its node is refused while a replicated guest runs there', async () => {
  harness.power.ownPlace = { kind: 'guest', vmid: 103 }
  expect(await read('node shutdown pve2')).toMatch(/Migrate db first.*Quorum itself/)
})

test('a node is found by the setting, and by its address', async () => {
  harness.power.ownPlace = { kind: 'node', node: 'PVE1' }
  expect(await read('drill run pve1')).toContain('Quorum or its Redis runs on pve1')
  expect(await read('drill overdue')).toContain('drill plan pve2')

  const { members } = await harness.reader.clusterStatus()
  harness.power.ownPlace = { kind: 'not-stated' }
  harness.power.ownAddresses = [members.find(({ name }) => name === 'pve1')!.ip!]
  expect(await read('drill run pve1')).toContain('Quorum or its Redis runs on pve1')
  expect(await read('cluster shutdown')).toContain('It runs on pve1, which goes last')
})

test.each([
  [103, 'node reboot pve2'],
  [103, 'node drain pve2 local:true'],
  [103, 'node update pve2 local:true'],
  [103, 'ct stop chatops'],
  [103, 'ct reboot chatops'],
  [103, 'ct migrate chatops'],
  [103, 'vm shutdown vmids:101,103'],
  [103, 'vm keep chatops for:7d'],
  [103, 'backup run chatops mode:stop'],
  [103, 'impact tank'],
  [103, 'ct rollback chatops clean'],
  [103, 'ha add chatops anyway:true'],
  [100, 'vm suspend web'],
  [100, 'ha set web state:stopped'],
  [100, 'ha relocate web pve2'],
])('with Quorum in guest %i, `%s` warns and asks no more than otherwise', async (vmid, line) => {
  harness.power.ownPlace = { kind: 'not-stated' }
  const { state } = await harness.say(line, 'admin')

  harness.power.ownPlace = { kind: 'guest', vmid }
  const card = await harness.say(line, 'admin')
  expect(visibleText(card)).toContain('Quorum itself')
  expect(card.state).toBe(state)
})

test.each(['vm migrate web pve2', 'backup run web', 'vm stop db', 'node reboot pve2'])(
  '`%s` leaves Quorum running in the VM web, and does not warn',
  async (line) => {
    harness.power.ownPlace = { kind: 'guest', vmid: 100 }
    const card = await harness.say(line, 'admin')
    expect(card.error).toBeUndefined()
    expect(visibleText(card)).not.toContain('Quorum itself')
  },
)

test.each(['impact pve2', 'why chatops', 'drill plan pve2'])('`%s` advises no HA for Quorum', async (line) => {
  const card = await read(line)
  expect(card).toContain('Quorum itself runs in it')
  expect(card).not.toContain('ha add')
})

test.each(['drill plan pve1', 'impact pve1', 'node shutdown pve1', 'doctor'])(
  '`%s` calls the place unknown if the setting names no guest',
  async (line) => {
    harness.power.ownPlace = { kind: 'guest', vmid: 999 }
    expect(await read(line)).toContain('not seen running')
  },
)
