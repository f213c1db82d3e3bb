/** Tests that nobody can mistake an argument of the commands for many guests for a limit on how many are changed. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1')
})
afterAll(() => harness.close())

test.each([
  'vm start tag:lab limit:1',
  'vm stop tag:lab limit:1',
  'ct shutdown limit=1 tag:lab',
  'vm reboot tag:lab --limit 1',
  'vm keep tag:lab limit: 1',
  'vm snapshot tag:lab limit:1',
  'vm delsnapshot tag:lab name:clean limit:1',
  'backup run tag:lab limit:1',
  'vm stop web1 limit:1',
  'vm detener etiqueta:lab límite:1',
])('%s is refused with the arguments that exist, and offers no change', async (line) => {
  const card = await harness.say(line)

  expect(card).toMatchObject({
    state: 'refused',
    error: { code: 'unknown-argument', says: expect.stringMatching(/l[ií]mit.*para(llel|lelo)/) },
  })
  expect(card.actions?.map(({ line }) => line?.split(' ')[0])).toEqual(['help'])
  expect(harness.enqueued).toEqual([])
})
