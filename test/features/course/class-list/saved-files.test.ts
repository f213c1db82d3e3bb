/** One class list, in every way in which editors and spreadsheets save it. */
import { describe, expect, test } from 'vitest'
import { readList } from './lists.ts'

const readPeople = (contents: string | Buffer) => readList(contents).map(({ listing }) => listing)

const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

const encodings: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'UTF-16 LE': (text) => toUtf16(`\uFEFF${text}`),
  'UTF-16 BE': (text) => toUtf16(`\uFEFF${text}`).swap16(),
  'UTF-16 LE without a byte order mark': toUtf16,
  // Windows-1252 differs from Latin-1 in characters such as the curly apostrophe.
  'Windows-1252': (text) => Buffer.from(text.replaceAll('’', '\x92'), 'latin1'),
}

const lineEnds = { LF: '\n', CRLF: '\r\n', CR: '\r' }

const withSemicolons = [
  'Name;ID number;Email',
  'Pérez Mora, Ana;0102345678;ana.perez@example.edu',
  'O’Brien Muñoz, Seán;0103;sean@example.edu',
]
const withCommas = withSemicolons.map((line) => line.replace(/^[^;]*,[^;]*/, '"$&"').replaceAll(';', ','))

const layouts: Record<string, string[]> = {
  'semicolons and unquoted commas, as in the guide': withSemicolons,
  commas: withCommas,
  tabs: withSemicolons.map((line) => line.replaceAll(';', '\t')),
  'quotes around every cell': withSemicolons.map((line) => `"${line.replaceAll(';', '","')}"`),
  'sep=;': ['sep=;', ...withSemicolons],
  'sep=,': ['sep=,', ...withCommas],
  'titles from a spreadsheet': ['Students;;', 'Redes "A", 2026;;', ';;', ...withSemicolons, ';;'],
  'titles from an editor': ['Students', 'Redes; grupo "A', '', ...withCommas, ''],
}

describe.each(Object.entries(encodings))('in %s', (_, encode) => {
  test.each(Object.entries(layouts))('a list with %s is read with any line ends', (_, lines) => {
    for (const [name, lineEnd] of Object.entries(lineEnds)) {
      expect(readPeople(encode(lines.join(lineEnd) + lineEnd)), name).toEqual([
        { name: 'Ana Pérez Mora', idNumber: '0102345678', email: 'ana.perez@example.edu' },
        { name: 'Seán O’Brien Muñoz', idNumber: '0103', email: 'sean@example.edu' },
      ])
    }
  })

  // A single accent is too little for a statistical guess of the encoding.
  test.each(['Ana Muñoz', 'José Paz', 'Ángel Ruiz', 'Sam O’Neil'])('the only name, %s, keeps its letters', (name) => {
    expect(readPeople(encode(`Name\r\n${name}\r\n`))).toEqual([{ name }])
  })
})

test.each([
  ['nothing', 'Name\nPérez, Ana'],
  ['an empty column', 'Name,\nAna Pérez,'],
  ['row numbers', '#,Name\n1,Ana Pérez'],
  ['row numbers without a heading', ',Name\n0,"Pérez, Ana"'],
  ['a role that is also a heading', 'Name,Role\n"Pérez, Ana",Student'],
])('names with %s beside them are read as names', (_, text) => {
  expect(readPeople(text)).toEqual([{ name: 'Ana Pérez' }])
})

test.each(['Students\nName,Group\nAna,A', 'Students,\nName,Group\nAna,A', 'Students\nName\nAna'])(
  'a title that could be the heading is refused at the line below it: %j',
  (text) => expect(() => readList(text)).toThrow(expect.objectContaining({ code: 'second-headings', line: 2 })),
)
