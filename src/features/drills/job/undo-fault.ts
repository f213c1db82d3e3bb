/**
 * Undoes the fault of a drill: connects the node or its storage again, and powers the node on.
 *
 * Callers repeat this until the node is back, because a node that is still shutting down ignores it. A webhook is called
 * only once, and only for a node that the drill has switched off. One that reboots or resets itself never loses power.
 */
import { PowerDeviceError } from '../../../cluster/nodes/power-device.ts'
import { offAfterMs, type PowerOnAttempt, WebhookSwitch } from '../../../cluster/nodes/webhook-switch.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { steadyNow } from '../../../core/time.ts'
import type { ChangeEffect } from '../../../core/worker.ts'
import { readSnapshot } from './observe.ts'
import type { DrillContext } from './prepare.ts'

/**
 * `needs-person`: nothing but a person can power the node on, or its power device failed.
 * `too-early`: the node may still have power, so its webhook has not been called.
 */
export type UndoResult = 'undone' | 'needs-person' | 'too-early'

/** Running jobs have stored this iteration of the step `restore`. */
const undoIteration = 2
/** The cluster misses a node that has lost its power within this time. */
const missedAfterMs = 30_000

/** The attempts of a drill share a switch with their dead-man switches, which can store nothing in Redis. */
const switchesByDrill = new Map<string, WebhookSwitch>()

export const needsWebhook = ({ payload: { node, kind }, powerDevices }: DrillContext): boolean =>
  powerDevices.powerControl(node).restore === 'webhook' && ['power', 'shutdown', 'migrate'].includes(kind)

/** The first try, with an entry in the audit trail. `silentMs` is the time since the node left the cluster. */
export async function undoFaultOnce(context: DrillContext, silentMs: number): Promise<UndoResult> {
  if (needsWebhook(context)) return undoFaultAgain(context, silentMs)

  const { node, storage } = context.payload
  const call = storage === undefined ? `power ${node} on` : `storage ${storage} @ ${node} on`

  let result: UndoResult = 'undone'
  const send = async () => {
    result = await sendRepeatably(context)
  }
  await applyAudited(context, { call, id: node, isDone: async () => false, send, appearTimeoutMs: 0 })
  return result
}

export function undoFaultAgain(context: DrillContext, silentMs: number): Promise<UndoResult> {
  if (!needsWebhook(context)) return sendRepeatably(context)
  return callWebhook(context, silentMs, (effect) => applyAudited(context, effect))
}

/** For a drill that fails without knowing whether its node went down. */
export async function undoUncertainFault(context: DrillContext): Promise<void> {
  if (!needsWebhook(context)) {
    await undoFaultOnce(context, 0)
    return
  }

  const undo = createWebhookUndo(context, (effect) => applyAudited(context, effect))
  const timeoutMs = context.payload.kind === 'power' ? missedAfterMs : 2 * offAfterMs
  await context.pollUntil(async () => ((await undo()) === 'too-early' ? undefined : 'ended'), {
    intervalMs: 1000,
    timeoutMs,
  })
}

/** Returns a function that needs no Redis and is safe to repeat, also before the fault and after the node's return. */
export function createUnstoredUndo(context: DrillContext): () => Promise<UndoResult> {
  return needsWebhook(context) ? createWebhookUndo(context, ({ send }) => send()) : () => sendRepeatably(context)
}

/** Returns a function that finds out by itself since when the node is silent. */
function createWebhookUndo(context: DrillContext, apply: PowerOnAttempt['apply']): () => Promise<UndoResult> {
  let silentSinceMs: number | undefined
  return async () => {
    if (await isAwake(context)) {
      silentSinceMs = undefined
      return 'too-early'
    }

    silentSinceMs ??= steadyNow()
    return callWebhook(context, steadyNow() - silentSinceMs, apply)
  }
}

async function callWebhook(
  context: DrillContext,
  silentMs: number,
  apply: PowerOnAttempt['apply'],
): Promise<UndoResult> {
  const { payload, job } = context
  const webhook = switchesByDrill.get(job.id) ?? new WebhookSwitch(payload.node)
  switchesByDrill.set(job.id, webhook)

  try {
    const result = await webhook.powerOn(context, {
      // A node whose power was cut has no shutdown to finish.
      silentMs: payload.kind === 'power' ? offAfterMs : silentMs,
      isAwake: () => isAwake(context),
      apply,
    })
    return result === 'called' ? 'undone' : result
  } catch (error) {
    if (error instanceof PowerDeviceError || error instanceof UserError) return 'needs-person'
    throw error
  }
}

async function isAwake({ proxmox, payload: { node } }: DrillContext): Promise<boolean> {
  const snapshot = await bestEffort(readSnapshot(proxmox, node), 'a node that nobody can see is powered on')
  return snapshot?.online.includes(node) === true
}

const applyAudited = ({ applyOnce }: DrillContext, effect: ChangeEffect): Promise<unknown> =>
  applyOnce('restore', effect, undoIteration)

/** Sends the requests that do nothing to a node that is back already. */
async function sendRepeatably({ payload, powerDevices, proxmox }: DrillContext): Promise<UndoResult> {
  const { node, kind, storage } = payload
  const { restore: method } = powerDevices.powerControl(node)
  try {
    if (kind === 'network' || storage !== undefined) await powerDevices.switchNetwork(node, 'up', storage)
    if (storage !== undefined || method === 'webhook') return 'undone'

    if (method === 'person') return 'needs-person'
    if (method === 'wake') await proxmox.wakeHost(node, { avoid: [node] })
    else await powerDevices.switchPower(node, 'on')
    return 'undone'
  } catch {
    return 'needs-person'
  }
}
