import { describe, expect, test } from 'vitest'
import { languages } from '../../../src/core/language.ts'
import { drawPicture, pictureNames } from '../../../src/features/course/pictures/pictures.ts'

const maxBytes = 100_000

describe.each(pictureNames)('the picture %s', (name) => {
  test.each(languages)('is a small PNG that fits a phone and has a description, in %s', async (language) => {
    const { alt, url } = await drawPicture(name, language)
    const [prefix, base64 = ''] = url.split(',')
    const png = Buffer.from(base64, 'base64')

    expect(prefix).toBe('data:image/png;base64')
    expect(png.toString('latin1', 1, 4)).toBe('PNG')
    expect(png.length).toBeLessThan(maxBytes)
    expect(png.readUInt32BE(20) / png.readUInt32BE(16), 'height by width').toBeLessThanOrEqual(1.1)
    expect(alt).toMatch(/^.{40,}\.$/)
  })
})

test('students who open a lesson at once share one drawing for each language', async () => {
  const [first, second, spanish] = await Promise.all([
    drawPicture('votes', 'en'),
    drawPicture('votes', 'en'),
    drawPicture('votes', 'es'),
  ])

  expect(second).toBe(first)
  expect(spanish.url).not.toBe(first.url)
  expect(spanish.alt).not.toBe(first.alt)
})
