import { afterAll, beforeAll, expect, test } from 'vitest'
import type { FormField, Message } from '../../src/core/message.ts'
import { runJob } from '../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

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

test('a wrong value stands only at its field, which it names by its label', async () => {
  const { key } = await harness.say('vm create', 'operator', 'es')
  const { message, reply } = await harness.click(key, 'form.submit', 'operator', { name: 'Mi Máquina' })

  expect(message.error?.fields).toEqual({ name: expect.stringMatching(/^Nombre: «Mi Máquina» no es/) })
  expect(reply).toBeUndefined()
})

test.each(['Mi Clúster', 'a-name-that-is-too-long'])(
  'the cluster name "%s" is refused with its true limit',
  async (name) => {
    const { key } = await harness.say('cluster create', 'admin')
    const { message } = await harness.click(key, 'form.submit', 'admin', { name })

    expect(message.error?.fields).toEqual({ name: expect.stringContaining('15') })
  },
)

test('a guest that does not exist is a wrong value too', async () => {
  const { key } = await harness.say('vm start')
  const { message, reply } = await harness.click(key, 'form.submit', 'operator', { guest: 'nowhere' })

  expect(message.error?.fields).toHaveProperty('guest')
  expect(reply).toBeUndefined()
})

test('after a wrong value, what was cleared stays cleared and what was entered stays entered', async () => {
  const { key } = await harness.say('vm create vlan:20')
  await harness.click(key, 'form.submit', 'operator', { name: 'a b', vlan: '', cores: '3' })
  const { message } = await harness.click(key, 'form.submit', 'operator', { name: 'web7' })

  expect(harness.enqueued.at(-1)?.values).toEqual({ name: 'web7', cores: '3' })
  expect([message.form, message.error]).toEqual([undefined, undefined])
})

test('a refused form closes, and Edit brings its values back', async () => {
  const { key } = await harness.say('cluster create', 'admin')
  const { message, reply } = await harness.click(key, 'form.submit', 'admin', { name: 'second' })
  expect([message.state, message.form, message.error]).toEqual(['refused', undefined, undefined])
  expect([reply?.error?.code, reply?.replacedBy]).toEqual(['own-cluster', undefined])

  const edited = await harness.click(key, message.actions![0]!.id, 'admin')
  expect(edited.reply?.form?.fields[0]).toMatchObject({ name: 'name', value: 'second' })
})

test('a form takes the Spanish words that its hints name', async () => {
  const { key } = await harness.say('vm set')
  await harness.click(key, 'form.submit', 'operator', { guest: 'web', cores: '3', tags: 'ninguna' })

  expect(harness.enqueued.at(-1)?.values).toMatchObject({ tags: 'none' })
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
  const outcome = await runJob(harness, harness.enqueued.at(-1)!, undefined, { reserve: async () => true })
  const { vmid, node } = outcome.values!

  const state = await harness.proxmox.guestState({ kind: 'qemu', vmid: Number(vmid), node: String(node) })
  expect(state.status).toBe(status)
})
