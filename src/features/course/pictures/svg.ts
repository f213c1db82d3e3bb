/**
 * Minimal SVG helpers for the course's lesson illustrations. Each shape function returns a string of SVG markup, and
 * `toSvg` joins them into a document. A picture is 400 units wide, and may be displayed as small as 300 pixels.
 */

/** A picture that has been laid out in one language. */
export interface Drawing {
  /** The alt text, which describes what the picture teaches. */
  alt: string
  height: number
  /** SVG elements, from back to front. */
  shapes: string[]
}

export interface Point {
  x: number
  y: number
}

/** A rectangle whose top left corner is at `x` and `y`. */
export interface Area extends Point {
  width: number
  height: number
}

export interface Paint {
  fill?: string
  stroke?: string
  line?: 'solid' | 'dashed'
  radius?: number
}

interface TextStyle {
  size?: number
  weight?: 'normal' | 'bold'
  color?: string
  anchor?: 'start' | 'middle' | 'end'
}

export const pictureWidth = 400
export const centerX = pictureWidth / 2

export const colors = {
  white: '#ffffff',
  ink: '#1f2937',
  slate: '#475569',
  gray: '#94a3b8',
  paleGray: '#f1f5f9',
  blue: '#1d5fd1',
  paleBlue: '#dbeafe',
  green: '#15753a',
  paleGreen: '#dcfce7',
  /** The status light of a running server. */
  light: '#6ee7a0',
  red: '#c0262d',
  paleRed: '#fee9e7',
  amber: '#9a4a08',
  paleAmber: '#fdecc8',
}

/** Builds the SVG document. It has a white background, so that it's legible in a chat with a dark theme. */
export function toSvg({ height, shapes }: Drawing): string {
  const background = box({ x: 0, y: 0, width: pictureWidth, height }, { fill: colors.white, radius: 0 })
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${pictureWidth}" height="${height}">${background}${shapes.join('')}</svg>`
}

export const centerOf = ({ x, y, width, height }: Area): Point => ({ x: x + width / 2, y: y + height / 2 })

/**
 * Draws one line of text, with `y` at the vertical center of its capital letters. `words` isn't escaped, so only pass
 * the pictures' own labels.
 */
export function text(words: string, { x, y }: Point, style: TextStyle = {}): string {
  const { size = 16, weight = 'normal', color = colors.ink, anchor = 'middle' } = style
  // SVG places text by its baseline. Capital letters are about 0.72 of the font size high, so move down by half that.
  const baseline = Math.round(y + size * 0.36)
  return `<text x="${x}" y="${baseline}" font-size="${size}" font-weight="${weight}" fill="${color}" text-anchor="${anchor}">${words}</text>`
}

export const heading = (words: string, y: number): string =>
  text(words, { x: centerX, y }, { size: 18, weight: 'bold' })

export function box({ x, y, width, height }: Area, paint: Paint): string {
  return `<rect x="${x}" y="${y}" width="${width}" height="${height}" rx="${paint.radius ?? 8}" ${toAttributes(paint, 2)}/>`
}

export function circle({ x, y }: Point, radius: number, paint: Paint): string {
  return `<circle cx="${x}" cy="${y}" r="${radius}" ${toAttributes(paint, 2)}/>`
}

/** Draws an SVG path. `route` is its `d` attribute. */
export function path(route: string, paint: Paint, thickness = 2): string {
  return `<path d="${route}" stroke-linecap="round" stroke-linejoin="round" ${toAttributes(paint, thickness)}/>`
}

/** Draws a path with an arrowhead, which extends 10 units beyond the end of `route`. */
export function arrow(route: string, color: string): string {
  const id = `head-${color.slice(1)}`
  const head = `<marker id="${id}" orient="auto" overflow="visible"><path d="M-1 -2L2.5 0L-1 2Z" fill="${color}"/></marker>`
  return `${head}<path d="${route}" marker-end="url(#${id})" ${toAttributes({ stroke: color }, 4)}/>`
}

function toAttributes({ fill = 'none', stroke = 'none', line = 'solid' }: Paint, thickness: number): string {
  const dashes = line === 'dashed' ? `${thickness * 2} ${thickness * 2.5}` : 'none'
  return `fill="${fill}" stroke="${stroke}" stroke-width="${thickness}" stroke-dasharray="${dashes}"`
}
