import { expect, test } from 'vitest'
import { interpret } from '../../src/dialog/resolver/interpret.ts'
import { inventory } from '../dialog/resolver/inventory.ts'
import { catalogue } from './fixtures/harness.ts'

test.each([
  ['mute web for 2 hours', 'oncall maintenance guest:web for:2h'],
  ['silence alerts for web until 8am', 'oncall maintenance until:8am guest:web'],
  ['silencia web hasta mañana a las 8', 'oncall maintenance until:"mañana a las 8" guest:web'],
  ['silencia web por 2 horas', 'oncall maintenance guest:web for:2h'],
  ['unmute web', 'oncall maintenance end:web'],
  ['mute the alerts', 'incident ack'],
  ['graph of web', 'top web period:day'],
  ['graph of web for the last week', 'top web period:week'],
  ['graph of web for the last 7 days', 'top web period:week'],
  ['graph of web for the last month', 'top web period:month'],
  ["show me web's cpu this month", 'top web period:month'],
  ['gráfica de web del último año', 'top web period:year'],
  ['load of web', expect.not.stringContaining('period')],
  ['console web', 'vm console web'],
  ['open the console of dns', 'ct console dns'],
  ['consola de web', 'vm console web'],
])('"%s" means %s', (typed, line) => {
  expect(interpret(typed, catalogue, inventory).candidates[0]?.line).toEqual(line)
})
