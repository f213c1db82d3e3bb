/**
 * Parses the reply of a server of Network UPS Tools (NUT) to the command `LIST VAR`, which lists the variables of a
 * UPS.
 *
 * The reply is either one line such as `ERR DATA-STALE`, or a line `BEGIN LIST VAR ups`, one line such as
 * `VAR ups battery.charge "100"` for each variable, and `END LIST VAR ups`. TCP may split it at any byte.
 */
import type { UpsFault } from '../power.ts'

export type NutReply =
  | { state: 'listed'; variables: ReadonlyMap<string, string> }
  | { state: 'failed'; fault: UpsFault }

const faultsByError = new Map<string, UpsFault>([
  ['DATA-STALE', 'stale'],
  ['DRIVER-NOT-CONNECTED', 'no-driver'],
  ['UNKNOWN-UPS', 'unknown-ups'],
  ['ACCESS-DENIED', 'denied'],
])

const unreadable: NutReply = { state: 'failed', fault: 'unreadable' }

/** Collects one reply from the pieces in which it arrives. A list counts only with its last line. */
export class ReplyParser {
  readonly #variables = new Map<string, string>()
  #hasBegun = false
  #partialLine = ''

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

    // Drivers pass on what a device calls itself, so one odd line must not hide the status.
    const variable = parseVariable(line)
    if (variable) this.#variables.set(variable.name, variable.value)
    return 'incomplete'
  }
}

/** Parses `VAR ups ups.status "OL"`. A backslash escapes the next character, and a single word needs no quotes. */
function parseVariable(line: string): { name: string; value: string } | undefined {
  const [, name, quoted, bare] = /^VAR \S+ (\S+) (?:"((?:[^"\\]|\\.)*)"|([^\s"]+))$/.exec(line) ?? []
  const escaped = quoted ?? bare
  if (name === undefined || escaped === undefined) return undefined

  return { name: name.toLowerCase(), value: escaped.replace(/\\(.)/g, '$1') }
}
