/**
 * The job of `backup verify`, and each part of a scheduled run: tests a backup by restoring it as a temporary guest,
 * booting that, and deleting it.
 *
 * The copy must not disturb the original. It is restored only where it fits, its network is disconnected before it
 * starts, and it is not started at all if it would use the same devices or disks. Only an answer of the guest agent, a
 * service inside the VM, counts as proof of a boot. The picture of the screen is for people, and never changes the result.
 *
 * The result is stored as `unfinished` before the restore and completed later, so a test that is cancelled leaves a
 * record too. After a crash the restore, start, stop and delete tasks are found again, and an unfinished wait for the
 * agent starts over. If the job fails or is cancelled, `cleanUp` deletes the copy.
 */
import { findSharedDevices, isolationParams } from '../../src/cluster/backups/isolation.ts'
import { needsRoot, restoreCopy, restorePermissions } from '../../src/cluster/backups/restore.ts'
import { testCopyTag } from '../../src/cluster/backups/test-copy.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { hasAgent } from '../../src/cluster/guests/guest.ts'
import { runTask, taskType } from '../../src/cluster/guests/guest-job.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { defineTexts } from '../../src/core/language.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type RunContext, type TaskEnd, wholeJobId } from '../../src/core/worker.ts'
import { cleanUpCopy, deleteCopy, deletePermissions, noteCopy } from '../../src/features/restore-tests/copy.ts'
import { isFailure } from '../../src/features/restore-tests/history.ts'
import { TestPayload } from '../../src/features/restore-tests/plan-test.ts'
import { type RestoreTest, restoreTestLock, type TestCopy } from '../../src/features/restore-tests/restore-tests.ts'
import { requireRoom, roomErrors } from '../../src/features/restore-tests/room.ts'
import { describeMissingScreen, saveScreen, screenButton } from '../../src/features/restore-tests/screen.ts'
import { describeTimes, restoreTestTexts } from '../../src/features/restore-tests/texts.ts'
import { PveError } from '../../src/proxmox/errors/errors.ts'
import type { GuestRef, Proxmox } from '../../src/proxmox/port.ts'

const pollIntervalMs = 2000
/** A VM without an agent runs this long, so that its picture shows more than the firmware. */
const unobservedBootSeconds = 60
/** The time for isolating, starting and deleting the copy. */
const handlingMs = 15 * 60_000
/** What the watcher would report of a copy that crashes. */
const copyEventKinds = ['guest.died', 'guest.halted', 'guest.io-error', 'guest.back', 'guest.off', 'guest.deleted']

const text = defineTexts({
  en: {
    steps: {
      prepare: 'Check space and memory',
      choose: 'Choose a VMID',
      create: 'Restore a copy',
      measure: 'Note the restore time',
      isolate: 'Disconnect it from the network',
      start: 'Start it',
      boot: 'Wait for its guest agent',
      save: 'Save the result',
      stop: 'Stop it',
      delete: 'Delete the copy',
    },
    done: 'Backup of {original}: {result}',
    strings: {
      booted: 'restored and booted',
      started: 'started, boot not verified',
      restored: 'restored, not started',
      broken: 'restored, but it does not run',
      copyState: 'The state of the copy after its start: {status}.',
      noAgent: 'It has no guest agent that could confirm the boot.',
      noAnswer: 'Its guest agent did not answer within {seconds} s: {reason}',
      shared: 'It would use the same devices or disks as the original: {keys}.',
      deleted: '{vmid} (the copy was deleted)',
    },
    errors: roomErrors.en,
  },
  es: {
    steps: {
      prepare: 'Comprobar espacio y memoria',
      choose: 'Elegir un VMID',
      create: 'Restaurar una copia',
      measure: 'Anotar el tiempo de restauración',
      isolate: 'Desconectarla de la red',
      start: 'Iniciarla',
      boot: 'Esperar a su guest agent',
      save: 'Guardar el resultado',
      stop: 'Detenerla',
      delete: 'Eliminar la copia',
    },
    done: 'Respaldo de {original}: {result}',
    strings: {
      booted: 'se restauró y arrancó',
      started: 'se inició, arranque sin verificar',
      restored: 'se restauró, no se inició',
      broken: 'restaurado, pero no funciona',
      copyState: 'Estado de la copia tras iniciarla: {status}.',
      noAgent: 'No tiene un guest agent que confirme el arranque.',
      noAnswer: 'Su guest agent no respondió en {seconds} s: {reason}',
      shared: 'Usaría los mismos dispositivos o discos que el original: {keys}.',
      deleted: '{vmid} (la copia se eliminó)',
    },
    errors: roomErrors.es,
  },
})

