import { afterAll, beforeAll, expect, test } from 'vitest'
import { formatLine } from '../../src/chat/discord/line.ts'
import { describeArg, findArg } from '../../src/core/values/args.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { assignArguments } from '../../src/syntax/parse.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'
import { freezeCluster } from './fixtures/read-each-once.ts'
import { readShellLines, splitAll } from './shell-lines.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  await prepareExamples(harness.sim.cluster, harness.proxmox)
  await freezeCluster(harness)
})
afterAll(() => harness.close())

/** Several, since a command may refuse one character and take another. */
const awkwardTexts = ['zq a', "zq'a", 'zq&a;b$c', 'zq!a']
/** These name something that exists, so an invented value is refused before any line is written. */
const lookedUp = ['guest', 'node', 'storage', 'job', 'incident']

const changing = catalogue.entries.filter(
  ({ path, file, command }) => path === file && command.examples.some(({ plans }) => plans),
)

test.each(changing)('a shell reads the lines of $path with every typed value whole', async ({ path, command }) => {
  const tried = new Set<string>()
  const checks: { line: string; check(words: string[]): void }[] = []
  for (const { input } of command.examples.filter(({ plans }) => plans)) {
    const lines = await readShellLines(harness, input)
    expect(lines).not.toEqual([])
    for (const line of lines) checks.push({ line, check: (words) => expect(words, line).not.toEqual([]) })
    const { values } = assignArguments(readLine(input, catalogue).rest, command)
    for (const name of Object.keys(command.args.shape)) {
      const schema = findArg(command.args, name)!
      const base = values[name] ?? ''
      if (lookedUp.includes(describeArg(schema).kind) || tried.has(`${name} ${base}`)) continue
      tried.add(`${name} ${base}`)
      for (const text of awkwardTexts.filter((one) => schema.safeParse(base + one).success)) {
        const printed = await readShellLines(harness, formatLine(path, { ...values, [name]: base + text }))
        // Tags are sorted and joined with semicolons.
        const whole = name === 'tags' ? expect.stringMatching(/^a;.*zq/) : expect.stringContaining(text)
        for (const line of printed.filter((one) => one.split('   # ')[0]!.includes('zq')))
          checks.push({ line, check: (words) => expect.soft(words, `${name}: ${line}`).toContainEqual(whole) })
      }
    }
  }

  const wordsByLine = splitAll(checks.map(({ line }) => line))
  for (const [index, { check }] of checks.entries()) check(wordsByLine[index]!)
})
