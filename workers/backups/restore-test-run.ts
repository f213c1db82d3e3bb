/**
 * One run of a schedule of restore tests: tests the guests in the order of its list, one at a time, until its window ends.
 *
 * Each test is planned when its turn comes, and then runs `backup-verify` as a child job. A guest that does not fit or
 * fails does not stop the others. A copy that cannot be deleted does, so that copies never add up.
 *
 * The result of each guest is a stored step. After a crash only the unfinished test goes on, from its own stored steps.
 */
import { z } from 'zod'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { GuestId } from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineTexts, interpolate } from '../../src/core/language.ts'
import { commandButton, optionalField } from '../../src/core/message.ts'
import { bestEffort, known, observe } from '../../src/core/observed.ts'
import { defineStep } from '../../src/core/steps.ts'
import { tableOf } from '../../src/core/table.ts'
import { defineWorker, type Leftover, type OutcomeWith, partJobId, type RunContext } from '../../src/core/worker.ts'
import { cleanUpCopy, deleteCopy } from '../../src/features/restore-tests/copy.ts'
import { isProof } from '../../src/features/restore-tests/history.ts'
import type { TestPayload } from '../../src/features/restore-tests/plan-test.ts'
import { type RestoreTest, restoreTestLock } from '../../src/features/restore-tests/restore-tests.ts'
import { requireMemory } from '../../src/features/restore-tests/room.ts'
import { screenButton } from '../../src/features/restore-tests/screen.ts'
import { describeTimes, restoreTestTexts, resultCell, skipCell } from '../../src/features/restore-tests/texts.ts'
import backupVerify from './backup-verify.ts'

const maxScreenButtons = 3
/** Proxmox measures a node every 10 seconds, so for a moment the previous copy still seems to use its memory. */
const staleMemoryMs = 12_000
const copySteps = ['create', 'isolate', 'start', 'stop', 'delete']

const RunOrder = z.object({
  /** The longest untested first. */
  queue: z.array(GuestId),
  /** The guests of the schedule that have a backup. The queue may be shorter. */
  guestCount: z.int(),
  /** The storages that could not be read. Guests with backups only there are missing. */
  unread: z.array(z.string()),
  /** No test begins after this time. */
  windowEndsAtMs: z.number(),
  timeoutSeconds: z.int(),
})
type RunOrder = z.output<typeof RunOrder>

type Skip = { skipCode: string }
type GuestResult = RestoreTest | Skip

const prepareTest = defineStep('prepare').returning<TestPayload | Skip | 'window-ended'>()
const finishTest = defineStep('test').returning<GuestResult>()

const text = defineTexts({
  en: {
    steps: { prepare: 'Find the next backup', test: 'Test it', stop: 'Stop it', delete: 'Delete the copy' },
    done: 'Restore tests: {booted} of {count} backups booted',
    strings: {
      unproved: 'Backups that are not proved: {count}',
      noTime: 'The window had ended before the first test.',
      waiting: 'Left for the next run',
      screenOf: 'Screen of {name}',
      results: 'All results',
    },
  },
  es: {
    steps: {
      prepare: 'Buscar el siguiente respaldo',
      test: 'Probarlo',
      stop: 'Detenerla',
      delete: 'Eliminar la copia',
    },
    done: 'Pruebas de restauración: {booted} de {count} respaldos con arranque',
    strings: {
      unproved: 'Respaldos sin comprobar: {count}',
      noTime: 'La ventana terminó antes de la primera prueba.',
      waiting: 'Quedan para la próxima ejecución',
      screenOf: 'Pantalla de {name}',
      results: 'Todos los resultados',
    },
  },
})

type Context = RunContext<RunOrder, typeof text.en>

export default defineWorker({
  payload: RunOrder,
  permissions: backupVerify.permissions ?? [],
  interruptible: true,
  locks: () => [restoreTestLock],
  text,
  async run(context) {
    const { payload, runStep } = context

    const results: GuestResult[] = []
    for (const [i, { vmid }] of payload.queue.entries()) {
      const n = i + 1
      context.beginRound({ n, of: payload.queue.length })
      const prepared = await runStep(prepareTest.forIteration(n), () => prepare(context, vmid))
      if (prepared === 'window-ended') break

      results.push(await runStep(finishTest.forIteration(n), () => testGuest(context, { n, vmid }, prepared)))
    }
    return describeRun(context, results)
  },
  cleanUp: cleanUpCopy,
  async leftovers(context) {
    const { job, results } = context
    const leftovers: Leftover[] = []

    for (const n of results.listIterations('prepare')) {
      const order = results.get(prepareTest.forIteration(n))
      if (typeof order !== 'object' || 'skipCode' in order) continue

      // A test is stored as finished only after its copy is deleted.
      const part = { ...context, payload: order, job: { ...job, id: partJobId(job.id, n) }, results: results.child(n) }
      const left = results.has('test', n) ? copySteps.map((undone) => ({ undone })) : await describeLeftGuests(part)
      for (const entry of left) {
        if (typeof entry === 'string') leftovers.push(entry)
        else leftovers.push({ undone: `${n}/${entry.undone}` }, entry)
      }
    }
    return leftovers
  },
})

