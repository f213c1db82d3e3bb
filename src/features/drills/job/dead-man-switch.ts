/**
 * Brings the node of a drill back if Redis fails while the node is down.
 *
 * A drill breaks a node on purpose, and restores it in a later step. Every step needs Redis, so without it no worker
 * could continue, and the node would stay down. The process that breaks the node therefore asks Redis every second.
 * After 8 s without an answer it powers the node on and starts the guests that HA does not manage, storing nothing. The
 * audit trail gets its entry before anything is broken, because it cannot be written then.
 */
import { readBootProgress } from '../../../cluster/nodes/boot.ts'
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import type { Log } from '../../../core/log.ts'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import type { DirectRestore } from '../drills.ts'
import { readSnapshot } from './observe.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'
import { createUnstoredUndo } from './undo-fault.ts'

/** A Redis that restarts or fails over answers again within this time. */
const redisGraceMs = 8_000
const pollIntervalMs = 1_000
const answerTimeoutMs = 2_000
const restoreIntervalMs = 15_000

/** Call this before the fault. The change that it applies sends nothing: it only writes the audit entry. */
export async function armDeadManSwitch(drill: Drill): Promise<void> {
  const { payload, job, drills, powerDevices, applyOnce } = drill.context
  const { node, storage } = payload
  const rescue =
    storage === undefined
      ? `${powerDevices.powerControl(node).restore} starts ${node}`
      : `lab gives ${storage} back to ${node}`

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
  const undoFault = createUnstoredUndo(context)
  return async () => {
    await undoFault()
    const { online, leaving } = await readSnapshot(proxmox, node)
    if (!online.includes(node) || leaving.includes(node)) return 'unfinished'

    const boot = await readBootProgress(proxmox, node)
    if (boot.verdict === 'booting') return 'unfinished'

    for (const { sid, vmid, kind } of guestsWithoutHa(drill)) {
      const guest = { node, kind, vmid }
      if (started.has(sid)) continue
      const { status } = await proxmox.guestState(guest, { avoid: [node] })
      if (status !== 'stopped') continue

      started.add(sid)
      await proxmox.guestPower(guest, 'start')
    }
    return 'restored'
  }
}

interface Options {
  redis: Pick<Redis, 'status'>
  /** Asks Redis whether the drill has ended. `lost`: Redis has lost its data, so no worker will continue the drill. */
  hasEnded(): Promise<boolean | 'lost'>
  /** Added to the log lines. */
  about: object
  /** Called repeatedly, so doing it twice must do no harm. */
  restore: DirectRestore
  log: Pick<Log, 'warn'>
}

/**
 * Calls `restore` whenever Redis does not answer, until the drill has ended: also while the drill waits for another attempt,
 * or is continued by another process.
 */
export async function restoreWhileRedisFails({ redis, hasEnded, about, restore, log }: Options): Promise<void> {
  let answeredAt = performance.now()
  let restoredAt: number | undefined
  let lostAt: number | undefined

  const tryToRestore = () =>
    restore().catch((error) => {
      log.warn({ ...about, error: String(error) }, 'restoring without Redis failed')
      return 'failed' as const
    })

  // The status is `end` when this process closes its own connection.
  while (redis.status !== 'end') {
    const answer = redis.status === 'ready' ? await answerInTime(hasEnded()) : 'no-answer'
    if (answer === true) return

    const now = performance.now()
    if (answer === 'lost') {
      log.warn(about, 'Redis has lost this drill: restoring without it')
      lostAt ??= now
      const result = await tryToRestore()
      // Nobody can end this drill any more, and a node that stays off must not be powered on for ever.
      const hasBootStalled = result === 'unfinished' && now - lostAt > bootLimitMs
      if (result === 'restored' || hasBootStalled) return
      await pause(restoreIntervalMs, new AbortController().signal)
    } else if (answer === false) {
      if (restoredAt !== undefined) log.warn(about, 'Redis answers again: the job continues')
      answeredAt = now
      restoredAt = undefined
    } else if (
      now - answeredAt >= redisGraceMs &&
      (restoredAt === undefined || now - restoredAt >= restoreIntervalMs)
    ) {
      if (restoredAt === undefined) log.warn(about, 'Redis does not answer: restoring without it')
      restoredAt = now
      await tryToRestore()
    }
    await pause(pollIntervalMs, new AbortController().signal)
  }
}

async function answerInTime<T>(answer: Promise<T>): Promise<T | 'no-answer'> {
  const timeout = pause(answerTimeoutMs, new AbortController().signal).then(() => 'no-answer' as const)
  return (await bestEffort(Promise.race([answer, timeout]), 'a failure is no answer either')) ?? 'no-answer'
}
