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
const font = { fontFamily: 'DejaVu Sans', color: textColour, fontSize: 15 }
/** A phone shows the picture about 340 px wide, so its text is then 11 px high. */
const width = 480
const titleMargin = 10
const lineHeight = 20
const rowHeight = 30
// These are the margins around the timeline's rows. `top` is for the marks' labels, and comes after the title.
const margins = { left: 112, right: 92, top: 56, bottom: 84 }
const maxNameLength = 12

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

/** Builds the chart's title. A line that is too long is truncated, so that the title's height is known. */
const buildTitle = (text: string) => ({
  text,
  left: titleMargin,
  top: titleMargin,
  padding: 0,
  textStyle: { ...font, fontWeight: 'normal', width: width - 2 * titleMargin, overflow: 'truncate', lineHeight },
})

/** Builds an axis in seconds with up to six ticks, the last of which is at its end. */
function buildSecondsAxis(name: string, highest: number) {
  const steps = [1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600, 900, 1800, 3600]
  const interval = steps.find((step) => highest / step <= 5) ?? 7200
  return {
    type: 'value',
    min: 0,
    max: Math.ceil(highest / interval) * interval,
    interval,
    name,
    nameTextStyle: font,
    axisLabel: font,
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
      const style = { ...font, text: rows[Number(api.value(0))]!.note, fill: textColour }
      return { type: 'text', x: x + 6, y: y - 8, style }
    },
  }
  // Give each label its own line, because two marks can be close together.
  const lines = marks.map(({ at, label }, index) => ({
    xAxis: at / 1000,
    label: { formatter: label, distance: 4 + (marks.length - 1 - index) * lineHeight },
  }))
  const top = titleMargin + title.split('\n').length * lineHeight + margins.top
  return {
    height: top + margins.bottom + rows.length * rowHeight,
    title: buildTitle(title),
    legend: {
      bottom: 4,
      data: states.map((state) => legend[state]),
      textStyle: font,
      icon: 'roundRect',
      itemGap: 24,
    },
    grid: { ...margins, top },
    xAxis: { ...buildSecondsAxis(axis, end), nameLocation: 'middle', nameGap: 30 },
    yAxis: {
      type: 'category',
      inverse: true,
      data: rows.map(({ name }) => shortenName(name)),
      axisLabel: font,
      axisTick: { show: false },
    },
    series: [
      ...bands,
      notes,
      // This series has no data. It only carries the dashed vertical lines.
      { type: 'line', data: [], markLine: dashedLines({ rotate: 0, position: 'start' }, lines) },
    ],
  }
}

/** Shortens a long name in the middle, since similar guests often differ only in the number at the end. */
const shortenName = (name: string): string =>
  name.length > maxNameLength ? `${name.slice(0, maxNameLength - 5)}…${name.slice(-4)}` : name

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
  const grid = { left: 56, right: 8, top: 76, bottom: 96 }
  const highest = Math.max(...bars.map(({ seconds }) => seconds), 1)
  const labelWidth = (width - grid.left - grid.right) / bars.length - 8
  return {
    height: 380,
    title: buildTitle(title),
    grid,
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
        label: { show: true, position: 'top', ...font, formatter: '{c} s', backgroundColor: '#ffffff' },
      },
    ],
  }
}
