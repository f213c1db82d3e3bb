import { afterAll, beforeAll, expect, test } from 'vitest'
import { runStartingStep } from '../../../src/app/classroom/run-step.ts'
import type { ApiCall, StartingStep } from '../../../src/features/course/classroom/starting-state.ts'
import { call, createVm, startVm } from '../../../src/features/course/starting-steps.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

const connected = 'virtio,bridge=vmbr0'
const disconnected = `${connected},link_down=1`
const iso = 'local:iso/alpine-virt-3.22.iso'

function addVm(vmid: number, name: string, settings: ApiCall['params'] = {}): StartingStep[] {
  return [createVm({ vmid, name }, 'pve2', settings), startVm({ vmid, name }, 'pve2')]
}
const manage = (vmid: number, state = 'started') => call('POST', '/cluster/ha/resources', { sid: `vm:${vmid}`, state })
const pin = (vmid: number, rule: string) =>
  call('POST', '/cluster/ha/rules', { rule, type: 'node-affinity', resources: `vm:${vmid}`, nodes: 'pve2', strict: 1 })
const lock = (vmid: number) => call('PUT', `/nodes/pve2/qemu/${vmid}/config`, { lock: 'backup' })

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  harness.sim.cluster.clock.setSpeed(0)

  const steps: StartingStep[] = [
    ...addVm(200, 'unplugged', { net0: disconnected, net1: disconnected }),
    ...addVm(201, 'locked'),
    ...addVm(202, 'iso', { ide2: `${iso},media=cdrom` }),
    ...addVm(203, 'disk', { scsi0: 'local-lvm:1' }),
    ...addVm(204, 'pinned'),
    ...addVm(205, 'tied', { scsi0: 'local-lvm:1' }),
    ...addVm(206, 'sound', { net0: disconnected, net1: connected }),
    ...addVm(207, 'disabled'),
    ...addVm(208, 'crashed', { net0: disconnected }),
    ...addVm(209, 'unmanaged'),
    call('DELETE', `/nodes/pve1/storage/local/content/${encodeURIComponent(iso)}`),
    ...[202, 203, 204, 205, 206].map((vmid) => manage(vmid)),
    manage(207, 'disabled'),
    pin(204, 'only'),
    pin(205, 'local'),
    lock(201),
    lock(208),
    { kind: 'crash-guest', vmid: 208 },
    { kind: 'wait', seconds: 120 },
  ]
  for (const step of steps) await runStartingStep(harness.sim.cluster, step)
})
afterAll(() => harness.close())

async function askWhy(name: string) {
  const card = await harness.say(`why ${name}`, 'viewer')
  return { ...card, action: card.fields?.find((field) => field.name === 'What to do')?.value }
}

test.each([
  ['unplugged', 'Its network is disconnected (net0, net1)', 'vm nic set 200 net0 connected:true'],
  ['locked', 'but no task is running for it', 'vm unlock 201'],
  ['iso', 'ide2 is on storage local,', 'vm cdrom 202 eject drive:ide2'],
  ['disk', 'scsi0 is on storage local-lvm', 'vm disk move 203 scsi0 storage:Storage'],
  ['pinned', 'The restricted group only allows it only on pve2', 'ha group set only restricted:false'],
])('why %s leads with the fault, and names its repair', async (name, text, repair) => {
  expect(await askWhy(name)).toMatchObject({
    state: 'warning',
    text: expect.stringContaining(text),
    action: `To repair it:\n\`/pve ${repair}\``,
  })
})

test('a stopped VM is unlocked before it is changed and started', async () => {
  expect((await askWhy('crashed')).action?.match(/(?<=\/pve )[^`]+/g)).toEqual([
    'vm unlock 208',
    'vm nic set 208 net0 connected:true',
    'vm start 208',
  ])
})

test.each([
  ['disabled', 'ha set 207 state:started'],
  ['tied', 'scsi0 is on storage local-lvm'],
])('why %s neither says "Nothing to do" nor calls for a repair of what may be meant', async (name, text) => {
  expect(await askWhy(name)).toMatchObject({
    text: expect.stringContaining(text),
    action: expect.stringContaining('unless it is meant'),
  })
})

test('one connected network device is enough', async () => {
  expect(await askWhy('sound')).toMatchObject({ state: 'info', action: 'Nothing to do.' })
})

test('the lock of a backup that is running is no fault', async () => {
  await harness.proxmox.backUp({ node: 'pve2', vmid: 206, kind: 'qemu' }, { storage: 'NASAccess' })
  await harness.sim.cluster.clock.advance(1)

  const card = await askWhy('sound')
  expect(card).toMatchObject({ state: 'info', action: 'Nothing to do.' })
  expect(visibleText(card)).toContain('It is being backed up, and stays locked')
})

test('why offers HA for a running VM without it, and calls that no fault', async () => {
  expect(await askWhy('unmanaged')).toMatchObject({ text: expect.stringContaining('ha add'), action: 'Nothing to do.' })
})
