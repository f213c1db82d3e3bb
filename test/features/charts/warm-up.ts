import { draw } from '../../../src/features/charts/draw.ts'
import { en } from '../../../src/text/en.ts'

/** A card does without a chart that takes long, as the first one of a process can: its thread has to load. */
export async function warmUpCharts(): Promise<void> {
  await draw({ kind: 'usage', period: 'day', samples: [], labels: en.guests.chart })
}
