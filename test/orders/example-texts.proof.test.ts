/**
 * The examples of all commands in Spanish and with `--explain`. test/commands/examples.test.ts checks what comes of
 * each.
 */
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest'
import { openExampleHarness } from '../commands/fixtures/example-harness.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

const harness = await openExampleHarness()
beforeEach(() => harness.forgetLanguages())
afterEach(() => expect(harness.reported).toEqual([]))
afterAll(() => harness.close())

describe.each(catalogue.entries.filter(({ path, file }) => path === file))('$path', ({ command }) => {
  test.each(command.examples.filter(({ asks }) => !asks).map(({ input }) => input))('%s in Spanish', async (input) => {
    const card = await harness.say(input, 'admin', 'es')
    expect(JSON.stringify(card), 'a place that was not filled').not.toMatch(/(?<!\/)\{[a-z]\w*\}/i)
  })

  const planned = command.examples.filter(({ plans }) => plans)
  if (planned.length > 0) {
    test.each(planned.map(({ input }) => input))(
      '%s --explain: by hand in both ways, and nothing is done',
      async (say) => {
        const before = harness.enqueued.length
        const card = await harness.say(`${say} --explain`, 'admin')
        expect(card.state).toBe('info')
        const names = card.fields?.map(({ name }) => name)
        expect(names).toEqual(expect.arrayContaining(['By hand, in a shell', 'By hand, in the web interface']))
        expect(JSON.stringify(card), 'a place that was not filled').not.toMatch(/(?<!\/)\{[a-z]\w*\}/i)
        expect(harness.enqueued.length).toBe(before)
      },
    )
  }
})
