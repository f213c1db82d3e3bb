/**
 * Brings the node of a drill back if Redis fails while the node is down.
 *
 * Every step of a job needs Redis, so without it the drill would never reach the step that restores the node. Before the
 * fault, the drill's worker calls `armDeadManSwitch`, which starts `restoreWhileRedisFails` in the background. That loop
 * polls Redis every second. After 8 s without an answer it powers the node on, and starts the guests that HA does not
 * manage. The loop lives only in memory, so a job that resumes after a crash arms a new one.
 */
import { readBootProgress } from '../../../cluster/nodes/boot.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import type { Log } from '../../../core/log.ts'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import type { DirectRestore } from '../drills.ts'
import { readSurvivors } from './observe.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'
import { createUndoWithoutRedis } from './undo-fault.ts'

/** A Redis that restarts or fails over answers again within this time. */
const redisGraceMs = 8_000
const pollIntervalMs = 1_000
const answerTimeoutMs = 2_000
const restoreIntervalMs = 15_000

export async function armDeadManSwitch(drill: Drill): Promise<void> {
  const { payload, job, drills, powerDevices, applyOnce } = drill.context
  const { node, storage } = payload
  const rescue =
    storage === undefined
      ? `${powerDevices.powerControl(node).restore} starts ${node}`
      : `lab gives ${storage} back to ${node}`

  // The audit trail needs Redis too, so the rescue is recorded in advance, as a change that sends nothing.
  const auditEntry = { call: `dead-man switch: ${rescue}`, id: node, isDone: async () => false, send: async () => {} }
  await applyOnce('guard', auditEntry)
  drills.restoreWithoutRedis({ cluster: job.cluster, node, drill: job.id }, createDirectRestore(drill))
}

/** Restores the node and starts the guests without HA, without any stored step. Safe to repeat. */
function createDirectRestore(drill: Drill): DirectRestore {
  const { context } = drill
  const { payload, proxmox } = context
  const { node } = payload
  const started = new Set<string>()
  const undoFault = createUndoWithoutRedis(context)
  return async () => {
    await undoFault()
    const { online, leaving } = await readSurvivors(proxmox, node)
    if (!online.includes(node) || leaving.includes(node)) return 'unfinished'

    // A node that has just joined may not be ready to start guests yet.
    const boot = await readBootProgress(proxmox, node)
    if (boot.verdict === 'booting') return 'unfinished'

    for (const { sid, vmid, kind } of guestsWithoutHa(drill)) {
      const guest = { node, kind, vmid }
      if (started.has(sid)) continue
      const { status } = await proxmox.guestState(guest, { avoid: [node] })
      if (status !== 'stopped') continue

      // Marked first, so that a guest whose start fails is not retried for ever, ahead of the remaining guests.
      started.add(sid)
      await proxmox.guestPower(guest, 'start')
    }
    return 'restored'
  }
}

interface Options {
  redis: Pick<Redis, 'status'>
  /** Asks Redis about the drill's job. `lost`: Redis has lost its data, so no worker process will continue the job. */
  readJobState(): Promise<'running' | 'ended' | 'lost'>
  /** Added to the log lines. */
  about: object
  /** Called repeatedly, so doing it twice must do no harm. */
  restore: DirectRestore
  log: Pick<Log, 'warn'>
}

/** Runs until the job has ended: also while it waits for a retry, or is continued by another process. */
export async function restoreWhileRedisFails(options: Options): Promise<void> {
  const { redis, about, log } = options
  let restoreDueAt = performance.now() + redisGraceMs
  let isOutageLogged = false
  let lostAt: number | undefined

  // The status is `end` when this process closes its own connection.
  while (redis.status !== 'end') {
    const state = await askRedis(options)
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
        // A lost job never becomes `ended`. Without this limit, a node that stays off would be powered on for ever.
        const hasBootStalled = result === 'unfinished' && now - lostAt > bootLimitMs
        if (result === 'restored' || hasBootStalled) return
        await sleep(restoreIntervalMs)
      }
    }
    await sleep(pollIntervalMs)
  }
}

/** The client queues commands while it reconnects, and a frozen Redis never replies. Neither may block the loop. */
async function askRedis({ redis, readJobState }: Options) {
  if (redis.status !== 'ready') return 'no-answer'

  const timeout = sleep(answerTimeoutMs).then(() => 'no-answer' as const)
  return bestEffort(Promise.race([readJobState(), timeout]), 'a failure is no answer either', 'no-answer')
}

const tryToRestore = ({ restore, about, log }: Options) =>
  restore().catch((error) => {
    log.warn({ ...about, error: String(error) }, 'restoring without Redis failed')
    return 'failed' as const
  })

/** It ignores the job's abort signal, because the loop must outlive the attempt that started it. */
const sleep = (ms: number): Promise<void> => pause(ms, new AbortController().signal)
