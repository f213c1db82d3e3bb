/** What a conversation about the main job offers. No job runs, so all cases share their sites. A slash separates the lines. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { forPeople, opensForm } from '../../../src/core/message.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'
import { openSite, type Site } from './sites.ts'

let office: Site
let fresh: Site

beforeAll(async () => {
  ;[office, fresh] = await Promise.all([openSite('office'), openSite('new')])
})
afterAll(() => Promise.all([office.harness.close(), fresh.harness.close()]))

async function talk(conversation: string, { harness, place } = office) {
  harness.conversations.forget()
  harness.enqueued.length = 0
  const cards = []
  for (const line of conversation.split(' / ')) cards.push(await harness.say(line, 'admin', 'en', place))
  const shown = cards.filter(({ key }) => harness.outbox.cards.get(key)!.message.replacedBy === undefined)
  return { ...cards.at(-1)!, shownCount: shown.length }
}

test.each([
  ['is web1 in ha? / remove it', 'ha remove web1'],
  ['¿web1 tiene alta disponibilidad? / quítasela', 'ha remove web1'],
  ['remove files', 'ha remove files'],
  ['is web1 in prod? / remove it', 'ha set web1 group:none'],
  ['what nodes are in the prod group? / take pve2 out of it', 'ha group set prod pve1'],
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
  expect((await talk(conversation)).error?.commands).toEqual([line])
})

test.each([
  ['join pve3 to the cluster / sorry, I meant pve2 / yes', 'pve2'],
  ['is pve2 ready to join? / great, go ahead and join it', 'pve2'],
  ['join both / yes', 'pve2'],
])('%s joins only %s', async (conversation, host) => {
  await talk(conversation, fresh)
  expect(fresh.harness.enqueued).toMatchObject([{ path: 'cluster join', values: { host } }])
})

test.each([
  'is db1 in ha? / remove it',
  'is db1 in ha? / delete it',
  'show me the ha groups / take pve2 out of it',
  'remove pve2 from production',
  'take web1 out of office',
  'create a vm called lab1 with the fedora iso',
  'create a vm called lab1 with the debian 13 iso',
])('%s plans nothing, and leads to nothing that destroys', async (conversation) => {
  const card = await talk(conversation)
  expect(card.actions?.map(({ id }) => id) ?? []).not.toContain('confirm')
  expect(JSON.stringify([card.title, card.actions, card.error])).not.toMatch(
    /vm (?:delete|shutdown)|cluster remove|image:/,
  )
})

test('a question keeps its "not"', async () => {
  expect((await talk('which vms are not protected by HA?')).table!.rows.map(([, name]) => name)).toEqual([
    'db1',
    'mail',
  ])
})

test('the offer of a drill names the guests without HA, and "ok" does not accept it', async () => {
  expect(forPeople(await talk('run a drill on pve2')).text).toMatch(
    /db1, mail have no HA and will be down.*No guest will fail over/,
  )
  await talk('run a drill on pve2 / ok')
  expect(office.harness.enqueued).toEqual([])
})

test('a yes that says a drill again does not make it a plain shutdown', async () => {
  await talk('run a drill on pve1 / yes, shut it down')
  expect(office.harness.enqueued).toMatchObject([{ path: 'drill run' }])
})

test('"I\'m on it" under an alert acknowledges it', async () => {
  const site = await openSite('alert')
  onTestFinished(() => site.harness.close())
  expect((await talk("what's going on? / ok I'm on it", site)).title).toMatch(/^Acknowledged/)
})

test('a name that a guest and a group share gets a question, unless only one of them fits', async () => {
  const { drafts } = office.harness
  await drafts.keep('main', { name: 'mail', nodes: [{ node: 'pve1', priority: 2 }], strict: false })
  onTestFinished(() => drafts.forget('main', 'mail'))

  const question = await talk('delete mail')
  expect([question.title, question.fields]).toEqual(['Which one do you mean?', undefined])
  expect((await talk('delete the mail group')).error?.commands).toEqual(['ha group delete mail'])
  expect((await talk('add pve3 to mail')).error?.commands).toEqual(['ha group set mail pve1:2,pve3:2'])
})

test.each([
  ['haAffinities', 'take pve2 out of prod', 'The HA groups could not be read'],
  ['haAffinities', 'add pve3 to prod', 'The HA groups could not be read'],
  ['storageContents', 'create an ubuntu vm called lab1', 'The ISO images could not be read'],
])('without an answer to %s, "%s" gets a question', async (read, line, words) => {
  onTestFinished(
    wrapClient(office.harness, (name, call) => (name === read ? () => Promise.reject(new Error('no answer')) : call)),
  )
  const { title, actions } = await talk(line)
  expect([title, actions]).toEqual([expect.stringContaining(words), undefined])
})

test('a role that is limited to a pool learns no HA group from a sentence', async () => {
  office.harness.grants.push({ role: 'operator', who: ['web:student'], pools: ['class'] })
  expect(JSON.stringify(await office.harness.say('delete the empty group', 'student'))).not.toContain('office')
})

test('a word without a place gets the form, which names it and has the other values', async () => {
  const card = await talk('create a vm called lab1 with 4 cores from the fedora iso')
  expect(card).toMatchObject({
    title: 'Create a VM',
    text: expect.stringContaining('fedora'),
    state: 'refused',
    error: { code: 'unknown-meaning' },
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
  const edit = forPeople(offer).actions!.find(({ id }) => opensForm(id))!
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