type Context = RunContext<TestPayload, typeof text.en>

/** How far the copy got. A step that an earlier release has stored has only the two texts. */
interface Boot {
  result: string
  warnings: string[]
  reached?: Pick<RestoreTest, 'level' | 'reason' | 'bootSeconds'>
}

export default defineWorker({
  payload: TestPayload,
  permissions: [...restorePermissions, readPermissions.nodes, guestAgentPermission, ...deletePermissions],
  needsRoot,
  interruptible: true,
  locks: () => [restoreTestLock],
  text,
  async run(context) {
    const { payload, proxmox, job, runStep, translate } = context

    const begun = await runStep('prepare', () => beginTest(context))
    const { copy, task } = await restore(context, begun)
    const guest = { node: copy.node, kind: copy.kind, vmid: copy.vmid }

    const restored = await runStep('measure', async () => {
      const endSeconds = task.endtime ?? (await proxmox.nodeTime(guest.node))
      return updateTest(context, begun, { level: 'restored', restoreSeconds: Math.round(endSeconds - task.starttime) })
    })

    const { result, warnings, reached } = await boot(context, guest, restored)
    const test = await runStep('save', async () => {
      if (!restored || !reached) return undefined

      const wasStarted = reached.reason !== 'shared-devices'
      const screen = wasStarted ? await saveScreen(context, guest, restored) : undefined
      return updateTest(context, restored, { reason: undefined, ...reached, screen })
    })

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

/** @throws UserError as `requireRoom` */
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

async function updateTest(
  { payload, proxmox, job, restoreTests }: Context,
  test: RestoreTest | undefined,
  changes: Partial<RestoreTest>,
): Promise<RestoreTest | undefined> {
  if (!test) return undefined

  let updated = { ...test, ...changes }
  // A restart of the node ends the restore and stops the copy, which is not the backup's fault.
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

/** Waits for a task, and stores its failure as the result. A refused request or a lost task says nothing about the backup. */
const recordingFailure =
  (context: Context, test: RestoreTest | undefined, reason: RestoreTest['reason']): Context['waitForTask'] =>
  async (step, upid) => {
    try {
      return await context.waitForTask(step, upid)
    } catch (error) {
      const hasTaskFailed = error instanceof UserError && !['task-vanished', 'vmid-taken'].includes(error.code)
      if (hasTaskFailed) await updateTest(context, test, { reason, error: error.code })
      throw error
    }
  }

async function restore(context: Context, test: RestoreTest | undefined): Promise<{ copy: TestCopy; task: TaskEnd }> {
  const restores: { copy: TestCopy; task: TaskEnd }[] = []
  const waitForTask: Context['waitForTask'] = async (step, upid) => {
    const copy = await noteCopy(context, upid)
    const task = await recordingFailure(context, test, 'restore-failed')(step, upid)
    restores.push({ copy, task })
    return task
  }

  // The card of a scheduled run would otherwise list the VMID of each of its copies.
  const isPart = wholeJobId(context.job.id) !== context.job.id
  const addCardFields = isPart ? async (): Promise<void> => {} : context.addCardFields

  await restoreCopy({ ...context, waitForTask, addCardFields }, [testCopyTag])
  return restores.at(-1)!
}

async function boot(context: Context, guest: GuestRef, test: RestoreTest | undefined): Promise<Boot> {
  const { payload, proxmox, runStep, applyOnce, expectChanges, translate } = context
  const describeNotStarted = (keys: string[]): Boot => ({
    result: translate('restored'),
    warnings: [translate('shared', { keys: keys.join(', ') })],
    reached: { level: 'restored', reason: 'shared-devices' },
  })
  if (payload.rootOnlyKeys) return describeNotStarted(payload.rootOnlyKeys)

  const readIsolation = async () => isolationParams(guest, await proxmox.guestConfig(guest))
  const isIsolated = async (): Promise<boolean> => Object.keys(await readIsolation()).length === 0
  await applyOnce('isolate', {
    call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
    id: String(guest.vmid),
    isDone: isIsolated,
    send: async () => proxmox.updateGuest(guest, await readIsolation()),
  })

  const { shared, canAnswer } = await runStep('start', async () => {
    if (!(await isIsolated())) throw new UserError('not-there-after', { what: 'link_down=1' })
    const config = await proxmox.guestConfig(guest)
    return {
      shared: await findSharedDevices(proxmox, guest, config),
      canAnswer: guest.kind === 'qemu' && hasAgent({ guest, config }),
    }
  })
  if (shared.length > 0) return describeNotStarted(shared)

  const forMs = payload.timeoutSeconds * 1000 + handlingMs
  await expectChanges([{ kinds: copyEventKinds, guests: [sidOf(guest)] }], { forMs })
  await runTask({ ...context, waitForTask: recordingFailure(context, test, 'start-failed') }, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
  return runStep('boot', () => (canAnswer ? waitForAgent(context, guest) : waitWithoutAgent(context, guest)))
}

async function waitForAgent(context: Context, guest: GuestRef): Promise<Boot> {
  const { payload, proxmox, pollUntil, translate } = context
  const seconds = payload.timeoutSeconds

  let lastError: Error | undefined
  const askAgent = () =>
    proxmox.guestAddresses(guest).catch((error: Error) => {
      lastError = error
      return undefined
    })

  if (await pollUntil(askAgent, { intervalMs: pollIntervalMs, timeoutMs: seconds * 1000 })) {
    const { uptime } = await proxmox.guestState(guest)
    return { result: translate('booted'), warnings: [], reached: { level: 'booted', bootSeconds: uptime } }
  }

  const reason = lastError instanceof PveError ? lastError.text : (lastError?.message ?? '')
  const isForbidden = lastError instanceof PveError && lastError.status === 403
  const warning = translate('noAnswer', { seconds, reason })
  return describeUnconfirmedBoot(context, guest, isForbidden ? 'agent-forbidden' : 'agent-silent', warning)
}

async function waitWithoutAgent(context: Context, guest: GuestRef): Promise<Boot> {
  const { payload, proxmox, pollUntil, translate } = context

  if (guest.kind === 'qemu') {
    const seconds = Math.min(payload.timeoutSeconds, unobservedBootSeconds)
    const hasHadItsTime = async (): Promise<true | undefined> => {
      const state = await proxmox.guestState(guest)
      return !isWorking(state) || state.uptime >= seconds || undefined
    }
    await pollUntil(hasHadItsTime, { intervalMs: pollIntervalMs, timeoutMs: seconds * 1000 })
  }
  return describeUnconfirmedBoot(context, guest, 'no-agent', translate('noAgent'))
}

async function describeUnconfirmedBoot(
  { proxmox, translate, strings }: Context,
  guest: GuestRef,
  reason: RestoreTest['reason'],
  warning: string,
): Promise<Boot> {
  const state = await proxmox.guestState(guest)
  if (isWorking(state))
    return { result: translate('started'), warnings: [warning], reached: { level: 'started', reason } }

  return {
    result: translate('broken'),
    warnings: [translate('copyState', { status: describeStatus(state.status, strings) })],
    reached: { level: 'restored', reason: 'not-running' },
  }
}
