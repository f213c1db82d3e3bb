import { draw } from '../../../src/features/charts/draw.ts'
import type { UsageSample } from '../../../src/proxmox/port.ts'
import { en } from '../../../src/text/en.ts'

/** A card does without a chart that takes long, as the first one of a process can: its thread has to load and compile. */
export async function warmUpCharts(samples: UsageSample[] = []): Promise<void> {
  await draw({ kind: 'usage', period: 'day', samples, labels: en.guests.chart })
}
