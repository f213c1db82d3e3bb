import { afterAll, beforeAll, expect, test } from 'vitest'
import type { FormField, Message } from '../../src/core/message.ts'
import { Forms } from '../../src/dialog/forms.ts'
import { visibleText } from '../card-text.ts'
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

test('the form of vm create begins with its system, size and node', async () => {
  const card = await harness.say('vm create')

  expect(namesOfMain(card.form?.fields)).toEqual(['name', 'template', 'iso', 'memory', 'disk', 'cores', 'node'])
})

const findField = ({ form }: Message, wanted: string) => form?.fields.find(({ name }) => name === wanted)

test.each([
  ['vm create', 'en', 'Create VM'],
  ['vm create', 'es', 'Crear VM'],
  ['ha group create', 'en', 'Create HA group'],
])('the button of "%s" says in %s what it does', async (line, language, label) => {
  expect((await harness.say(line, 'operator', language)).actions?.[0]?.label).toBe(label)
})

test('the form of a template states its size and storage, and offers only what it can use', async () => {
  const card = await harness.say('vm create template:9000')

  expect(findField(card, 'disk')?.hint).toMatch(/^Default: 16G \(as in debian-12-template\)$/)
  expect(['cores', 'storage'].map((name) => findField(card, name)?.default)).toEqual(['2', 'local-lvm'])
  expect(offered(card, 'node')).toEqual(['pve1'])
  expect(['iso', 'user', 'ip'].map((name) => findField(card, name))).toEqual([undefined, undefined, undefined])
})

test.each([
  ['vm create', { name: 'new1', memory: '4' }, 'memory'],
  ['vm create', { name: 'new1', memory: '4', vmid: '9000' }, 'memory'],
  ['vm create', { name: 'new1', template: '9000', iso: 'debian-12.iso' }, 'iso'],
  ['vm create', { name: 'new1', template: '9000', disk: '1G' }, 'disk'],
  ['vm create', { name: 'new1', template: '9000', node: 'pve2' }, 'node'],
  ['vm create', { name: 'new1', iso: 'debian-12.iso', cores: '500' }, 'cores'],
  ['vm create', { name: 'new1', memory: '1G', vmid: '9000' }, 'vmid'],
  ['vm create', { name: 'new1', image: 'debian-13', key: 'hello' }, 'key'],
  ['vm set', { guest: 'web', memory: '4' }, 'memory'],
  ['vm disk resize', { guest: 'web', size: '1M' }, 'size'],
  ['vm disk add', { guest: 'web', size: '900T' }, 'size'],
  ['vm clone', { source: '9000', name: 'new1', node: 'pve2' }, 'node'],
  ['storage add', { id: '1x', type: 'dir', path: '/data' }, 'id'],
  ['storage add', { id: 'local', type: 'dir', path: '/data' }, 'id'],
])('"%s" with %o stays open with all its values, and marks %s', async (line, values, field) => {
  const { key } = await harness.say(line, 'admin')
  // Slack marks its dialog with the result of this check.
  const inDialog = await new Forms(harness.services).check(key, values)
  const { message, reply } = await harness.click(key, 'form.submit', 'admin', values)

  expect([Object.keys(message.error?.fields ?? {}), Object.keys(inDialog), reply]).toEqual([
    [field],
    [field],
    undefined,
  ])
  expect(namesOfMain(message.form?.fields)).toEqual(expect.arrayContaining(Object.keys(values)))
})

test('a storage that was iSCSI can become NFS, although its portal is sent again', async () => {
  const { key } = await harness.say('storage add', 'admin')
  await harness.click(key, 'form.submit', 'admin', { id: 'nas', type: 'iscsi', portal: '10.0.0.9' })
  const values = { id: 'nas', type: 'nfs', portal: '10.0.0.9', target: '' }
  const { message } = await harness.click(key, 'form.submit', 'admin', values)

  expect(Object.keys(message.error?.fields ?? {})).toEqual(['server', 'export'])
  expect(findField(message, 'portal')).toBeUndefined()
})

test('a disk size that is rounded is said so', async () => {
  expect(visibleText(await harness.say('vm create web9 disk:10.5G --explain'))).toContain('from 10.5 GiB to 11 GiB')
  expect(visibleText(await harness.say('vm create web9 disk:11G --explain'))).not.toContain('rounded')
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
