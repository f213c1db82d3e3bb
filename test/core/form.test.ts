import { afterAll, beforeAll, expect, test } from 'vitest'
import { form } from '../../src/core/cards/form.ts'
import type { FormField, Message } from '../../src/core/message.ts'
import { runJob } from '../commands/fixtures/ha-harness.ts'
import { catalogue, Stage } from '../commands/fixtures/harness.ts'

let stage: Stage

beforeAll(async () => {
  stage = await Stage.open({ scenario: 'ceph' })
  const { storages } = stage.sim.cluster.nodes[0]!.config
  storages.get('vms')!.content = ['images']
  storages.get('local-lvm')!.content = ['rootdir']
})
afterAll(() => stage.close())

const namesOfMain = (fields: FormField[] = []): string[] =>
  fields.filter(({ isAdvanced }) => !isAdvanced).map(({ name }) => name)

const offered = (card: Message, field: string): string[] | undefined =>
  card.form?.fields.find(({ name }) => name === field)?.options?.map(({ value }) => value)

test('the form of vm create begins with name, template, ISO image, memory and disk', async () => {
  const card = await stage.say('vm create')

  expect(namesOfMain(card.form?.fields)).toEqual(['name', 'template', 'iso', 'memory', 'disk'])
})

test('what was typed is never advanced', async () => {
  const card = await stage.say('vm create vlan:20')

  expect(namesOfMain(card.form?.fields)).toContain('vlan')
})

test('a field that was sent with a fault is no longer advanced', async () => {
  const { key } = await stage.say('vm create')
  const { message } = await stage.click(key, 'form.submit', 'operator', { name: 'web9', vlan: 'many' })

  expect(message.error?.fields).toHaveProperty('vlan')
  expect(namesOfMain(message.form?.fields)).toContain('vlan')
})

test('every form begins with at most five fields, and all required ones are among them', async () => {
  for (const { path, command } of catalogue.entries) {
    const fields = await form(command, {}, 'en', undefined)
    const first = fields.slice(0, 5).map(({ name }) => name)
    const requiredNames = fields.filter(({ required }) => required).map(({ name }) => name)

    expect(namesOfMain(fields), path).toEqual(first)
    expect(first, path).toEqual(expect.arrayContaining(requiredNames))
  }
})

test('only templates are offered as templates', async () => {
  expect(offered(await stage.say('vm create'), 'template')).toEqual(['9000'])
})

test.each([
  ['vm create', ['Storage', 'vms']],
  ['ct create', ['Storage', 'local-lvm']],
  ['vm disk move web', ['Storage', 'vms']],
  ['vm clone web', ['Storage', 'vms']],
  ['backup run', ['NASAccess', 'local']],
  ['storage download', ['NASAccess', 'local']],
])('%s offers only storages that can hold it', async (line, storages) => {
  expect(offered(await stage.say(line, 'admin'), 'storage')).toEqual(storages)
})

test('a new VM goes to Ceph rather than to LVM, which takes no snapshots', async () => {
  await stage.say('vm create web8')

  expect(stage.enqueued.at(-1)?.payload).toMatchObject({ storage: 'vms' })
})

test('a disk that is too large for Ceph goes to the other shared storage', async () => {
  await stage.say('vm create web8 disk:9T')

  expect(stage.enqueued.at(-1)?.payload).toMatchObject({ storage: 'Storage' })
})

test.each([
  ['start:true', 'running'],
  ['', 'stopped'],
])('a VM with an ISO image and "%s" is %s', async (start, status) => {
  await stage.say(`vm create ${status} iso:debian-12.iso ${start}`)
  const outcome = await runJob(stage, stage.enqueued.at(-1)!, undefined, { claim: async () => true })
  const { vmid, node } = outcome.values!

  const state = await stage.proxmox.guestState({ kind: 'qemu', vmid: Number(vmid), node: String(node) })
  expect(state.status).toBe(status)
})
