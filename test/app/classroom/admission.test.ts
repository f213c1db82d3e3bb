import { describe, expect, test } from 'vitest'
import { admit } from '../../../src/app/classroom/admission.ts'
import type { Registry } from '../../../src/app/classroom/registry.ts'
import type { StudentRecord } from '../../../src/features/course/classroom/student-files.ts'
import { loadList } from '../../features/course/class-list/lists.ts'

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

describe('with a class list', () => {
  const list =
    'Name,ID,Email\nAna María Pérez Mora,0102,ana@example.edu\nLuis Vera,0103,\nLuis Vera,0104,luis@example.edu'

  function openClass(records: StudentRecord[] = loadList(list)) {
    const listed = { isOpen: true, students: () => records, noteFirstJoin: Object.assign } as unknown as Registry
    return { records, enter: (name: string, pin = keys.pin) => admit({ name, pin, language: 'es' }, keys, listed) }
  }

  test.each([
    ['perez mora, ana maria', 0],
    ['0102', 0],
    ['ANA@example.edu', 0],
    ['0103', 1],
    ['luis@example.edu', 2],
  ])('"%s" joins once, and then returns with the personal PIN', async (name, index) => {
    const { records, enter } = openClass()
    const student = records[index]!

    expect(await enter(name)).toEqual({ identity: student.identity })
    expect(await enter(name)).toEqual({ refused: 'already-joined' })
    expect(await enter(name, student.personalPin)).toEqual({ identity: student.identity })
  })

  test.each(['Ana P', 'Ana Pérez', 'x', '', '102'])('"%s" is not admitted', async (name) => {
    expect(await openClass().enter(name)).toEqual({ refused: 'not-listed' })
  })

  test('two students of one name join by identifier, and each returns to their own place', async () => {
    const { records, enter } = openClass()
    expect(await enter('Luis Vera')).toEqual({ refused: 'several-listed' })
    await Promise.all([enter('0103'), enter('0104')])

    for (const { identity, personalPin } of records.slice(1))
      expect(await enter('vera luis', personalPin)).toEqual({ identity })
    expect(await enter('0103', records[2]!.personalPin)).toEqual({ refused: 'wrong-pin' })
  })

  test.each(['Ana María Pérez Mora', 'Luis Vera', '0102', 'Eva'])(
    'without a PIN, "%s" learns nothing of the list',
    async (name) => {
      for (const pin of ['', '654321']) expect(await openClass().enter(name, pin)).toEqual({ refused: 'wrong-pin' })
    },
  )

  test('a student returns under the short name with which they joined before the list', async () => {
    const [typedIn] = loadList('Name\nAna Pérez').map(({ listing: _, ...record }) => ({
      ...record,
      personalPin: '11111111',
    }))
    const { enter } = openClass(loadList(list, [typedIn!]))
    expect(await enter('Ana Pérez', '11111111')).toEqual({ identity: typedIn!.identity })
  })

  test('somebody whom a later list lacks cannot join', async () => {
    const { enter } = openClass(loadList('Name,ID\nLuis Vera,0103', loadList(list)))
    expect(await enter('0102')).toEqual({ refused: 'not-listed' })
  })
})