async function prepare(context: Context, vmid: number): Promise<TestPayload | Skip | 'window-ended'> {
  const { payload, restoreTests } = context
  if (Date.now() >= payload.windowEndsAtMs) return 'window-ended'

  try {
    const order = await observe(restoreTests.planTest(context, vmid, payload.timeoutSeconds))
    if (!order.isKnown) return { skipCode: 'unread' }

    await waitForMemory(context, order.value)
    return order.value
  } catch (error) {
    if (error instanceof UserError) return { skipCode: error.code }
    throw error
  }
}

/** Only waits. The test itself decides whether its copy fits. */
async function waitForMemory({ proxmox, pollUntil }: Context, { node, test }: TestPayload): Promise<void> {
  const memoryBytes = test?.needed.memoryBytes ?? 0
  const hasMemory = () =>
    bestEffort(
      requireMemory(proxmox, node, memoryBytes, '').then(() => true),
      'the test checks it again',
    )
  await pollUntil(hasMemory, { intervalMs: staleMemoryMs / 4, timeoutMs: staleMemoryMs })
}

/** @throws if the copy cannot be deleted */
async function testGuest(
  context: Context,
  { n, vmid }: { n: number; vmid: number },
  prepared: TestPayload | Skip,
): Promise<GuestResult> {
  const { payload, proxmox, job, runChild } = context
  const { store } = context.restoreTests

  let skipCode = 'skipCode' in prepared ? prepared.skipCode : 'unread'
  try {
    if (!('skipCode' in prepared)) await runChild({ n, of: payload.queue.length }, backupVerify.job(prepared))
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    skipCode = error.code

    const copy = (await store.copies(job.cluster)).find((noted) => noted.job === job.id)
    if (copy) await deleteCopy(context, copy, n)
  }

  const test = (await store.history(job.cluster, vmid)).tests.find(({ id }) => id === partJobId(job.id, n))
  if (test) return test

  await store.saveSkip(job.cluster, vmid, { atSeconds: await proxmox.nodeTime('localhost'), code: skipCode })
  return { skipCode }
}

function describeRun(
  { payload, job, translate, strings }: Context,
  results: GuestResult[],
): OutcomeWith<'booted' | 'count'> {
  const { language } = job
  const texts = restoreTestTexts[language]
  const tests = results.filter((result) => 'level' in result)
  const booted = tests.filter(isProof).length

  const warnings: string[] = []
  if (results.length === 0) warnings.push(translate('noTime'))
  if (payload.unread.length > 0)
    warnings.push(interpolate(strings.guests.backupsUnread, { storages: payload.unread.join(', ') }))
  if (booted < results.length) warnings.push(translate('unproved', { count: results.length - booted }))

  const rows = results.map((result, i) => {
    const { name, vmid } = payload.queue[i]!
    if ('skipCode' in result) return [`${name} (${vmid})`, skipCell(result.skipCode, language), '']
    return [`${name} (${vmid})`, resultCell(result, language), describeTimes(result, language)]
  })

  // People need the picture most where no agent has answered.
  const pictured = tests
    .filter(({ screen }) => screen === 'saved')
    .sort((a, b) => Number(isProof(a)) - Number(isProof(b)))
  const screenButtons = pictured
    .slice(0, maxScreenButtons)
    .map((test) => screenButton(test, translate('screenOf', { name: test.name })))

  const waitingCount = payload.guestCount - results.length
  const outcome: OutcomeWith<'booted' | 'count'> = {
    verified: known(results),
    values: { booted, count: results.length },
    fields: optionalField(translate('waiting'), waitingCount && String(waitingCount)),
    warnings,
    actions: [...screenButtons, commandButton('backup test list', translate('results'))],
  }
  if (rows.length > 0) outcome.table = tableOf(['Guest', texts.result, texts.times], rows)
  return outcome
}
