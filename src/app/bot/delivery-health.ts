/**
 * Reports in `/readyz` whether Quorum's messages are still reaching Slack and Discord.
 *
 * A bot can be connected and yet deliver nothing, and it can't report that in the chat. So a `DeliveryMonitor` for each
 * platform watches the queue of outgoing messages.
 */
import { DeliveryMonitor } from '../../engine/messaging/delivery-monitor.ts'
import type { Runtime } from '../runtime.ts'

const checkIntervalMs = 5000

export interface DeliveryHealth {
  /** Returns `{}` if all is well, or for example `{ 'delivery:slack': false, undelivered: ['slack:C0123'] }`. */
  failingParts(): Record<string, false | string[]>
}

export function monitorDelivery({ cards, loops }: Runtime, platforms: readonly string[]): DeliveryHealth {
  const monitors = platforms.map((platform) => new DeliveryMonitor(platform, cards))

  loops.start({ name: 'delivery-check', intervalMs: checkIntervalMs }, () =>
    Promise.all(monitors.map((monitor) => monitor.check())),
  )

  return {
    failingParts() {
      const parts: Record<string, false | string[]> = {}
      for (const { platform, isStuck } of monitors) {
        if (isStuck) parts[`delivery:${platform}`] = false
      }

      const targets = monitors.flatMap(({ overdueTargets }) => overdueTargets)
      if (targets.length > 0) parts.undelivered = targets
      return parts
    },
  }
}
