/**
 * Undoes the fault of a drill: reconnects the node or its storage, and powers the node on.
 *
 * A node that is still shutting down ignores a request to power on, so callers retry until it is back. That is harmless
 * with a BMC or Wake-on-LAN, whose requests are idempotent. A webhook may press the power button instead, and a second
 * press would switch the node off again. So a webhook is called once, and only when the node must be off.
 * `WebhookSwitch` describes the one exception, after a crash.
 *
 * There is an entry point for each situation:
 * - `undoFault`: the node is down, as planned (restore.ts).
 * - `retryUndo`: the node is still not back (restore.ts).
 * - `undoUncertainFault`: the job is failing, and does not know whether the node went down (inject-fault.ts).
 * - `createUndoWithoutRedis`: Redis is down, so nothing can be journaled or audited (dead-man-switch.ts).
 */
import type { PowerControl } from '../../../cluster/nodes/power-device.ts'
import { offAfterMs } from '../../../cluster/nodes/webhook-switch.ts'
import type { ChangeEffect } from '../../../core/worker.ts'
import type { DrillContext } from './prepare.ts'
import { callWebhookOnce, createWebhookUndo } from './webhook-undo.ts'

/**
 * `undone`: nothing is left to send, though the node may not be back yet.
 * `needs-person`: only a person can power the node on, or a request has failed. restore.ts then asks for help at once.
 * `too-early`: the node may still have power, so its webhook has not been called.
 */
export type UndoResult = 'undone' | 'needs-person' | 'too-early'

/** The undo's iteration of the step `restore`. With another number, a job that resumes after an upgrade would repeat it. */
const undoIteration = 2
/** The cluster reports a node as offline within this time of a power cut. */
const offlineAfterPowerCutMs = 30_000

export async function undoFault(context: DrillContext): Promise<UndoResult> {
  // After a power cut this calls the webhook at once. After a shutdown it is `too-early` until `offAfterMs` have passed.
  if (choosePowerOn(context) === 'webhook') return retryUndo(context, { offlineMs: 0 })

  const { node, storage } = context.payload
  const call = storage === undefined ? `power ${node} on` : `storage ${storage} @ ${node} on`

  // If the journal has this step from before a crash, `send` is skipped and the result stays `undone`.
  let result: UndoResult = 'undone'
  const send = async () => {
    result = await sendIdempotentUndo(context)
  }
  // A duplicate does no harm, so this neither checks nor waits for the effect of an earlier request.
  await applyJournaled(context, { call, id: node, isDone: async () => false, send, appearTimeoutMs: 0 })
  return result
}

/** Idempotent requests bypass the journal here, which would skip them as already sent by `undoFault`. */
export function retryUndo(context: DrillContext, { offlineMs }: { offlineMs: number }): Promise<UndoResult> {
  if (choosePowerOn(context) !== 'webhook') return sendIdempotentUndo(context)
  return callWebhookOnce(context, offlineMs, (effect) => applyJournaled(context, effect))
}

export async function undoUncertainFault(context: DrillContext): Promise<void> {
  if (choosePowerOn(context) !== 'webhook') {
    await undoFault(context)
    return
  }

  // Nobody retries after this, so wait for the node to go off. If it stays online, the webhook is never called.
  const undoIfOff = createWebhookUndo(context, (effect) => applyJournaled(context, effect))
  // A node that shuts down needs time to go offline, and counts as off only `offAfterMs` (two minutes) after that.
  const timeoutMs = context.payload.kind === 'power' ? offlineAfterPowerCutMs : 2 * offAfterMs
  const tryWebhook = async () => ((await undoIfOff()) === 'too-early' ? undefined : 'finished')
  await context.pollUntil(tryWebhook, { intervalMs: 1000, timeoutMs })
}

/** The returned function is safe to call at any time, also before the fault and after the node's return. */
export function createUndoWithoutRedis(context: DrillContext): () => Promise<UndoResult> {
  if (choosePowerOn(context) !== 'webhook') return () => sendIdempotentUndo(context)
  return createWebhookUndo(context, ({ send }) => send())
}

/** Decides who or what powers the node on after this kind of fault. */
export function choosePowerOn({ payload, powerDevices }: DrillContext): PowerControl['restore'] | 'not-needed' {
  // A storage drill cuts only the link to that storage, and the node keeps running.
  if (payload.storage !== undefined) return 'not-needed'

  const method = powerDevices.powerControl(payload.node).restore
  // A node that reboots, or resets itself after a network cut, keeps its power. A press of its button would turn it off.
  const switchesNodeOff = ['power', 'shutdown', 'migrate'].includes(payload.kind)
  return method === 'webhook' && !switchesNodeOff ? 'not-needed' : method
}

async function sendIdempotentUndo(context: DrillContext): Promise<UndoResult> {
  const { payload, powerDevices, proxmox } = context
  const { node, kind, storage } = payload
  const method = choosePowerOn(context)
  try {
    if (kind === 'network' || storage !== undefined) await powerDevices.switchNetwork(node, 'up', storage)
    // The node is off, so another node must send the Wake-on-LAN packet.
    if (method === 'wake') await proxmox.wakeHost(node, { avoid: [node] })
    if (method === 'redfish' || method === 'lab') await powerDevices.switchPower(node, 'on')
    return method === 'person' ? 'needs-person' : 'undone'
  } catch {
    // A failed request must not fail the job, which still has to ask for help and wait for the node.
    return 'needs-person'
  }
}

const applyJournaled = ({ applyOnce }: DrillContext, effect: ChangeEffect): Promise<unknown> =>
  applyOnce('restore', effect, undoIteration)
