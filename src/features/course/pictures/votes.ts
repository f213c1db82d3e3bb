/**
 * The lesson illustration of quorum. Each row shows a cluster with some nodes online, and whether those have more than
 * half of the votes.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, and the picture is 400 wide.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { badge, type DrawnNodeState, nodePaints, outcomeColors } from './shapes.ts'
import { box, circle, colors, type Drawing, heading, type Point, path, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'Quorum takes more than half of all votes. Three of three and two of three have quorum. One of three and one of two do not.',
    heading: 'Quorum: more than half',
    count: (votes: number, total: number) => `${votes} of ${total} votes`,
    good: 'Quorum',
    bad: 'No quorum',
  },
  es: {
    alt: 'El quórum requiere más de la mitad de todos los votos. Tres de tres y dos de tres tienen quórum. Uno de tres y uno de dos, no.',
    heading: 'Quórum: más de la mitad',
    count: (votes: number, total: number) => `${votes} de ${total} votos`,
    good: 'Hay quórum',
    bad: 'Sin quórum',
  },
})

const clusters: DrawnNodeState[][] = [
  ['online', 'online', 'online'],
  ['online', 'online', 'failed'],
  ['online', 'failed', 'failed'],
  ['online', 'failed'],
]

export function layOutVotes(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [heading(strings.heading, 24)]

  for (const [row, states] of clusters.entries()) {
    const y = 48 + row * 76
    const votes = states.filter((state) => state === 'online').length
    const outcome = votes > states.length / 2 ? 'good' : 'bad'
    const { strong, pale } = outcomeColors[outcome]
    shapes.push(
      box({ x: 12, y, width: 376, height: 68 }, { fill: pale, radius: 12 }),
      ...states.map((state, column) => voter(state, { x: 24 + column * 56, y: y + 10 })),
      badge(outcome, { x: 218, y: y + 34 }),
      text(strings.count(votes, states.length), { x: 242, y: y + 21 }, { size: 17, anchor: 'start' }),
      text(strings[outcome], { x: 242, y: y + 45 }, { size: 19, weight: 'bold', color: strong, anchor: 'start' }),
    )
  }
  return { alt: strings.alt, height: 356, shapes }
}

/** Draws a small server, or a crossed-out placeholder for a failed one. */
function voter(state: DrawnNodeState, { x, y }: Point): string {
  const area = { x, y, width: 46, height: 48 }
  if (state === 'failed') {
    const cross = path(`M${x + 14} ${y + 15}l18 18m0 -18l-18 18`, { stroke: colors.red }, 3)
    return box(area, { ...nodePaints.failed, fill: colors.white }) + cross
  }

  const bays = [12, 24, 36].map(
    (offset) =>
      path(`M${x + 9} ${y + offset}h17`, { stroke: colors.white }, 3) +
      circle({ x: x + 35, y: y + offset }, 3, { fill: colors.light }),
  )
  return box(area, { fill: colors.slate, stroke: colors.slate }) + bays.join('')
}
