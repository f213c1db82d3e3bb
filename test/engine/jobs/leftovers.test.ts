import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { PowerDeviceError, switchOnByDevice } from '../../../src/cluster/nodes/power-device.ts'
import { UserError } from '../../../src/core/errors.ts'
import { ReadBackFailed, unobserved } from '../../../src/core/observed.ts'
import type { ChangeRequest } from '../../../src/core/step-runner.ts'
import { defineStep } from '../../../src/core/steps.ts'
import type { PartResult } from '../../../src/core/worker.ts'
import { defineWorker, type Worker, type WorkerStrings } from '../../../src/core/worker.ts'
import { recordLoss } from '../../../src/engine/store/data-loss.ts'
import { OutcomeUnknown, PveError } from '../../../src/proxmox/errors/errors.ts'
import { currentSendCheck } from '../../../src/proxmox/http/send-check.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { newToyState, toyCommands } from '../../fixtures/toy-commands.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

type Context = Parameters<Worker['run']>[0]
type Installation = ReturnType<typeof toyInstallation>

const texts: Pick<WorkerStrings, 'steps' | 'done'> = { steps: { set: 'Set it' }, done: 'It is set' }
const setEach = defineStep('set').returning<PartResult>()
const call = { method: 'PUT', path: '/setting' } as const
const lostAnswer = new OutcomeUnknown(call, 'https://pve1', new Error('hang up'))
const refusal = new UserError('not-there-after', { what: 'it' })
const answerWith = (status: number) => new PveError(call, { endpoint: '', status, reason: '', text: 'no', fields: {} })
const proveUndone = async () => [{ undone: 'set' }]

const toWorker = (run: Worker['run'], leftovers: Worker['leftovers'] = async () => []): Worker =>
  defineWorker({
    payload: z.unknown(),
    steps: ['set'],
    locks: () => [],
    text: { en: texts, es: texts },
    run,
    leftovers,
  })

/** A change that takes effect or not, and whose request ends with `error`. */
function buildChange({ takesEffect = true, error }: { takesEffect?: boolean; error?: Error } = {}): ChangeRequest {
  let isSet = false
  const send = async () => {
    currentSendCheck()?.()
    isSet = takesEffect
    if (error) throw error
  }
  return { call: 'PUT /setting', id: 'x', isDone: async () => isSet, send }
}

async function runJob(toy: Worker, prepare: (installation: Installation, id: string) => unknown = () => {}) {
  const commands = toyCommands(startGuestWorker(), newToyState())
  const installation = toyInstallation(testRedis, { workers: { toy }, commands })
  const id = await installation.order({ worker: 'toy', payload: {}, title: 'Set', id: 'j-1', card: 'c-1' })
  await prepare(installation, id)

  // No wait for a request that may still arrive takes long on this clock.
  const beganAtMs = Date.now()
  installation.worker({ now: () => beganAtMs + (Date.now() - beganAtMs) * 1000 })
  await installation.ended(id)

  const readCard = async () => (await installation.cards.get('c-1'))!.message
  return { ...installation, id, readCard }
}

async function readLeft(write: (context: Context) => Promise<unknown>, leftovers?: Worker['leftovers']) {
  const { readCard } = await runJob(
    toWorker((context) => write(context).then(() => Promise.reject(refusal)), leftovers),
  )
  return (await readCard()).fields?.at(-1)?.value
}

