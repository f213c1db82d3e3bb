/**
 * Rewrites a loosely worded exam report into the form that the command expects, `learn report CAUSE NAME`.
 *
 * Students tend to copy the words that they see in Quorum's messages, in any order. For example, "report mail3 is
 * paused" becomes `learn report frozen mail3`, and "reportar mail3 sin red" becomes
 * `aprender reportar unplugged mail3`. Input that isn't one name and one known cause is left unchanged, so that the
 * command can explain what's wrong with it.
 */

import { normalizeWord } from '../../../core/normalize-word.ts'
import { parseChoice } from '../../../core/values/choice.ts'
import { nodeNames } from '../starting-steps.ts'
import { type Cause, causes } from './diagnosis.ts'
import { backupStorage } from './exam-cluster.ts'

/** English and Spanish synonyms of each cause, without accents, as they appear in Quorum's messages and the task. */
const causeSynonyms: Record<Cause, RegExp> = {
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
  rule: /^(?:(?:strict|ha) rule|regla (?:estricta|de ha)|restricted(?: group)?|(?:grupo )?restringido)$/,
  iso: /^(?:local iso|iso local|imagen iso(?: local)?|iso image)$/,
  'local-disk': /^(?:local storage|almacenamiento local)$/,
}

/** Matches `report mail3 locked` or `/pve learn report …`, but not input with named arguments like `cause:locked`. */
const reportLine = /^(?:\/pve\s+)?(?:(?:learn|aprender)\s+)?(report|reportar|informar)\s+([^:]+)$/i

/** Returns the line as a `learn report` command, in the language of its verb, or unchanged if it isn't understood. */
export function arrangeReport(line: string): string {
  const [, verb, rest] = reportLine.exec(line.trim()) ?? []
  if (!verb || !rest) return line

  const words = rest.split(/\s+/)
  const command = verb.toLowerCase() === 'report' ? 'learn report' : 'aprender reportar'
  // The name can be either the last word or the first.
  const interpretations = [
    { causeWords: words.slice(0, -1), name: words.at(-1)! },
    { causeWords: words.slice(1), name: words[0]! },
  ]

  for (const { causeWords, name } of interpretations) {
    const cause = findCause(causeWords)
    // If the student typed the exact name of a cause, don't adjust it.
    if (cause) return `${command} ${causeWords.join() === cause ? cause : fitToSubject(cause, name)} ${name}`
  }
  return line
}

/**
 * Adjusts a cause to the exam's term for this subject. A node without power or network is `offline`, and a storage that
 * is switched off is `disabled`.
 */
function fitToSubject(cause: Cause | 'none', name: string): Cause | 'none' {
  const subject = name.toLowerCase()
  if (nodeNames.some((node) => node === subject) && (cause === 'stopped' || cause === 'unplugged')) return 'offline'
  return subject === backupStorage.toLowerCase() && cause === 'stopped' ? 'disabled' : cause
}

/** Returns the cause that the words describe, ignoring a leading "is". The cause `none` withdraws a report. */
function findCause(words: readonly string[]): Cause | 'none' | undefined {
  const phrase = words
    .map(normalizeWord)
    .join(' ')
    .replace(/^(?:is|esta) /, '')
  const named = parseChoice([...causes, 'none'], phrase.replaceAll(' ', '-'))
  return named ?? causes.find((cause) => causeSynonyms[cause].test(phrase.replaceAll('-', ' ')))
}
