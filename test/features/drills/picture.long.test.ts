import { expect, test } from 'vitest'
import { draw } from '../../../src/features/charts/draw.ts'
import { layOutDrillChart } from '../../../src/features/drills/picture/options.ts'
import type { Bands } from '../../../src/features/drills/report/report-picture.ts'

const span = (from: number, to: number, state: Bands['rows'][number]['spans'][number]['state']) => ({
  from: from * 1000,
  to: to * 1000,
  state,
})
const bands: Bands = {
  title: 'Simulacro en pve1: apagado ordenado',
  to: 163_000,
  axis: 'segundos desde el apagado',
  rows: [
    { name: 'pve1', spans: [span(0, 14, 'leaving'), span(14, 120, 'down'), span(120, 163, 'up')] },
    {
      name: 'vm:100 (Win11)',
      note: 'caída 58 s',
      spans: [span(0, 12, 'up'), span(12, 70, 'down'), span(70, 163, 'up')],
    },
  ],
  marks: [{ at: 80_000, label: 'cercado' }],
  legend: {
    up: 'encendido',
    leaving: 'apagándose',
    down: 'caído',
    unknown: 'no se sabe',
  },
}

/** Width and height, as the PNG itself has them. */
const sizeOf = (png: Buffer) => [png.readUInt32BE(16), png.readUInt32BE(20)]

test('the timeline of a drill is a PNG, the same each time, and drawing it does not block the process', async () => {
  let ticks = 0
  const timer = setInterval(() => {
    ticks += 1
  }, 20)
  const [first, second] = await Promise.all([draw({ kind: 'bands', bands }), draw({ kind: 'bands', bands })])
  clearInterval(timer)
  expect(first.subarray(1, 4).toString()).toBe('PNG')
  const { width, height } = layOutDrillChart({ kind: 'bands', bands })
  expect(sizeOf(first)).toEqual([width * 2, height * 2])
  expect(first.equals(second)).toBe(true)
  expect(ticks).toBeGreaterThan(2)
})

test('the legend names only states that occur, and the axis ends at a mark', () => {
  const { option } = layOutDrillChart({ kind: 'bands', bands })
  const { legend, xAxis } = option as { legend: { data: string[] }; xAxis: { max: number; interval: number } }
  expect(legend.data).toEqual(['encendido', 'apagándose', 'caído'])
  expect(xAxis.max % xAxis.interval).toBe(0)
  expect(xAxis.max).toBeGreaterThanOrEqual(163)
})

test('a picture that cannot be drawn rejects', async () => {
  await expect(draw({ kind: 'bands' } as never)).rejects.toThrow()
})
