/**
 * Expands the short replies of a student, such as "done", "listo" or "b", into the `learn` commands that they mean.
 *
 * Use it only for a student's own conversation. Elsewhere these words are ordinary talk, and must not enroll anybody in
 * the course.
 */

/** The patterns match text without accents. A Spanish reply becomes the Spanish spelling of its command. */
const studentReplies: readonly { pattern: RegExp; line: string }[] = [
  { pattern: /^(?:(?:i(?: a)?m )?done|check|finished)$/i, line: 'learn check' },
  {
    pattern: /^(?:list[oa]|(?:ya )?(?:termine|esta|lo hice)|comprobar|verificar|revisar)$/i,
    line: 'aprender comprobar',
  },
  { pattern: /^(?:next|continue)$/i, line: 'learn next' },
  { pattern: /^(?:siguiente|continuar|seguir)$/i, line: 'aprender siguiente' },
  { pattern: /^(?:start|what now|what do i do(?: now)?)$/i, line: 'learn start' },
  {
    pattern: /^(?:empezar|comenzar|iniciar|y ahora(?: que)?|que (?:hago|tengo que hacer)(?: ahora)?)$/i,
    line: 'aprender empezar',
  },
  { pattern: /^(?:no entiendo|no se(?: que hacer)?|estoy perdid[oa])$/i, line: 'aprender pista' },
  { pattern: /^(?:cut|unplug) (\w+)$/i, line: 'learn cut $1' },
  { pattern: /^(?:cortar?|desenchufar?) (?:(?:la )?(?:luz|energia) (?:de |a )?)?(\w+)$/i, line: 'aprender cortar $1' },
  { pattern: /^cortar? (?:la )?red (?:de |a )?(\w+)$/i, line: 'aprender cortar $1 network' },
  { pattern: /^(?:reconectar?|enchufar?) (\w+)$/i, line: 'aprender reconectar $1' },
  { pattern: /^challenge$/i, line: 'learn challenge' },
  { pattern: /^(?:reto|desafio)$/i, line: 'aprender reto' },
  { pattern: /^exam$/i, line: 'learn exam' },
  { pattern: /^examen$/i, line: 'aprender examen' },
  { pattern: /^hand in$/i, line: 'learn exam finish' },
  { pattern: /^entregar$/i, line: 'aprender examen entregar' },
  { pattern: /^progress$/i, line: 'learn progress' },
  { pattern: /^(?:progreso|como voy)$/i, line: 'aprender progreso' },
  { pattern: /^(?:answer )?([abcd])\)?$/i, line: 'learn answer $1' },
  { pattern: /^(?:(?:es )?la|respuesta|responder) ([abcd])$/i, line: 'aprender responder $1' },
]

const maxReplyLength = 60

/** The command for a short reply such as "listo" or "b". Any other line is returned as it is. */
export function expandReply(text: string): string {
  if (text.length > maxReplyLength) return text

  const normalized = normalizeReply(text.replace(/^\/pve\s+/, ''))
  const reply = studentReplies.find(({ pattern }) => pattern.test(normalized))
  return reply ? normalized.replace(reply.pattern, reply.line) : text
}

/** A line without accents, punctuation and repeated spaces. */
const normalizeReply = (text: string): string =>
  text
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
    .replace(/(?<![¿?¡!.,;:'’])[¿?¡!.,;:'’]+(?=\s|$)|(?<=^|\s)[¿¡]+|['’]/gu, '')
    .trim()
    .replace(/\s+/g, ' ')
