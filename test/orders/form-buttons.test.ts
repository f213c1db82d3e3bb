import type { APIStringSelectComponent } from 'discord.js'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { modal } from '../../src/chat/discord/modal.ts'
import { joinChosen, type Message } from '../../src/core/message.ts'
import { Forms } from '../../src/dialog/forms.ts'
import { wordForStudent } from '../../src/features/course/classroom/student-wording.ts'
import { buildFormFields } from '../../src/orders/form-fields.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

const harness = await CommandHarness.open()
await harness.machine(100, 'web1')
await harness.drafts.keep('main', {
  name: 'prod',
  nodes: [
    { node: 'pve1', priority: 2 },
    { node: 'pve2', priority: 0 },
  ],
  strict: false,
  nofailback: false,
})
afterAll(() => harness.close())

async function press(line: string, label: string, who = 'admin'): Promise<Message> {
  const { key, actions } = await harness.say(line, 'admin')
  const count = harness.outbox.keys.length
  await harness.click(key, actions!.find((action) => action.label === label)!.id, who)
  return harness.outbox.findCardAfter(count)!.message
}
const findField = ({ form }: Message, wanted: string) => form?.fields.find(({ name }) => name === wanted)

test.each([
  ['vm list template:yes', 'New VM from debian-12-template', 'template', '9000'],
  ['vm list ha:no', 'Add one to HA', 'state', 'started'],
  ['storage contents content:iso', 'New VM from debian-12.iso', 'iso', 'debian-12.iso'],
  ['storage contents content:iso', 'New VM from Win11.iso', 'preset', 'windows-11'],
  ['ha groups', 'Change prod', 'nodes', 'pve1:2,pve2'],
  ['ha groups', 'Add a guest to prod', 'group', 'prod'],
])('under %s, "%s" opens a form with its %s and changes nothing', async (line, label, field, value) => {
  expect(findField(await press(line, label), field)?.value).toBe(value)
  expect(harness.enqueued).toEqual([])
})

test('the form of one HA group cannot change another', async () => {
  await harness.drafts.keep('main', {
    name: 'db',
    nodes: [{ node: 'pve3', priority: 0 }],
    strict: false,
    nofailback: false,
  })
  onTestFinished(() => harness.drafts.forget('main', 'db'))
  const opened = await press('ha groups', 'Change prod')
  expect(findField(opened, 'name')?.options?.map(({ value }) => value)).toEqual(['prod'])

  const card = opened.form!.id
  const values = { name: 'db', nodes: 'pve1:2,pve2', guests: '100' }
  // Slack and Discord show the result of this check in their dialogs.
  expect(await new Forms(harness.services).check(card, values)).toHaveProperty('name')
  for (const _attempt of [1, 2]) {
    await harness.click(card, 'form.submit', 'admin', values)
    const { message } = (await harness.outbox.find(card))!
    expect([message.error?.code, findField(message, 'name')?.value]).toEqual(['form-of-other-object', 'prod'])
  }
  expect(harness.enqueued).toEqual([])
})

test('a listed host is joined without a form, and the form of a join still takes an address', async () => {
  harness.hosts.push({ name: 'pve4', endpoint: harness.sim.endpoints[0]! })
  const question = await press('cluster info', 'Join pve4')
  const host = findField(await harness.say('cluster join', 'admin'), 'host')
  harness.hosts.pop()

  expect(question.actions?.map(({ id }) => id)).toEqual(['confirm', 'cancel'])
  expect(harness.enqueued).toEqual([])
  expect(host).toEqual({
    name: 'host',
    label: 'Host',
    hint: 'Its address, such as 10.0.0.4, or a name: pve4',
    type: 'text',
    required: true,
  })
})

test('a form that a sentence opens has the title of its act', async () => {
  expect(await harness.say('I need a new vm')).toMatchObject({ title: 'Create a VM', form: {} })
})

test('a viewer is offered no change, and gets no form from the button of a colleague', async () => {
  for (const line of ['ha groups', 'cluster info', 'vm list template:yes', 'storage contents content:iso']) {
    expect((await harness.say(line, 'viewer')).actions, line).toBeUndefined()
  }
  expect((await press('ha groups', 'Change prod', 'viewer')).state).toBe('refused')
})

