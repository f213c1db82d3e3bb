/** The offers and forms of conversations about the main job. A slash separates the lines. */
import { expect, test } from 'vitest'
import { opensForm } from '../../../src/core/message.ts'
import { listOfferedLines } from '../../card-text.ts'
import { office, talk, useSites } from './talk.ts'

useSites()

test.each([
  ['is web1 in ha? / remove it', 'ha remove web1'],
  ['¿web1 tiene alta disponibilidad? / quítasela', 'ha remove web1'],
  ['remove files', 'ha remove files'],
  ['is web1 in prod? / remove it', 'ha set web1 group:none'],
  ['what nodes are in the prod group? / take pve2 out of it', 'ha group set prod pve1'],
  ['drop pve1 and use pve3 in prod', 'ha group set prod pve2,pve3'],
  ['quita pve1 y usa pve3 en prod', 'ha group set prod pve2,pve3'],
  ['remove pve1, make it pve3 in prod', 'ha group set prod pve2,pve3'],
  ['drop pve1 and use only pve3 in prod', 'ha group set prod pve3'],
  ['remove pve2 / office', 'ha group set office pve3'],
  ['do we have any templates? / clone it as app1 / the first one', 'vm clone debian-base app1'],
  ['how do I create a vm? / ok create one called lab1 with the debian iso', 'vm create lab1 iso:debian-12.iso'],
  ['list isos / new vm from the windows one, call it qa', 'vm create qa iso:Win11.iso preset:windows-11'],
  ['show me the ha groups / add pve3 to prod', 'ha group set prod pve1,pve2,pve3'],
  ['add db1 to the ha group office', 'ha add db1 group:office'],
  ['which nodes are in office? / move web1 into it', 'ha set web1 group:office'],
  ['create an ha group called main with pve1 and pve2', 'ha group create main pve1,pve2'],
  [
    'make a vm from the debian one, call it gitlab / with 4 cores and 8 gigs',
    'vm create gitlab cores:4 memory:8G template:debian-base',
  ],
  ['which vms are not protected by HA? / add db1 and mail', 'ha add db1 guests:mail'],
  ['is pve3 in prod? / add it', 'ha group set prod pve1,pve2,pve3'],
  ['make prod prefer pve2', 'ha group set prod pve2:1,pve1'],
  ['crea una vm desde una iso / lab2 / la de debian', 'vm create lab2 iso:debian-12.iso'],
  ['run a drill on pve2', 'drill run pve2 accept:db1,mail expect:nothing'],
  ['run a drill on pve2 / sorry, pve1', 'drill run pve1'],
])('%s offers %s', async (conversation, line) => {
  expect(listOfferedLines(await talk(conversation))).toEqual([line])
})

test('a word without a place gets the form, which names it and has the other values', async () => {
  const card = await talk('create a vm called lab1 with 4 cores from the fedora iso')
  expect(card).toMatchObject({
    title: 'Create a VM',
    text: expect.stringContaining('fedora'),
    state: 'waiting',
    kind: 'question',
  })
  expect(card.form!.fields.find(({ name }) => name === 'cores')!.value).toBe('4')

  await office.harness.click(card.key, 'form.submit', 'admin', { iso: 'debian-12.iso' })
  expect(office.harness.enqueued).toMatchObject([
    { card: card.key, values: { name: 'lab1', cores: '4', iso: 'debian-12.iso' } },
  ])
})

test('"the template" gets the form with the templates, if there are several', async () => {
  const { form } = await talk('create a vm called lab1 from the template')
  expect(form!.fields.find(({ name }) => name === 'template')!.options).toHaveLength(2)
})

test('Edit replaces an offer by its form, in the language of the sentence', async () => {
  const offer = await talk('pon db1 en el grupo office')
  const edit = offer.actions!.find(({ id }) => opensForm(id))!
  const { message, reply } = await office.harness.click(offer.key, edit.id, 'admin')

  expect(message.replacedBy).toBe(reply!.form!.id)
  expect(reply!.actions![1]!.label).toBe('Cancelar')
  expect(reply!.form!.fields.find(({ name }) => name === 'group')).toMatchObject({
    value: 'office',
    options: [{ value: 'office' }, { value: 'prod' }, { value: 'none' }],
  })
})

test.each(['run a drill / pve1 / yes', 'create a vm / lab1 / with 4 cores / no', 'reboot it / db1 / yes'])(
  '%s leaves one card',
  async (conversation) => {
    expect((await talk(conversation)).shownCount).toBe(1)
  },
)

test('a form that a follow-up has replaced cannot be sent', async () => {
  const form = await talk('create a vm')
  await office.harness.say('lab1', 'admin')
  await office.harness.click(form.key, 'form.submit', 'admin', { name: 'lab2' })
  expect(office.harness.enqueued).toEqual([])
})

test.each(['mails', 'mial2', 'nuevo', 'prueba', 'correo'])(
  'the argument of `vm reboot %s` does not decide the language',
  async (name) => {
    const { key } = await talk(`vm reboot ${name}`)
    expect(office.harness.outbox.cards.get(key)!.language).toBe('en')
  },
)
