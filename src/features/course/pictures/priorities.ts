/**
 * The lesson illustration of how HA picks a node by priority: pve1 fails, and web1 fails over to pve2, which has the
 * highest remaining priority.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { type DrawnNodeState, node, verdict, vm } from './shapes.ts'
import { arrow, box, colors, type Drawing, heading, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'pve1 has priority 3, pve2 has 2 and pve3 has 1. When pve1 fails, HA starts web1 on pve2, which has the highest priority that is left.',
    heading: 'Where does web1 go if pve1 fails?',
    priority: 'priority',
    verdict: 'To the highest priority left',
  },
  es: {
    alt: 'pve1 tiene prioridad 3, pve2 tiene 2 y pve3 tiene 1. Si pve1 falla, HA inicia web1 en pve2, que tiene la prioridad más alta de las que quedan.',
    heading: '¿Adónde va web1 si falla pve1?',
    priority: 'prioridad',
    verdict: 'A la mayor prioridad que queda',
  },
})

const nodes: { name: string; priority: number; state: DrawnNodeState; x: number }[] = [
  { name: 'pve1', priority: 3, state: 'failed', x: 13 },
  { name: 'pve2', priority: 2, state: 'online', x: 142 },
  { name: 'pve3', priority: 1, state: 'online', x: 271 },
]

const floorY = 304
const stepHeight = 50

/** Draws the nodes on a podium, where a higher priority means a higher step. */
export function layOutPriorities(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [heading(strings.heading, 24)]

  for (const { name, priority, state, x } of nodes) {
    const height = priority * stepHeight + 12
    const y = floorY - height
    shapes.push(
      box({ x: x - 1, y, width: 118, height }, { fill: colors.paleAmber }),
      text(strings.priority, { x: x + 58, y: y + 15 }, { color: colors.amber }),
      text(String(priority), { x: x + 58, y: y + 41 }, { size: 28, weight: 'bold', color: colors.amber }),
      node(name, { x, y: y - 94, width: 116, height: 88 }, state),
    )
  }

  // Draw web1 as an outline on pve1 and running on pve2, with an arrow from the one node to the other.
  shapes.push(
    vm('web1', { x: 71, y: 106 }, 'absent'),
    vm('web1', { x: 200, y: 156 }, 'running'),
    arrow('M135 62H176Q200 62 200 84', colors.blue),
    text('failover', { x: 214, y: 68 }, { size: 17, weight: 'bold', color: colors.blue, anchor: 'start' }),
    verdict('good', strings.verdict, floorY + 12),
  )
  return { alt: strings.alt, height: floorY + 60, shapes }
}
