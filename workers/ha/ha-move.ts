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
import { readHaPlace } from '../../src/cluster/ha/place.ts'
import { hasFailed } from '../../src/core/evidence/task-exit.ts'
import { bestEffort, known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'
import { text } from './ha-move.text.ts'

/**
 * How long to wait for the move to begin. HA reads requests every 10 s, and only this timeout reveals a dropped one.
 */
const beginTimeoutMs = 60_000
/** How long to wait for the move to finish. A busy VM with a lot of memory can take hours to migrate. */
const endTimeoutMs = 6 * 3600_000

export default defineWorker({
  payload: z.object({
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
  }),
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Console'] }],
  // `relocate` stops a guest and starts it on the target. Containers are always moved that way, even with `migrate`.
  interrupts: ({ sid, along, how }) =>
    [sid, ...along]
      .filter((moved) => how === 'relocate' || kindOfSid(moved) === 'lxc')
      .map((moved) => ({ vmid: vmidOfSid(moved), effect: 'restarts' })),
  locks: ({ sid, along }) => ['ha', ...[sid, ...along].map((moved) => `guest:${vmidOfSid(moved)}`)],
  text,
  steps: ['ask', 'taken', 'moved'],
  async run({
    payload,
    proxmox,
    job,
    step,

    pollUntil,
    addCardFields,
    translate,
    strings,
    expectChanges,
    userError,
    signal,
  }) {
    const { sid, name, how, from, target, along, failsBack } = payload
    const guest = vmidOfSid(sid)
    const values = { name, target, guest }
    const retries = new MoveRetries()
    const readLocation = () => readHaPlace(proxmox, sid, retries)

    await expectChanges(expectMoves([sid, ...along]), { forMs: endTimeoutMs })
    await step.change('ask', {
      call: `POST /cluster/ha/resources/${sid}/${how}`,
      id: sid,
      // `heading` is the node that the guest is moving to, or its current node if it isn't moving.
      isDone: async () => (await readHaPlace(proxmox, sid))?.heading === target,
      send: async () => {
        const { comigrated, blocking } = await proxmox.moveHaResource(sid, how, target)
        const blockingSids = blocking.map((resource) => resource.sid).join(', ')
        if (blocking.length > 0) throw userError('was-blocked', { ...values, blocking: blockingSids })
        if (comigrated.length > 0) await addCardFields([{ name: translate('along'), value: comigrated.join(', ') }])
      },
      appearTimeoutMs: beginTimeoutMs,
    })

    await step.run('taken', async () => {
      const hasBegun = async () => ((await readLocation())?.heading === target ? true : undefined)
      if (await pollUntil(hasBegun, { intervalMs: 1000, timeoutMs: beginTimeoutMs })) return true

      const migrations = await bestEffort(readMigrations(proxmox, guest, job.ordered.at), 'it only adds a quote')
      const raw = findTaskError(migrations?.at(-1))
      throw userError('not-taken', values, { raw })
    })

    return step.run('moved', async () => {
      const findSettledLocation = async () => {
        const location = await readLocation()
        return location?.settled || location?.isFailing || location?.state === 'error' ? location : undefined
      }
      const waitUntilSettled = () => pollUntil(findSettledLocation, { intervalMs: 1000, timeoutMs: endTimeoutMs })

      let finalLocation = await waitUntilSettled()
      // If we expect a failback, wait for that second move too. HA doesn't fail back a stopped guest.
      if (finalLocation?.node === target && finalLocation.state === 'started' && failsBack) {
        const isLeaving = async () => ((await readLocation())?.heading === target ? undefined : true)
        if (await pollUntil(isLeaving, { intervalMs: 1000, timeoutMs: beginTimeoutMs }))
          finalLocation = await waitUntilSettled()
      }
      if (!finalLocation) throw userError('still-moving', values)

      // The guest has settled. If it isn't on the target or is in HA's `error` state, look at its tasks to find out
      // why.
      const { node } = finalLocation
      const hasArrived = node === target && finalLocation.state !== 'error' && !finalLocation.isFailing
      const migrations = hasArrived ? [] : await readMigrations(proxmox, guest, job.ordered.at)
      const raw = findTaskError(migrations.at(-1))
      if (finalLocation.isFailing) {
        const failure = await describeFailingMove(proxmox, { sid, name, node }, job.language)
        throw userError('ha-move-fails', { ...values, failure }, { raw })
      }
      if (finalLocation.state === 'error') {
        const startError = await readStartError(proxmox, { node, vmid: guest }, job.ordered.at)
        throw userError('in-error', values, { raw: startError ?? raw })
      }

      // A successful migration from the source means that the guest did reach the target, even if it has since left.
      const hasLeftSource = migrations.some(
        (task) => task.node === from && task.exit !== undefined && !findTaskError(task),
      )
      const reachedTarget = node === target || hasLeftSource
      if (!reachedTarget) throw userError('move-failed', { ...values, node }, { raw })

      // Check the guest itself, because HA reports `started` for any guest that has a process, even a broken one.
      const startedGuests = finalLocation.state === 'started' ? [{ name, vmid: guest }] : []
      const warnings = await warnUnlessWorking({ proxmox, job, pollUntil, strings }, startedGuests)
      // HA moved the guest away from the target again, so explain why if we can.
      if (node !== target) {
        const snapshot = await bestEffort(readHa(proxmox, signal), 'it only adds the reason')
        const moveBack = snapshot && predictMoveBack(snapshot, [sid, ...along], target)
        if (moveBack) warnings.push(explainMoveBack(moveBack, { name, node }, job.language))
        else warnings.push(translate('movedOn', { ...values, node }))
      }

      return {
        verified: known(finalLocation),
        values: { ...values, title: titleOfSid(sid, name), node },
        fields: [{ name: translate('wasOn'), value: from }],
        warnings,
      }
    })
  },
  async leftovers({ payload, proxmox, translate }) {
    const location = await readHaPlace(proxmox, payload.sid)
    return location ? [translate('left', { name: payload.name, node: location.node, state: location.state })] : []
  },
})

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