describe.concurrent('the card of a failed job', () => {
  test.each([
    ['unreachable', 'Failed, perhaps done in part: Set it (x)'],
    ['login', 'nothing'],
  ] as const)('tells of a power device whose error is %s', async (reason, left) => {
    const powerDevices = { switchPower: () => Promise.reject(new PowerDeviceError(reason)) }
    const switchOn = ({ step, strings }: Context) =>
      step.change('set', { ...buildChange(), send: () => switchOnByDevice({ powerDevices, strings }, 'pve1') })
    expect(await readLeft(switchOn)).toBe(left)
  })

  test.each([
    ['was made', {}, 'Steps done: Set it (x)'],
    ['Proxmox refused', { takesEffect: false, error: answerWith(500) }, 'nothing'],
    ['was saved before a 500', { error: answerWith(500) }, 'Failed, perhaps done in part: Set it (x)'],
    ['failed after an accepted request', { error: refusal }, 'Failed, perhaps done in part: Set it (x)'],
  ])('tells of a change that %s', async (_, how, left) => {
    expect(await readLeft(({ step }) => step.change('set', buildChange(how)))).toBe(left)
  })

  test('leaves out a write that its worker proves undone', async () => {
    expect(await readLeft(({ step }) => step.change('set', buildChange(), 2), proveUndone)).toBe('nothing')
  })

  test('keeps a write whose answer was lost, which may still arrive', async () => {
    const lost = buildChange({ takesEffect: false, error: lostAnswer })
    expect(await readLeft(({ step }) => step.change('set', lost), proveUndone)).toBe(
      'Perhaps done, result unknown: Set it (x)',
    )
  })

  test('lists its writes also if its worker cannot read the cluster', async () => {
    const left = await readLeft(
      ({ step }) => step.change('set', buildChange()),
      () => Promise.reject(new Error('no answer')),
    )
    expect(left).toBe('unknown: no answer\nSteps done: Set it (x)')
  })

  test('lists lines that a person may have pasted', async () => {
    const left = await readLeft(({ postInThread }) =>
      postInThread('paste', { title: 'Paste', state: 'waiting', log: ['true'] }),
    )
    expect(left).toBe('Perhaps done, result unknown: Run the lines in the thread')
  })

  test('lists the tasks of its parts by their own labels', async () => {
    const starts = [100, 101].map((vmid) => startGuestWorker().job({ vmid }))
    expect(await readLeft(({ step }) => step.runParts(setEach, starts, 1))).toBe('Steps done: Act (100, 101)')
  })

  test('lists a change that an earlier release sent before a crash', async () => {
    const found = { ...buildChange(), isDone: async () => true }
    const toy = toWorker(({ step }) => step.change('set', found).then(() => Promise.reject(refusal)))
    const { readCard } = await runJob(toy, ({ redis, prefix, recordCrypto }, id) => {
      const intent = recordCrypto.wrap('run intent:set', id, { value: { sentAt: Date.now(), state: 'sent' } })
      return redis.hset(`${prefix}:run:${id}`, 'intent:set', intent)
    })
    expect((await readCard()).fields?.at(-1)?.value).toBe('Steps done: Set it')
  })

  test('does not say "nothing" after Redis has lost data', async () => {
    const toy = toWorker(() => Promise.reject(refusal))
    const { readCard } = await runJob(toy, ({ redis, prefix }) => recordLoss(redis, prefix))
    expect((await readCard()).fields?.at(-1)?.value).toMatch(/^unknown: Redis has lost data/)
  })

  test('still lists the first run’s writes after a retry that wrote nothing', async () => {
    const setting = buildChange()
    const toy = toWorker(({ step }) => step.change('set', setting).then(() => Promise.reject(refusal)))
    const { id, jobService, ended, readCard } = await runJob(toy)

    await ended((await jobService.retry(id, 'web:ana'))!.id)
    expect(await readCard()).toMatchObject({
      job: 'j-1-r1',
      fields: [{ name: 'Decision' }, { value: 'Steps done: Set it (x)' }],
    })
  })
})

describe.concurrent('a result that could not be read back', () => {
  const unverified = toWorker(({ step }) =>
    step.verify('set', () => Promise.reject(new ReadBackFailed(unobserved('error', 'got timeout'))), {
      soFar: { title: 'It runs' },
    }),
  )
  const warning = { name: 'Warning', value: expect.stringContaining('got timeout') }

  test('by a job is a warning with the reason, under a title that claims nothing', async () => {
    const { readCard } = await runJob(unverified)
    expect(await readCard()).toMatchObject({ state: 'warning', title: 'Set: sent, result unknown', fields: [warning] })
  })

  const forbidden = new PveError(
    { ...call, method: 'GET' },
    { endpoint: '', status: 403, reason: '', text: '', fields: {} },
  )
  const setAndRead = (options = {}) =>
    toWorker(async ({ step }) => {
      await step.change('set', buildChange())
      return step.verify('set', () => Promise.reject(forbidden), { key: 'read-back', ...options })
    })

  test('keeps on the card what was read before', async () => {
    const address = { name: 'Address', value: '192.0.2.7' }
    const card = await (await runJob(setAndRead({ soFar: { fields: [address] } }))).readCard()

    expect(card).toMatchObject({ state: 'warning', title: 'Set: sent, result unknown' })
    expect(card.fields).toContainEqual(address)
  })

  test('fails a job that has more to change', async () => {
    const { readCard } = await runJob(setAndRead({ hasChangesAfter: true }))
    expect(await readCard()).toMatchObject({ state: 'failed' })
  })

  test('by a part fails the job before its next part', async () => {
    let hasGoneOn = false
    const whole = toWorker(async ({ step }) => {
      const first = await step.runPart({ n: 1, of: 2 }, setAndRead().job({}))
      hasGoneOn = true
      return first
    })

    expect(await (await runJob(whole)).readCard()).toMatchObject({ state: 'failed' })
    expect(hasGoneOn).toBe(false)
  })

  test('by one of several parallel parts is a warning of that part', async () => {
    const bulk = toWorker(async ({ step }) => {
      const results = await step.runParts(setEach, [unverified.job({})], 1)
      return step.finish(results, { ...results[0] })
    })
    expect(await (await runJob(bulk)).readCard()).toMatchObject({ state: 'warning', fields: [warning] })
  })
})
