import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { replan } from '../../src/orders/replan.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { everydayLines } from './everyday-lines.ts'
import { recordRounds } from './read-rounds.ts'

const maxRequestsAtOnce = 11
let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph', speed: 0 })
  await harness.sim.cluster.clock.advance(60)
})

afterAll(() => harness.close())

test.each(everydayLines)('$line waits for at most $rounds answers in a row', async ({ line, title, rounds }) => {
  const waves = await recordRounds(harness, async () => expect((await harness.say(line, 'admin')).title).toMatch(title))
  const requests = waves.map((wave) => wave.join(' ')).join('\n')

  expect(waves.length, requests).toBeLessThanOrEqual(rounds)
  expect(Math.max(...waves.map(({ length }) => length)), requests).toBeLessThanOrEqual(maxRequestsAtOnce)
  expect(waves.flat().filter((path) => path === '/cluster/resources')).toHaveLength(1)
})

test('vm show waits for at most 4 answers in a row also for a guest with backups', async () => {
  const pair = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  onTestFinished(() => pair.close())
  await pair.sim.cluster.clock.advance(60)

  const waves = await recordRounds(pair, () => pair.say('vm show web'))
  expect(waves.flat().join()).toContain('/nodes/pve2/tasks')
  expect(waves.length).toBeLessThanOrEqual(4)
})

test("the plan in the channel's language uses the answers of the first plan", async () => {
  const languageOf = vi.spyOn(harness.services.channels, 'languageOf').mockReturnValue('es')
  onTestFinished(() => languageOf.mockRestore())

  const waves = await recordRounds(harness, async () =>
    expect((await harness.say('node shutdown pve1', 'admin')).title).toMatch(/^Apagar/),
  )
  expect(waves.length).toBeLessThanOrEqual(4)
})

test('the question, its confirmation, its approval and the job each plan from new reads', async () => {
  harness.services.approvals = () => 1
  const readConfig = vi.spyOn(harness.reader, 'guestConfig')
  const readList = vi.spyOn(harness.reader, 'resources')
  const expectNewReads = (): void => {
    for (const read of [readConfig, readList]) {
      expect(read).toHaveBeenCalled()
      read.mockClear()
    }
  }

  const { key } = await harness.say('vm stop web')
  expectNewReads()
  await harness.click(key, 'confirm')
  expectNewReads()
  await harness.click(key, 'approve', 'admin')
  expectNewReads()
  await replan(harness.enqueued.at(-1)!, harness.services, async () => {})
  expectNewReads()
})
