import { afterAll, beforeAll, expect, test } from 'vitest'
import { interpolateHint, quoteForShell, shellLine } from '../../src/core/shell.ts'
import { CommandHarness } from './fixtures/harness.ts'
import { readShellLines, splitAll } from './shell-lines.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
})
afterAll(() => harness.close())

test.each([
  ['storage download url:', 'https://example.com/t=1&P1=2;echo/a.iso'],
  ['storage add smb type:cifs server:172.16.1.20 username:ana share:', 'VM Backups'],
  ['access realm add school type:ad server:dc1.lab.test domain:lab.test bind:', "cn=O'Neil,dc=x"],
])('%s%s is one word of its line', async (start, value) => {
  expect(splitAll(await readShellLines(harness, `${start}"${value}"`)).flat()).toContain(value)
})

test.each(['', 'a b', "it's", '$HOME', 'a```b', 'UPID:pve1:0:0:0:qmstart:100:bot@pve!act:', '~', '*', '#x', 'ñ\\'])(
  'the value %j survives the shell and a code block',
  (value) => {
    expect(splitAll([shellLine`pvesh delete /tasks/${value} ${value}`])[0]).toEqual([
      'pvesh',
      'delete',
      `/tasks/${value}`,
      value,
    ])
    expect(quoteForShell(value)).not.toContain('```')
  },
)

test('a next step quotes values in its shell line, and neither in its remark nor in a chat command', () => {
  const values = { path: '/mnt/my disk' }
  expect(interpolateHint('ls -ld {path}   # shows {path}', values)).toBe("ls -ld '/mnt/my disk'   # shows /mnt/my disk")
  expect(interpolateHint('Check {path}: `ls {path}`', values)).toBe("Check /mnt/my disk: `ls '/mnt/my disk'`")
  expect(interpolateHint('storage add path:"{path}"', values)).toBe('storage add path:"/mnt/my disk"')
})
