/** Builds the parts of a card that show a node's log lines, or explain why we can't read them. */
import { asDetail } from '../../../core/cards/marks.ts'
import { defineTexts, interpolate, type Language, type Locale } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { listLogGrantLines } from '../../access/log-access.ts'
import type { LogLine } from './parse-log.ts'

const texts = defineTexts({
  en: {
    timeZone: 'Times in the log',
    missing: 'Missing privilege',
    lacks:
      'The token {token} needs Sys.Syslog to read the logs of nodes. Run quorum setup again and log in, or paste these lines.',
    asRoot: 'As root on any node',
  },
  es: {
    timeZone: 'Horas del registro',
    missing: 'Falta un privilegio',
    lacks:
      'El token {token} necesita Sys.Syslog para leer los registros de los nodos. Ejecuta quorum setup otra vez e inicia sesión, o pega estas líneas.',
    asRoot: 'Como root en cualquier nodo',
  },
})

/**
 * Formats lines for `Message.log`, which every chat shows as a code block. Includes each line's `node`, if it is set.
 */
export function formatLogLines(lines: readonly (LogLine & { node?: string })[], { tz }: Pick<Locale, 'tz'>): string[] {
  // The Swedish locale formats dates like ISO 8601, which works for both English and Spanish readers.
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone: tz, dateStyle: 'short', timeStyle: 'medium' })

  return lines.map(({ atSeconds, node, program, text }) => {
    const source = node === undefined ? program : `${node} ${program}`
    return `${format.format(atSeconds * 1000)} ${source}: ${text}`
  })
}

/** Returns a field that states the log's time zone, because a code block can't show times in each reader's own zone. */
export const describeLogZone = ({ language, tz }: Locale): Field =>
  asDetail({ name: texts[language].timeZone, value: tz })

/** Returns fields that explain how to grant the log privilege to a token that lacks it. */
export function describeMissingPrivilege(token: string, language: Language): Field[] {
  const { missing, lacks, asRoot } = texts[language]
  return [
    { name: missing, value: interpolate(lacks, { token }) },
    { name: asRoot, value: listLogGrantLines(token).join('\n') },
  ]
}
