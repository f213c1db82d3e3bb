import { expect, test } from 'vitest'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'

function listChanges(typed: string): string[] {
  const { candidates } = interpret(typed, catalogue, inventory, ['ana'])
  return candidates.filter(({ isChange }) => isChange).map(({ line }) => line)
}

test.each([
  ['reboot web tonight', 'vm reboot web at:tonight'],
  ['reinicia web mañana a las 6', 'vm reboot web at:"mañana a las 6"'],
  ['restart web at 2am', 'vm reboot web at:2am'],
  ['restart web at 2', 'vm reboot web at:2:00'],
  ['restart web at:02:00', 'vm reboot web at:02:00'],
  ['shut down db in 2 hours', 'vm shutdown db at:"in 2 hours"'],
  ['apaga db en 90 minutos, por favor', 'vm shutdown db at:"en 90 minutos"'],
  ['reinicia web esta noche', 'vm reboot web at:"esta noche"'],
  ['reinicia web a las 3 de la madrugada', 'vm reboot web at:"3 de la madrugada"'],
  ['tomorrow at 6am, start db', 'vm start db at:"tomorrow at 6am"'],
  ['drain pve2 on saturday at 22:00', 'node drain pve2 at:"on saturday at 22:00"'],
  ['schedule a reboot of web for tonight', 'vm reboot web at:tonight'],
  ['restart web, do it tonight', 'vm reboot web at:tonight'],
  ['back up db at 3am', 'backup run db at:3am'],
  ['back up db tonight', 'backup run db at:tonight'],
  ['can you restart web at midnight?', 'vm reboot web at:midnight'],
  // Its preview is refused with the request for a time of day.
  ['restart web tomorrow', 'vm reboot web at:tomorrow'],
])('%j is offered for its time', (typed, line) => expect(listChanges(typed)).toEqual([line]))

test.each([
  ['back up db every day at 3am', 'backup schedule db 03:00'],
  ['back up db on saturdays at 22:00', 'backup schedule db "sat 22:00"'],
  ['restart web, it crashed at 2am', 'vm reboot web'],
  ['restart web, it will help', 'vm reboot web'],
  ['note we reboot pve2 at 2am', 'incident note we reboot pve2 at 2am'],
])('the time in %j is not that of a job', (typed, line) => expect(listChanges(typed)).toEqual([line]))

test.each([
  'restart web later',
  'restart web, but later',
  'restart web, but only after midnight',
  'restart web in a few hours',
  'restart web in five hours',
  'restart web in a bit',
  'restart web in the morning',
  'reinicia web en la tarde',
  'reinicia web en la madrugada',
  'restart web on the 3rd',
  'restart web please at 25:00',
  'restart web at:soon',
  'restart web every day at 3am',
  'restart web on saturdays at 22:00',
  'stop web until 2am',
  'drain pve3, the technician comes at 5pm',
  'do not restart web tonight',
  'i will restart web tonight',
  'close the incident at 2am',
])('%j offers no change', (typed) => expect(listChanges(typed)).toEqual([]))

test.each([
  ['start', 'vm start'],
  ['power on', 'vm start'],
  ['enciende todo', 'cluster start'],
  ['turn everything back on', 'cluster start'],
  ['turn everything off', 'cluster shutdown'],
  ['apaga todo', 'cluster shutdown'],
  ['anything down?', 'down'],
  ['what is scheduled for tonight', 'job list scheduled:true'],
  ['qué está programado para esta noche', 'job list scheduled:true'],
  ['cancel the scheduled reboot', 'job cancel'],
])('%j means %s, and nothing else', (typed, line) => {
  expect(interpret(typed, catalogue, inventory, ['ana']).candidates.map((candidate) => candidate.line)).toEqual([line])
})
