import { expect, test } from 'vitest'
import { readableLogLine } from '../../src/app/log-lines.ts'

const entry = { level: 40, time: new Date(2026, 0, 1, 3, 12, 45).getTime(), pid: 7, hostname: 'host', name: 'bot' }
const lineOf = (more: object): string => readableLogLine(JSON.stringify({ ...entry, ...more }))

test('a terminal gets the time, the level, the message and its values in one line', () => {
  expect(lineOf({ msg: 'ready', clusters: ['main', 'lab'], root: false })).toBe(
    '03:12:45 warn  bot: ready (clusters: main lab, root: false)\n',
  )
})

test('an error is followed by its stack', () => {
  expect(lineOf({ msg: 'failed', err: { stack: 'Error: no\nat here' } })).toContain('\n    Error: no\n    at here\n')
})

test('typed text can neither add a line nor control the terminal', () => {
  expect(lineOf({ msg: 'refused', title: 'a\n\u001b[2Jb' })).toBe('03:12:45 warn  bot: refused (title: a  [2Jb)\n')
  // Terminals also take this single character for `ESC [`.
  expect(lineOf({ msg: 'refused', title: '\u009b2J' })).toBe('03:12:45 warn  bot: refused (title:  2J)\n')
})
