/**
 * The worker thread behind `draw` in draw.ts. It receives a chart's data as a message and replies with a PNG.
 *
 * ECharts renders the chart to an SVG string, which needs neither a browser nor a canvas, and resvg rasterizes the SVG.
 * Errors are deliberately not caught here: they terminate the thread, and `draw` rejects with them.
 */
import { createRequire } from 'node:module'
import { parentPort } from 'node:worker_threads'
import type { EChartsCoreOption } from 'echarts'
import { layOutUsageChart, type UsageChart } from '../../cluster/guests/usage-chart.ts'
import { layOutPlatformChart, type PlatformChart } from '../course/platform-chart.ts'
import { layOutDrillChart } from '../drills/picture/options.ts'
import type { Picture } from '../drills/report/report-picture.ts'
import { renderSvgSync } from '../png/render.ts'

/** A chart's data. Its ECharts options are built in this thread, because their functions can't be sent to it. */
export type Chart = Picture | UsageChart | PlatformChart

const require = createRequire(import.meta.url)

// The single-file bundle loads several times faster than the package's separate modules, and uses less memory.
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
