/**
 * The lesson illustration of why failover needs shared storage. In both halves pve1 fails. At the top, web1's disk is
 * local and goes down with the node. At the bottom the disk is on a NAS, so web1 can start on pve2.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { badge, disk, node, verdict, vm } from './shapes.ts'
import { arrow, centerX, colors, type Drawing, heading, path, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'When pve1 fails, a disk on its local-lvm is out of reach, and web1 cannot start on another node. A disk on the NAS can still be reached, so web1 can start on pve2.',
    local: 'Disk on local-lvm, and pve1 fails',
    outOfReach: 'The disk is out of reach',
    shared: 'Disk on the NAS, and pve1 fails',
    withinReach: 'web1 can start on pve2',
  },
  es: {
    alt: 'Si pve1 falla, un disco en su local-lvm queda fuera de alcance y web1 no puede iniciar en otro nodo. Un disco en el NAS sigue al alcance, así que web1 puede iniciar en pve2.',
    local: 'Disco en local-lvm, y falla pve1',
    outOfReach: 'El disco queda fuera de alcance',
    shared: 'Disco en el NAS, y falla pve1',
    withinReach: 'web1 puede iniciar en pve2',
  },
})

export function layOutStorage(language: Language): Drawing {
  const strings = texts[language]
  // Top half: the disk is inside the failed node, and a crossed-out line shows that pve2 can't reach it.
  const local = [
    heading(strings.local, 24),
    node('pve1', { x: 13, y: 46, width: 108, height: 104 }, 'failed'),
    disk({ x: 31, y: 85, width: 72, height: 54 }, 'filled', 'web1'),
    node('pve2', { x: 279, y: 46, width: 108, height: 104 }),
    vm('web1', { x: 333, y: 112 }, 'absent'),
    path('M272 112H128', { stroke: colors.red, line: 'dashed' }, 3),
    badge('bad', { x: centerX, y: 112 }),
    verdict('bad', strings.outOfReach, 160),
  ]
  // Bottom half: the disk is on the NAS between the nodes, and pve2 uses it.
  const shared = [
    heading(strings.shared, 230),
    node('pve1', { x: 13, y: 252, width: 108, height: 104 }, 'failed'),
    path('M124 318H164', { stroke: colors.gray, line: 'dashed' }, 3),
    text('NAS', { x: centerX, y: 274 }, { size: 18, weight: 'bold' }),
    disk({ x: 164, y: 291, width: 72, height: 54 }, 'filled', 'web1'),
    node('pve2', { x: 279, y: 252, width: 108, height: 104 }),
    vm('web1', { x: 333, y: 318 }, 'running'),
    arrow('M288 318H249', colors.green),
    verdict('good', strings.withinReach, 366),
  ]
  return { alt: strings.alt, height: 414, shapes: [...local, ...shared] }
}
