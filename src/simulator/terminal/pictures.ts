/**
 * Renders text consoles and a simple desktop as pixels, for the screens of simulated VMs. The letters are twice as
 * large as on a real console, so that they are legible on a phone.
 */
import { GLYPH_WIDTH, getGlyph } from './font.ts'

export interface Size {
  width: number
  height: number
}

export interface Picture extends Size {
  /** One `0xRRGGBB` value per pixel, row by row. */
  colors: Uint32Array
}

interface Point {
  x: number
  y: number
}

export const TEXT_SIZE: Size = { width: 720, height: 400 }
export const DESKTOP_SIZE: Size = { width: 1920, height: 1080 }
export const COLORS = { black: 0x000000, blue: 0x0000aa, text: 0xdddddd, titleBar: 0x39424e, window: 0x1c2026 }

/** The size at which each pixel of the font is drawn. */
const DOT: Size = { width: 2, height: 2 }
/** The space for one character, including the gap to its neighbours. */
const CELL: Size = { width: 12, height: 20 }
const MARGIN = 2

/**
 * Draws a text console, by default with 60 columns and 20 rows. Long lines are truncated, and if there are too many
 * lines, only the last ones are shown.
 */
export function drawConsole(lines: readonly string[], background = COLORS.black, size = TEXT_SIZE): Picture {
  const picture = { ...size, colors: new Uint32Array(size.width * size.height).fill(background) }
  drawText(picture, { x: 0, y: 0 }, lines.slice(-Math.floor(size.height / CELL.height)))
  return picture
}

/** Draws a window on a gradient background, which has too many colours for a palette-based PNG. */
export function drawDesktop(title: string, lines: readonly string[]): Picture {
  const { width, height } = DESKTOP_SIZE
  const colors = new Uint32Array(width * height).map((_, index) => {
    const xFraction = (index % width) / width
    const yFraction = index / width / height
    return ((20 + 90 * xFraction) << 16) | ((60 + 70 * yFraction) << 8) | (190 - 60 * xFraction)
  })
  const picture = { width, height, colors }

  fillRectangle(picture, { x: 0, y: height - 48 }, { width, height: 48 }, COLORS.titleBar)
  fillRectangle(picture, { x: 400, y: 200 }, { width: 1000, height: 40 }, COLORS.titleBar)
  fillRectangle(picture, { x: 400, y: 240 }, { width: 1000, height: 560 }, COLORS.window)
  drawText(picture, { x: 412, y: 210 }, [title])
  drawText(picture, { x: 412, y: 252 }, lines.slice(-25))
  return picture
}

function drawText(picture: Picture, corner: Point, lines: readonly string[]): void {
  const columnCount = Math.floor((picture.width - corner.x) / CELL.width)
  for (const [row, line] of lines.entries()) {
    for (const [column, character] of [...line].slice(0, columnCount).entries()) {
      const x = corner.x + MARGIN + column * CELL.width
      drawGlyph(picture, { x, y: corner.y + MARGIN + row * CELL.height }, getGlyph(character))
    }
  }
}

function drawGlyph(picture: Picture, { x, y }: Point, rows: readonly number[]): void {
  for (const [row, bits] of rows.entries()) {
    for (let column = 0; column < GLYPH_WIDTH; column++) {
      const isLit = (bits >> (GLYPH_WIDTH - 1 - column)) & 1
      if (isLit) fillRectangle(picture, { x: x + column * DOT.width, y: y + row * DOT.height }, DOT, COLORS.text)
    }
  }
}

function fillRectangle(picture: Picture, { x, y }: Point, { width, height }: Size, color: number): void {
  for (let row = y; row < y + height; row++) {
    const start = row * picture.width + x
    picture.colors.fill(color, start, start + width)
  }
}
