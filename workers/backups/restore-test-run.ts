/**
 * Performs one run of a restore test schedule (see `backup test schedule`). It tests the backups of a list of guests,
 * one at a time, until the list is finished or the schedule's time window ends.
 *
 * Each test is planned when its turn comes, and runs `backup-verify` as a part, which restores and boots a
 * temporary copy of the guest. If a copy doesn't fit or a test fails, we continue with the next guest. If a copy can't
 * be deleted, we stop the run, so that copies don't pile up.
 *
 * Each guest's result is stored. After a crash, finished tests aren't repeated, and the interrupted one resumes from
 * its own stored steps.
 */
import { z } from 'zod'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { GuestId } from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { interpolate } from '../../src/core/language.ts'
import { commandButton, optionalField } from '../../src/core/message.ts'
import { bestEffort, observe } from '../../src/core/observed.ts'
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
import { text } from './restore-test-run.text.ts'

const maxScreenButtons = 3
/** How long a deleted copy may still appear to use memory, because Proxmox only measures a node every 10 seconds. */
const staleMemoryMs = 12_000
/** The steps of `backup-verify` that change the copy. Deleting the copy undoes all of them. */
const copySteps = ['create', 'isolate', 'start', 'stop', 'delete']

const RunPayload = z.object({
  /** The guests to test, starting with the one that has gone untested the longest. */
  queue: z.array(GuestId),
  /** How many of the schedule's guests have a backup. This can be more than the length of `queue`. */
  guestCount: z.int(),
  /** The storages that couldn't be read. Guests whose only backups are there are missing from `queue`. */
  unread: z.array(z.string()),
  /** No new test is started after this time. */
  windowEndsAtMs: z.number(),
  /** How long each copy's guest agent may take to respond. */
  timeoutSeconds: z.int(),
})
type RunPayload = z.output<typeof RunPayload>

/** A guest that wasn't tested. `skipCode` is the error code of the reason, or `unread` if we couldn't get the facts. */
type Skip = { skipCode: string }
type GuestResult = RestoreTest | Skip

const prepareTest = defineStep('prepare').returning<TestPayload | Skip | 'window-ended'>()
const finishTest = defineStep('test').returning<GuestResult>()

type Context = RunContext<RunPayload, typeof text.en>

export default defineWorker({
  payload: RunPayload,
  permissions: backupVerify.permissions ?? [],
  interruptible: true,
  locks: () => [restoreTestLock],
  text,
  steps: ['prepare', 'test', 'stop', 'delete'],
  async run(context) {
    const { payload, step } = context

    const results: GuestResult[] = []
    for (const [i, { vmid }] of payload.queue.entries()) {
      const n = i + 1
      context.beginRound({ n, of: payload.queue.length })
      const prepared = await step.run(prepareTest.withKey(n), () => prepare(context, vmid))
      if (prepared === 'window-ended') break

      results.push(await step.run(finishTest.withKey(n), () => testGuest(context, { n, vmid }, prepared)))
    }

    const savedResults = await step.verify('test', () => readSavedResults(context, results), { key: 'read-back' })
    return step.finish(savedResults, describeRun(context, savedResults))
  },
  cleanUp: cleanUpCopy,
  /** Reports which tests' copies are gone and which may still exist, after the run has failed or been cancelled. */
  async leftovers(context) {
    const { job, results } = context
    const leftovers: Leftover[] = []

    for (const n of results.listNumbers('prepare')) {
      const prepared = results.get(prepareTest.withKey(n))
      if (typeof prepared !== 'object' || 'skipCode' in prepared) continue

      // A test is only stored as finished after its copy has been deleted, so all of its changes are undone. For an
      // unfinished test, check the cluster as if this were its part.
      const partContext = {
        ...context,
        payload: prepared,
        job: { ...job, id: partJobId(job.id, n) },
        results: results.part(n),
      }
      const partLeftovers = results.has('test', n)
        ? copySteps.map((undone) => ({ undone }))
        : await describeLeftGuests(partContext)
      for (const entry of partLeftovers) {
        if (typeof entry === 'string') leftovers.push(entry)
        // The steps of part `n` are recorded with a prefix, as in `2/create`. The entry without a prefix covers
        // the stop and delete steps that this job runs itself after a failed test.
        else leftovers.push({ undone: `${n}/${entry.undone}` }, entry)
      }
    }
    return leftovers
  },
})

