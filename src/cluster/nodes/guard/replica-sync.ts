/**
 * Brings the replicas of a node's guests up to date before the node goes down, and lets HA start the guests afterwards.
 *
 * 1. Replicate while the guests run. This proves that replication works, and leaves little to copy during the downtime.
 * 2. Set the guests to `stopped` in HA, and wait until they are off.
 * 3. Replicate again.
 * 4. Once the node is down, set them to `started`. Any earlier, and HA would start them on the same node again.
 *
 * Each change is a stored step, so none is repeated after a crash. If the job fails in between, its `cleanUp` does
 * step 4.
 */

import { interpolate } from '../../../core/language.ts'
import type { Permission } from '../../../core/permissions.ts'
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import type { ChangeRequest } from '../../../core/step-runner.ts'
import { defineStep, type StoredSteps } from '../../../core/steps.ts'
import type { Leftover, RunContext, WorkerStrings } from '../../../core/worker.ts'
import { cleanUpNoout } from '../../ceph/noout.ts'
import { isStartedState, kindOfSid, vmidOfSid } from '../../guests/ha-state.ts'
import type { ReplicatedGuest } from './replicas.ts'
import { throwIfAskedToStop } from './task-wait.ts'
import { nodeGuardError, nodeGuardTexts } from './texts.ts'

export type SyncContext = Pick<
  RunContext<unknown, { steps: Record<'replicate' | 'release', string>; done: string }>,
  'proxmox' | 'job' | 'step' | 'pollUntil' | 'readStopRequest'
>

export const replicationPermissions: readonly Permission[] = [
  // This privilege only exists since Proxmox VE 9.
  { path: '/vms/{vmid}', privileges: ['VM.Replicate'], since: 9 },
  { path: '/storage', privileges: ['Datastore.Allocate'] },
]

/** Stores the guests whose replicas the job brings up to date. */
export const replicatedGuestsStep = defineStep('replicate').returning<ReplicatedGuest[]>()
/** Stores the guests that the job is about to stop, and so must start again. */
export const stoppedGuestsStep = defineStep('replicate', 'stopped-guests').returning<ReplicatedGuest[]>()

/**
 * The numbers under which the `replicate` step stores its rounds. A round also uses the number after its own. The
 * request for a guest uses ten times its VMID, and the request for a replication job adds its round to ten times the
 * job's position.
 */
const roundKeys = { first: 3, last: 5 }
const syncPolling = { intervalMs: 2000, timeoutMs: 30 * 60_000 }
const stopPolling = { intervalMs: 1000, timeoutMs: 15 * 60_000 }

/**
 * Builds the request that makes a replication job due. It counts as done once a run has begun at or after
 * `sinceSeconds`.
 */
export const buildReplicationRequest = (
  proxmox: ProxmoxWriterPort,
  { node, id, sinceSeconds }: { node: string; id: string; sinceSeconds: number },
): ChangeRequest => ({
  call: `POST /nodes/${node}/replication/${id}/schedule_now`,
  async isDone() {
    const run = (await proxmox.replicationRuns(node)).find((candidate) => candidate.id === id)
    // Proxmox marks a replication as due by resetting the time of its last attempt to 0.
    return run !== undefined && (run.lastTrySeconds === 0 || run.lastTrySeconds >= sinceSeconds)
  },
  send: () => proxmox.scheduleReplication(node, id),
})

/** Replicates the guests as they are (step 1). */
export const syncReplicas = (context: SyncContext, node: string, guests: readonly ReplicatedGuest[]): Promise<void> =>
  runRound(context, node, guests, roundKeys.first)

/** Stops the guests and replicates their last writes (steps 2 and 3). Store `stoppedGuestsStep` first. */
export async function stopAndSyncReplicas(
  context: SyncContext,
  node: string,
  guests: readonly ReplicatedGuest[],
): Promise<void> {
  const { proxmox, step, pollUntil } = context
  const started = guests.filter(({ isStarted }) => isStarted)
  for (const { sid } of started)
    await step.change('replicate', buildHaRequest(proxmox, sid, 'stopped'), 10 * vmidOfSid(sid))

  const waitUntilOff = async (): Promise<void> => {
    let running = guests[0]
    const check = async (): Promise<'off' | undefined> => {
      running = await findRunningGuest(proxmox, node, guests)
      return running ? undefined : 'off'
    }
    await pollUntil(check, stopPolling)
    if (running) throw nodeGuardError('replica-behind', { node, name: running.name })
  }
  await step.run('replicate', waitUntilOff, 'guests-off')
  await runRound(context, node, guests, roundKeys.last)
}

/** Returns one of the guests that still has a process, or that HA is meant to start. */
export async function findRunningGuest(
  proxmox: ProxmoxWriterPort,
  node: string,
  guests: readonly ReplicatedGuest[],
): Promise<ReplicatedGuest | undefined> {
  if (guests.length === 0) return undefined

  const entries = new Map((await proxmox.haStatus()).map((entry) => [entry.sid, entry]))
  for (const guest of guests) {
    const { sid } = guest
    const entry = entries.get(sid)
    if (entry?.requestState !== 'stopped' || entry.crmState !== 'stopped') return guest

    const { status } = await proxmox.guestState({ node, kind: kindOfSid(sid), vmid: vmidOfSid(sid) })
    if (status !== 'stopped') return guest
  }
  return undefined
}

