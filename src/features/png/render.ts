/** Renders SVG to pixels with resvg, so that charts and lesson pictures can be posted in a chat as PNGs. */
import { createRequire } from 'node:module'
import type { RenderedImage, ResvgRenderOptions } from '@resvg/resvg-js'

/** Twice the size, for the screens of phones. */
const zoom = 2

const require = createRequire(import.meta.url)

/** With its own font, the same data gives the same picture on every machine. */
const fontFaces = ['DejaVuSans.ttf', 'DejaVuSans-Bold.ttf']

/** Most processes never draw, so they do not load the native library. */
const loadResvg = (): typeof import('@resvg/resvg-js') => require('@resvg/resvg-js')

function buildOptions(): ResvgRenderOptions {
  const fontFiles = fontFaces.map((face) => require.resolve(`dejavu-fonts-ttf/ttf/${face}`))
  const font = { fontFiles, loadSystemFonts: false, defaultFontFamily: 'DejaVu Sans' }
  return { fitTo: { mode: 'zoom', value: zoom }, font }
}

/** Turns an SVG into pixels. The process goes on meanwhile. */
export const renderSvg = (svg: string): Promise<RenderedImage> => loadResvg().renderAsync(svg, buildOptions())

/** For a thread that may block. It needs less memory, because each thread of Node's pool keeps what it has once allocated. */
export function renderSvgSync(svg: string): RenderedImage {
  const { Resvg } = loadResvg()
  return new Resvg(svg, buildOptions()).render()
}
