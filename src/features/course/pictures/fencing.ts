/**
 * The lesson illustration that compares a VM's downtime after a live migration, an orderly shutdown of its node, and a
 * sudden loss of its node. Each case is drawn as a time bar.
 *
 * The sudden loss takes longest because of fencing: HA has to be sure that the lost node has stopped the VM before
 * starting it elsewhere. Numbered markers on that bar show the phases.
 *
 * The shape helpers return SVG markup. Coordinates are in SVG units, the picture is 400 wide, and one second is 2.2
 * units.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import { box, centerX, circle, colors, type Drawing, heading, type Point, path, text } from './svg.ts'

const texts = defineTexts({
  en: {
    alt: 'Downtimes measured on one real cluster: 7 to 26 ms for a live migration, about a minute for an orderly shutdown, and 128 to 147 s for a node that was cut off from the network. After a power or network cut, the watchdog resets the node at 60 s if it is still on, its lock expires at 120 s, and only then does HA start the VM on another node.',
    heading: 'How long is the VM down?',
    migration: 'Live migration',
    shutdown: 'Orderly shutdown',
    cut: 'Power or network cut',
    watchdog: 'Watchdog resets an isolated node',
    lock: 'The node’s lock expires',
    start: 'HA starts the VM on another node',
    down: 'down',
    running: 'running',
    source: 'Downtimes measured on one real cluster',
  },
  es: {
    alt: 'Tiempos de caída medidos en un clúster real: de 7 a 26 ms en una migración en vivo, cerca de un minuto en un apagado ordenado y de 128 a 147 s con un nodo aislado de la red. Tras un corte de energía o de red, el watchdog reinicia el nodo a los 60 s si sigue encendido, su bloqueo vence a los 120 s y solo entonces HA inicia la VM en otro nodo.',
    heading: '¿Cuánto dura la caída de la VM?',
    migration: 'Migración en vivo',
    shutdown: 'Apagado ordenado',
    cut: 'Corte de energía o de red',
    watchdog: 'Watchdog: reinicia el nodo aislado',
    lock: 'Vence el bloqueo del nodo',
    start: 'HA inicia la VM en otro nodo',
    down: 'caída',
    running: 'funciona',
    source: 'Caídas medidas en un clúster real',
  },
})

/**
 * Measured on three nodes with Proxmox VE 9.2. The shutdown is timed from when the node went offline. For `cut` we cut
 * the network, which the other nodes can't distinguish from a power cut. HA reported `starting` after 128 s and
 * `started` after 147 s.
 */
const downtimes = [
  { cause: 'migration', label: '7–26 ms', seconds: 0.026, y: 58 },
  { cause: 'shutdown', label: '≈ 1 min', seconds: 64, y: 120 },
  { cause: 'cut', label: '128–147 s', seconds: 147, y: 182 },
] as const

/** The phases of recovering from a cut. The watchdog and lock timeouts are constants in Proxmox. */
const cutSteps = [
  { step: 'watchdog', seconds: 60, label: '60 s' },
  { step: 'lock', seconds: 120, label: '120 s' },
  { step: 'start', seconds: 147, label: '' },
] as const

const left = 14
const right = 386
const toX = (seconds: number): number => Math.round(left + seconds * 2.2)

export function layOutFencing(language: Language): Drawing {
  const strings = texts[language]
  const shapes = [heading(strings.heading, 24)]

  for (const { cause, label, seconds, y } of downtimes) {
    shapes.push(
      text(strings[cause], { x: left, y }, { size: 17, anchor: 'start' }),
      text(label, { x: right, y }, { size: 18, weight: 'bold', color: colors.red, anchor: 'end' }),
      timeBar(seconds, y + 15),
    )
  }

  // Label the two colors once, on the shutdown bar.
  const shutdownBarY = downtimes[1].y + 28
  shapes.push(
    text(strings.down, { x: toX(32), y: shutdownBarY }, { weight: 'bold', color: colors.white }),
    text(strings.running, { x: toX(84), y: shutdownBarY }, { weight: 'bold', color: colors.green, anchor: 'start' }),
  )

  // Draw each phase's number twice: on the last bar, and in the legend below it.
  for (const [index, { step, seconds, label }] of cutSteps.entries()) {
    const legendY = 270 + index * 30
    shapes.push(
      stepNumber(index + 1, { x: toX(seconds), y: 210 }),
      text(label, { x: toX(seconds), y: 238 }, { weight: 'bold' }),
      stepNumber(index + 1, { x: left + 12, y: legendY }),
      text(strings[step], { x: left + 34, y: legendY }, { size: 17, anchor: 'start' }),
    )
  }

  shapes.push(
    path(`M${left} 353H${right}`, { stroke: colors.gray }, 1),
    text(strings.source, { x: centerX, y: 371 }, { color: colors.slate }),
  )
  return { alt: strings.alt, height: 390, shapes }
}

/** Draws a bar that is red while the VM is down, and pale green with a "play" triangle once it's running. */
function timeBar(downSeconds: number, y: number): string {
  const downWidth = Math.max(toX(downSeconds) - left, 2)
  return (
    box({ x: left, y, width: right - left, height: 26 }, { fill: colors.paleGreen, radius: 4 }) +
    box({ x: left, y, width: downWidth, height: 26 }, { fill: colors.red, radius: 0 }) +
    path(`M${left + downWidth + 22} ${y + 6}l12 7l-12 7z`, { fill: colors.green })
  )
}

function stepNumber(number: number, center: Point): string {
  return (
    circle(center, 12, { fill: colors.white, stroke: colors.ink }) + text(String(number), center, { weight: 'bold' })
  )
}
