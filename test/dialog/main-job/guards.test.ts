/**
 * What a conversation about the main job offers. No job runs, so all cases share their sites. A slash separates the
 * lines.
 */
import { expect, onTestFinished, test } from 'vitest'
import { listOfferedLines } from '../../card-text.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'
import { openSite } from './sites.ts'
import { fresh, office, talk, useSites } from './talk.ts'

useSites()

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
  expect((await talk('which vms are not protected by HA?')).table!.rows.map(([name]) => name)).toEqual(['db1', 'mail'])
})

test('the offer of a drill names the guests without HA, and "ok" does not accept it', async () => {
  expect((await talk('run a drill on pve2')).text).toMatch(
    /db1 and mail have no HA and will be down.*No guest will fail over/,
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
  expect(listOfferedLines(await talk('delete the mail group'))).toEqual(['ha group delete mail'])
  expect(listOfferedLines(await talk('add pve3 to mail'))).toEqual(['ha group set mail pve1:2,pve3:2'])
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
