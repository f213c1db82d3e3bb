/**
 * Reports in `/readyz` whether cards still reach Slack and Discord.
 *
 * A bot can be connected and deliver nothing, and it cannot say so in the chat. One `DeliveryMonitor` for each platform
 * watches the outbox for that.
 */
import { DeliveryMonitor } from '../../engine/messaging/delivery-monitor.ts'
import type { Runtime } from '../runtime.ts'

const checkIntervalMs = 5000

export interface DeliveryHealth {
  /** Empty while all is well, otherwise such as `{ 'delivery:slack': false, undelivered: ['slack:C0123'] }`. */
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