/** Plans the test for one guest and returns the payload for `backup-verify`, or the reason for not testing it. */
async function prepare(context: Context, vmid: number): Promise<TestPayload | Skip | 'window-ended'> {
  const { payload, restoreTests } = context
  if (Date.now() >= payload.windowEndsAtMs) return 'window-ended'

  try {
    const plannedTest = await observe(restoreTests.planTest(context, vmid, payload.timeoutSeconds))
    if (!plannedTest.isKnown) return { skipCode: 'unread' }

    await waitForMemory(context, plannedTest.value)
    return plannedTest.value
  } catch (error) {
    if (error instanceof UserError) return { skipCode: error.code }
    throw error
  }
}

/** Waits briefly for the previous copy's memory to show as free. The test itself checks whether its copy fits. */
async function waitForMemory({ proxmox, pollUntil }: Context, { node, test }: TestPayload): Promise<void> {
  const memoryBytes = test?.needed.memoryBytes ?? 0
  // `requireMemory` throws if the memory isn't free, which `bestEffort` turns into `undefined`, so we keep polling.
  const hasMemory = () =>
    bestEffort(
      requireMemory(proxmox, node, memoryBytes, '').then(() => true),
      'the test checks it again',
    )
  await pollUntil(hasMemory, { intervalMs: staleMemoryMs / 4, timeoutMs: staleMemoryMs })
}

/**
 * Runs one guest's test and returns its record. If the test left no record, saves and returns a skip instead.
 * @throws if the copy can't be deleted
 */
async function testGuest(
  context: Context,
  { n, vmid }: { n: number; vmid: number },
  prepared: TestPayload | Skip,
): Promise<GuestResult> {
  const { payload, proxmox, job, step } = context
  const { store } = context.restoreTests

  let skipCode = 'skipCode' in prepared ? prepared.skipCode : 'unread'
  try {
    if (!('skipCode' in prepared)) await step.runPart({ n, of: payload.queue.length }, backupVerify.job(prepared))
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    skipCode = error.code

    // The test failed, so delete its copy if it left one behind.
    const copy = (await store.copies(job.cluster)).find((noted) => noted.job === job.id)
    if (copy) await deleteCopy(context, copy, n)
  }

  // The part saves its record under its own job ID, unless it failed before the test began.
  const test = (await store.history(job.cluster, vmid)).tests.find(({ id }) => id === partJobId(job.id, n))
  if (test) return test

  await store.saveSkip(job.cluster, vmid, { atSeconds: await proxmox.nodeTime('localhost'), code: skipCode })
  return { skipCode }
}

/** Reads the tests' records back, so that the card only reports a test that `backup test list` knows too. */
function readSavedResults({ job, restoreTests }: Context, results: readonly GuestResult[]): Promise<GuestResult[]> {
  async function readSaved(result: GuestResult): Promise<GuestResult> {
    if ('skipCode' in result) return result

    const { tests } = await restoreTests.store.history(job.cluster, result.vmid)
    return tests.find(({ id }) => id === result.id) ?? { skipCode: 'unread' }
  }
  return Promise.all(results.map(readSaved))
}

/** Builds the run's final chat message, with a table of results and buttons that open screenshots. */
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

  // `results` is in the same order as `queue`, but is shorter if the time window ended.
  const rows = results.map((result, i) => {
    const { name, vmid } = payload.queue[i]!
    if ('skipCode' in result) return [`${name} (${vmid})`, skipCell(result.skipCode, language), '']
    return [`${name} (${vmid})`, resultCell(result, language), describeTimes(result, language)]
  })

  // Offer the screenshots of unconfirmed boots first, because that's where users need them most.
  const testsWithScreenshot = tests
    .filter(({ screen }) => screen === 'saved')
    .sort((a, b) => Number(isProof(a)) - Number(isProof(b)))
  const screenButtons = testsWithScreenshot
    .slice(0, maxScreenButtons)
    .map((test) => screenButton(test, translate('screenOf', { name: test.name })))

  const waitingCount = payload.guestCount - results.length
  const outcome: OutcomeWith<'booted' | 'count'> = {
    values: { booted, count: results.length },
    fields: optionalField(translate('waiting'), waitingCount && String(waitingCount)),
    warnings,
    actions: [...screenButtons, commandButton('backup test list', translate('results'))],
  }
  if (rows.length > 0) outcome.table = tableOf(['Guest', texts.result, texts.times], rows)
  return outcome
}
