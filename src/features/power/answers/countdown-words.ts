/**
 * Recognizes what users type in a hurry while Quorum is counting down to a shutdown during a power cut, in English and
 * Spanish. There are three shortcuts:
 *
 * - `abortShortcut` turns "stop!" or "don't shut down" into `cluster abort`.
 * - `suggestAbortShortcut` shows an Abort button if the message only probably means that.
 * - `ackShortcut` turns "on it" into `incident ack`.
 *
 * A mistaken abort lets the battery run out while the guests are still running, so the whole message must ask for it.
 * "no, stop!" does, but "stop web1", "abort?" and "no, apagar" (no, shut down) don't.
 */

import { normalizeWord } from '../../../core/normalize-word.ts'
import type { Services } from '../../../core/services.ts'
import { isPowerCut } from '../../incidents/power-cut.ts'
import { isAbortable } from './ups-situation.ts'

/** Lets a few words run a command immediately in a specific situation. See shortcuts.ts. */
export interface Shortcut {
  /** The command that it runs. */
  path: string
  matches(text: string): boolean
  /** Returns the command line to run, or `undefined` if the cluster isn't in that situation. */
  findLine(place: {
    cluster: string
    incidentOfThread: string | undefined
    services: Services
  }): Promise<string | undefined>
}

// Regex fragments for the phrases below, such as "the cluster shutdown" and "the nodes", in both languages.
const shutdownEn = '(?:(?:the|this|that) )?(?:(?:cluster|ups) )?(?:shut ?down|shutting down|count ?down|timer)'
const machinesEn = '(?:it|anything|everything|the (?:cluster|nodes|servers))'
const shutdownEs = '(?:(?:el|este|ese|la) )?(?:apagado(?: del cluster)?|cuenta(?: regresiva| atras)?|conteo)'
const machinesEs = '(?:nada|todo|el cluster|los (?:nodos|servidores))'

/** Patterns for a whole clause, in lowercase and without accents or apostrophes. */
const abortPhrases: readonly string[] = [
  `(?:abort|cancel|stop|call off)(?: (?:it|that|this|${shutdownEn}))?`,
  `(?:halt|hold|no) ${shutdownEn}`,
  'call it off',
  `(?:dont|do not) (?:shut|power|turn|switch)(?: ${machinesEn})? ?(?:down|off)(?: ${machinesEn})?`,
  `keep ${machinesEn} (?:running|on|up)`,
  `(?:(?:abort|cancel|anul)(?:a|ar|e|en)|parar?|deten(?:er|ga|gan)?)(?:lo| eso| ${shutdownEs})?`,
  'alto|detente',
  `(?:que )?no (?:lo |los |se )?(?:apague[sn]?|apagar)(?: ${machinesEs})?`,
]

const ackPhrases: readonly string[] = [
  'ack|acked|acknowledged?|got it|(?:im |i am )?on it',
  'enterad[oa]|reconocer|reconocido|(?:yo )?me encargo',
]

/** Words such as "please" and "now", which we remove before matching. */
const fillerWords = /\b(?:please|pls|(?:right )?now|yet|wait|por favor|porfa|ya|ahora(?: mismo)?|todavia|espera)\b/g
/** Matches a clause that is empty or just "no", as in "no, stop!". Such clauses are skipped. */
const interjection = /^(?:no ?)*$/

/**
 * Creates a function that returns whether every clause of a message is one of the phrases. A phrase may be repeated, as
 * in "stop stop stop".
 */
function createMatcher(phrases: readonly string[]): Shortcut['matches'] {
  const pattern = new RegExp(`^(${phrases.join('|')})(?: \\1)*$`)

  return (text) => {
    const clauses = normalizeWord(text)
      .replace(/['’]/g, '')
      .split(/[¡!.,;]/)
      .map((clause) => clause.replace(fillerWords, '').replace(/\s+/g, ' ').trim())
      .filter((clause) => !interjection.test(clause))
    return clauses.length > 0 && clauses.every((clause) => pattern.test(clause))
  }
}

export const abortShortcut: Shortcut = {
  path: 'cluster abort',
  matches: createMatcher(abortPhrases),
  async findLine({ cluster, services }) {
    const { outage } = await services.power.readUpsState(cluster)
    if (!outage) return undefined

    // Also run the command if it's too early, too late or a colleague was faster, so that the user is told so.
    const hasJustEnded = outage.stage === 'shutting-down' || outage.stage === 'aborted'
    const hasNotBegun = outage.stage === 'watching' && !outage.countdown
    return isAbortable(outage) || hasNotBegun || hasJustEnded ? 'cluster abort' : undefined
  },
}

/** Matches a message that starts with "abort", unless it mentions a job, as in "abort job j-123". */
const beginsWithAbort = /^\W*(?:no\W+)?abort\w*\b(?!.*\b(?:job|trabajo|j-))/
/** Matches a message such as "cancel the shutdown, we have a generator". */
const opposesShutdown = /^\W*(?:cancel\w*|stop|don.?t|do not|parar?|deten\w*|no)\b.*\b(?:shut|count ?down|apag|cuenta)/

/**
 * Handles a longer message, such as "abort, the generator is on". It runs `ups`, whose reply shows the deadline and an
 * Abort button.
 */
export const suggestAbortShortcut: Shortcut = {
  path: 'ups',
  matches(text) {
    const line = normalizeWord(text).replace(fillerWords, '')
    return !abortShortcut.matches(text) && (beginsWithAbort.test(line) || opposesShutdown.test(line))
  },
  async findLine({ cluster, services }) {
    const { outage } = await services.power.readUpsState(cluster)
    return outage && isAbortable(outage) ? 'ups' : undefined
  },
}

/**
 * Acknowledges the power cut's incident during a countdown, even if other incidents are open. In an incident's thread,
 * it acknowledges that incident instead.
 */
export const ackShortcut: Shortcut = {
  path: 'incident ack',
  matches: createMatcher(ackPhrases),
  async findLine({ cluster, incidentOfThread, services }) {
    const incidents = await services.incidents.list({ cluster, live: true })
    const countdownIncident = incidents.find((incident) => isPowerCut(incident) && incident.powerCut?.countdownEndsAt)
    return countdownIncident && `incident ack ${incidentOfThread ?? countdownIncident.id}`
  },
}
