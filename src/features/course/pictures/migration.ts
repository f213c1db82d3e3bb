/**
 * The lesson illustration of a live migration: the VM web1 moves from pve1 to pve2 while it keeps running.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { node, verdict, vm } from './shapes.ts'
import { arrow, centerX, colors, type Drawing, heading, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'The VM web1 migrates from the node pve1 to the node pve2 while it runs. The website stays up.',
    heading: 'web1 moves while it runs',
    migration: 'migration',
    before: 'before',
    after: 'after',
    verdict: 'The website stays up',
  },
  es: {
    alt: 'La VM web1 migra del nodo pve1 al nodo pve2 mientras funciona. El sitio web sigue disponible.',
    heading: 'web1 se mueve sin detenerse',
    migration: 'migración',
    before: 'antes',
    after: 'después',
    verdict: 'El sitio web sigue disponible',
  },
})

export function layOutMigration(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [
    heading(strings.heading, 24),

    node('pve1', { x: 13, y: 50, width: 128, height: 120 }),
    vm('web1', { x: 77, y: 114 }, 'absent'),
    text(strings.before, { x: 77, y: 151 }, { color: colors.slate }),

    node('pve2', { x: 259, y: 50, width: 128, height: 120 }),
    vm('web1', { x: 323, y: 114 }, 'running'),
    text(strings.after, { x: 323, y: 151 }, { color: colors.slate }),

    arrow('M148 114H243', colors.blue),
    text(strings.migration, { x: centerX, y: 94 }, { weight: 'bold', color: colors.blue }),
    verdict('good', strings.verdict, 186),
  ]
  return { alt: strings.alt, height: 234, shapes }
}
