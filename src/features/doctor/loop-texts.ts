/**
 * Formats the messages about a background loop (recurring work such as watching a cluster) that keeps failing, hangs or
 * has recovered, for example "Quorum is not watching main". Used for chat alerts and by `doctor`, Quorum's self-test.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { describeLoopWork, formatLoopId, type LoopId } from '../../engine/loops/list.ts'
import type { BrokenLoop } from '../../engine/loops/process-reports.ts'

const texts = defineTexts({
  en: {
    broken: 'Quorum cannot {work}',
    working: 'Quorum can {work} again',
    notWatching: 'Quorum is not watching {cluster}',
    watching: 'Quorum is watching {cluster} again',
    updating: 'Quorum updates the incidents of {cluster} again',
    failing: 'This keeps failing in the {role} on {host}. Look for "{loop}" in its log.',
    hanging: 'This hangs in the {role} on {host}. Restart that process.',
    unwatched: 'Check that a worker runs, and read its log.',
  },
  es: {
    broken: 'Quorum no puede {work}',
    working: 'Quorum vuelve a {work}',
    notWatching: 'Quorum no está vigilando {cluster}',
    watching: 'Quorum vuelve a vigilar {cluster}',
    updating: 'Quorum vuelve a actualizar los incidentes de {cluster}',
    failing: 'Esto sigue fallando en el {role} de {host}. Busca "{loop}" en su log.',
    hanging: 'Esto está colgado en el {role} de {host}. Reinicia ese proceso.',
    unwatched: 'Revisa que haya un worker en ejecución y lee su log.',
  },
})

export function describeBrokenLoop(loop: BrokenLoop, language: Language): { title: string; advice: string } {
  const { name, cluster = '', state, role, host } = loop
  const strings = texts[language]

  // Don't blame a process for the watcher loop. The bot's part of it waits for the workers, so the process that reports
  // the problem may not be the one that causes it.
  if (name === 'watcher') return { title: interpolate(strings.notWatching, { cluster }), advice: strings.unwatched }

  const title = interpolate(strings.broken, { work: describeLoopWork(loop, language) })
  if (state === 'hanging') return { title, advice: interpolate(strings.hanging, { role, host }) }
  return { title, advice: interpolate(strings.failing, { role, host, loop: formatLoopId(loop) }) }
}

export function describeRecoveredLoop(loop: LoopId, language: Language): string {
  const { name, cluster = '' } = loop
  if (name === 'watcher') return interpolate(texts[language].watching, { cluster })
  if (name === 'incidents') return interpolate(texts[language].updating, { cluster })
  return interpolate(texts[language].working, { work: describeLoopWork(loop, language) })
}
