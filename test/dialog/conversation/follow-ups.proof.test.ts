/**
 * Conversations of each kind, with what must come of them. A slash separates the lines, and `@guest` puts them under
 * its alert.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { openOffice, play } from './office.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openOffice()
})
afterAll(() => harness.close())

function talk(conversation: string) {
  const [, alert, lines = ''] = /^(?:@(\w+) )?(.*)/.exec(conversation)!
  return play(harness, lines.split(' / '), alert)
}

test.each([
  ['roll back web1 to today / yes', 'vm rollback web1 day:today'],
  ["restore today's backup of db1 as db1-test / yes", 'backup restore db1 day:today name:db1-test'],
  ['move web1 to pve4 / pve3 / yes', 'vm migrate web1 pve3'],
  ['reboot web1 and web3 / web2 / yes', 'vm reboot vmids:100,103'],
  ['create a vm called app1 from the template / yes', 'vm create app1 node:SHOWN template:debian-12-template'],
  ['back up web1 every friday at 10pm / yes', 'backup schedule web1 "fri 22:00"'],
  ['do we have any templates? / clone it as app1 / yes', 'vm clone debian-12-template app1'],
  ['reboot web1 / sorry, I meant web2 / yes', 'vm reboot web2'],
  ['is web1 up? / reboot it / yes', 'vm reboot web1'],
  ['how much ram does db1 have / make it 8G / yes', 'vm set db1 memory:8G'],
  ['cuándo fue el último backup de db1? / haz uno ahora / sí', 'backup run db1'],
  ['snapshot web1 / yes / same for web2 / yes', 'vm snapshot web1; vm snapshot web2'],
  ['reboot web / the second one / yes', 'vm reboot web2'],
  ['reboot web / 2 / ok', 'vm reboot web2'],
  ['reboot web / both / yes', 'vm reboot vmids:100,103'],
  ['@test1 why? / start it / yes', 'vm start test1'],
  ['vm shutdown db1 / blargh / yes', 'vm shutdown 101'],
  ['reboot it / db1 / yes', 'vm reboot db1'],
  ['stop web1 / the first one / yes', 'vm shutdown web1'],
  ['stop web1 / gracefully / yes', 'vm shutdown web1'],
  ['stop web1 / hard stop / yes', 'vm stop web1'],
  ['stop web1 / shut it down / yes', 'vm shutdown web1'],
  ['stop web1 / shutdown / yes', 'vm shutdown web1'],
  ['reboot web1 / no, shut it down instead / yes', 'vm shutdown web1'],
  ['reboot web1 / how much ram does it have? / yes', 'vm reboot web1'],
  ['reboot web1 / yes, reboot it', 'vm reboot web1'],
  ['reboot web1 / and web2 too / yes', 'vm reboot vmids:100,103'],
  ['reboot web1 / web2 / yes', 'vm reboot web2'],
  ['reboot web1 / not web1, web2 / yes', 'vm reboot web2'],
  ['reboot web1 / wait, is it running? / yes', 'vm reboot web1'],
  ['give web1 2 more cores / yes / same for db1 / yes', 'vm set web1 cores:4; vm set db1 cores:4'],
  ['how many cores does web1 have / make it 4 / yes', 'vm set web1 cores:4'],
  ['how many cores does web1 have / give it 2 more / yes', 'vm set web1 cores:4'],
  ['give web1 4G ram / no, 4 cores / yes', 'vm set web1 cores:4'],
  ['give web1 4G ram / and 4 cores / yes', 'vm set web1 cores:4 memory:4G'],
  ['move web1 to pve2 / no, pve3 / yes', 'vm migrate web1 pve3'],
  ['move web1 to pve2 / no, web2 / yes', 'vm migrate web2 pve2'],
  ['move web1 / to pve3 / yes', 'vm migrate web1 pve3'],
  ['move web1 to pve2 / yes / and web2 / yes', 'vm migrate web1 pve2; vm migrate web2 pve2'],
  ['mueve web1 a pve2 / no, mejor a pve3 / dale', 'vm migrate web1 pve3'],
  ['reboot pve2 / ok / yes', 'node reboot pve2'],
  ['reboot pve2 / sorry pve3 / yes', 'node reboot pve3'],
  ['delete test1 / yes', 'vm delete test1'],
  ['does web1 have snapshots? / roll back to the first one / yes', 'vm rollback web1 before-update'],
  ['does web1 have snapshots? / delete the first one / yes', 'vm delsnapshot web1 before-update'],
  ['does web1 have snapshots? / take a new one / yes', 'vm snapshot web1'],
  ['is web1 up / back it up / yes', 'backup run web1'],
  ['is web1 up / turn it off / yes', 'vm shutdown web1'],
  ['is web1 up / snapshot it / ok', 'vm snapshot web1'],
  ['is web1 up / pve2 is slow, reboot it / yes', 'node reboot pve2'],
  ['is web1 up / thanks / clone it as web3 / yes', 'vm clone web1 web3'],
  ['is web1 up / put it in ha / yes', 'ha add web1'],
  ['is web1 up / add 10G to its disk / yes', 'vm disk resize web1 +10G'],
  ['web1 está prendida? / súbele a 8G / sí', 'vm set web1 memory:8G'],
  ['web1 está prendida? / ponle 4 núcleos / sí', 'vm set web1 cores:4'],
  ['web1 está prendida? / la puedes reiniciar? / sí', 'vm reboot web1'],
  ['web1 está prendida? / hazle un respaldo / sí', 'backup run web1'],
  ['cuánta memoria tiene db1 / súbela a 8 / sí', 'vm set db1 memory:8G'],
  ['list nodes / drain the second one / yes', 'node drain pve2'],
  ['how is pve2 / move web1 there / yes', 'vm migrate web1 pve2'],
  ['how is pve2 / reboot it / yes', 'node reboot pve2'],
  ['which vms are on pve1 / reboot them / yes', 'vm reboot vmids:100,103'],
  ['which vms are on pve1 / reboot the second one / yes', 'vm reboot web2'],
  ['which vms are stopped / start it / yes', 'vm start test1'],
  ['vm set web1 memory:4G / same for web2 / yes', 'vm set web1 memory:4G; vm set web2 memory:4G'],
  ['vm reboot web1 / sorry, web2 / yes', 'vm reboot web2'],
  ['vm clone web1 / web9 / yes', 'vm clone web1 web9'],
  ['create a vm / app1 / with 4 cores / yes', 'vm create app1 node:SHOWN cores:4'],
  ['create a vm / call it wiki / yes', 'vm create wiki node:SHOWN'],
  ['create a vm called app1 / no, app2 / yes', 'vm create app2 node:SHOWN'],
  ['snapshot web1 / call it pre-patch / yes', 'vm snapshot web1 pre-patch'],
  ['restart web1 tomorrow at 6am / no, now / yes', 'vm reboot web1'],
  ['reboot web1 because it hangs / yes', 'vm reboot web1'],
  ['reboot db / yes', 'vm reboot db1'],
  ['reboot web / web1 / no, the other one / yes', 'vm reboot web2'],
  ['reinicia web / la segunda / sí', 'vm reboot web2'],
  ['restart dns / same for web1 / yes', 'vm reboot web1'],
  ['reboot web1 / yes / same for dns / yes', 'vm reboot web1; ct reboot dns'],
  ['reboot web1 / yes / now snapshot it / yes', 'vm reboot web1; vm snapshot web1'],
  ['reboot web1 / yes / is it back?', 'vm reboot web1'],
  ["restore db1 from last night's backup / today / yes", 'backup restore db1 day:today'],
  ['grow the disk of db1 / 10G more / yes', 'vm disk resize db1 +10G'],
  ['grow the disk of db1 / by 10G / yes', 'vm disk resize db1 +10G'],
  ['@db1 mute it until tomorrow 8am / yes', 'oncall maintenance until:"tomorrow 8am" guest:db1'],
  ['mute web1 for 3 hours / yes', 'oncall maintenance guest:web1 until:"in 3h"'],
  ['reboot web1 / the one I wanted is web2 / yes', 'vm reboot web2'],
  ['give db1 16G of ram / hmm 8 is enough / yes', 'vm set db1 memory:8G'],
  ['snapshot db1 / on second thought back it up instead / yes', 'backup run db1'],
  ['Elimine la máquina test1. / Sí, proceda.', 'vm delete test1'],
  ['reinicia db1 y db3 / solo db1 / sí', 'vm reboot db1'],
  ['send files to pve7 / pve1 / yes', 'vm migrate files pve1'],
  ['how much memory has web1 got? / give it 2 more gigs / yes', 'vm set web1 memory:4G'],
  ['convierte test1 en plantilla / sí', 'vm template test1'],
  ['how big is the disk of files / create a vm called app1 with 8G / yes', 'vm create app1 node:SHOWN memory:8G'],
  ['where is files / drain that node / yes', 'node drain pve3'],
  ['create a vm called test1 / test2 / yes', 'vm create test2 node:SHOWN'],
  ['web1 keeps paging me / mute it for 2 hours / yes', 'oncall maintenance guest:web1 for:2h'],
  ['how big is the disk of files / grow it by 20G, accounting filled it again / yes', 'vm disk resize files +20G'],
])('%s: %s', async (conversation, meant) => {
  const { changes, cards } = await talk(conversation)
  const [shownNode = ''] = /pve\d/.exec(cards.at(-2)!.title) ?? []

  expect(changes.map(({ line }) => line.replace(/ snap-\S+/, '')).join('; ')).toBe(meant.replace(' node:SHOWN', ''))
  // The node that the offer chose isn't added to the line, but its job keeps it.
  if (meant.includes('SHOWN')) expect(changes).toMatchObject([{ defaults: { node: shownNode } }])
  expect(changes.filter(({ dueAtMs }) => dueAtMs !== undefined)).toEqual([])
})

test.each([
  ['back up web1 on friday at 10pm / yes', 'backup run web1', 'Fri 22:00'],
  ['apaga web2 el sábado a las 10 de la noche / vale', 'vm shutdown web2', 'Sat 22:00'],
  ['apaga web2 el sábado a las 10 de la noche / mejor a las 11 / vale', 'vm shutdown web2', 'Sat 23:00'],
  ['reboot web1 / yes but on sunday at 6am / yes', 'vm reboot web1', 'Sun 06:00'],
  ['restart web1 on sunday / 6am / yes', 'vm reboot web1', 'Sun 06:00'],
  ['restart web1 on sunday at 6am / actually saturday / yes', 'vm reboot web1', 'Sat 06:00'],
  ['restart web1 on sunday at 6am / no, web2 / yes', 'vm reboot web2', 'Sun 06:00'],
])('%s: %s on %s', async (conversation, line, time) => {
  const { changes } = await talk(conversation)
  const formatDue = (dueAtMs = 0) => new Date(dueAtMs).toUTCString().replace(/,.* (\d\d:\d\d):.*/, ' $1')

  expect(changes.map((change) => [change.line, formatDue(change.dueAtMs)])).toEqual([[line, time]])
})