test('the form of a group lists each node once, with its priority', async () => {
  const field = findField(await press('ha groups', 'Change prod'), 'nodes')!
  expect(field).toMatchObject({ isRanked: true, value: 'pve1:2,pve2' })
  expect(field.options?.map(({ label }) => label)).toEqual(['pve1', 'pve2', 'pve3'])

  // Discord has one menu for all nodes and priorities.
  const [{ component }] = modal('', '', [field]).components as unknown as [{ component: APIStringSelectComponent }]
  expect(component.options.map(({ value }) => value)).toEqual(expect.arrayContaining(['pve3:3', 'pve2:2', 'pve1:1']))
  expect(component.options.filter((option) => option.default).map(({ value }) => value)).toEqual(['pve1:2', 'pve2'])
  expect(joinChosen(['pve2:10', 'pve1:9', 'pve2:9', 'pve3:10', 'pve3'])).toBe('pve1:9,pve2:10,pve3:10')
})

test('the form of a group fills itself once the group is chosen, and only for its requester', async () => {
  const { key: card } = await harness.say('ha group set', 'admin')
  const reopen = (identity: string) => new Forms(harness.services).reopen({ card, identity, values: { name: 'prod' } })

  expect((await reopen('web:admin'))?.fields).toContainEqual(expect.objectContaining({ value: 'pve1:2,pve2' }))
  expect(await reopen('web:operator')).toBeUndefined()

  const mayOpen = (identity: string) => new Forms(harness.services).mayOpen({ card, identity })
  expect([await mayOpen('web:admin'), await mayOpen('web:operator')]).toEqual([true, false])
})

test('a typed list stays chosen, also what the cluster does not have', async () => {
  const field = findField(await harness.say('drill plan accept:web1,vm:777,gone'), 'accept')
  expect(field).toMatchObject({ isMultiple: true, value: '100,777,gone' })
  expect(field?.options).toHaveLength(3)
})

test('a student sees the same buttons under an offer as everybody', async () => {
  const offer = await harness.say('enciende web1')
  expect(offer.actions).toHaveLength(3)
  expect(wordForStudent(offer, 'es').actions).toEqual(offer.actions)
})

test('an old button shows the nodes that a group without guests has now', async () => {
  const group = { name: 'office', strict: false, nofailback: false }
  await harness.drafts.keep('main', { ...group, nodes: [{ node: 'pve1', priority: 0 }] })
  const { key, actions } = await harness.say('ha groups', 'admin')
  await harness.drafts.keep('main', { ...group, nodes: [{ node: 'pve3', priority: 4 }] })

  const count = harness.outbox.keys.length
  await harness.click(key, actions!.find(({ label }) => label === 'Change office')!.id, 'admin')
  expect(findField(harness.outbox.findCardAfter(count)!.message, 'nodes')?.value).toBe('pve3:4')
})

test.each([
  ['cluster join lose:yes', 'lose', 'true'],
  ['vm create start:sí', 'start', 'true'],
  ['ha add failback:no', 'failback', 'false'],
  ['drill plan kind:POWER', 'kind', 'power'],
  ['drill plan kind:red', 'kind', 'network'],
])('the form of "%s" shows what it would send', async (line, name, value) => {
  expect(findField(await harness.say(line, 'admin'), name)?.value).toBe(value)
})

test('a form asks yes or no in the words of its reader', async () => {
  const findLabels = async (path: string, wanted: string, language: 'en' | 'es') => {
    const fields = await buildFormFields(harness.services.catalogue.get(path)!, {}, language, undefined)
    const { label, hint, options } = fields.find(({ name }) => name === wanted)!
    return [label, hint, ...options!.map((option) => `${option.value}=${option.label}`)]
  }
  expect(await findLabels('ha group set', 'restricted', 'en')).toEqual([
    'Restricted',
    'Yes: its guests never run on other nodes',
    'true=Yes',
    'false=No',
  ])
  expect(await findLabels('vm list', 'template', 'es')).toEqual([
    'Plantilla',
    'Sí: solo plantillas; No: sin plantillas',
    'true=Sí',
    'false=No',
  ])
})
