import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { ChangePlan, Example } from '../../src/core/command.ts'
import { maxButtons } from '../../src/core/message.ts'
import type { OrderedJob } from '../../src/core/order.ts'
import { listPlanChanges } from '../../src/orders/plan-changes.ts'
import { planOrder } from '../../src/orders/planning.ts'
import { openExampleHarness } from './fixtures/example-harness.ts'
import { type CommandHarness, catalogue } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openExampleHarness()
})

beforeEach(() => harness.forgetLanguages())
afterAll(() => harness.close())

const own = catalogue.entries.filter(({ path, file }) => path === file)

/** Checks that the plan stays the same when its defaults are passed as arguments, as they are after a question. */
async function requireStableDefaults(job: OrderedJob): Promise<void> {
  const { defaults } = (await planOrder(job, harness.services)) as ChangePlan
  if (defaults === undefined) return

  const plan = (await planOrder({ ...job, defaults }, harness.services)) as ChangePlan
  expect(listPlanChanges(job, plan, job, harness.services)).toEqual([])
}

/** What came of an example, in the terms that examples are written in. */
async function outcome({ input }: Example, locale: string): Promise<Omit<Example, 'input'>> {
  const before = harness.enqueued.length
  const card = await harness.say(input, 'admin', locale)
  expect(card.actions?.map(({ label }) => label) ?? []).toSatisfy(({ length }) => length <= maxButtons)
  if (card.error) return { refuses: card.error.code }
  if (card.form) return { asks: true }
  if (card.state === 'waiting') {
    const confirmed = await harness.click(card.key, 'confirm', 'admin')
    if (confirmed.message.actions?.some(({ id }) => id === 'approve')) {
      await harness.click(card.key, 'approve', 'second-admin')
    }
  }
  const job = harness.enqueued[before]
  if (job) await requireStableDefaults(job)
  return job ? { plans: job.worker } : { answers: true }
}

describe.each(own)('$path', ({ command }) => {
  test('has examples', () => expect(command.examples.length).toBeGreaterThan(0))

  test.each(command.examples.map((example) => ({ example, line: example.input })))('$line', async ({ example }) => {
    const { input, ...promised } = example
    expect(await outcome(example, 'en')).toEqual(promised)
    expect(harness.reported).toEqual([])
  })
})

// test/orders/example-texts.proof.test.ts explains every example, and types each in Spanish.
test.each(['vm start db1', 'vm delete db1'])('%s --explain orders nothing', async (line) => {
  const before = harness.enqueued.length
  expect((await harness.say(`${line} --explain`, 'admin')).state).toBe('info')
  expect(harness.enqueued.length).toBe(before)
})

test.each(['vm start', 'ct stop', 'vm snapshot'])('may:"%s" on a pool grants no admin’s role', async (command) => {
  const card = await harness.say(`access grant helpdesk may:"${command}" path:/pool/web --explain`, 'admin')
  expect(JSON.stringify(card)).toMatch(/\bPVEVM(?:User|Admin)\b/)
  expect(JSON.stringify(card)).not.toContain('PVEAdmin')
})

test.each(['start', 'nonsense', 'constructor'])(
  'access grant refuses may:%s, which names no activity',
  async (word) => {
    const card = await harness.say(`access grant ana@pve may:${word} path:vm:100`, 'admin')
    expect(card.error?.code).toBe('access-wish')
  },
)
