import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { isShellField } from '../../src/chat/cards.ts'
import { lineOf } from '../../src/chat/discord/line.ts'
import { describeArg, findArg } from '../../src/core/args.ts'
import { readLine } from '../../src/core/orders/read-order.ts'
import { assignArguments } from '../../src/core/parsing/parse.ts'
import { fillHint, quoteForShell, shellLine } from '../../src/core/shell.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  await prepareExamples(harness.sim.cluster, harness.proxmox)
})
afterAll(() => harness.close())

/** The words that bash makes of a pasted line. It is restricted and finds no program, so nothing of the line can run. */
function split(line: string) {
  const input = `set -H -o history\nprintf '%s\\0' ${line}\n`
  const env = { PATH: '/nonexistent', HISTFILE: '' }
  const { stdout } = spawnSync('/bin/bash', ['--norc', '-r'], { input, env, encoding: 'utf8' })
  return stdout.split('\0').slice(0, -1)
}

async function shellLinesOf(line: string) {
  const { fields = [] } = await harness.say(`${line} --explain`, 'admin')
  return fields.filter(isShellField).flatMap(({ value }) => value.split('\n'))
}

/** Several, since a command may refuse one character and take another. */
const awkwardTexts = ['zq a', "zq'a", 'zq&a;b$c', 'zq!a']
/** These name something that exists, so an invented value is refused before any line is written. */
const lookedUp = ['guest', 'node', 'storage', 'job', 'incident']

const changing = catalogue.entries.filter(
  ({ path, file, command }) => path === file && command.examples.some(({ plans }) => plans),
)

test.each(changing)('a shell reads the lines of $path with every typed value whole', async ({ path, command }) => {
  const tried = new Set<string>()
  for (const { say } of command.examples.filter(({ plans }) => plans)) {
    const lines = await shellLinesOf(say)
    expect(lines).not.toEqual([])
    for (const line of lines) expect(split(line), line).not.toEqual([])
    const { values } = assignArguments(readLine(say, catalogue).rest, command)
    for (const name of Object.keys(command.args.shape)) {
      const schema = findArg(command.args, name)!
      const base = values[name] ?? ''
      if (lookedUp.includes(describeArg(schema).kind) || tried.has(`${name} ${base}`)) continue
      tried.add(`${name} ${base}`)
      for (const text of awkwardTexts.filter((one) => schema.safeParse(base + one).success)) {
        const printed = await shellLinesOf(lineOf(path, { ...values, [name]: base + text }))
        // Tags are sorted and joined with semicolons.
        const whole = name === 'tags' ? expect.stringMatching(/^a;.*zq/) : expect.stringContaining(text)
        for (const line of printed.filter((one) => one.split('   # ')[0]!.includes('zq')))
          expect.soft(split(line), `${name}: ${line}`).toContainEqual(whole)
      }
    }
  }
})

test.each([
  ['storage download url:', 'https://example.com/a.iso?t=1&P1=2;echo'],
  ['storage add smb type:cifs server:172.16.1.20 username:ana share:', 'VM Backups'],
  ['access realm add school type:ad server:dc1.lab.test domain:lab.test bind:', "cn=O'Neil,dc=x"],
])('%s%s is one word of its line', async (start, value) => {
  expect((await shellLinesOf(`${start}"${value}"`)).flatMap(split)).toContain(value)
})

test.each(['', 'a b', "it's", '$HOME', 'a```b', 'UPID:pve1:0:0:0:qmstart:100:bot@pve!act:', '~', '*', '#x', 'ñ\\'])(
  'the value %j survives the shell and a code block',
  (value) => {
    expect(split(shellLine`pvesh delete /tasks/${value} ${value}`)).toEqual([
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
  expect(fillHint('ls -ld {path}   # shows {path}', values)).toBe("ls -ld '/mnt/my disk'   # shows /mnt/my disk")
  expect(fillHint('Check {path}: `ls {path}`', values)).toBe("Check /mnt/my disk: `ls '/mnt/my disk'`")
  expect(fillHint('storage add path:"{path}"', values)).toBe('storage add path:"/mnt/my disk"')
})
