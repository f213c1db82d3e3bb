import { expect, onTestFinished, test } from 'vitest'
import { Dispatch } from '../../../src/dialog/dispatch.ts'
import { postBrief } from '../../../src/features/health/brief.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { readerOf } from '../../commands/fixtures/readers.ts'

test('a brief in direct messages ends with the role of its reader', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { services, grants, outbox } = harness
  const countBriefs = () => [...outbox.cards.keys()].filter((key) => key.startsWith('h-')).length
  grants.push({ role: 'operator', who: ['slack:UEVA'] })

  const said = { event: 'e1', identity: 'slack:UEVA', target: 'slack:D1', text: 'brief 07:00', locales: [] }
  await new Dispatch(services).handleLine(said)
  const [brief] = await services.health.briefs()
  await postBrief(services, readerOf(services), brief!, 'monday')
  expect(countBriefs()).toBe(1)

  grants.pop()
  await postBrief(services, readerOf(services), brief!, 'tuesday')
  expect(countBriefs()).toBe(1)
})
