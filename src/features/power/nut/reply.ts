/**
 * Parses a NUT (Network UPS Tools) server's reply to the `LIST VAR` command, which lists the variables of a UPS.
 *
 * The reply is either a single line such as `ERR DATA-STALE`, or a list:
 *
 *     BEGIN LIST VAR ups
 *     VAR ups battery.charge "100"
 *     VAR ups ups.status "OL"
 *     END LIST VAR ups
 */
import type { UpsFault } from '../power.ts'

export type NutReply =
  { state: 'listed'; variables: ReadonlyMap<string, string> } | { state: 'failed'; fault: UpsFault }

const faultsByError = new Map<string, UpsFault>([
  ['DATA-STALE', 'stale'],
  ['DRIVER-NOT-CONNECTED', 'no-driver'],
  ['UNKNOWN-UPS', 'unknown-ups'],
  ['ACCESS-DENIED', 'denied'],
])

const unreadable: NutReply = { state: 'failed', fault: 'unreadable' }

/** Parses one reply incrementally, since TCP can split it at any byte. */
export class ReplyParser {
  readonly #variables = new Map<string, string>()
  #hasBegun = false
  #partialLine = ''

  /** Adds a chunk of text. Returns `incomplete` until an error or the list's last line has arrived. */
  add(text: string): NutReply | 'incomplete' {
    const lines = (this.#partialLine + text).split('\n')
    this.#partialLine = lines.pop() ?? ''

    for (const line of lines) {
      const reply = this.#addLine(line.trim())
      if (reply !== 'incomplete') return reply
    }
    return 'incomplete'
  }

  #addLine(line: string): NutReply | 'incomplete' {
    const [firstWord, secondWord = ''] = line.split(' ', 2)
    if (firstWord === 'ERR') return { state: 'failed', fault: faultsByError.get(secondWord) ?? 'unreadable' }

    if (!this.#hasBegun) {
      this.#hasBegun = line.startsWith('BEGIN LIST VAR ')
      return this.#hasBegun ? 'incomplete' : unreadable
    }
    if (line.startsWith('END LIST VAR ')) return { state: 'listed', variables: this.#variables }

    // Skip malformed lines. Drivers pass device names through as they are, and an odd one must not hide the status.
    const variable = parseVariable(line)
    if (variable) this.#variables.set(variable.name, variable.value)
    return 'incomplete'
  }
}

/** Parses a line such as `VAR ups ups.status "OL"`. Handles backslash escapes and unquoted single words. */
function parseVariable(line: string): { name: string; value: string } | undefined {
  const [, name, quoted, bare] = /^VAR \S+ (\S+) (?:"((?:[^"\\]|\\.)*)"|([^\s"]+))$/.exec(line) ?? []
  const escaped = quoted ?? bare
  if (name === undefined || escaped === undefined) return undefined

  return { name: name.toLowerCase(), value: escaped.replace(/\\(.)/g, '$1') }
}
