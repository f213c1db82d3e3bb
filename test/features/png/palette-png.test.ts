import { expect, test } from 'vitest'
import { toDataUrl } from '../../../src/features/png/data-url.ts'
import { encodeWithPalette } from '../../../src/features/png/palette-png.ts'
import { renderSvg } from '../../../src/features/png/render.ts'

const wrap = (content: string): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" width="61" height="20">${content}</svg>`

test('a drawing looks the same after it was stored with a palette', async () => {
  const original = await renderSvg(
    wrap('<rect width="61" height="20" fill="#f1f5f9"/><text x="4" y="16" font-size="16" fill="#1d5fd1">web1</text>'),
  )
  const png = await encodeWithPalette(original, ['#ffffff', '#f1f5f9', '#1d5fd1'])
  const { pixels } = await renderSvg(
    wrap(`<image width="61" height="20" image-rendering="optimizeSpeed" href="${toDataUrl(png)}"/>`),
  )

  const differences = Array.from(original.pixels, (value, offset) => Math.abs(value - pixels[offset]!))
  expect(Math.max(...differences)).toBeLessThanOrEqual(20)
  expect(pixels.toString('hex', 0, 3)).toBe('f1f5f9')
})
