/**
 * Tests a backup by restoring it as a temporary guest (the "copy"), booting the copy and deleting it. This is the
 * worker for `backup verify`, and scheduled restore tests run it once per guest.
 *
 * The copy must not disturb the original. We only restore it where there is enough memory and disk space, disconnect
 * its network before starting it, and don't start it at all if it would use the same devices or disks. Only a response
 * from the guest agent, a service inside the VM, proves that it booted. The screenshot is just for users to look at and
 * never affects the result.
 *
 * The test is saved as `unfinished` before the restore and updated later, so a cancelled test leaves a record too.
 * After a crash, the job finds its restore, start, stop and delete tasks again, and an unfinished wait for the agent
 * starts over. If the job fails or is cancelled, `cleanUp` deletes the copy.
 */
import { findSharedDevices, isolationParams } from '../../src/cluster/backups/isolation.ts'
import { needsRoot, restoreCopy, restorePermissions } from '../../src/cluster/backups/restore.ts'
import { CustomTaskSteps } from '../../src/cluster/backups/task-steps.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { hasAgent } from '../../src/cluster/guests/guest.ts'
import { taskType } from '../../src/cluster/guests/guest-job.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { testCopyTag } from '../../src/cluster/guests/test-copy.ts'
import { UserError } from '../../src/core/errors.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { TaskEnd } from '../../src/core/step-runner.ts'
import { defineWorker, type OutcomeWith, type RunContext, wholeJobId } from '../../src/core/worker.ts'
import {
  cleanUpCopy,
  deleteCopy,
  deletePermissions,
  noteCopy,
  verifyCopyDeleted,
} from '../../src/features/restore-tests/copy.ts'
import { isFailure } from '../../src/features/restore-tests/history.ts'
import { TestPayload } from '../../src/features/restore-tests/plan-test.ts'
import { type RestoreTest, restoreTestLock, type TestCopy } from '../../src/features/restore-tests/restore-tests.ts'
import { requireRoom } from '../../src/features/restore-tests/room.ts'
import { describeMissingScreen, saveScreen, screenButton } from '../../src/features/restore-tests/screen.ts'
import { describeTimes, restoreTestTexts } from '../../src/features/restore-tests/texts.ts'
import { PveError } from '../../src/proxmox/errors/errors.ts'
import type { GuestRef, Proxmox } from '../../src/proxmox/port.ts'
import { text } from './backup-verify.text.ts'

const pollIntervalMs = 2000
/** How long to let a VM without a guest agent run, so that its screenshot shows more than the firmware. */
const unobservedBootSeconds = 60
/** The time allowed for isolating, starting and deleting the copy, on top of the boot timeout. */
const copyHandlingMs = 15 * 60_000
/** The events that a crashing copy would cause. The job declares them as expected, so they don't raise an alert. */
const copyEventKinds = ['guest.died', 'guest.halted', 'guest.io-error', 'guest.back', 'guest.off', 'guest.deleted']

type Context = RunContext<TestPayload, typeof text.en>

/** The result of trying to boot the copy. */
interface BootResult {
  result: string
  warnings: string[]
  /** How far the copy got. Missing if an earlier release stored this result. */
  reached?: Pick<RestoreTest, 'level' | 'reason' | 'bootSeconds'>
}

export default defineWorker({
  payload: TestPayload,
  permissions: [...restorePermissions, readPermissions.nodes, guestAgentPermission, ...deletePermissions],
  needsRoot,
  interruptible: true,
  locks: () => [restoreTestLock],
  text,
  steps: ['prepare', 'choose', 'create', 'measure', 'isolate', 'start', 'boot', 'save', 'stop', 'delete'],
  async run(context) {
    const { step } = context

    // Check for room, save the test as unfinished, then restore the backup and record how long that took.
    const initialTest = await step.run('prepare', () => beginTest(context))
    const { copy, task } = await restore(context, initialTest)
    const restoredTest = await step.run('measure', () => saveRestoreTime(context, initialTest, copy, task))

    // Try to boot the copy, and record how far it got.
    const guest = { node: copy.node, kind: copy.kind, vmid: copy.vmid }
    const bootResult = await boot(context, guest, restoredTest)
    const test = await step.run('save', () => saveBootResult(context, restoredTest, guest, bootResult))

    // Delete the copy, whatever the result.
    if ((await deleteCopy(context, copy)) === 'other-guest') throw new UserError('vmid-taken', { vmid: copy.vmid })
    return verifyCopyDeleted(context, copy, describeTest(context, test, copy, bootResult))
  },
  cleanUp: cleanUpCopy,
  leftovers: describeLeftGuests,
})

/**
 * Checks that the copy will fit, then saves the test as unfinished and returns it. Returns `undefined` for a job from
 * an earlier release, which runs without a test record.
 * @throws UserError if there isn't enough memory or disk space (see `requireRoom`)
 */
