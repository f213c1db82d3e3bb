/** A helper for tests that expect a chart in the bot's reply. */
import { draw } from '../../../src/features/charts/draw.ts'
import type { UsageSample } from '../../../src/proxmox/port.ts'
import { en } from '../../../src/text/en.ts'

/**
 * Draws one chart in advance. The bot omits a chart that takes too long, which can happen to the first one in a process
 * because the drawing thread has to load and compile its code.
 */
export async function warmUpCharts(samples: UsageSample[] = []): Promise<void> {
  await draw({ kind: 'usage', period: 'day', samples, labels: en.guests.chart })
}
