/**
 * Puts a report of the exam into the form of its command, `learn report CAUSE NAME`.
 *
 * Students write what the cards say, in any order: "reportar mail3 sin red" becomes `aprender reportar unplugged mail3`.
 * A line that is not one name and one known cause stays as it is, and the command explains what is wrong with it.
 */

import { normalizeWord } from '../../../core/normalize-word.ts'
import { parseChoice } from '../../../core/values/choice.ts'
import { nodeNames } from '../starting-steps.ts'
import { type Cause, causes } from './diagnosis.ts'
import { backupStorage } from './exam-cluster.ts'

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

const reportLine = /^(?:\/pve\s+)?(?:(?:learn|aprender)\s+)?(report|reportar|informar)\s+([^:]+)$/i

export function arrangeReport(line: string): string {
  const [, verb, rest] = reportLine.exec(line.trim()) ?? []
  if (!verb || !rest) return line

  const words = rest.split(/\s+/)
  const command = verb.toLowerCase() === 'report' ? 'learn report' : 'aprender reportar'
  const readings = [
    { causeWords: words.slice(0, -1), name: words.at(-1)! },
    { causeWords: words.slice(1), name: words[0]! },
  ]

  for (const { causeWords, name } of readings) {
    const cause = findCause(causeWords)
    if (cause) return `${command} ${causeWords.join() === cause ? cause : fitToSubject(cause, name)} ${name}`
  }
  return line
}

/** The exam's list calls a node without power or network offline, and a storage that is switched off disabled. */
function fitToSubject(cause: Cause | 'none', name: string): Cause | 'none' {
  const subject = name.toLowerCase()
  if (nodeNames.some((node) => node === subject) && (cause === 'stopped' || cause === 'unplugged')) return 'offline'
  return subject === backupStorage.toLowerCase() && cause === 'stopped' ? 'disabled' : cause
}

function findCause(words: readonly string[]): Cause | 'none' | undefined {
  const phrase = words
    .map(normalizeWord)
    .join(' ')
    .replace(/^(?:is|esta) /, '')
  const named = parseChoice([...causes, 'none'], phrase.replaceAll(' ', '-'))
  return named ?? causes.find((cause) => otherWords[cause].test(phrase.replaceAll('-', ' ')))
}