async function beginTest({ payload, proxmox, job, restoreTests }: Context): Promise<RestoreTest | undefined> {
  if (!payload.test) return undefined

  const { subject } = payload.test
  await requireRoom(proxmox, payload.node, payload.test, String(subject.vmid))

  const { id, requester, cluster } = job
  const atSeconds = await proxmox.nodeTime(payload.node)
  const test: RestoreTest = { ...subject, id, requester, atSeconds, level: 'failed', reason: 'unfinished' }
  await restoreTests.store.saveTest(cluster, test)
  await restoreTests.store.prune(cluster, atSeconds)
  return test
}

async function saveRestoreTime(
  context: Context,
  test: RestoreTest | undefined,
  copy: TestCopy,
  task: TaskEnd,
): Promise<RestoreTest | undefined> {
  const endSeconds = task.endtime ?? (await context.proxmox.nodeTime(copy.node))
  return updateTest(context, test, { level: 'restored', restoreSeconds: Math.round(endSeconds - task.starttime) })
}

async function saveBootResult(
  context: Context,
  test: RestoreTest | undefined,
  guest: GuestRef,
  { reached }: BootResult,
): Promise<RestoreTest | undefined> {
  if (!test || !reached) return undefined

  const wasStarted = reached.reason !== 'shared-devices'
  const screen = wasStarted ? await saveScreen(context, guest, test) : undefined
  // `reason: undefined` clears `unfinished` if the copy booted.
  return updateTest(context, test, { reason: undefined, ...reached, screen })
}

function describeTest(
  { payload, job, translate }: Context,
  test: RestoreTest | undefined,
  copy: TestCopy,
  { result, warnings }: BootResult,
): OutcomeWith<'original' | 'result'> {
  const texts = restoreTestTexts[job.language]
  return {
    values: { original: payload.original, result },
    fields: [
      { name: 'VMID', value: translate('deleted', { vmid: copy.vmid }) },
      ...optionalField(texts.times, test && describeTimes(test, job.language)),
      ...optionalField(texts.missingDisks, test?.missingDisks.join(', ')),
      ...optionalField(texts.screen, test && describeMissingScreen(test, job.language)),
    ],
    warnings,
    actions: test?.screen === 'saved' ? [screenButton(test, texts.screen)] : [],
  }
}

/** Saves `changes` to the test record and returns the updated record. Does nothing if the job has no record. */
async function updateTest(
  { payload, proxmox, job, restoreTests }: Context,
  test: RestoreTest | undefined,
  changes: Partial<RestoreTest>,
): Promise<RestoreTest | undefined> {
  if (!test) return undefined

  let updated = { ...test, ...changes }
  // A node reboot aborts the restore and stops the copy, so don't blame the backup for that failure.
  if (isFailure(updated) && (await hasRestartedSince(proxmox, payload.node, test.atSeconds))) {
    updated = { ...updated, reason: 'unfinished', error: 'node-restarted' }
  }

  await restoreTests.store.saveTest(job.cluster, updated)
  return updated
}

async function hasRestartedSince(proxmox: Proxmox, node: string, atSeconds: number): Promise<boolean> {
  const [{ nodes }, nowSeconds] = await Promise.all([proxmox.resources(), proxmox.nodeTime(node)])
  const uptimeSeconds = nodes.find(({ name }) => name === node)?.uptime ?? 0
  return uptimeSeconds < nowSeconds - atSeconds
}

/**
 * Waits for the task that restores or starts the copy, and saves its failure in the test record. A task that has
 * vanished isn't recorded, and neither is a rejected request, because they say nothing about the backup.
 */
async function waitAndRecordFailure(
  context: Context,
  test: RestoreTest | undefined,
  stepName: 'create' | 'start',
  upid: string,
): Promise<TaskEnd> {
  try {
    return await context.step.waitForTask(stepName, upid)
  } catch (error) {
    const hasTaskFailed = error instanceof UserError && !['task-vanished', 'vmid-taken'].includes(error.code)
    const reason = stepName === 'create' ? 'restore-failed' : 'start-failed'
    if (hasTaskFailed) await updateTest(context, test, { reason, error: error.code })
    throw error
  }
}

/** Restores the backup as a new guest, and returns that copy along with the finished restore task. */
async function restore(context: Context, test: RestoreTest | undefined): Promise<{ copy: TestCopy; task: TaskEnd }> {
  // `restoreCopy` doesn't return its task, so we capture it by wrapping `step.waitForTask`. The wrapper also registers
  // the copy before waiting, so that it can be deleted even if the restore fails.
  const restores: { copy: TestCopy; task: TaskEnd }[] = []
  const step = new CustomTaskSteps(context.step, {
    async waitForTask(_name, upid) {
      const copy = await noteCopy(context, upid)
      const task = await waitAndRecordFailure(context, test, 'create', upid)
      restores.push({ copy, task })
      return task
    },
  })

  // In a scheduled run, don't add fields to the chat message, or it would list the VMID of every copy.
  const isPart = wholeJobId(context.job.id) !== context.job.id
  const addCardFields = isPart ? async (): Promise<void> => {} : context.addCardFields

  await restoreCopy({ ...context, step, addCardFields }, [testCopyTag])
  return restores.at(-1)!
}

