import { afterAll, beforeAll, expect, test } from 'vitest'
import type { FormField, Message } from '../../src/core/message.ts'
import { buildFormFields } from '../../src/orders/form.ts'
import { runJob } from '../commands/fixtures/ha-harness.ts'
import { CommandHarness, catalogue } from '../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph' })
  const { storages } = harness.sim.cluster.nodes[0]!.config
  storages.get('vms')!.content = ['images']
  storages.get('local-lvm')!.content = ['rootdir']
})
afterAll(() => harness.close())

const namesOfMain = (fields: FormField[] = []): string[] =>
  fields.filter(({ isAdvanced }) => !isAdvanced).map(({ name }) => name)

const offered = (card: Message, field: string): string[] | undefined =>
  card.form?.fields.find(({ name }) => name === field)?.options?.map(({ value }) => value)

test('the form of vm create begins with name, template, ISO image, memory and disk', async () => {
  const card = await harness.say('vm create')

  expect(namesOfMain(card.form?.fields)).toEqual(['name', 'template', 'iso', 'memory', 'disk'])
})

test('what was typed is never advanced', async () => {
  const card = await harness.say('vm create vlan:20')

  expect(namesOfMain(card.form?.fields)).toContain('vlan')
})

test('a field that was sent with a fault is no longer advanced', async () => {
  const { key } = await harness.say('vm create')
  const { message } = await harness.click(key, 'form.submit', 'operator', { name: 'web9', vlan: 'many' })

  expect(message.error?.fields).toHaveProperty('vlan')
  expect(namesOfMain(message.form?.fields)).toContain('vlan')
})

test('every form begins with at most five fields, and all required ones are among them', async () => {
  for (const { path, command } of catalogue.entries) {
    const fields = await buildFormFields(command, {}, 'en', undefined)
    const first = fields.slice(0, 5).map(({ name }) => name)
    const requiredNames = fields.filter(({ required }) => required).map(({ name }) => name)

    expect(namesOfMain(fields), path).toEqual(first)
    expect(first, path).toEqual(expect.arrayContaining(requiredNames))
  }
})

test('only templates are offered as templates', async () => {
  expect(offered(await harness.say('vm create'), 'template')).toEqual(['9000'])
})

test.each([
  ['vm create', ['Storage', 'vms']],
  ['ct create', ['Storage', 'local-lvm']],
  ['vm disk move web', ['Storage', 'vms']],
  ['vm clone web', ['Storage', 'vms']],
  ['backup run', ['NASAccess', 'local']],
  ['storage download', ['NASAccess', 'local']],
])('%s offers only storages that can hold it', async (line, storages) => {
  expect(offered(await harness.say(line, 'admin'), 'storage')).toEqual(storages)
})

test('a new VM goes to Ceph rather than to LVM, which takes no snapshots', async () => {
  await harness.say('vm create web8')

  expect(harness.enqueued.at(-1)?.payload).toMatchObject({ storage: 'vms' })
})

test('a disk that is too large for Ceph goes to the other shared storage', async () => {
  await harness.say('vm create web8 disk:9T')

  expect(harness.enqueued.at(-1)?.payload).toMatchObject({ storage: 'Storage' })
})

test.each([
  ['start:true', 'running'],
  ['', 'stopped'],
])('a VM with an ISO image and "%s" is %s', async (start, status) => {
  await harness.say(`vm create ${status} iso:debian-12.iso ${start}`)
  const outcome = await runJob(harness, harness.enqueued.at(-1)!, undefined, { claim: async () => true })
  const { vmid, node } = outcome.values!

  const state = await harness.proxmox.guestState({ kind: 'qemu', vmid: Number(vmid), node: String(node) })
  expect(state.status).toBe(status)
})
