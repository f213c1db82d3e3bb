/**
 * The shapes that several lesson illustrations share: nodes, VMs, disks and result banners. Each function returns SVG
 * markup. States differ by a symbol or an outline as well as by color.
 */
import { type Area, box, centerOf, circle, colors, type Paint, type Point, path, text } from './svg.ts'

export type DrawnOutcome = 'good' | 'bad'
export type DrawnNodeState = 'online' | 'failed'
export type DiskState = 'filled' | 'empty' | 'lost'

export const outcomeColors = {
  good: { strong: colors.green, pale: colors.paleGreen },
  bad: { strong: colors.red, pale: colors.paleRed },
}

export const nodePaints: Record<DrawnNodeState, Paint> = {
  online: { fill: colors.paleGray, stroke: colors.slate },
  failed: { fill: colors.paleRed, stroke: colors.red, line: 'dashed' },
}

const diskPaints: Record<DiskState, Paint> = {
  filled: { fill: colors.blue, stroke: colors.ink },
  empty: { fill: colors.white, stroke: colors.gray },
  lost: { fill: colors.white, stroke: colors.red, line: 'dashed' },
}

/** Draws a check mark (`good`) or a cross (`bad`) in a circle. */
export function badge(outcome: DrawnOutcome, center: Point): string {
  const sign = outcome === 'good' ? 'm-6 0l4 5l8 -9' : 'm-5 -5l10 10m0 -10l-10 10'
  return (
    circle(center, 13, { fill: outcomeColors[outcome].strong, stroke: colors.white }) +
    path(`M${center.x} ${center.y}${sign}`, { stroke: colors.white }, 3)
  )
}

/** Draws a server, with its name and a status light in a title bar that takes up the top 28 units. */
export function node(name: string, area: Area, state: DrawnNodeState = 'online'): string {
  const { x, y, width } = area
  const body = box(area, nodePaints[state])
  const color = state === 'online' ? colors.slate : colors.red
  // A rectangle with rounded top corners.
  const titleBar = path(`M${x} ${y + 28}v-20q0 -8 8 -8h${width - 16}q8 0 8 8v20z`, { fill: color, stroke: color })
  const label = text(name, { x: x + 10, y: y + 13 }, { size: 17, weight: 'bold', color: colors.white, anchor: 'start' })

  const lightAt = { x: x + width - 16, y: y + 14 }
  const light = state === 'online' ? circle(lightAt, 5, { fill: colors.light }) : badge('bad', lightAt)
  return body + titleBar + label + light
}

/** Draws a running VM centered on the point, or a dashed outline where the VM is absent. */
export function vm(name: string, { x, y }: Point, state: 'running' | 'absent'): string {
  const area = { x: x - 45, y: y - 20, width: 90, height: 40 }
  if (state === 'absent') {
    const outline = box(area, { fill: colors.white, stroke: colors.gray, line: 'dashed' })
    return outline + text(name, { x, y }, { size: 17, color: colors.slate })
  }

  return (
    box(area, { fill: colors.blue }) +
    path(`M${x - 35} ${y - 6}l10 6l-10 6z`, { fill: colors.white }) +
    text(name, { x: x + 9, y }, { size: 17, weight: 'bold', color: colors.white })
  )
}

/** Draws a disk as a cylinder. A `filled` disk shows `label`, the name of the data that it holds. */
export function disk(area: Area, state: DiskState, label: string): string {
  const { x, y, width, height } = area
  const paint = diskPaints[state]
  // The cylinder's ends are ellipses with a vertical radius of 7. `arc` is half of one, still without its end point.
  const arc = `a${width / 2} 7 0 0 0`
  const side = path(`M${x} ${y + 7}v${height - 14}${arc} ${width} 0v${14 - height}`, paint)
  const lidFill = state === 'filled' ? colors.paleBlue : colors.white
  const lid = path(`M${x} ${y + 7}${arc} ${width} 0${arc} ${-width} 0`, { ...paint, fill: lidFill })

  const front = { x: x + width / 2, y: y + height / 2 + 6 }
  if (state === 'lost') return side + lid + badge('bad', front)
  if (state === 'empty') return side + lid
  return side + lid + text(label, front, { size: 17, weight: 'bold', color: colors.white })
}

/** Draws a banner across the picture that states the outcome, such as "The website stays up". It's 36 units high. */
export function verdict(outcome: DrawnOutcome, words: string, y: number): string {
  const area = { x: 12, y, width: 376, height: 36 }
  const { strong, pale } = outcomeColors[outcome]
  const middle = centerOf(area).y
  return (
    box(area, { fill: pale, radius: 18 }) +
    badge(outcome, { x: 31, y: middle }) +
    text(words, { x: 212, y: middle }, { weight: 'bold', color: strong })
  )
}