/**
 * Disconnects the copy from the network, starts it and waits for it to boot. Skips the start if the copy would share
 * devices or disks with the original, or has settings that only root can restore.
 */
async function boot(context: Context, guest: GuestRef, test: RestoreTest | undefined): Promise<BootResult> {
  const { payload, proxmox, step, expectChanges, translate } = context
  const describeNotStarted = (keys: string[]): BootResult => ({
    result: translate('restored'),
    warnings: [translate('shared', { keys: keys.join(', ') })],
    reached: { level: 'restored', reason: 'shared-devices' },
  })
  if (payload.rootOnlyKeys) return describeNotStarted(payload.rootOnlyKeys)

  // `isolationParams` returns the configuration changes that are still needed, so an empty object means we're done.
  const readIsolationChanges = async () => isolationParams(guest, await proxmox.guestConfig(guest))
  const isIsolated = async (): Promise<boolean> => Object.keys(await readIsolationChanges()).length === 0
  await step.change('isolate', {
    call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
    id: String(guest.vmid),
    isDone: isIsolated,
    send: async () => proxmox.updateGuest(guest, await readIsolationChanges()),
  })

  // Confirm the isolation. `shared` lists the configuration keys through which the copy would still use something that
  // belongs to the node or to another guest, such as a passed-through device.
  const { shared, canAnswer } = await step.run('start', async () => {
    if (!(await isIsolated())) throw new UserError('not-there-after', { what: 'link_down=1' })
    const config = await proxmox.guestConfig(guest)
    return {
      shared: await findSharedDevices(proxmox, guest, config),
      canAnswer: guest.kind === 'qemu' && hasAgent({ guest, config }),
    }
  })
  if (shared.length > 0) return describeNotStarted(shared)

  const forMs = payload.timeoutSeconds * 1000 + copyHandlingMs
  await expectChanges([{ kinds: copyEventKinds, guests: [sidOf(guest)] }], { forMs })
  const upid = await step.startTask('start', {
    node: guest.node,
    types: [taskType(guest, 'start')],
    id: String(guest.vmid),
    send: () => proxmox.guestPower(guest, 'start'),
  })
  await waitAndRecordFailure(context, test, 'start', upid)
  return step.run('boot', () => (canAnswer ? waitForAgent(context, guest) : waitWithoutAgent(context, guest)))
}

/** Polls the guest agent until it responds, which proves that the copy has booted, or until the timeout. */
async function waitForAgent(context: Context, guest: GuestRef): Promise<BootResult> {
  const { payload, proxmox, pollUntil, translate } = context
  const seconds = payload.timeoutSeconds

  let lastError: Error | undefined
  const queryAgent = () =>
    proxmox.guestAddresses(guest).catch((error: Error) => {
      lastError = error
      return undefined
    })

  if (await pollUntil(queryAgent, { intervalMs: pollIntervalMs, timeoutMs: seconds * 1000 })) {
    const { uptime } = await proxmox.guestState(guest)
    return { result: translate('booted'), warnings: [], reached: { level: 'booted', bootSeconds: uptime } }
  }

  const reason = lastError instanceof PveError ? lastError.text : (lastError?.message ?? '')
  const isForbidden = lastError instanceof PveError && lastError.status === 403
  const warning = translate('noAnswer', { seconds, reason })
  return describeUnconfirmedBoot(context, guest, isForbidden ? 'agent-forbidden' : 'agent-silent', warning)
}

/** Gives a VM without a guest agent some time to boot, then reports its state. Containers are checked immediately. */
async function waitWithoutAgent(context: Context, guest: GuestRef): Promise<BootResult> {
  const { payload, proxmox, pollUntil, translate } = context

  if (guest.kind === 'qemu') {
    const seconds = Math.min(payload.timeoutSeconds, unobservedBootSeconds)
    const hasStoppedOrRunLongEnough = async (): Promise<true | undefined> => {
      const state = await proxmox.guestState(guest)
      return !isWorking(state) || state.uptime >= seconds || undefined
    }
    await pollUntil(hasStoppedOrRunLongEnough, { intervalMs: pollIntervalMs, timeoutMs: seconds * 1000 })
  }
  return describeUnconfirmedBoot(context, guest, 'no-agent', translate('noAgent'))
}

/** Builds the result when no agent has confirmed the boot, depending on whether the copy is still running. */
async function describeUnconfirmedBoot(
  { proxmox, translate, strings }: Context,
  guest: GuestRef,
  reason: RestoreTest['reason'],
  warning: string,
): Promise<BootResult> {
  const state = await proxmox.guestState(guest)
  if (isWorking(state))
    return { result: translate('started'), warnings: [warning], reached: { level: 'started', reason } }

  return {
    result: translate('broken'),
    warnings: [translate('copyState', { status: describeStatus(state.status, strings) })],
    reached: { level: 'restored', reason: 'not-running' },
  }
}