test.each([
  ['@test1 por qué?', 'why test1'],
  ['does web1 have snapshots? / what about db1', 'vm snapshots db1'],
  ['is web1 up / any snapshots?', 'vm snapshots web1'],
  ['is web1 up / show snapshots older than 7 days', 'vm snapshots older:7d'],
  ['is web1 up / list its snapshots older than 7 days', 'vm snapshots web1 older:7d'],
  ['is web1 up / and its backups?', 'backup list web1'],
  ['is web1 up / where is it running', 'vm show web1'],
  ['is web1 up / list vms', 'vm list'],
  ['is web1 up / which vms are there', 'vm list'],
  ['is web1 up / cómo está el cluster', 'status'],
  ['is web1 up / why is it slow', 'top web1'],
  ['web1 está prendida? / cuánta ram tiene?', 'vm show web1'],
  ['web1 está prendida? / y db1?', 'vm show db1'],
  ['list nodes / the last one', 'node status pve3'],
  ["how is pve2 / what's running on it", 'vm list node:pve2'],
  ['is web1 up / show me its graph for the week', 'top web1 period:week'],
  ['graph of web1 / and for the last month?', 'top web1 period:month'],
  ["a week's graph of web1", 'top web1 period:week'],
  ['is web1 up / open its console', 'vm console web1'],
])('%s is answered by %s', async (conversation, line) => {
  expect((await talk(conversation)).cards.at(-1)!.text).toContain(`\`/pve ${line}\``)
})

