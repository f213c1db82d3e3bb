import { expect, test } from 'vitest'
import { readLine } from '../../src/orders/read-order.ts'
import { findAtObstacle } from '../../src/syntax/at-argument.ts'
import { complete } from '../../src/syntax/complete.ts'
import { assignArguments } from '../../src/syntax/parse.ts'
import { spellLine } from '../../src/syntax/spell-line.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

function read(line: string) {
  const { entry, rest } = readLine(line, catalogue)
  const { at, values } = assignArguments(rest, entry.command)
  return { at, values }
}

test.each([
  ['vm reboot web1 at:02:00', '02:00'],
  ['vm reboot web1 at:sat 22:00', 'sat 22:00'],
  ['vm reboot web1 at:"sat 22:00"', 'sat 22:00'],
  ['vm reboot web1 at: in 2h.', 'in 2h'],
  ['vm reboot web1 --at 2 am --explain', '2 am'],
  ['vm reboot at:mañana 6am web1', 'mañana 6am'],
  ['vm reboot at=2027-01-03 02:00 guest:web1', '2027-01-03 02:00'],
  ['vm reiniciar web1 hora:en 90 minutos', 'en 90 minutos'],
  ['vm reiniciar a-las:6 de la tarde web1', '6 de la tarde'],
  ['vm reiniciar web1 cuando:esta noche', 'esta noche'],
  ['vm reiniciar web1 hora:28/12 18:00', '28/12 18:00'],
  ['vm reboot web1 at:next week', 'next week'],
])('%j has the time %j', (line, at) => expect(read(line)).toEqual({ at, values: { guest: 'web1' } }))

test('a VMID or a size after the time is no part of it', () => {
  expect(read('vm reboot at:tomorrow 06:00 100').values).toEqual({ guest: '100' })
  expect(read('vm disk add web1 at:in 2h 512M')).toEqual({ at: 'in 2h', values: { guest: 'web1', size: '512M' } })
})

test.each([
  ['brief at:08:00', { at: '08:00' }],
  ['backup schedule web1 hora:02:30', { guests: 'web1', at: '02:30' }],
  ['incident note rebooted at:02:00', { text: 'rebooted at:02:00' }],
  ['incident note at: noon it fell', { text: 'at: noon it fell' }],
  ['page ana hora:10 en la sala', { person: 'ana', text: 'hora:10 en la sala' }],
  ['storage delete at:iso/a.iso', { volume: 'at:iso/a.iso' }],
  ['storage delete hora:vm-100-disk-0', { volume: 'hora:vm-100-disk-0' }],
  ['vm create app disk: at:32G', { name: 'app', disk: 'at:32G' }],
  ['ha group create g pve1:2 at:1', { name: 'g', nodes: 'pve1:2 at:1' }],
  ['vm snapshot web1 description:"look at:02:00"', { guest: 'web1', description: 'look at:02:00' }],
  ['vm snapshot web1 --description at:noon', { guest: 'web1', description: 'at:noon' }],
  ['vm snapshot web1 description: at:noon', { guest: 'web1', description: 'at:noon' }],
])('%j keeps its meaning', (line, values) => expect(read(line)).toEqual({ at: undefined, values }))

test('the commands that change something and still take no time are known', () => {
  const changing = catalogue.entries.filter(({ command }) => command.risk !== 'reads' && command.scope === 'cluster')
  const obstacles = changing.flatMap(({ path, command }) => {
    const obstacle = findAtObstacle(command)
    return obstacle === undefined ? [] : [`${path}: ${obstacle}`]
  })

  expect(obstacles).toEqual([
    'backup test schedule: at-has-schedule',
    'backup test unschedule: at-acts-at-once',
    'blueprint apply: at-planned-once',
    'blueprint validate: at-planned-once',
    'brief: at-acts-at-once',
    'cluster abort: at-acts-at-once',
    'cluster expect: at-needs-person',
    'cluster join: at-needs-person',
    'drill abort: at-acts-at-once',
    'drill done: at-acts-at-once',
    'drill schedule: at-has-schedule',
    'drill skip: at-acts-at-once',
    'drill unschedule: at-acts-at-once',
    'node rescue: at-needs-person',
    'oncall maintenance: at-acts-at-once',
    'snooze: at-acts-at-once',
    'vm key: at-acts-at-once',
  ])
})

test('a Spanish reader is shown the Spanish key', () => {
  expect(spellLine('vm reboot web1 at:"sáb 22:00"', 'es', catalogue)).toBe('vm reiniciar web1 hora:"sáb 22:00"')
})

test('the key and some times are completed where a command takes them', async () => {
  const ask = { language: 'en', may: async () => true, limit: 10, sourcesFor: async () => undefined } as const
  const listLabels = async (line: string) => (await complete(line, catalogue, ask)).map(({ label }) => label)

  expect(await listLabels('vm reboot web1 at')).toEqual(['at:'])
  expect(await listLabels('vm reboot web1 at:to')).toEqual(['tonight', 'tomorrow 06:00'])
  expect(await listLabels('vm reiniciar web1 hora:ma')).toEqual(['mañana 06:00'])
  expect(await listLabels('vm show web1 at')).toEqual([])
})
