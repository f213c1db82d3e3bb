/**
 * Lays out the bar chart for `learn compare`, in which students compare virtualization platforms by assigning a weight
 * to each criterion. The chart is rendered by `charts/draw-thread.ts`.
 */
import type { EChartsCoreOption } from 'echarts'
import { criteria, hypervisors, totalOf, type Weights } from './platforms.ts'

export interface PlatformChart {
  kind: 'platforms'
  weights: Weights
  labels: Record<keyof Weights, string>
}

/** One color for each criterion, in the order of `criteria`. */
const colors = ['#1f6feb', '#b35900', '#1a7f37', '#8250df', '#bf3989', '#57606a']

/** Builds the ECharts options for one horizontal bar per platform, with a segment for each weighted score. */
export function layOutPlatformChart({ weights, labels }: PlatformChart): {
  width: number
  height: number
  option: EChartsCoreOption
} {
  const series = criteria
    .filter((criterion) => weights[criterion] > 0)
    .map((criterion) => ({
      type: 'bar',
      stack: 'total',
      name: `${labels[criterion]} ×${weights[criterion]}`,
      color: colors[criteria.indexOf(criterion)],
      itemStyle: { borderColor: '#ffffff', borderWidth: 1 },
      label: { show: true, color: '#ffffff' },
      data: hypervisors.map(({ scores }) => scores[criterion] * weights[criterion]),
    }))
  const option = {
    animation: false,
    backgroundColor: '#ffffff',
    textStyle: { fontFamily: 'DejaVu Sans' },
    legend: { top: 190, left: 16, width: 530, itemGap: 26, itemWidth: 14 },
    grid: { left: 150, right: 20, top: 12, height: 170, outerBoundsMode: 'none' },
    xAxis: { show: false, max: 'dataMax' },
    yAxis: {
      type: 'category',
      inverse: true,
      axisLabel: { fontSize: 14, fontWeight: 'bold' },
      data: hypervisors.map((platform) => `${platform.name}: ${totalOf(platform, weights)}`),
    },
    series,
  }
  return { width: 600, height: 272, option }
}
