/** The parts of a card that show lines of a node's log, or say why there are none. */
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

/** For `Message.log`, which every chat shows as a code block. A line with `node` says whose log it is from. */
export function formatLogLines(lines: readonly (LogLine & { node?: string })[], { tz }: Pick<Locale, 'tz'>): string[] {
  // Swedish writes dates as ISO 8601 does, which reads the same in both languages.
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone: tz, dateStyle: 'short', timeStyle: 'medium' })

  return lines.map(({ atSeconds, node, program, text }) => {
    const source = node === undefined ? program : `${node} ${program}`
    return `${format.format(atSeconds * 1000)} ${source}: ${text}`
  })
}

/** A code block cannot show times in each reader's zone, so its card names the zone. */
export const describeLogZone = ({ language, tz }: Locale): Field =>
  asDetail({ name: texts[language].timeZone, value: tz })

/** Names the privilege that a token of an earlier release lacks, with the lines that add it. */
export function describeMissingPrivilege(token: string, language: Language): Field[] {
  const { missing, lacks, asRoot } = texts[language]
  return [
    { name: missing, value: interpolate(lacks, { token }) },
    { name: asRoot, value: listLogGrantLines(token).join('\n') },
  ]
}
