/** Calls the webhook that powers on the node of a drill: once for each job, and only when the node must be off. */
import { PowerDeviceError } from '../../../cluster/nodes/power-device.ts'
import { offAfterMs, type PowerOnAttempt, WebhookSwitch } from '../../../cluster/nodes/webhook-switch.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { steadyNow } from '../../../core/time.ts'
import { readSurvivors } from './observe.ts'
import type { DrillContext } from './prepare.ts'
import type { UndoResult } from './undo-fault.ts'

/**
 * A `WebhookSwitch` remembers that it was called. A call made while Redis was down is in no journal, so the job would
 * repeat it afterwards unless both used the same object.
 */
const switchesByJob = new Map<string, { webhook: WebhookSwitch; usedAtMs: number }>()
/** A drill gives up after two hours, so an entry that was unused for a day belongs to a job that has ended. */
const evictAfterMs = 24 * 3600_000

/** Returns a function to poll, for callers that do not know since when the node is offline. */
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

export async function callWebhookOnce(
  context: DrillContext,
  offlineMs: number,
  apply: PowerOnAttempt['apply'],
): Promise<UndoResult> {
  // A node whose power was cut has no shutdown to finish, so the wait counts as over.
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
