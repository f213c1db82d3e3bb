/**
 * What people type in a hurry while Quorum counts down to a shutdown.
 *
 * A wrong abort lets the battery run out under the guests. So the whole line must ask for it: "no, stop!" does, while
 * "stop web1", "abort?" and "no, apagar" do not.
 */

import type { Shortcut } from '../../../core/command.ts'
import { normalizeWord } from '../../../core/normalize-word.ts'
import { isPowerCut } from '../../incidents/power-cut.ts'
import { isAbortable } from './ups-situation.ts'

const shutdown = '(?:(?:the|this|that) )?(?:(?:cluster|ups) )?(?:shut ?down|shutting down|count ?down|timer)'
const machines = '(?:it|anything|everything|the (?:cluster|nodes|servers))'
const apagado = '(?:(?:el|este|ese|la) )?(?:apagado(?: del cluster)?|cuenta(?: regresiva| atras)?|conteo)'
const maquinas = '(?:nada|todo|el cluster|los (?:nodos|servidores))'

const abortPhrases: readonly string[] = [
  `(?:abort|cancel|stop|call off)(?: (?:it|that|this|${shutdown}))?`,
  `(?:halt|hold|no) ${shutdown}`,
  'call it off',
  `(?:dont|do not) (?:shut|power|turn|switch)(?: ${machines})? ?(?:down|off)(?: ${machines})?`,
  `keep ${machines} (?:running|on|up)`,
  `(?:(?:abort|cancel|anul)(?:a|ar|e|en)|parar?|deten(?:er|ga|gan)?)(?:lo| eso| ${apagado})?`,
  'alto|detente',
  `(?:que )?no (?:lo |los |se )?(?:apague[sn]?|apagar)(?: ${maquinas})?`,
]

const ackPhrases: readonly string[] = [
  'ack|acked|acknowledged?|got it|(?:im |i am )?on it',
  'enterad[oa]|reconocer|reconocido|(?:yo )?me encargo',
]

const courtesies = /\b(?:please|pls|(?:right )?now|yet|wait|por favor|porfa|ya|ahora(?: mismo)?|todavia|espera)\b/g
const interjection = /^(?:no ?)*$/

/** Tells whether each clause of a line is one of the phrases, which may be repeated. */
function createMatcher(phrases: readonly string[]): Shortcut['matches'] {
  const pattern = new RegExp(`^(${phrases.join('|')})(?: \\1)*$`)

  return (text) => {
    const clauses = normalizeWord(text)
      .replace(/['’]/g, '')
      .split(/[¡!.,;]/)
      .map((clause) => clause.replace(courtesies, '').replace(/\s+/g, ' ').trim())
      .filter((clause) => !interjection.test(clause))
    return clauses.length > 0 && clauses.every((clause) => pattern.test(clause))
  }
}

export const abortShortcut: Shortcut = {
  matches: createMatcher(abortPhrases),
  async findLine({ cluster, services }) {
    const { outage } = await services.power.readUpsState(cluster)
    if (!outage) return undefined

    // A person who types it too early, too late or after a colleague needs to hear that.
    const hasJustEnded = outage.stage === 'shutting-down' || outage.stage === 'aborted'
    const hasNotBegun = outage.stage === 'watching' && !outage.countdown
    return isAbortable(outage) || hasNotBegun || hasJustEnded ? 'cluster abort' : undefined
  },
}

const beginsWithAbort = /^\W*(?:no\W+)?abort\w*\b(?!.*\b(?:job|trabajo|j-))/
const opposesShutdown = /^\W*(?:cancel\w*|stop|don.?t|do not|parar?|deten\w*|no)\b.*\b(?:shut|count ?down|apag|cuenta)/

/** A line that says more, such as "abort, the generator is on", gets the card of `ups` with the deadline and Abort. */
export const suggestAbortShortcut: Shortcut = {
  matches(text) {
    const line = normalizeWord(text).replace(courtesies, '')
    return !abortShortcut.matches(text) && (beginsWithAbort.test(line) || opposesShutdown.test(line))
  },
  async findLine({ cluster, services }) {
    const { outage } = await services.power.readUpsState(cluster)
    return outage && isAbortable(outage) ? 'ups' : undefined
  },
}

/** It means the power cut although other incidents are open, except in the thread of one of those. */
export const ackShortcut: Shortcut = {
  matches: createMatcher(ackPhrases),
  async findLine({ cluster, incidentOfThread, services }) {
    const incidents = await services.incidents.list({ cluster, live: true, limit: 100 })
    const counting = incidents.find((incident) => isPowerCut(incident) && incident.powerCut?.countdownEndsAt)
    return counting && `incident ack ${incidentOfThread ?? counting.id}`
  },
}
