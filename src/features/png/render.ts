/** Renders SVG to pixels with resvg, so that charts and lesson pictures can be posted in a chat as PNGs. */
import { createRequire } from 'node:module'
import type { RenderedImage, ResvgRenderOptions } from '@resvg/resvg-js'

/** Render at twice the size, so that images are sharp on phone screens. */
const zoom = 2

const require = createRequire(import.meta.url)

/** We use our own copy of the font, so that the same data produces the same image on every machine. */
const fontFaces = ['DejaVuSans.ttf', 'DejaVuSans-Bold.ttf']

/** Loads the native library on demand, because most processes never draw anything. */
const loadResvg = (): typeof import('@resvg/resvg-js') => require('@resvg/resvg-js')

function buildOptions(): ResvgRenderOptions {
  const fontFiles = fontFaces.map((face) => require.resolve(`dejavu-fonts-ttf/ttf/${face}`))
  const font = { fontFiles, loadSystemFonts: false, defaultFontFamily: 'DejaVu Sans' }
  return { fitTo: { mode: 'zoom', value: zoom }, font }
}

/** Renders an SVG to pixels without blocking the event loop. */
export const renderSvg = (svg: string): Promise<RenderedImage> => loadResvg().renderAsync(svg, buildOptions())

/**
 * Renders an SVG synchronously, for a thread that can afford to block. This uses less memory than `renderSvg`, because
 * each thread in Node's pool holds on to the memory that it has allocated.
 */
export function renderSvgSync(svg: string): RenderedImage {
  const { Resvg } = loadResvg()
  return new Resvg(svg, buildOptions()).render()
}
