/**
 * Powers a node back on through a webhook after a drill (a node failure caused on purpose). Used by `undo-fault.ts`.
 *
 * A webhook may simply press the power button, which would turn a running node off. So we call it once per job, and
 * only when the node should be off by now.
 */
import { PowerDeviceError } from '../../../cluster/nodes/power-device.ts'
import { offAfterMs, type PowerOnAttempt, WebhookSwitch } from '../../../cluster/nodes/webhook-switch.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { steadyNow } from '../../../core/time.ts'
import { readSurvivors } from './observe.ts'
import type { DrillContext } from './prepare.ts'
import type { UndoResult } from './undo-fault.ts'

/**
 * The `WebhookSwitch` of each job, which remembers whether it has been called. A call made while Redis was down isn't
 * recorded in Redis, so the job would repeat it later if the two code paths didn't share this object.
 */
const switchesByJob = new Map<string, { webhook: WebhookSwitch; usedAtMs: number }>()
/** A drill gives up after two hours, so an entry that hasn't been used for a day belongs to a finished job. */
const evictAfterMs = 24 * 3600_000

/** Returns a function to poll, which tracks how long the node has been offline. For callers that don't know that. */
export function createWebhookUndo(context: DrillContext, apply: PowerOnAttempt['apply']): () => Promise<UndoResult> {
  let offlineSinceMs: number | undefined
  return async () => {
    if (await isOnline(context)) {
      offlineSinceMs = undefined
      return 'too-early'
    }

    offlineSinceMs ??= steadyNow()
    return callWebhookOnce(context, steadyNow() - offlineSinceMs, apply)
  }
}

/**
 * Calls the webhook once the node has been offline long enough to be powered off, and returns `too-early` until then.
 *
 * @param apply Sends the request, either directly or through the job's record in Redis.
 */
export async function callWebhookOnce(
  context: DrillContext,
  offlineMs: number,
  apply: PowerOnAttempt['apply'],
): Promise<UndoResult> {
  // A node whose power was cut has no shutdown to finish, so skip the wait.
  const silentMs = context.payload.kind === 'power' ? offAfterMs : offlineMs
  try {
    const result = await getSwitch(context).powerOn(context, { silentMs, isAwake: () => isOnline(context), apply })
    return result === 'called' ? 'undone' : 'too-early'
  } catch (error) {
    const hasDeviceFailed = error instanceof PowerDeviceError || error instanceof UserError
    if (hasDeviceFailed) return 'needs-person'
    throw error
  }
}

function getSwitch({ job, payload }: DrillContext): WebhookSwitch {
  const webhook = switchesByJob.get(job.id)?.webhook ?? new WebhookSwitch(payload.node)
  switchesByJob.set(job.id, { webhook, usedAtMs: steadyNow() })

  for (const [id, { usedAtMs }] of switchesByJob) {
    if (steadyNow() - usedAtMs > evictAfterMs) switchesByJob.delete(id)
  }
  return webhook
}

async function isOnline({ proxmox, payload: { node } }: DrillContext): Promise<boolean> {
  const snapshot = await bestEffort(readSurvivors(proxmox, node), 'the node then counts as off, and gets powered on')
  return snapshot?.online.includes(node) === true
}
