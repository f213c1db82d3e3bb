import { describe, expect, test } from 'vitest'
import { abortShortcut } from '../../../../src/features/power/answers/countdown-words.ts'
import { leadsByCommand } from '../../../../src/features/power/answers/reply-notices.ts'
import { shortcuts } from '../../../../src/features/power/answers/shortcuts.ts'
import { beginCountdown, harness, useSiteOnBattery } from './site-on-battery.ts'

useSiteOnBattery()

describe('on battery', () => {
  test.each([
    'se fue la luz?',
    'hay luz?',
    'no hay luz',
    'se cortó la luz?',
    'hubo un apagón?',
    'hay un corte de energía?',
    'se fue la corriente?',
    'tenemos electricidad?',
    'cuánta batería queda',
    'hay algo roto?',
    'todo bien?',
    'is the power out',
    'is the power off?',
    'power is down',
    'did the power go out?',
    'did we lose power?',
    'do we have power?',
    'is there a power failure?',
    'power outage?',
    'how long until the shutdown?',
    'cuánto falta para el apagado?',
  ])('"%s" gets the time left and Abort', async (line) => {
    beginCountdown()
    const card = await harness.say(line)

    expect(`${card.title} ${card.text}`).toMatch(/(?:about|cerca de) 9 min/)
    expect(card.actions?.[0]?.line).toMatch(/^cluster abort/)
  })

  test.each(['status', 'abort'])('somebody without a role learns nothing from %s', async (line) => {
    beginCountdown()
    expect(JSON.stringify(await harness.say(line, 'stranger'))).not.toMatch(/battery|cluster abort/)
  })
})

test('every notice and shortcut belongs to a command that exists', () => {
  const paths = [...leadsByCommand.keys(), ...shortcuts.map(({ path }) => path)]
  expect(paths.map((path) => harness.services.catalogue.get(path)?.path)).toEqual(paths)
})

test('many words ask for an abort', () => {
  const english = [
    'abort',
    'STOP STOP!!',
    'cancel the shutdown',
    'no, stop it',
    'Don’t shut it down yet',
    'dont shutdown',
  ]
  const spanish = [
    'abortar',
    'aborta',
    '¡No apagues!',
    'cancela el apagado por favor',
    'detén la cuenta regresiva',
    'páralo',
  ]
  expect([...english, ...spanish].filter((line) => !abortShortcut.matches(line))).toEqual([])
})

test('a question, a negation and a line about something else abort nothing', () => {
  const english = [
    'abort?',
    "don't abort",
    'stop web1',
    'no',
    'no, shutdown',
    'stop the cluster',
    'cancel the backup',
    '',
  ]
  const spanish = ['no abortes', 'no, apagar', 'no apagues web1', 'apaga ya', 'no cancelar', '¿abortar?']
  expect([...english, ...spanish].filter(abortShortcut.matches)).toEqual([])
})
