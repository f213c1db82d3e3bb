/** Cards say that a slow node is late, and not that it has failed. */
import { expect, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

test.concurrent('a time-out of a member is worded as one', async ({ onTestFinished }) => {
  const first = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  onTestFinished(() => first.close())
  const { sim } = first
  await sim.cluster.clock.advance(60)
  sim.cluster.intercept = ({ path }, carryOut) => (path.startsWith('/nodes/pve2/') ? new Promise(() => {}) : carryOut())

  async function expectLate(line: string, locale: string, words: string): Promise<void> {
    const harness = new CommandHarness(sim)
    onTestFinished(() => harness.closeClients())
    const card = visibleText(await harness.say(line, 'admin', locale))
    expect(card).toContain(words)
    expect(card).not.toMatch(/does not answer|no responde|(?:has|have) failed|falló|fallado/)
  }
  const lines = ['why db', 'why pve2', 'down', 'ha status']
  await Promise.all(lines.flatMap((line) => [expectLate(line, 'en', 'in time'), expectLate(line, 'es', 'a tiempo')]))
}, 60_000)
