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
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { hasAgent } from '../../src/cluster/guests/guest.ts'
import { runTask, taskType } from '../../src/cluster/guests/guest-job.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { testCopyTag } from '../../src/cluster/guests/test-copy.ts'
import { UserError } from '../../src/core/errors.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { TaskEnd } from '../../src/core/step-runner.ts'
import { defineWorker, type RunContext, wholeJobId } from '../../src/core/worker.ts'
import { cleanUpCopy, deleteCopy, deletePermissions, noteCopy } from '../../src/features/restore-tests/copy.ts'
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
    const { payload, proxmox, job, step, translate } = context

    // Check for room, save the test as unfinished, then restore the backup and record how long that took.
    const initialTest = await step.run('prepare', () => beginTest(context))
    const { copy, task } = await restore(context, initialTest)
    const guest = { node: copy.node, kind: copy.kind, vmid: copy.vmid }

    const restoredTest = await step.run('measure', async () => {
      const endSeconds = task.endtime ?? (await proxmox.nodeTime(guest.node))
      return updateTest(context, initialTest, {
        level: 'restored',
        restoreSeconds: Math.round(endSeconds - task.starttime),
      })
    })

    // Try to boot the copy, and record how far it got. `reason: undefined` clears `unfinished` if the copy booted.
    const { result, warnings, reached } = await boot(context, guest, restoredTest)
    const test = await step.run('save', async () => {
      if (!restoredTest || !reached) return undefined

      const wasStarted = reached.reason !== 'shared-devices'
      const screen = wasStarted ? await saveScreen(context, guest, restoredTest) : undefined
      return updateTest(context, restoredTest, { reason: undefined, ...reached, screen })
    })

    // Delete the copy, whatever the result. The `1` is the iteration of the stop and delete steps (`cleanUp` uses 0).
    if ((await deleteCopy(context, copy, 1)) === 'other-guest') throw new UserError('vmid-taken', { vmid: copy.vmid })

    const texts = restoreTestTexts[job.language]
    return {
      verified: known(result),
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
 * Returns a version of `step.waitForTask` that also saves a task's failure in the test record, with `reason`. A rejected
 * request or a task that has vanished isn't recorded, because it says nothing about the backup.
 */
const createFailureRecordingWait =
  (context: Context, test: RestoreTest | undefined, reason: RestoreTest['reason']): Context['waitForTask'] =>
  async (step, upid) => {
    try {
      return await context.step.waitForTask(step, upid)
    } catch (error) {
      const hasTaskFailed = error instanceof UserError && !['task-vanished', 'vmid-taken'].includes(error.code)
      if (hasTaskFailed) await updateTest(context, test, { reason, error: error.code })
      throw error
    }
  }

/** Restores the backup as a new guest, and returns that copy along with the finished restore task. */
async function restore(context: Context, test: RestoreTest | undefined): Promise<{ copy: TestCopy; task: TaskEnd }> {
  // `restoreCopy` doesn't return its task, so we capture it by wrapping `step.waitForTask`. The wrapper also registers the
  // copy before waiting, so that it can be deleted even if the restore fails.
  const restores: { copy: TestCopy; task: TaskEnd }[] = []
  const waitForTask: Context['waitForTask'] = async (step, upid) => {
    const copy = await noteCopy(context, upid)
    const task = await createFailureRecordingWait(context, test, 'restore-failed')(step, upid)
    restores.push({ copy, task })
    return task
  }

  // In a scheduled run, don't add fields to the chat message, or it would list the VMID of every copy.
  const isChildJob = wholeJobId(context.job.id) !== context.job.id
  const addCardFields = isChildJob ? async (): Promise<void> => {} : context.addCardFields

  await restoreCopy({ ...context, waitForTask, addCardFields }, [testCopyTag])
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
  await runTask({ ...context, waitForTask: createFailureRecordingWait(context, test, 'start-failed') }, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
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
