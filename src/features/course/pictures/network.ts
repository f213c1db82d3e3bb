/**
 * The lesson illustration of three nodes with two separate networks: one on the left for the nodes and Corosync, and
 * one on the right for the VMs.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { node } from './shapes.ts'
import { box, centerOf, colors, type Drawing, path, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'Each node has two separate networks. The card eno1 serves the bridge vmbr0, with the address of the node and Corosync. The card eno2 serves the bridge vmbr1, with the VMs.',
    nodes: 'Nodes’ network',
    corosync: 'with Corosync',
    guests: 'VMs’ network',
    ownCable: 'on its own cable',
    vms: 'VMs',
  },
  es: {
    alt: 'Cada nodo tiene dos redes separadas. La tarjeta eno1 sirve al bridge vmbr0, con la dirección del nodo y Corosync. La tarjeta eno2 sirve al bridge vmbr1, con las VM.',
    nodes: 'Red de los nodos',
    corosync: 'con Corosync',
    guests: 'Red de las VM',
    ownCable: 'con cable propio',
    vms: 'las VM',
  },
})

const nodes = [
  { name: 'pve1', address: '172.16.1.103', y: 62 },
  { name: 'pve2', address: '172.16.1.104', y: 170 },
  { name: 'pve3', address: '172.16.1.105', y: 278 },
]

/** The vertical distance from the top of a node to its cables. */
const cableOffset = 63

export function layOutNetwork(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [
    text(strings.nodes, { x: 30, y: 20 }, { size: 17, weight: 'bold', color: colors.amber, anchor: 'start' }),
    text(strings.corosync, { x: 30, y: 42 }, { color: colors.amber, anchor: 'start' }),
    text(strings.guests, { x: 370, y: 20 }, { size: 17, weight: 'bold', color: colors.blue, anchor: 'end' }),
    text(strings.ownCable, { x: 370, y: 42 }, { color: colors.blue, anchor: 'end' }),
  ]

  for (const { name, address, y } of nodes) {
    const cableY = y + cableOffset
    shapes.push(
      node(name, { x: 34, y, width: 332, height: 98 }),
      // Each cable runs from its label at the top, down the edge of the picture, and into the node's bridge.
      path(`M22 20H12V${cableY}H100`, { stroke: colors.amber }, 4),
      networkCard('eno1', 22, cableY, colors.amber),
      bridge('vmbr0', address, { x: 86, y: cableY, width: 124, fill: colors.paleAmber, stroke: colors.amber }),
      path(`M378 20H388V${cableY}H300`, { stroke: colors.blue }, 4),
      networkCard('eno2', 324, cableY, colors.blue),
      bridge('vmbr1', strings.vms, { x: 228, y: cableY, width: 86, fill: colors.paleBlue, stroke: colors.blue }),
    )
  }
  return { alt: strings.alt, height: 388, shapes }
}

function networkCard(name: string, x: number, cableY: number, color: string): string {
  const area = { x, y: cableY - 15, width: 54, height: 30 }
  return box(area, { fill: color, radius: 4 }) + text(name, centerOf(area), { weight: 'bold', color: colors.white })
}

/** Draws a bridge as a box with a name and a caption. `x` is its left edge and `y` its vertical center. */
function bridge(
  name: string,
  caption: string,
  { x, y, width, fill, stroke }: { x: number; y: number; width: number; fill: string; stroke: string },
): string {
  const middle = x + width / 2
  return (
    box({ x, y: y - 26, width, height: 52 }, { fill, stroke }) +
    text(name, { x: middle, y: y - 11 }, { size: 17, weight: 'bold', color: stroke }) +
    text(caption, { x: middle, y: y + 11 })
  )
}