/**
 * Runs each replication job of the guests, and waits until all have succeeded.
 * @throws UserError `replication-broken` or `replica-behind`
 */
async function runRound(
  context: SyncContext,
  node: string,
  guests: readonly ReplicatedGuest[],
  round: number,
): Promise<void> {
  const { proxmox, step, pollUntil } = context
  const jobs = guests.flatMap((guest) => guest.jobIds.map((id) => ({ id, guest })))

  // Proxmox stores a run's start in whole seconds, so only a run of a later second is sure to have every write so far.
  // Also let a current run end, because it would overwrite the mark that makes the job due.
  const readStart = async (): Promise<number> => {
    const nextSecond = (await proxmox.nodeTime(node)) + 1
    const isReady = async (): Promise<'ready' | undefined> => {
      await throwIfAskedToStop(context)
      const [nowSeconds, runs] = await Promise.all([proxmox.nodeTime(node), proxmox.replicationRuns(node)])
      const isRunning = runs.some((run) => run.isRunning && jobs.some(({ id }) => id === run.id))
      return nowSeconds >= nextSecond && !isRunning ? 'ready' : undefined
    }
    await pollUntil(isReady, { ...syncPolling, intervalMs: 500 })
    return nextSecond
  }
  const sinceSeconds = await step.run('replicate', readStart, round)

  for (const [index, { id }] of jobs.entries())
    await step.change(
      'replicate',
      buildReplicationRequest(proxmox, { node, id, sinceSeconds }),
      10 * (index + 1) + round,
    )

  let pending = jobs
  const check = async (): Promise<'synced' | undefined> => {
    await throwIfAskedToStop(context)
    const runs = new Map((await proxmox.replicationRuns(node)).map((run) => [run.id, run]))
    for (const { id, guest } of pending) {
      const run = runs.get(id)
      const hasFailed = run?.hasFailed && !run.isRunning && run.lastTrySeconds >= sinceSeconds
      if (run && !run.isDisabled && !hasFailed) continue
      const values = { node, name: guest.name, vmid: vmidOfSid(guest.sid) }
      throw nodeGuardError('replication-broken', values, { raw: run?.error })
    }

    // `last_sync` is the time at which the last successful run began.
    pending = pending.filter(({ id }) => runs.get(id)!.lastSyncSeconds < sinceSeconds)
    return pending.length === 0 ? 'synced' : undefined
  }
  const waitUntilSynced = async (): Promise<void> => {
    if (!(await pollUntil(check, syncPolling)))
      throw nodeGuardError('replica-behind', { node, name: pending[0]!.guest.name })
  }
  await step.run('replicate', waitUntilSynced, round + 1)
}

/** Builds the change of a guest's requested HA state. Leaves a guest alone that isn't in the opposite state. */
function buildHaRequest(proxmox: ProxmoxWriterPort, sid: string, state: 'started' | 'stopped'): ChangeRequest {
  return {
    call: `PUT /cluster/ha/resources/${sid}`,
    id: sid,
    async isDone() {
      const current = (await proxmox.haResources()).find((resource) => resource.sid === sid)?.state ?? ''
      return state === 'stopped' ? !isStartedState(current) : current !== 'stopped'
    },
    send: () => proxmox.updateHaResource(sid, { state }),
  }
}

/** Builds the request with which HA starts a guest again that the job has stopped. */
export const buildRelease = (proxmox: ProxmoxWriterPort, sid: string): ChangeRequest => ({
  ...buildHaRequest(proxmox, sid, 'started'),
  tidiesUp: true,
})

/** Returns the guests that the job or its parts have stopped and not yet handed back to HA. */
function listUnreleasedGuests(results: StoredSteps): ReplicatedGuest[] {
  return results.listJobs().flatMap((job) => {
    const stopped = job.get(stoppedGuestsStep) ?? []
    return stopped.filter(({ sid }) => !job.has('release', 10 * vmidOfSid(sid)))
  })
}

/** Lets HA start the guests that the job has stopped (step 4). */
export async function releaseGuests({ proxmox, step }: SyncContext, guests: readonly { sid: string }[]): Promise<void> {
  for (const { sid } of guests) await step.change('release', buildRelease(proxmox, sid), 10 * vmidOfSid(sid))
}

/**
 * Implements `cleanUp` for the workers that take a node down. Lets HA start the guests that the failed or cancelled job
 * has stopped, and clears Ceph's `noout` flag.
 */
export async function cleanUpAfterStop(
  context: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'step' | 'pollUntil'>,
  upids: readonly string[],
  results: StoredSteps,
): Promise<void> {
  try {
    for (const { sid } of listUnreleasedGuests(results))
      await context.step.change('release', buildRelease(context.proxmox, sid), 10 * vmidOfSid(sid) + 1)
  } finally {
    await cleanUpNoout(context, upids, results)
  }
}

/** Returns a note for each guest that a failed job has left stopped. For a worker's `leftovers`. */
export async function listReplicaLeftovers(
  { proxmox, job }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'job'>,
  results: StoredSteps,
): Promise<Leftover[]> {
  const guests = listUnreleasedGuests(results)
  if (guests.length === 0) return []

  const resources = await proxmox.haResources()
  const stopped = guests.filter(({ sid }) => resources.some((found) => found.sid === sid && found.state === 'stopped'))
  const { leftStopped } = nodeGuardTexts[job.language].strings
  return stopped.map(({ sid, name }) => interpolate(leftStopped, { name, vmid: vmidOfSid(sid) }))
}
