/**
 * The lesson illustration that shows how Ceph rebuilds the data of a lost disk. The top row has three healthy nodes
 * with one copy each. In the bottom row a disk of pve2 is lost, and its copy is rebuilt on that node's other disk.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { type DiskState, disk, node, verdict } from './shapes.ts'
import { arrow, colors, type Drawing, heading, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'Ceph keeps three copies of all data, one on each node. When a disk of pve2 is lost, Ceph rebuilds its copy on the other disk of pve2, from the copies that are left.',
    healthy: 'Three copies, one on each node',
    lost: 'A disk fails: the copy is rebuilt',
    rebuilt: 'after 10 min',
    verdict: 'Three copies again',
  },
  es: {
    alt: 'Ceph guarda tres copias de todos los datos, una en cada nodo. Si se pierde un disco de pve2, Ceph rehace su copia en el otro disco de pve2, a partir de las copias que quedan.',
    healthy: 'Tres copias, una en cada nodo',
    lost: 'Falla un disco: se rehace la copia',
    rebuilt: 'a los 10 min',
    verdict: 'Otra vez hay tres copias',
  },
})

const healthyDisks: DiskState[] = ['filled', 'empty']

export function layOutCeph(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [
    heading(strings.healthy, 24),
    nodeRow(46, healthyDisks),

    heading(strings.lost, 182),
    nodeRow(204, ['lost', 'filled']),
    // From pve3's copy to pve2's second disk.
    arrow('M302 309V320Q302 334 288 334H241Q227 334 227 321V320', colors.green),
    text(strings.rebuilt, { x: 212, y: 329 }, { weight: 'bold', color: colors.green, anchor: 'end' }),
    verdict('good', strings.verdict, 350),
  ]
  return { alt: strings.alt, height: 398, shapes }
}

/** Draws three nodes with two disks each, at height `y`. The label "A" stands for one piece of data. */
function nodeRow(y: number, disksOfPve2: DiskState[]): string {
  const nodes = [healthyDisks, disksOfPve2, healthyDisks].map((states, index) => {
    const x = 13 + index * 129
    // A node is 116 wide with a gap of 13, and its two disks are 44 wide with a gap of 10.
    const disks = states.map((state, bay) =>
      disk({ x: x + 9 + bay * 54, y: y + 39, width: 44, height: 54 }, state, 'A'),
    )
    return node(`pve${index + 1}`, { x, y, width: 116, height: 104 }) + disks.join('')
  })
  return nodes.join('')
}
