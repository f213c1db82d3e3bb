/**
 * The worker for `ha migrate` and `ha relocate`, which move an HA-managed guest to another node.
 *
 * The API call only queues a request, which HA may drop without reporting an error. HA may also move the guest straight
 * back if its affinity rule prefers another node ("failback"). So the job has three steps:
 * 1. `ask` sends the request.
 * 2. `taken` watches the HA status until the move begins.
 * 3. `moved` waits until the guest has settled. If it isn't on the target then, its migration tasks show whether the
 *    move failed or HA moved it away again.
 *
 * After a crash, the request isn't sent again if the guest is on the target or on its way there. An unfinished wait
 * starts over.
 */
import { z } from 'zod'
import { kindOfSid, readHa, titleOfSid, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { describeFailingMove, MoveRetries } from '../../src/cluster/guests/stranded/move-retries.ts'
import { explainMoveBack, predictMoveBack } from '../../src/cluster/ha/move-back.ts'
import { type HaPlace, readHaPlace } from '../../src/cluster/ha/place.ts'
import { hasFailed } from '../../src/core/evidence/task-exit.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import type { ChangeRequest } from '../../src/core/step-runner.ts'
import { defineWorker, type RunContext } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'
import { text } from './ha-move.text.ts'

/**
 * How long to wait for the move to begin. HA reads requests every 10 s, and only this timeout reveals a dropped one.
 */
const beginTimeoutMs = 60_000
/** How long to wait for the move to finish. A busy VM with a lot of memory can take hours to migrate. */
const endTimeoutMs = 6 * 3600_000

const payloadSchema = z.object({
  /** The guest's HA ID, such as `vm:100`. */
  sid: z.string(),
  name: z.string(),
  how: z.enum(['migrate', 'relocate']),
  from: z.string(),
  target: z.string(),
  /** The HA IDs of other guests that HA will move along with this one. */
  along: z.array(z.string()).default([]),
  /** Set if HA may immediately move the guest away from the target, because of its affinity rule or HA group. */
  failsBack: z.boolean().optional(),
})
type Context = RunContext<z.output<typeof payloadSchema>, typeof text.en>

export default defineWorker({
  payload: payloadSchema,
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Console'] }],
  // `relocate` stops a guest and starts it on the target. Containers are always moved that way, even with `migrate`.
  interrupts: ({ sid, along, how }) =>
    [sid, ...along]
      .filter((moved) => how === 'relocate' || kindOfSid(moved) === 'lxc')
      .map((moved) => ({ vmid: vmidOfSid(moved), effect: 'restarts' })),
  locks: ({ sid, along }) => ['ha', ...[sid, ...along].map((moved) => `guest:${vmidOfSid(moved)}`)],
  text,
  steps: ['ask', 'taken', 'moved'],
  async run(context) {
    const { payload, step, expectChanges } = context
    const retries = new MoveRetries()

    await expectChanges(expectMoves([payload.sid, ...payload.along]), { forMs: endTimeoutMs })
    await step.change('ask', buildMoveRequest(context))
    await step.run('taken', () => waitUntilBegun(context, retries))
    return step.verify('moved', async () => describeMove(context, await waitUntilSettled(context, retries)))
  },
  async leftovers({ payload, proxmox, translate }) {
    const location = await readHaPlace(proxmox, payload.sid)
    return location ? [translate('left', { name: payload.name, node: location.node, state: location.state })] : []
  },
})

/** Returns the values for the placeholders that the worker's texts share. */
const toTextValues = ({ sid, name, target }: Context['payload']) => ({ name, target, guest: vmidOfSid(sid) })

function buildMoveRequest({ payload, proxmox, addCardFields, translate, userError }: Context): ChangeRequest {
  const { sid, how, target } = payload
  return {
    call: `POST /cluster/ha/resources/${sid}/${how}`,
    id: sid,
    // `heading` is the node that the guest is moving to, or its current node if it isn't moving.
    isDone: async () => (await readHaPlace(proxmox, sid))?.heading === target,
    send: async () => {
      const { comigrated, blocking } = await proxmox.moveHaResource(sid, how, target)
      const blockingSids = blocking.map((resource) => resource.sid).join(', ')
      if (blocking.length > 0) throw userError('was-blocked', { ...toTextValues(payload), blocking: blockingSids })
      if (comigrated.length > 0) await addCardFields([{ name: translate('along'), value: comigrated.join(', ') }])
    },
    appearTimeoutMs: beginTimeoutMs,
  }
}

/** @throws UserError `not-taken` if HA has dropped the request */
async function waitUntilBegun({ payload, proxmox, job, pollUntil, userError }: Context, retries: MoveRetries) {
  const { sid, target } = payload
  const hasBegun = async () => ((await readHaPlace(proxmox, sid, retries))?.heading === target ? true : undefined)
  if (await pollUntil(hasBegun, { intervalMs: 1000, timeoutMs: beginTimeoutMs })) return true

  const migrations = await bestEffort(readMigrations(proxmox, vmidOfSid(sid), job.ordered.at), 'it only adds a quote')
  throw userError('not-taken', toTextValues(payload), { raw: findTaskError(migrations?.at(-1)) })
}

/**
 * Waits until HA has finished or given up moving the guest, and returns where it is.
 * @throws UserError `still-moving`
 */
async function waitUntilSettled(context: Context, retries: MoveRetries): Promise<HaPlace> {
  const { payload, proxmox, pollUntil, userError } = context
  const { sid, target, failsBack } = payload
  const readLocation = () => readHaPlace(proxmox, sid, retries)
  const findSettledLocation = async () => {
    const location = await readLocation()
    return location?.settled || location?.isFailing || location?.state === 'error' ? location : undefined
  }
  const waitForMove = () => pollUntil(findSettledLocation, { intervalMs: 1000, timeoutMs: endTimeoutMs })

  let location = await waitForMove()
  // If we expect a failback, wait for that second move too. HA doesn't fail back a stopped guest.
  if (location?.node === target && location.state === 'started' && failsBack) {
    const isLeaving = async () => ((await readLocation())?.heading === target ? undefined : true)
    if (await pollUntil(isLeaving, { intervalMs: 1000, timeoutMs: beginTimeoutMs })) location = await waitForMove()
  }
  if (!location) throw userError('still-moving', toTextValues(payload))
  return location
}

/**
 * Returns the job's outcome for a guest that has settled.
 * @throws UserError if the guest never reached the target, or is in HA's `error` state
 */
async function describeMove(context: Context, { node, state, isFailing }: HaPlace) {
  const { payload, proxmox, job, translate, userError, signal } = context
  const { sid, name, from, target, along } = payload
  const guest = vmidOfSid(sid)
  const values = toTextValues(payload)

  // If the guest isn't on the target or is in HA's `error` state, look at its tasks to find out why.
  const hasArrived = node === target && state !== 'error' && !isFailing
  const migrations = hasArrived ? [] : await readMigrations(proxmox, guest, job.ordered.at)
  const raw = findTaskError(migrations.at(-1))
  if (isFailing) {
    const failure = await describeFailingMove(proxmox, { sid, name, node }, job.language)
    throw userError('ha-move-fails', { ...values, failure }, { raw })
  }
  if (state === 'error') {
    const startError = await readStartError(proxmox, { node, vmid: guest }, job.ordered.at)
    throw userError('in-error', values, { raw: startError ?? raw })
  }

  // A successful migration from the source means that the guest did reach the target, even if it has since left.
  const hasLeftSource = migrations.some((task) => task.node === from && task.exit !== undefined && !findTaskError(task))
  const reachedTarget = node === target || hasLeftSource
  if (!reachedTarget) throw userError('move-failed', { ...values, node }, { raw })

  // Check the guest itself, because HA reports `started` for any guest that has a process, even a broken one.
  const warnings = await warnUnlessWorking(context, state === 'started' ? [{ name, vmid: guest }] : [])
  // HA moved the guest away from the target again, so explain why if we can.
  if (node !== target) {
    const snapshot = await bestEffort(readHa(proxmox, signal), 'it only adds the reason')
    const moveBack = snapshot && predictMoveBack(snapshot, [sid, ...along], target)
    if (moveBack) warnings.push(explainMoveBack(moveBack, { name, node }, job.language))
    else warnings.push(translate('movedOn', { ...values, node }))
  }

  return {
    values: { ...values, title: titleOfSid(sid, name), node },
    fields: [{ name: translate('wasOn'), value: from }],
    warnings,
  }
}

type Task = Awaited<ReturnType<ProxmoxWriterPort['clusterTasks']>>[number]

/**
 * Returns the guest's migration tasks that started at or after `since` (in seconds), oldest first. Each task's `node`
 * is the node that the guest was leaving.
 */
async function readMigrations(proxmox: ProxmoxWriterPort, guest: number, since: number): Promise<Task[]> {
  const tasks = await proxmox.clusterTasks()
  return tasks
    .filter(({ id, type, starttime }) => id === String(guest) && /^(?:q|vz)migrate$/.test(type) && starttime >= since)
    .sort((a, b) => a.starttime - b.starttime)
}

const findTaskError = (task: Task | undefined): string | undefined => (task && hasFailed(task) ? task.exit : undefined)
