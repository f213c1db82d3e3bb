/**
 * Builds the ECharts options for the pictures in the reports of drills (node failures caused on purpose). Sizes are in
 * pixels.
 *
 * There are two charts. The timeline of a drill has a row for the node and one for each guest, with coloured bands that
 * show when it was up or down. The bands are drawn as rectangles by `custom` series. The trend chart has one bar per
 * drill, which shows its longest downtime.
 */
import type { BandState, Bands, Picture, Trend } from '../report/report-picture.ts'

const colours: Record<BandState, string> = {
  up: '#2f9e63',
  leaving: '#e3b341',
  down: '#c93c37',
  unknown: '#9aa4af',
}

const textColour = '#1f2328'
const font = { fontFamily: 'DejaVu Sans', color: textColour }
const width = 960
// `right`, `top` and `bottom` are the margins around the timeline's rows.
const right = 150
const rowHeight = 44
const top = 120
const bottom = 90

interface SizedChart {
  width: number
  height: number
  option: Record<string, unknown>
}

/** Returns the chart's size and ECharts options. The width suits a phone that is held upright. */
export function layOutDrillChart(picture: Picture): SizedChart {
  const { height, ...option } =
    picture.kind === 'bands' ? buildBandsChart(picture.bands) : buildTrendChart(picture.trend)
  return { width, height, option: { animation: false, backgroundColor: '#ffffff', ...option } }
}

/** How much wider bold text is than ECharts assumes. Without a canvas, it measures all text as if it weren't bold. */
const boldWidthFactor = 1.4

/** Builds the chart's title, which wraps if it is too long. */
const buildTitle = (text: string) => ({
  text,
  left: 24,
  top: 18,
  textStyle: {
    ...font,
    fontSize: 22,
    fontWeight: 'bold',
    width: (width - 2 * 24) / boldWidthFactor,
    overflow: 'break',
    lineHeight: 28,
  },
})

/** Builds an axis in seconds with about eight ticks, the last of which is at its end. */
function buildSecondsAxis(name: string, highest: number) {
  const steps = [1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600, 900, 1800, 3600]
  const interval = steps.find((step) => highest / step <= 9) ?? 7200
  return {
    type: 'value',
    min: 0,
    max: Math.ceil(highest / interval) * interval,
    interval,
    name,
    nameTextStyle: { ...font, fontSize: 13 },
    axisLabel: { ...font, fontSize: 13 },
    splitLine: { lineStyle: { color: '#d0d7de' } },
  }
}

const dashedLines = (label: object, data: object[]) => ({
  symbol: 'none',
  silent: true,
  lineStyle: { color: textColour, type: 'dashed', width: 1 },
  label: { ...font, ...label },
  data,
})

function buildBandsChart({ title, to, rows, marks, legend, axis }: Bands) {
  const spans = rows.flatMap((row, index) => row.spans.map((span) => ({ ...span, index })))
  const states = (Object.keys(colours) as BandState[]).filter((state) => spans.some((span) => span.state === state))
  const end = Math.max(to / 1000, 1)
  // One series per state, so that each gets a legend entry. A data item is `[row, from, to]`, with times in seconds.
  const bands = states.map((state) => ({
    type: 'custom',
    name: legend[state],
    itemStyle: { color: colours[state] },
    encode: { x: [1, 2], y: 0 },
    data: spans.filter((span) => span.state === state).map((span) => [span.index, span.from / 1000, span.to / 1000]),
    renderItem: drawBand(colours[state]),
  }))
  // Print each row's note to the right of its bands.
  const notes = {
    type: 'custom',
    data: rows.flatMap(({ note }, row) => (note === undefined ? [] : [[row, end, note]])),
    renderItem: (_: unknown, api: RenderItemApi) => {
      const [x, y] = api.coord([api.value(1), api.value(0)])
      const style = {
        text: rows[Number(api.value(0))]!.note,
        fontFamily: font.fontFamily,
        fontSize: 14,
        fill: textColour,
      }
      return { type: 'text', x: x + 8, y: y - 8, style }
    },
  }
  const lines = marks.map(({ at, label }) => ({ xAxis: at / 1000, label: { formatter: label } }))
  return {
    height: top + bottom + rows.length * rowHeight,
    title: buildTitle(title),
    legend: {
      bottom: 12,
      data: states.map((state) => legend[state]),
      textStyle: { ...font, fontSize: 14 },
      icon: 'roundRect',
      itemGap: 34,
    },
    grid: { left: 170, right, top, bottom },
    xAxis: { ...buildSecondsAxis(axis, end), nameLocation: 'middle', nameGap: 30 },
    yAxis: {
      type: 'category',
      inverse: true,
      data: rows.map(({ name }) => (name.length > 20 ? `${name.slice(0, 19)}…` : name)),
      axisLabel: { ...font, fontSize: 14 },
      axisTick: { show: false },
    },
    series: [
      ...bands,
      notes,
      // This series has no data. It only carries the dashed vertical lines.
      { type: 'line', data: [], markLine: dashedLines({ fontSize: 12, rotate: 0, position: 'start' }, lines) },
    ],
  }
}

interface RenderItemApi {
  value(dimension: number): number | string
  coord(point: (number | string)[]): [number, number]
  size(point: number[]): [number, number]
}

/** Returns an ECharts `renderItem` callback that draws a band over 62% of its row's height, at least 2 pixels wide. */
const drawBand = (fill: string) => (_: unknown, api: RenderItemApi) => {
  const [x, y] = api.coord([api.value(1), api.value(0)])
  const [end] = api.coord([api.value(2), api.value(0)])
  const height = api.size([0, 1])[1] * 0.62
  return {
    type: 'rect',
    shape: { x, y: y - height / 2, width: Math.max(end - x, 2), height, r: 3 },
    style: { fill },
  }
}

function buildTrendChart({ title, axis, bars }: Trend) {
  const left = 80
  const highest = Math.max(...bars.map(({ seconds }) => seconds), 1)
  const labelWidth = (width - 2 * left) / bars.length - 8
  return {
    height: 560,
    title: buildTitle(title),
    grid: { left, right: left, top: 90, bottom: 110 },
    xAxis: {
      type: 'category',
      data: bars.map(({ label }) => label),
      axisLabel: { ...font, fontSize: 13, interval: 0, width: labelWidth, overflow: 'break', lineHeight: 17 },
      axisTick: { show: false },
    },
    yAxis: buildSecondsAxis(axis, highest),
    series: [
      {
        type: 'bar',
        barMaxWidth: 60,
        data: bars.map(({ seconds, ok }) => ({
          value: seconds,
          itemStyle: { color: ok ? colours.up : colours.down },
        })),
        label: { show: true, position: 'top', ...font, fontSize: 14, formatter: '{c} s', backgroundColor: '#ffffff' },
      },
    ],
  }
}
