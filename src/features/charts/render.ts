import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** With its own font, the same data gives the same picture on every machine. */
const fontFaces = ['DejaVuSans.ttf', 'DejaVuSans-Bold.ttf']

/** Turns an SVG into a PNG that is `zoom` times its size. The process goes on meanwhile. */
export async function renderPng(svg: string, zoom: number): Promise<Buffer> {
  // Most processes never draw, so they do not load the native library.
  const { renderAsync } = await import('@resvg/resvg-js')
  const font = {
    fontFiles: fontFaces.map((face) => require.resolve(`dejavu-fonts-ttf/ttf/${face}`)),
    loadSystemFonts: false,
    defaultFontFamily: 'DejaVu Sans',
  }

  const image = await renderAsync(svg, { fitTo: { mode: 'zoom', value: zoom }, font })
  return image.asPng()
}
