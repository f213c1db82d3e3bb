/**
 * Puts a report of the exam into the form of its command, `learn report CAUSE NAME`.
 *
 * Students write what the cards say, in any order: "reportar mail3 sin red" becomes `aprender reportar unplugged mail3`.
 * A line that is not one name and one known cause stays as it is, and the command explains what is wrong with it.
 */
import { normalizeWord } from '../../../core/normalize-word.ts'
import { parseChoice } from '../../../core/values/choice.ts'
import { type Cause, causes } from './diagnosis.ts'

/** The words of Quorum's cards and of the exam's list, without accents, besides the name of each cause. */
const otherWords: Record<Cause, RegExp> = {
  offline: /^(?:down|no power|fuera de linea|sin (?:energia|luz))$/,
  quorum: /^(?:no|lost|sin) quorum$/,
  'ceph-disk': /^(?:osd(?: down| caido)?|ceph|disco de ceph)$/,
  full: /^(?:no (?:room|space)|sin espacio)$/,
  disabled: /^(?:inactiv[oa]|inactive)$/,
  stopped: /^(?:off|crashed|apagad[oa]|parad[oa])$/,
  frozen: /^(?:paused|en pausa|pausad[oa])$/,
  locked: /^(?:lock|bloqueo)$/,
  unplugged: /^(?:disconnected|no network|(?:red )?desconectad[oa])$/,
  'no-ha': /^(?:(?:without|not in) ha|no tiene ha|fuera de ha)$/,
  rule: /^(?:(?:strict|ha) rule|regla (?:estricta|de ha))$/,
  iso: /^(?:local iso|iso local|imagen iso(?: local)?|iso image)$/,
  'local-disk': /^(?:local storage|almacenamiento local)$/,
}

const reportLine = /^(?:\/pve\s+)?((?:learn|aprender)\s+(?:report|reportar|informar))\s+([^:]+)$/i

export function arrangeReport(line: string): string {
  const [, command, rest] = reportLine.exec(line.trim()) ?? []
  if (!command || !rest) return line

  const words = rest.split(/\s+/)
  const readings = [
    { cause: findCause(words.slice(0, -1)), name: words.at(-1) },
    { cause: findCause(words.slice(1)), name: words[0] },
  ]
  const reading = readings.find(({ cause }) => cause !== undefined)
  return reading ? `${command} ${reading.cause} ${reading.name}` : line
}

function findCause(words: readonly string[]): Cause | 'none' | undefined {
  const phrase = words
    .map(normalizeWord)
    .join(' ')
    .replace(/^(?:is|esta) /, '')
  const named = parseChoice([...causes, 'none'], phrase.replaceAll(' ', '-'))
  return named ?? causes.find((cause) => otherWords[cause].test(phrase.replaceAll('-', ' ')))
}
