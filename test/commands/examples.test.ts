import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Example } from '../../src/core/command.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'
import { freezeCluster } from './fixtures/read-each-once.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ grant: 'setup-with-screens' })
  harness.grants.push({ role: 'admin', who: ['web:second-admin'] })
  await prepareExamples(harness.sim.cluster, harness.proxmox)
  harness.incidents.begin('i-4f2a9c', { kind: 'node.lost', node: 'pve3' })
  harness.incidents.begin('i-77b1e0', { kind: 'storage.lost', storage: 'nas', node: 'pve1' })
  harness.incidents.begin('i-0ver00', { kind: 'guest.restarted', guest: 'vm:101', node: 'pve1' })
  await freezeCluster(harness)
})

beforeEach(() => harness.forgetLanguages())
afterAll(() => harness.close())

const own = catalogue.entries.filter(({ path, file }) => path === file)

/** What came of an example, in the terms that examples are written in. */
async function outcome({ input }: Example, locale: string): Promise<Omit<Example, 'input'>> {
  const before = harness.enqueued.length
  const card = await harness.say(input, 'admin', locale)
  if (card.error) return { refuses: card.error.code }
  if (card.form) return { asks: true }
  if (card.state === 'waiting') {
    const confirmed = await harness.click(card.key, 'confirm', 'admin')
    if (confirmed.message.actions?.some(({ id }) => id === 'approve')) {
      await harness.click(card.key, 'approve', 'second-admin')
    }
  }
  const job = harness.enqueued[before]
  return job ? { plans: job.worker } : { answers: true }
}

describe.each(own)('$path', ({ command }) => {
  test('has examples', () => expect(command.examples.length).toBeGreaterThan(0))

  test.each(command.examples.map((example) => ({ example, line: example.input })))('$line', async ({ example }) => {
    const { input, ...promised } = example
    expect(await outcome(example, 'en')).toEqual(promised)
    expect(harness.reported).toEqual([])
    if (promised.asks) return
    harness.forgetLanguages()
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

test.each(['start', 'nonsense', 'constructor'])(
  'access grant refuses may:%s, which names no activity',
  async (word) => {
    const card = await harness.say(`access grant ana@pve may:${word} path:vm:100`, 'admin')
    expect(card.error?.code).toBe('access-wish')
  },
)
