/** Tests what the card of a running job shows, and how often it is updated. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Card } from '../../../src/core/cards/outbox.ts'
import type { Progress } from '../../../src/core/message.ts'
import type { WorkerStrings } from '../../../src/core/worker.ts'
import type { JobRecord } from '../../../src/engine/jobs/job-store.ts'
import { RunCard } from '../../../src/engine/jobs/run-card.ts'
import type { RunPorts } from '../../../src/engine/jobs/run-options.ts'
import { strings } from '../../fixtures/toy-installation.ts'

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  vi.advanceTimersByTime(60_000)
})
afterEach(() => void vi.useRealTimers())

const texts = { steps: { find: 'Find', copy: 'Copy', start: 'Start', check: 'Check' }, done: 'Done' }
const partTexts = { steps: { move: 'Move', copy: 'Copy the disk' }, done: 'Moved' }

const toWorker = (en: WorkerStrings) => ({ steps: Object.keys(en.steps), text: { en, es: en } })

function openCard(overrides: Partial<JobRecord> = {}, shownProgress?: Progress) {
  const cards: Card[] = []
  const jobStore = { setStatus: vi.fn(async () => {}), resetStarts: vi.fn(async () => {}) }
  const ports = { jobStore, strings, outbox: { put: async (card: Card) => cards.push(card) } }
  const order = { card: 'c-1', target: 'slack:C1', requester: 'slack:U1', language: 'en', line: 'vm create' }
  const record = { id: 'j-1', title: 'Creating web1', shows: [], ...order, ...overrides }
  const card = new RunCard(record as JobRecord, toWorker(texts), ports as unknown as RunPorts, shownProgress)

  async function readShown() {
    await vi.advanceTimersByTimeAsync(400)
    return cards.at(-1)!.message
  }
  return { card, cards, jobStore, readShown }
}

test('the card shows the step and the percentage, and has buttons to cancel and for the log', async () => {
  const { card, cards, jobStore, readShown } = openCard({ language: 'es' })

  card.showTask('copy', 50)

  const progress = { step: 2, of: 4, percent: 38, stepPercent: 50, label: 'Copy' }
  expect(await readShown()).toMatchObject({
    title: 'Creating web1',
    state: 'running',
    progress,
    actions: [{ id: 'cancel', label: 'Cancelar', offeredTo: { role: 'operator' } }, { id: 'log' }],
  })
  expect(cards).toMatchObject([{ key: 'c-1', target: 'slack:C1', stage: 30 }])
  expect(jobStore.setStatus.mock.calls).toEqual([['j-1', { state: 'running', progress }]])
})

test('the card is updated at once, then at most every 400 ms with its latest state, and not after its end', async () => {
  const { card, cards } = openCard()
  const listLabelsAfter = async (ms: number) => {
    await vi.advanceTimersByTimeAsync(ms)
    return cards.map(({ message }) => message.progress?.label)
  }

  card.showStep('find')
  expect(await listLabelsAfter(0)).toEqual(['Find'])
  card.showStep('copy')
  card.showStep('start')
  expect(await listLabelsAfter(399)).toEqual(['Find'])
  expect(await listLabelsAfter(1)).toEqual(['Find', 'Start'])

  card.showStep('check')
  card.end()
  expect(await listLabelsAfter(1000)).toHaveLength(2)
})

test('a card that has ended starts no further update', async () => {
  const { card, cards } = openCard()
  card.end()

  card.showStep('find')
  await vi.advanceTimersByTimeAsync(1000)

  expect(cards).toEqual([])
})

test('a cancellation replaces the button with its notice, above any note', async () => {
  const { card, readShown } = openCard()
  card.note = 'A note.'
  expect((await readShown()).text).toBe('A note.')

  card.showCancel('ana asked to cancel.')

  expect((await readShown()).text).toBe('ana asked to cancel.\nA note.')
  expect(await readShown()).not.toHaveProperty('actions')
})

test('added fields follow those of the plan or replace them, and all warnings stay', async () => {
  const field = (name: string, value: string) => ({ name, value })
  const warnings = [field('Warning', 'one'), field('Warning', 'two')]
  const { card, readShown } = openCard({ shows: [field('Node', 'pve1'), ...warnings] })

  card.addFields([field('VMID', '100'), field('Node', 'pve2')])
  card.updateFields([field('VMID', '101'), field('Never added', 'x')])

  expect((await readShown()).fields).toEqual([field('Node', 'pve2'), ...warnings, field('VMID', '101')])
  expect(card.fields([field('VMID', '102')]).at(-1)).toEqual(field('VMID', '102'))
})

describe('the progress', () => {
  test('has a percentage for its step only while a task reports less than 100', () => {
    const stepPercents = [undefined, 0, 99, 100].map((percent) => {
      const { card } = openCard()
      card.showTask('copy', percent)
      return card.progress?.stepPercent
    })

    expect(stepPercents).toEqual([undefined, 0, 99, undefined])
  })

  test('counts as progress of the job only when the task advances', () => {
    const { card, jobStore } = openCard()

    for (const percent of [20, 20, 20, 60]) card.showTask('copy', percent)

    expect(jobStore.resetStarts.mock.calls).toEqual([['j-1'], ['j-1']])
  })

  test('counts the parts of a job, also within a round, and names their steps', () => {
    const { card } = openCard()
    card.beginRound({ n: 1, of: 3 })
    card.beginPart({ n: 2, of: 4 }, toWorker(partTexts))
    card.registerPart(2, toWorker(partTexts))

    card.showStep('2/copy')

    expect(card.progress).toEqual({ step: 2, of: 4, percent: 38, label: 'Copy the disk' })
    expect(['2/copy#3', 'copy', 'other'].map(card.labelOf)).toEqual(['Copy the disk', 'Copy', 'other'])
  })

  test('counts parallel parts, and hides their steps until all have finished', () => {
    const { card } = openCard()

    card.showCount('find', 2, 3)
    card.showStep('check')
    card.showTask('check', 90)
    expect(card.progress).toEqual({ step: 3, of: 3, percent: 67, label: 'Find' })

    card.showCount('find', 3, 3)
    expect(card.progress).toMatchObject({ step: 3, percent: 100 })
    card.showStep('check')
    expect(card.progress).toMatchObject({ percent: 100, label: 'Check' })
  })

  test('keeps the step number of an earlier run at the same percentage', () => {
    const { card } = openCard({}, { step: 3, of: 4, percent: 50, label: 'Start' })

    card.showTask('copy', 100)

    expect(card.progress).toEqual({ step: 3, of: 4, percent: 50, label: 'Copy' })
  })
})

test("an error of the current part is explained with that part's text", () => {
  const errors = (says: string) => ({ full: { says, hint: '' } })
  const card = new RunCard(
    { language: 'en' } as JobRecord,
    toWorker({ ...texts, errors: errors('job') }),
    {} as RunPorts,
  )

  card.beginPart({ n: 1, of: 2 }, toWorker({ ...partTexts, errors: errors('part') }))

  expect(card.errors).toEqual(errors('part'))
})

test.each([
  [undefined, 'c-1'],
  ['c-root', 'c-root'],
])(
  'replies of a job that was typed in the thread %s go below %s, and only a request mentions',
  async (typedIn, thread) => {
    const { card, cards } = openCard(typedIn ? { thread: typedIn } : {})

    await card.postInThread('ask', { title: 'Plug it in', state: 'waiting' })
    await card.postInThread('remind', { title: 'Still waiting', state: 'waiting' }, { isReminder: true })
    await card.postInThread('tell', { title: 'It is back', state: 'ok' })

    expect(cards.map(({ key, mentions }) => [key, mentions])).toEqual([
      ['c-1.j-1.ask', ['slack:U1']],
      ['c-1.j-1.remind', undefined],
      ['c-1.j-1.tell', undefined],
    ])
    expect(cards[0]).toMatchObject({ target: 'slack:C1', thread, language: 'en', message: { job: 'j-1' } })
  },
)

test("progress follows the worker's list of steps, whatever the order of its texts", () => {
  const worker = { ...toWorker(texts), steps: ['check', 'start', 'copy', 'find'] }
  const card = new RunCard({ language: 'en' } as JobRecord, worker, {} as RunPorts)
  card.end()

  card.showStep('start')

  expect(card.progress).toMatchObject({ step: 2, of: 4, label: 'Start' })
})
