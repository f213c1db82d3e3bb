/**
 * Builds the ECharts options for a chart of a guest's usage history. The rendering happens elsewhere.
 *
 * The chart is a two-column grid of small panels: CPU, memory, disk and network. The chart of the last hour is meant
 * for finding out why a guest was slow, so it has up to two more panels if Proxmox has the data: the guest's "pressure"
 * (the percentage of time it spent waiting for CPU, disk or memory) and the load on its node.
 */
import type { Strings } from '../../core/ports.ts'
import type { NodeUsageSample, Task, UsageSample } from '../../proxmox/port.ts'
import type { Timeframe } from '../../proxmox/replies/usage.ts'

/** The data for a chart of a guest's CPU, memory, disk and network usage over a period that ends now. */
export interface UsageChart {
  kind: 'usage'
  period: Timeframe
  samples: UsageSample[]
  labels: Strings['guests']['chart']
  lastHour?: LastHour
}

/** Extra data that helps explain why a guest was slow. The tasks are drawn as grey bands behind the lines. */
interface LastHour {
  nodeSamples: NodeUsageSample[]
  tasks: Pick<Task, 'starttime' | 'endtime'>[]
  labels: Record<'waiting' | 'disk' | 'memory' | 'node' | 'iowait' | 'tasks', string>
}

interface Line {
  name: string
  points: [seconds: number, value: number | undefined][]
}

interface Panel {
  title: string
  /** `share` is a fraction from 0 to 1 (CPU usage), `percent` is for pressure, and `rate` is bytes per second. */
  unit: 'share' | 'percent' | 'bytes' | 'rate'
  lines: Line[]
}

const panelWidth = 300
const panelHeight = 170
const captionHeight = 22
const columnCount = 2
/** A panel with fewer values than this, as for a new guest, draws dots because its lines would be too short to see. */
const minValuesForPlainLine = 30
const colors = ['#1f6feb', '#d4760a', '#8250df']
const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

/**
 * The x-axis for each period. `min` and `interval` are in units of `unitSeconds`, and the unit symbols work in both
 * English and Spanish. In Proxmox VE 9, a year of history covers 360 days.
 */
const axes: Record<Timeframe, { unitSeconds: number; min: number; interval: number; formatter: string }> = {
  hour: { unitSeconds: 60, min: -60, interval: 20, formatter: '{value} min' },
  day: { unitSeconds: 3600, min: -24, interval: 8, formatter: '{value} h' },
  week: { unitSeconds: 86_400, min: -7, interval: 1, formatter: '{value} d' },
  month: { unitSeconds: 86_400, min: -30, interval: 10, formatter: '{value} d' },
  year: { unitSeconds: 86_400, min: -360, interval: 90, formatter: '{value} d' },
}

/**
 * Returns the samples that fall within the period, counting back from the last sample. Before Proxmox VE 9, the API
 * returns more history than requested: 70 minutes for an hour, 35 hours for a day and 490 days for a year.
 */
export function keepPeriod<Sample extends { time: number }>(samples: readonly Sample[], period: Timeframe): Sample[] {
  const { unitSeconds, min } = axes[period]
  const startSeconds = (samples.at(-1)?.time ?? 0) + min * unitSeconds
  return samples.filter(({ time }) => time >= startSeconds)
}

/**
 * Returns the chart's size in pixels and its ECharts options. Times are relative to the last sample, so the chart looks
 * the same in every time zone.
 */
export function layOutUsageChart(chart: UsageChart) {
  const panels = listPanels(chart).map((panel, index) => buildPanel(chart, panel, index))
  const panelsHeight = Math.ceil(panels.length / columnCount) * panelHeight

  const titles: object[] = panels.map(({ title }) => title)
  const caption = chart.lastHour?.tasks.length ? chart.lastHour.labels.tasks : undefined
  if (caption) titles.push({ text: caption, left: 6, top: panelsHeight, textStyle: { fontSize: 12, fontWeight: 400 } })

  const option = {
    animation: false,
    backgroundColor: '#ffffff',
    textStyle: { fontFamily: 'DejaVu Sans' },
    title: titles,
    legend: panels.map(({ legend }) => legend),
    grid: panels.map(({ grid }) => grid),
    xAxis: panels.map(({ xAxis }) => xAxis),
    yAxis: panels.map(({ yAxis }) => yAxis),
    series: panels.flatMap(({ series }) => series),
  }
  return { width: columnCount * panelWidth, height: panelsHeight + (caption ? captionHeight : 0), option }
}

function toLine<Sample extends UsageSample | NodeUsageSample>(
  name: string,
  samples: readonly Sample[],
  measure: keyof Sample,
): Line {
  return { name, points: samples.map((sample) => [sample.time, sample[measure] as number | undefined]) }
}

const hasData = ({ lines }: Panel): boolean =>
  lines.some(({ points }) => points.some(([, value]) => value !== undefined))

