import { expect, test } from 'vitest'
import { parseSchedule } from '../../src/core/values/cron.ts'
import { normalizeCalendarEvent } from '../../src/core/values/times.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { assignArguments, convertArguments } from '../../src/syntax/parse.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

function read(line: string) {
  const { entry, rest } = readLine(line, catalogue)
  const given = assignArguments(rest, entry.command)
  return { path: entry.path, explain: given.explain, args: convertArguments(given, entry.command) }
}

const forms = {
  'vm list': [
    'vm list.',
    '`/pve vm list`',
    '*vm list*',
    '**vm list**',
    '_vm list_',
    '/pve /pve vm list',
    '\u200bvm list',
    'vm\u200b list\u200b',
    '```\n/pve vm list\n```',
    '/pve `vm list`.',
    '> vm list',
    'vm list?',
  ],
  'vm start web1': [
    '`vm start web1`',
    'vm start web1.',
    'vm start *web1*',
    '“vm start web1”',
    '"vm" start "web1"',
    'vm start web1 explain:0',
  ],
  'vm start web1 --explain': ['vm start web1 --explain.', 'vm start web1, explain: sí'],
  'why web1': ['why web1?'],
  'node undrain pve1': ['undrain pve1'],
  'vm start 100': ['vm start #100'],
  'vm create app memory:4G': [
    'vm create app memory: 4G',
    'vm create app memory:4 GB',
    'vm create memory: 4 GB app',
    'vm create app memory = 4 gigas.',
    'vm create app —memory 4 GiB',
  ],
  'vm create mega cores:2': ['vm create cores:2 mega'],
  'vm create app memory:1536M': ['vm create app memory:1,5G'],
  'vm create app node:pve1 memory:4G': ['vm create app node:pve1, memory:4G', 'vm create app, node: pve1; memory:4G'],
  'vm create app storage:local-lvm': ['vm create app storage:local–lvm', 'vm create app storage:"local‑lvm"'],
  'vm create app disk:Storage:32G': ['vm create app disk: Storage:32 GB'],
  'vm disk resize web1 scsi0 +10G': ['vm disk resize web1 scsi0 +10 GB'],
  'vm keep web1 for:3d': ['vm keep web1 for:3D', 'vm keep web1 for:3 days', 'vm keep web1 for:“3 días”'],
  'vm keep web1 for:90min': ['vm keep web1 for:1 h 30 min', 'vm keep web1 for:1,5h'],
  'vm shutdown web1 timeout:120': ['vm shutdown web1 timeout:2 min'],
  'oncall maintenance pve2 for:30m': ['oncall maintenance pve2 for:30min'],
  'oncall maintenance pve2 for:2h': ['oncall maintenance pve2 for:120min', 'oncall maintenance pve2 for: 2 horas'],
  'backup schedule web1,ha1 02:30 keep:4': [
    'backup schedule web1, ha1 02:30 keep: 4',
    'backup schedule web1, ha1, 02:30, keep:4',
  ],
  'storage update nas content:iso,backup': ['storage update nas content: iso, backup.'],
  'incident ack i-4f2a9c': ['ack i-4f2a9c', 'reconocer i-4f2a9c.'],
  'incident list': ['incidents', 'incidentes'],
}

test.each(Object.entries(forms).flatMap(([clean, lines]) => lines.map((line) => [line, clean])))(
  '%j means %s',
  (line, clean) => {
    expect(read(line)).toEqual(read(clean))
  },
)

test.each([
  ['vm create app disk:1.000G', 'ambiguous-number'],
  ['vm create app disk:1,000G', 'ambiguous-number'],
  ['vm create app memory:4.096', 'ambiguous-number'],
  ['vm create app memory:2,048 MB', 'ambiguous-number'],
  ['oncall maintenance pve2 for:90 min', 'bad-argument'],
  ['vm create app memory:512B', 'bad-argument'],
  ['vm create app memory: cores:2', 'no-value'],
  ['vm create node:"" app', 'no-value'],
  ['vm snapshot web1 description: before upgrade', 'no-value'],
  ['vm keep web1 for:3M', 'bad-argument'],
  ['vm keep web1 for:2027-01-31', 'bad-argument'],
  ['vm stop web1, db1', 'left-over'],
])('%s is refused: %s', (line, code) => {
  expect(() => read(line)).toThrow(expect.objectContaining({ code }))
})

test('a note stays as it was typed', () => {
  const text = 'the cluster: back – #100, *1.000* 👩‍💻.'
  expect(read(`incident note ${text}`).args).toEqual({ text })
})

test.each([
  ['Saturday 22:00', 'sat 22:00'],
  ['sat 10pm', 'sat 22:00'],
  ['sat 22h00', 'sat 22:00'],
  ['los sábados a las 10 p. m.', 'sat 22:00'],
  ['Mon–Fri 12:30 AM', 'mon..fri 00:30'],
  ['daily at 12pm', '12:00'],
  ...['*/2:00', '2,22:30', 'mon..fri 8..17,22:0/15', 'sat *-1..7 15:00', '02:30 UTC', '2h', 'every 2h'].map((same) => [
    same,
    same,
  ]),
])('the backup time %s is %s', (typed, event) => {
  expect(normalizeCalendarEvent(typed)).toBe(event)
})

test.each(['every monday 3:00 PM', 'cada lunes a las 15h'])('a drill %s runs at 15:00', (when) => {
  expect(parseSchedule(when)).toBe('0 15 * * 1')
})

test.each(['de lunes a viernes a las 8am', 'Mon-Fri 8:00'])('a drill %s runs on five days', (when) => {
  expect(parseSchedule(when)).toBe('0 8 * * 1,2,3,4,5')
})
