/** Renders SVG to pixels with resvg, so that charts and lesson pictures can be posted in a chat as PNGs. */
import { createRequire } from 'node:module'
import type { RenderedImage } from '@resvg/resvg-js'

/** Twice the size, for the screens of phones. */
const zoom = 2

const require = createRequire(import.meta.url)

/** With its own font, the same data gives the same picture on every machine. */
const fontFaces = ['DejaVuSans.ttf', 'DejaVuSans-Bold.ttf']

/** Turns an SVG into pixels. The process goes on meanwhile. */
export async function renderSvg(svg: string): Promise<RenderedImage> {
  // Most processes never draw, so they do not load the native library.
  const { renderAsync } = await import('@resvg/resvg-js')
  const font = {
    fontFiles: fontFaces.map((face) => require.resolve(`dejavu-fonts-ttf/ttf/${face}`)),
    loadSystemFonts: false,
    defaultFontFamily: 'DejaVu Sans',
  }

  return renderAsync(svg, { fitTo: { mode: 'zoom', value: zoom }, font })
}
