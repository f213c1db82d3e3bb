/**
 * The worker thread of `draw` in draw.ts: it receives the data of a chart and answers with a PNG.
 *
 * ECharts renders the chart to an SVG string, which needs no browser and no canvas, and resvg turns that into pixels.
 * An error is not caught here: it ends the thread, and `draw` rejects with it.
 */
import { createRequire } from 'node:module'
import { parentPort } from 'node:worker_threads'
import type { EChartsCoreOption } from 'echarts'
import { layOutUsageChart, type UsageChart } from '../../cluster/guests/usage-chart.ts'
import { layOutPlatformChart, type PlatformChart } from '../course/platform-chart.ts'
import { layOutDrillChart } from '../drills/picture/options.ts'
import type { Picture } from '../drills/report/report-picture.ts'
import { renderSvgSync } from '../png/render.ts'

/** The data of a chart. Its options are made in the thread, because they contain functions. */
export type Chart = Picture | UsageChart | PlatformChart

const require = createRequire(import.meta.url)

// The single file loads several times faster than the package's many modules, and needs less memory.
const { init }: typeof import('echarts') = require('echarts/dist/echarts.min.js')

function layOut(data: Chart): { width: number; height: number; option: EChartsCoreOption } {
  if (data.kind === 'usage') return layOutUsageChart(data)
  if (data.kind === 'platforms') return layOutPlatformChart(data)
  return layOutDrillChart(data)
}

parentPort?.on('message', (data: Chart) => {
  const { width, height, option } = layOut(data)
  const chart = init(null, undefined, { renderer: 'svg', ssr: true, width, height })
  chart.setOption(option)
  const svg = chart.renderToSVGString()
  chart.dispose()

  parentPort?.postMessage(renderSvgSync(svg).asPng())
})
