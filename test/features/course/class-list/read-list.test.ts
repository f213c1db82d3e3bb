import { strToU8, zipSync } from 'fflate'
import { expect, test } from 'vitest'
import { ListFault } from '../../../../src/features/course/class-list/list-faults.ts'
import { canvasList, readList } from './lists.ts'

const readPeople = (contents: string | Buffer) => readList(contents).map(({ listing }) => listing)

function findFault(contents: string | Buffer): ListFault {
  try {
    readList(contents)
  } catch (error) {
    if (error instanceof ListFault) return error
    throw error
  }
  throw new Error('the list was accepted')
}

const excel =
  'Nombres;Apellidos;Cédula;Correo\r\nAna;Pérez Mora;0102;ana@example.edu\r\nSeán;O’Brien;0103;sean@example.edu\r\n'
const withRows = (header: string, ana: string, sean: string): string =>
  `${header}\n${ana.replace('@', 'ana@example.edu')}\n${sean.replace('@', 'sean@example.edu')}\n`

test.each<[string, string | Buffer]>([
  ['a Spanish Excel', excel],
  ['Excel in UTF-8', `\uFEFF${excel}`],
  ['Excel in Windows-1252', Buffer.from(excel.replace('’', '\x92'), 'latin1')],
  ['Excel as Unicode text', Buffer.from(`\uFEFF${excel.replaceAll(';', '\t')}`, 'utf16le')],
  ['a line that names the separator', `sep=|\r\n${excel.replaceAll(';', '|')}`],
  [
    'titles and empty rows',
    `Estudiantes;;;\r\nRedes "A", 2026\r\n;;;\r\n${excel.replace('\r\nS', '\r\n\r\n;;;\r\nS')};;;\r\n`,
  ],
  ['decomposed accents and stray spaces', excel.normalize('NFD').replaceAll(';', '\u00A0; \u200B')],
  ['zeros kept by a formula or an apostrophe', excel.replace('0102', '="0102"').replace('0103', "'0103")],
  ['rows that end with a separator', excel.replaceAll('edu', 'edu;')],
  [
    "Moodle's participants",
    withRows(
      '"First name","Last name","ID number","Email address",Groups',
      'Ana,"Pérez Mora",0102,@,"A, B"',
      'Seán,O’Brien,0103,@,',
    ),
  ],
  [
    "Moodle's grades in Spanish",
    withRows(
      'Nombre,Apellido(s),"Número de ID",Institución,Departamento,"Dirección de correo","Total del curso (Real)"',
      'Ana,"Pérez Mora",0102,,,@,"8,50"',
      'Seán,O’Brien,0103,,,@,-',
    ),
  ],
  [
    'surnames first',
    withRows('N.º;Apellidos y nombres;ID;E-mail', '1;Pérez Mora, Ana;0102;@', '2;O’Brien, Seán;0103;@'),
  ],
  [
    'two columns of surnames',
    withRows(
      'Apellido paterno,Apellido materno,Nombre(s),Matrícula,Correo',
      'Pérez,Mora,Ana,0102,@',
      'O’Brien,,Seán,0103,@',
    ),
  ],
])('%s gives the same class', (_, contents) => {
  expect(readPeople(contents)).toEqual([
    { name: 'Ana Pérez Mora', idNumber: '0102', email: 'ana@example.edu' },
    { name: 'Seán O’Brien', idNumber: '0103', email: 'sean@example.edu' },
  ])
})

test.each([
  ['commas', canvasList],
  ['semicolons', canvasList.replace(/,(?! )/g, ';')],
  ['a column in front', canvasList.replace(/^(?=.)/gm, 'No.,')],
  ['two columns for the name', canvasList.replace('Student,', 'LastName,FirstName,').replace(/"(.*), (.*)"/g, '$1,$2')],
])("Canvas's gradebook with %s gives its students, with Canvas's own numbers apart", (_, text) => {
  expect(readPeople(text)).toEqual([
    { name: 'Ana Pérez Mora', canvasId: '501', idNumber: '0102345678', username: 'aperez' },
    { name: 'Luis Vera', canvasId: '502', idNumber: '0103456789', username: 'lvera' },
  ])
})

test('names alone are a list', () => {
  expect(readPeople('Nombre\nPérez, Ana\nSam Ford, Jr.')).toEqual([{ name: 'Ana Pérez' }, { name: 'Sam Ford, Jr.' }])
})

const numbered = (count: number): string =>
  `Name,ID\n${Array.from({ length: count }, (_, i) => `Ana,${i + 1}\n`).join('')}`

test('the largest class is read', () => {
  expect(readList(numbered(60))).toHaveLength(60)
})

test.each<[ListFault['code'], number | undefined, string | Buffer]>([
  ['two-columns', 2, 'Redes\nNombre;Cédula;Código\nAna;1;2'],
  ['same-identifier', 4, 'Name,Email\nAna,a@example.edu\n\nEva,A@example.edu'],
  ['same-identifier', 3, 'Name,Email,Username\nAna,a@example.edu,\nEva,,a@example.edu'],
  ['same-name', 3, 'Name,ID\nAna Pérez,1\nperez ana,'],
  ['rounded-id', 2, 'Nombre;ID\nAna;1,23E+09'],
  ['rounded-id', 2, 'Name,ID\nAna,102.0'],
  ['formula', 2, 'Name,ID\nAna,=1+1'],
  ['formula', 2, 'Name,Username\nAna,a;@b'],
  ['bad-email', 2, 'Name,Email\nAna,0102'],
  ['ragged', 3, 'Name,ID,Group\nEva,1,A\nPérez, Ana,2,'],
  ['ragged', 2, 'Name,ID\nPérez, Ana,2'],
  ['ragged', 4, 'Name,Note,ID\nEva,"two\nlines",1\nAna,2'],
  ['open-quote', 3, 'Name,ID\nEva,1\n"Ana,2\nLuis,3\n'],
  ['open-quote', 2, 'Name,ID\n"Pérez, Ana,2\n"Vera, Luis",3'],
  ['open-quote', 2, 'Name,ID\n"Ana,2\nLuis",3'],
  ['no-name', 2, 'Name,ID\n,1'],
  ['no-name', 3, 'Name,ID\nAna,1\nTotal: 1,'],
  ['garbled', 2, 'Name\nAna PÃ©rez'],
  ['garbled', 2, Buffer.from('Name\nAna P\x82rez', 'latin1')],
  ['too-long', 2, `Name\n${'a'.repeat(101)}`],
  ['second-headings', 3, 'Name,ID\nAna,1\nID,Name\n2,Eva'],
  ['no-headings', undefined, 'Ana,1\nEva,2'],
  ['no-headings', undefined, ''],
  ['nobody', 1, 'Name,ID\n'],
  ['too-many', 62, numbered(61)],
  ['too-large', undefined, `Name\nAna${'\n'.repeat(1024 * 1024)}`],
  ['not-text', undefined, Buffer.from(zipSync({ 'xl/workbook.xml': strToU8('<workbook/>') }))],
])('refuses with %s in line %s', (code, line, contents) => {
  const fault = findFault(contents)
  expect(fault).toMatchObject({ code, line })
  for (const language of ['en', 'es'] as const) expect(fault.describe('list.csv', language)).not.toMatch(/\{\w+\}/)
})

test('a refusal has the file, the line, the cause and the next step', () => {
  expect(findFault('Nombre;ID\nAna;07\nEva;07').describe('lista.csv', 'es')).toBe(
    'lista.csv:3: El identificador 07 también está en la línea 2. Corrígelo o elimina una de las dos filas.',
  )
})