function listPanels({ period, samples: history, labels, lastHour }: UsageChart): Panel[] {
  const samples = keepPeriod(history, period)
  const line = (measure: keyof UsageSample & keyof typeof labels): Line => toLine(labels[measure], samples, measure)
  const panels: Panel[] = [
    { title: labels.cpu, unit: 'share', lines: [line('cpu')] },
    { title: labels.mem, unit: 'bytes', lines: [line('mem')] },
    { title: labels.disk, unit: 'rate', lines: [line('diskread'), line('diskwrite')] },
    { title: labels.network, unit: 'rate', lines: [line('netin'), line('netout')] },
  ]
  if (!lastHour) return panels

  const hourLabels = lastHour.labels
  const nodeSamples = keepPeriod(lastHour.nodeSamples, period)
  // The kernel's `some` pressure is the share of time in which at least one process was waiting.
  const pressureLines = [
    toLine(labels.cpu, samples, 'pressurecpusome'),
    toLine(hourLabels.disk, samples, 'pressureiosome'),
    toLine(hourLabels.memory, samples, 'pressurememorysome'),
  ]
  const nodeLines = [toLine(labels.cpu, nodeSamples, 'cpu'), toLine(hourLabels.iowait, nodeSamples, 'iowait')]
  const optionalPanels: Panel[] = [
    { title: hourLabels.waiting, unit: 'percent', lines: pressureLines },
    { title: hourLabels.node, unit: 'share', lines: nodeLines },
  ]
  return [...panels, ...optionalPanels.filter(hasData)]
}

/** Builds the ECharts components of one panel. `index` gives its place in the grid and links its lines to its axes. */
function buildPanel({ period, samples, labels, lastHour }: UsageChart, panel: Panel, index: number) {
  const left = (index % columnCount) * panelWidth
  const top = Math.floor(index / columnCount) * panelHeight

  const { unitSeconds, min, interval, formatter } = axes[period]
  const endSeconds = samples.at(-1)?.time ?? 0
  // The x-axis counts back from 0 at the last sample, such as -60 to 0 minutes.
  const toX = (seconds: number): number => (seconds - endSeconds) / unitSeconds

  const { lines } = panel
  const values = lines.flatMap(({ points }) => points.flatMap(([, value]) => value ?? []))
  const { unit, divisor } = chooseUnit(panel, values)
  const legendNames = lines.length > 1 && values.length > 0 ? lines.map(({ name }) => name) : []

  // Draw each task as a band, cut off at the panel's edges. A task that is still running extends to the right edge.
  const clampX = (seconds: number): number => Math.min(0, Math.max(min, toX(seconds)))
  const bands = (lastHour?.tasks ?? []).map(({ starttime, endtime = endSeconds }) => [
    { xAxis: clampX(starttime) },
    { xAxis: clampX(endtime) },
  ])

  const series = lines.map(({ name, points }, lineIndex) => ({
    type: 'line',
    name,
    xAxisIndex: index,
    yAxisIndex: index,
    color: colors[lineIndex],
    showSymbol: values.length < minValuesForPlainLine,
    symbol: 'circle',
    symbolSize: 4,
    lineStyle: { width: 1.2 },
    data: points.map(([time, value]) => [toX(time), value === undefined ? null : value / divisor]),
    markArea: { data: lineIndex === 0 ? bands : [], itemStyle: { color: '#8c959f', opacity: 0.25 } },
  }))

  return {
    title: {
      text: `${panel.title} (${values.length > 0 ? unit : labels.noData})`,
      left: left + 6,
      top: top + 4,
      textStyle: { fontSize: 14 },
    },
    legend: {
      data: legendNames,
      left: left + 40,
      top: top + 24,
      icon: 'rect',
      itemWidth: 12,
      itemHeight: 4,
      itemGap: 20,
    },
    grid: { left: left + 46, top: top + 50, width: panelWidth - 70, height: panelHeight - 80, outerBoundsMode: 'none' },
    xAxis: { gridIndex: index, min, max: 0, interval, axisLabel: { formatter } },
    yAxis: { gridIndex: index, min: 0, splitNumber: 3, axisLine: { show: false }, axisTick: { show: false } },
    series,
  }
}

/** Returns the y-axis unit and what to divide the values by. Byte units are scaled to the largest value. */
function chooseUnit({ unit }: Panel, values: readonly number[]): { unit: string; divisor: number } {
  if (unit === 'share') return { unit: '%', divisor: 0.01 }
  if (unit === 'percent') return { unit: '%', divisor: 1 }

  // The power of 1024 (2^10) of the largest value: 0 for B, 1 for KiB and so on.
  const power = Math.floor(Math.log2(Math.max(1, ...values)) / 10)
  const perSecond = unit === 'rate' ? '/s' : ''
  return { unit: `${byteUnits[power]}${perSecond}`, divisor: 1024 ** power }
}
