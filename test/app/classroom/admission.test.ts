import { expect, test } from 'vitest'
import { admit } from '../../../src/app/classroom/admission.ts'
import type { Registry } from '../../../src/app/classroom/registry.ts'

const keys = { pin: '123456', teacherKey: 'f00d' }

const students = [
  { identity: 'web:ana', name: 'Pérez, Ana María', personalPin: '11111111' },
  { identity: 'web:sean', name: "Seán O'Brien", personalPin: '22222222' },
  { identity: 'web:smile', name: '🙂', personalPin: '33333333' },
  // An earlier release let both of these join.
  { identity: 'web:maria', name: 'María José Vera', personalPin: '44444444' },
  { identity: 'web:jose', name: 'José María Vera', personalPin: '55555555' },
]

/** A class without room, so that a name that is free ends in `class-full`. */
const registry = { isOpen: true, size: 5, students: () => students, enroll: async () => 'class-full' }

const enter = (name: string, pin: string) => admit({ name, pin, language: 'es' }, keys, registry as unknown as Registry)

test.each([
  ['Pérez Ana María', '11111111', 'web:ana'],
  ['ana maria perez', '1111 1111', 'web:ana'],
  [' PEREZ,ANA-MARIA. ', '11111111', 'web:ana'],
  ['Perez Anamaria', '11111111', 'web:ana'],
  ['OBrien, Sean', '22222222', 'web:sean'],
  ['🙂', '33333333', 'web:smile'],
  ['maria jose vera', '44444444', 'web:maria'],
  ['jose maria vera', '55555555', 'web:jose'],
])('"%s" returns with the personal PIN', async (name, pin, identity) => {
  expect(await enter(name, pin)).toEqual({ identity })
})

test.each([
  ['a part of the name', 'Ana Pérez', '11111111'],
  ['no name', '', '33333333'],
  ['another name without letters', '...', '33333333'],
  ['the PIN of another student', 'Pérez, Ana María', '22222222'],
  ['the PIN of a student whose name is alike', 'María José Vera', '55555555'],
  ['a name that fits two students', 'Vera, María José', '44444444'],
  ['a PIN that nobody has', 'Pérez, Ana María', '99999999'],
])('%s gets the one refusal that reveals nothing', async (_, name, pin) => {
  expect(await enter(name, pin)).toEqual({ refused: 'wrong-pin' })
})

test('the PIN of the class opens no second place under another spelling of a name', async () => {
  expect(await enter('Ana Maria Perez', keys.pin)).toEqual({ refused: 'name-taken' })
  expect(await enter('Vera, María José', keys.pin)).toEqual({ refused: 'name-taken' })
  expect(await enter('Ana María Pérez Mora', keys.pin)).toMatchObject({ refused: 'class-full' })
})
