import type { Words } from '../../core/ports.ts'
import type { UsageSample } from '../../proxmox/port.ts'

/** CPU, memory, disk and network of a guest in the last day. */
export interface UsageChart {
  kind: 'usage'
  samples: UsageSample[]
  labels: Words['guests']['chart']
}

type Measure = Exclude<keyof UsageSample, 'time'>

const panels: { title: 'cpu' | 'mem' | 'disk' | 'network'; measures: Measure[] }[] = [
  { title: 'cpu', measures: ['cpu'] },
  { title: 'mem', measures: ['mem'] },
  { title: 'disk', measures: ['diskread', 'diskwrite'] },
  { title: 'network', measures: ['netin', 'netout'] },
]

const panelWidth = 300
const panelHeight = 170
const colors = ['#1f6feb', '#d4760a']
const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

/** Four panels as options of ECharts. Times are hours before the last sample, so they are the same in every time zone. */
export function usageChartOf({ samples, labels }: UsageChart) {
  const end = samples.at(-1)?.time ?? 0
  const parts = panels.map(({ title, measures }, i) => {
    const [left, top] = [(i % 2) * panelWidth, Math.floor(i / 2) * panelHeight]
    const values = samples.flatMap((sample) => measures.flatMap((measure) => sample[measure] ?? []))
    const power = Math.floor(Math.log2(Math.max(1, ...values)) / 10)
    const [unit, divisor] =
      title === 'cpu' ? ['%', 0.01] : [`${byteUnits[power]}${title === 'mem' ? '' : '/s'}`, 1024 ** power]
    const names = measures.length > 1 && values.length > 0 ? measures.map((measure) => labels[measure]) : []
    return {
      title: {
        text: `${labels[title]} (${values.length > 0 ? unit : labels.noData})`,
        left: left + 6,
        top: top + 4,
        textStyle: { fontSize: 14 },
      },
      legend: { data: names, left: left + 40, top: top + 24, icon: 'rect', itemWidth: 12, itemHeight: 4, itemGap: 20 },
      grid: {
        left: left + 46,
        top: top + 50,
        width: panelWidth - 70,
        height: panelHeight - 80,
        outerBoundsMode: 'none',
      },
      xAxis: { gridIndex: i, min: -24, max: 0, interval: 8, axisLabel: { formatter: '{value} h' } },
      yAxis: { gridIndex: i, min: 0, splitNumber: 3, axisLine: { show: false }, axisTick: { show: false } },
      series: measures.map((measure, n) => ({
        ...{ type: 'line', name: labels[measure], xAxisIndex: i, yAxisIndex: i, color: colors[n] },
        // A few minutes of a new guest are too short for a line.
        ...{ showSymbol: values.length < 30, symbol: 'circle', symbolSize: 4, lineStyle: { width: 1.2 } },
        data: samples.map(({ time, [measure]: value }) => [
          (time - end) / 3600,
          value === undefined ? null : value / divisor,
        ]),
      })),
    }
  })
  const keys = ['title', 'legend', 'grid', 'xAxis', 'yAxis', 'series'] as const
  const option = {
    animation: false,
    backgroundColor: '#ffffff',
    textStyle: { fontFamily: 'DejaVu Sans' },
    ...Object.fromEntries(keys.map((key) => [key, parts.flatMap((part): unknown => part[key])])),
  }
  return { width: 2 * panelWidth, height: 2 * panelHeight, option }
}
