/**
 * Brings a node back if Redis fails in the middle of a drill (a node failure caused on purpose).
 *
 * Every step of a job needs Redis, so without it the drill would never reach the step that restores the node. To
 * prevent that, the worker calls `armDeadManSwitch` before the fault, which starts `restoreWhileRedisFails` in the
 * background. That loop polls Redis every second. After 8 s without a response, it powers the node on and starts the
 * guests that HA doesn't manage.
 *
 * The loop only exists in memory, so a job that resumes after a crash starts a new one.
 */
import { readBootProgress } from '../../../cluster/nodes/boot.ts'
import { buildRelease } from '../../../cluster/nodes/guard/replica-sync.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import type { Log } from '../../../core/log.ts'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import type { DirectRestore } from '../drills.ts'
import { readSurvivors } from './observe.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'
import { createUndoWithoutRedis } from './undo-fault.ts'

/** How long we wait for Redis before restoring the node. This is enough for a restart or failover. */
const redisGraceMs = 8_000
const pollIntervalMs = 1_000
const responseTimeoutMs = 2_000
const restoreIntervalMs = 15_000

export async function armDeadManSwitch(drill: Drill): Promise<void> {
  const { payload, job, drills, powerDevices, step } = drill.context
  const { node, storage } = payload
  // Describe the restore for the audit trail, such as `redfish starts pve1`.
  const rescue =
    storage === undefined
      ? `${powerDevices.powerControl(node).restore} starts ${node}`
      : `lab gives ${storage} back to ${node}`

  // The audit trail needs Redis too, so record the possible restore in advance, as a change that sends no request.
  const auditEntry = { call: `dead-man switch: ${rescue}`, id: node, isDone: async () => false, send: async () => {} }
  await step.change('guard', auditEntry)
  const stoppedGuests = await drill.guard.listStoppedGuests()
  drills.restoreWithoutRedis({ cluster: job.cluster, node, drill: job.id }, createDirectRestore(drill, stoppedGuests))
}

/**
 * Returns a function that restores the node without using Redis, and starts its non-HA guests and those that were
 * stopped for their replication. It is safe to repeat.
 */
function createDirectRestore(drill: Drill, stoppedGuests: readonly { sid: string }[]): DirectRestore {
  const { context } = drill
  const { payload, proxmox } = context
  const { node } = payload
  const started = new Set<string>()
  const undoFault = createUndoWithoutRedis(context)
  return async () => {
    await undoFault()
    const { online, leaving } = await readSurvivors(proxmox, node)
    // `leaving` lists the nodes that are still shutting down, although they count as online.
    if (!online.includes(node) || leaving.includes(node)) return 'unfinished'

    // A node that has just rejoined the cluster may not be ready to start guests yet.
    const boot = await readBootProgress(proxmox, node)
    if (boot.verdict === 'booting') return 'unfinished'

    for (const { sid } of stoppedGuests) {
      const release = buildRelease(proxmox, sid)
      if (!(await release.isDone())) await release.send()
    }

    for (const { sid, vmid, kind } of guestsWithoutHa(drill)) {
      const guest = { node, kind, vmid }
      if (started.has(sid)) continue
      const { status } = await proxmox.guestState(guest, { avoid: [node] })
      if (status !== 'stopped') continue

      // Mark the guest first. Otherwise a start that keeps failing would be retried forever and block the other guests.
      started.add(sid)
      await proxmox.guestPower(guest, 'start')
    }
    return 'restored'
  }
}

interface Options {
  redis: Pick<Redis, 'status'>
  /** Reads the job's state from Redis. `lost` means that Redis has lost its data, so no worker will resume the job. */
  readJobState(): Promise<'running' | 'ended' | 'lost'>
  /** Context that is added to the log messages. */
  about: object
  /** Restores the node. Called repeatedly, so it must be idempotent. */
  restore: DirectRestore
  log: Pick<Log, 'warn'>
}

/**
 * Polls Redis, and restores the node whenever Redis doesn't respond or has lost the job. Runs until the job has
 * finished, even while it waits for a retry or after another process has taken it over.
 */
export async function restoreWhileRedisFails(options: Options): Promise<void> {
  const { redis, about, log } = options
  let restoreDueAt = performance.now() + redisGraceMs
  let isOutageLogged = false
  let lostAt: number | undefined

  // The status is `end` when this process closes its own connection.
  while (redis.status !== 'end') {
    const state = await pollJobState(options)
    const now = performance.now()
    switch (state) {
      case 'ended':
        return
      case 'running':
        if (isOutageLogged) log.warn(about, 'Redis answers again: the job continues')
        isOutageLogged = false
        restoreDueAt = now + redisGraceMs
        break
      case 'no-answer':
        if (now < restoreDueAt) break
        if (!isOutageLogged) log.warn(about, 'Redis does not answer: restoring without it')
        isOutageLogged = true
        restoreDueAt = now + restoreIntervalMs
        await tryToRestore(options)
        break
      case 'lost': {
        log.warn(about, 'Redis has lost this drill: restoring without it')
        lostAt ??= now
        const result = await tryToRestore(options)
        // A lost job never reaches `ended`, so without a time limit we would keep powering on a dead node forever.
        const hasBootStalled = result === 'unfinished' && now - lostAt > bootLimitMs
        if (result === 'restored' || hasBootStalled) return
        await sleep(restoreIntervalMs)
      }
    }
    await sleep(pollIntervalMs)
  }
}

/**
 * Returns the job's state, or `no-answer`. Needs a timeout so as not to block the loop, because the client queues
 * commands while it reconnects, and a frozen Redis never responds.
 */
async function pollJobState({ redis, readJobState }: Options) {
  if (redis.status !== 'ready') return 'no-answer'

  const timeout = sleep(responseTimeoutMs).then(() => 'no-answer' as const)
  return bestEffort(Promise.race([readJobState(), timeout]), 'a failure is no answer either', 'no-answer')
}

const tryToRestore = ({ restore, about, log }: Options) =>
  restore().catch((error) => {
    log.warn({ ...about, error: String(error) }, 'restoring without Redis failed')
    return 'failed' as const
  })

/** Sleeps without the job's abort signal, because the loop must outlive the attempt that started it. */
const sleep = (ms: number): Promise<void> => pause(ms, new AbortController().signal)
