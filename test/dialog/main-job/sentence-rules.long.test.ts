/**
 * A sentence never does something else than it says. The lines are model-written. A slash separates those of a
 * conversation.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { writeLine } from '../../../src/syntax/write-line.ts'
import { listOfferedLines } from '../../card-text.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { answeredLine } from '../resolver/labels.ts'
import { openSite, type Site } from './sites.ts'

let office: Site
let alert: Site

beforeAll(async () => {
  ;[office, alert] = await Promise.all([openSite('office'), openSite('alert')])
})
afterAll(() => Promise.all([office.harness.close(), alert.harness.close()]))

/** The last card, with its kind and command as `outcome`, and the words that it quotes. */
async function talk(conversation: string, { harness, place } = office) {
  harness.conversations.forget()
  harness.forgetLanguages()
  const cards = []
  for (const line of conversation.split(' / ')) cards.push(await harness.say(line, 'admin', 'en', place))
  expect(harness.reported).toEqual([])

  const card = cards.at(-1)!
  const order = (await harness.services.pendingOrders.find(card.key))?.order
  let outcome = `${card.error || card.kind ? 'refusal' : 'answer'}: ${answeredLine('', card)}`
  if (card.actions?.some(({ id }) => id === 'confirm')) outcome = `plan: ${listOfferedLines(card)}`
  if (card.form && order) outcome = `form: ${writeLine(catalogue.get(order.path)!, order.values)}`
  return { ...card, outcome, quoted: /[“«](.*?)[”»]/.exec(card.text ?? '')?.[1] }
}

test.each([
  'start db7 on pve3',
  'launch db7 on pve3',
  'spin db7 back up',
  'arranca erp2 en pve3',
  'start vm db7 on a different node',
  'I need the vm erp2 running on pve3',
  'create a user called bob2',
  'create pool dev-1',
  'create a dashboard called ops1',
  'need an nfs share for the vms, name nas2',
  'necesito un cluster, nombre hq',
  'crea una red llamada dmz1',
])('"%s" asks for no new VM', async (line) => {
  expect((await talk(line)).outcome).not.toContain('vm create')
})

test.each([
  ['start the erp server on pve3', 'refusal: vm start erp'],
  ['levanta crm1 en el nodo pve2', 'refusal: vm start crm1'],
  ['fresh install x3. need a cluster, name hq', 'form: cluster create hq'],
  ['the cluster needs a new vm called app4', 'plan: vm create app4'],
  ['on pve2 create a vm called app4', 'plan: vm create app4 node:pve2'],
  ['levanta una vm llamada lab4', 'plan: vm create lab4'],
  ['can you restart db1?', 'plan: vm reboot db1'],
  ['¿me reinicias db1?', 'plan: vm reboot db1'],
  ['db1 is slow? restart it', 'plan: vm reboot db1'],
  ['tell me if db1 is running', 'answer: vm show db1'],
  ['in group prod prefer pve3, then pve2, then pve1', 'plan: ha group set prod pve3:3,pve2:2,pve1:1'],
  ['en el grupo prod prefiere pve3, luego pve2', 'plan: ha group set prod pve3:2,pve2:1,pve1'],
  ['make prod prefer pve2 and pve3', 'plan: ha group set prod pve2:1,pve3:1,pve1'],
  ['create ha group edge on pve1 and pve2, prefer pve2', 'plan: ha group create edge pve2:2,pve1:1'],
])('"%s" gets the %s', async (line, outcome) => {
  expect((await talk(line)).outcome).toBe(outcome)
})

test.each([
  [
    'new vm dns2 from debian-base but dont start it',
    'form: vm create dns2 template:debian-base start:false',
    'dont start it',
  ],
  ['crea una vm dns2 pero no la inicies', 'form: vm create dns2 start:false', 'no la inicies'],
  ['create vm app3, not on pve1 / 8gb of ram', 'form: vm create app3 memory:8G', 'not on pve1'],
  ['move db1 but not to pve3', 'form: vm migrate db1', 'not to pve3'],
  ['move db1 to a node other than pve3', 'form: vm migrate db1', 'other than pve3'],
  ['reboot the vms besides mail', 'form: vm reboot', 'besides mail'],
  ['reboot the vms barring mail', 'form: vm reboot mail', 'barring'],
  ['si hay espacio mueve db1 a pve3', 'form: vm migrate db1 pve3', 'si hay espacio'],
  ['reboot pve2 unless a backup is running', 'form: node reboot pve2', 'unless a backup is running'],
  ['drain pve2 but leave mail there', 'form: node drain pve2', 'leave mail there'],
  ['apaga todas las vms de pve2 excepto mail', 'form: vm shutdown vmids:101', 'excepto mail'],
  ['create ha group edge with all nodes except pve2', 'form: ha group create edge pve1,pve3', 'except pve2'],
  ['delete mail but not its disks', 'answer: vm show mail', 'delete, not'],
  ['no apagues pve2', 'answer: node status pve2', 'no apagues'],
  ['which vms are not on pve1?', 'answer: vm list', 'not on pve1'],
  ['are web1 and db1 running?', 'answer: vm show web1', 'db1'],
  ['reboot db1 and start mail', 'form: vm reboot db1', 'start mail'],
  ['restart nginx on db1', 'form: vm reboot db1', 'nginx'],
  ['reboot the wretched db1', 'plan: vm reboot db1', 'wretched'],
  ['migra db1 a pve3 tranquilamente', 'plan: vm migrate db1 pve3', 'tranquilamente'],
  ['drain pve3, the fan is broken', 'plan: node drain pve3', 'the fan is broken'],
  ['give db1 4gb / 8gb, the app is hungry', 'plan: vm set db1 memory:8G', 'the app is hungry'],
])('"%s" gets the %s, which names "%s"', async (line, outcome, quoted) => {
  expect(await talk(line)).toMatchObject({ outcome, quoted })
})

test('an answer to a part of the question is not green', async () => {
  expect(await talk('cabe otra vm de 8 gigas en pve2?')).toMatchObject({ state: 'info', quoted: 'pve2' })
})

test.each([
  'ya quedó?',
  'that fixed it?',
  'false alarm?',
  'seen this?',
  'db1 needs a reboot?',
  'should db1 move to pve3?',
  'can you tell me, reboot of db1 done?',
  '¿hay que reiniciar db1?',
  '¿db1 necesita 8gb de ram?',
])('the question "%s" changes nothing, and plans nothing', async (line) => {
  const { outcome, title } = await talk(line, alert)
  expect(outcome).toMatch(/^answer/)
  expect(title).not.toMatch(/^Acknowledged/)
})

test('starting a guest of a dead node elsewhere leads to the recovery of that node', async () => {
  const { actions = [] } = await talk('start web1 on pve3', alert)
  expect(actions.map(({ line }) => line)).toEqual(['node wake pve1', 'node recover pve1'])
})

test('an acknowledgement is not lost beside a note, and names what else was said', async () => {
  expect((await talk("I'll take this one. note: breaker tripped / yes / yes", alert)).title).toMatch(/^Acknowledged/)
  expect((await talk("I'm on it, call the electrician", alert)).quoted).toBe('call the electrician')
})