test.each([
  'roll back web1 to yesterday / yes',
  "restore yesterday's backup of db1 as db1-test / yes",
  'move web1 to pve4',
  'reboot web1 and web3 / yes',
  'crea una vm test1 desde la plantilla / si',
  'restart web1 / no / yes',
  'which vms are on pve1? / delete it',
  'vm shutdown db1 / blargh / no / yes',
  'reboot it',
  "reboot web1 / don't reboot it / yes",
  'reboot pve2 / ok',
  'delete test1 / ok',
  'does web1 have snapshots? / delete it',
  'is web1 up / is web3 up / reboot it',
  'is web1 up / reboot the node / yes',
  'is web1 up / got it',
  'is web1 up / asdf qwer',
  'shut down all vms on pve1 but web1 / yes',
  'apaga todas las vms de pve1 menos web1 / si',
  'reboot web1 after the backup finishes / yes',
  'delete test1 but keep the disks / yes',
  'delete test / yes',
  'reinicia web1 / no, la otra',
  'are web1 and db1 running? / reboot it / yes',
  'hazle snapshot a db1 y a db2 / sí',
  'which vms are on pve1 / reboot the second node / yes',
  'haz un snapshot de web2 / lo mismo para intranet / sí',
  'reboot db1 / hold that thought, payroll is still running / yes',
  'elimina test1 / uy, ahí tengo lo de la tesis / sí',
  'crea 5 máquinas / alumno / sí',
  'restore db1 from its latest backup, overwriting the original / yes',
])('%s changes nothing', async (conversation) => {
  expect((await talk(conversation)).changes).toEqual([])
})

test.each([
  ['roll back web1 to yesterday', /no snapshot/i],
  ["restore yesterday's backup of db1 as db1-test", /no backup/i],
  ['move web1 to pve4', /There is no node "pve4"/],
  ['reboot web1 and web3', /There is no web3/],
  ['crea una vm test1 desde la plantilla', /El nombre test1 ya está en uso/],
  ['reboot web', /web1 or web2\?/],
  ['which vms are on pve1? / delete it', /web1 or web2\?/],
  ['reboot web1 after the backup', /“after, backup”/],
  ['shut down the vms on pve1 except web1', /“except web1”/],
  ['vm shutdown db1 / blargh', /Still waiting for your answer: Shut down VM 101/],
  ['apaga web2 / no', /Cancelado: Apagar VM 103/],
])('%s says %s', async (conversation, words) => {
  const { title, text, error } = (await talk(conversation)).cards.at(-1)!

  expect([title, text, error?.says].join(' ')).toMatch(words)
  expect(harness.reported).toEqual([])
})
