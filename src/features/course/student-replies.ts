/**
 * Expands a student's short replies into `learn` commands. For example, "done" becomes `learn check`, "b" becomes
 * `learn answer b`, and the Spanish "listo" becomes `aprender comprobar`.
 *
 * Only use this in a student's own conversation. Anywhere else these words are ordinary chat, and must not enroll the
 * user in the course.
 */

/**
 * The replies that we recognize, and the command `line` for each, in which `$1` is the pattern's capture group.
 * Patterns are matched against the output of `normalizeReply`, so they have no accents or apostrophes ("I'm done" is
 * matched as "Im done"). A Spanish reply maps to the Spanish form of the command.
 */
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

/** Returns the command for a short reply such as "done" or "b". Any other text is returned unchanged. */
export function expandReply(text: string): string {
  if (text.length > maxReplyLength) return text

  const normalized = normalizeReply(text.replace(/^\/pve\s+/, ''))
  const reply = studentReplies.find(({ pattern }) => pattern.test(normalized))
  return reply ? normalized.replace(reply.pattern, reply.line) : text
}

/**
 * Strips accents, apostrophes and the punctuation around words, and collapses whitespace. For example, "¿Qué hago?"
 * becomes "Que hago".
 */
const normalizeReply = (text: string): string =>
  text
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
    // Remove punctuation at the end of a word, `¿` and `¡` at its start, and apostrophes anywhere.
    .replace(/(?<![¿?¡!.,;:'’])[¿?¡!.,;:'’]+(?=\s|$)|(?<=^|\s)[¿¡]+|['’]/gu, '')
    .trim()
    .replace(/\s+/g, ' ')
