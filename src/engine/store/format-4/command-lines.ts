/**
 * Rewrites `limit:` to `parallel:` in stored commands. Up to format 4, the commands that act on many guests accepted
 * both names for how many guests to process at a time. A stored `vm stop tag:lab limit:1` would now be refused.
 *
 * The names below are those of format 4. They don't come from the catalogue, because it may change later.
 */
import { UserError } from '../../../core/errors.ts'
import { normalizeWord } from '../../../core/normalize-word.ts'
import { cleanName, toBareLine, withoutInvisible, withoutPunctuation } from '../../../syntax/pasted.ts'
import { locateTokens } from '../../../syntax/tokenize.ts'

const guestGroups = ['vm', 'maquina', 'ct', 'contenedor']
const guestVerbs = [
  ['start', 'iniciar'],
  ['stop', 'detener'],
  ['shutdown', 'apagar'],
  ['reboot', 'reiniciar'],
  ['keep', 'conservar'],
  ['snapshot', 'instantanea'],
  ['delsnapshot', 'borrar-snapshot'],
].flat()

const combine = (groups: string[], verbs: string[]): string[] =>
  groups.flatMap((group) => verbs.map((verb) => `${group} ${verb}`))

/** Every name of the commands that had the alias, in lower case and without accents. */
const commandsWithAlias = new Set([
  ...combine(guestGroups, guestVerbs),
  ...combine(['backup', 'respaldo'], ['run', 'crear', 'ejecutar']),
])

const hadAlias = (name: string): boolean => commandsWithAlias.has(normalizeWord(cleanName(withoutPunctuation(name))))

/** What replaces each spelling of the alias. A Spanish line stays Spanish. */
const newKeys = new Map([
  ['limit', 'parallel'],
  ['limite', 'paralelo'],
])

/** Splits a token into the dashes of an option, a key, and the rest, which is empty or begins with `:` or `=`. */
const keyPattern = /^(--|—|–)?(\p{L}+)\p{Cf}*([:=].*)?$/su

/** An argument that is given by its key, with the offsets of its key and of the end of its value. */
interface KeyedArgument {
  key: string
  start: number
  keyStart: number
  keyEnd: number
  end: number
}

/**
 * Returns the line with `limit` renamed to `parallel`, or the same line if there is nothing to rename. If the line has
 * both, `limit` had no effect and is removed.
 */
export function renameLimitInLine(storedLine: string): string {
  const line = storedLine.normalize('NFC')
  // Leave whatever surrounds the command, such as `/pve` or backticks, as it is.
  const command = toBareLine(line)
  const [group, verb, ...rest] = locateTokensOrNone(command)
  if (!group || !verb || !hadAlias(`${group.token.text} ${verb.token.text}`)) return storedLine

  const keyed = listKeyedArguments(rest)
  const limit = keyed.find(({ key }) => newKeys.has(key))
  if (!limit) return storedLine

  const hasParallel = keyed.some(({ key }) => key === 'parallel' || key === 'paralelo')
  const rewritten = hasParallel
    ? command.slice(0, limit.start).trimEnd() + command.slice(limit.end)
    : command.slice(0, limit.keyStart) + newKeys.get(limit.key) + command.slice(limit.keyEnd)
  return line.replace(command, () => rewritten)
}

/** Does the same for the parsed arguments of an order or job. Returns the same object if there is nothing to rename. */
export function renameLimitInValues(path: string, values: Record<string, string>): Record<string, string> {
  const { limit, ...others } = values
  if (limit === undefined || !hadAlias(path)) return values
  return { ...others, parallel: others.parallel ?? limit }
}

/** Returns no tokens for a text with an unclosed quote, which was never a valid command. */
function locateTokensOrNone(text: string): ReturnType<typeof locateTokens> {
  try {
    return locateTokens(text)
  } catch (error) {
    if (error instanceof UserError) return []
    throw error
  }
}

/** Finds the arguments that are written as `key:1`, `key=1`, `key: 1`, `key = 1`, `--key 1` or `--key=1`. */
function listKeyedArguments(tokens: ReturnType<typeof locateTokens>): KeyedArgument[] {
  return tokens.flatMap(({ token, start }, index) => {
    const [, dashes = '', key, rest = ''] = (token.quoted ? undefined : keyPattern.exec(token.text)) ?? []
    if (key === undefined) return []

    // A word without dashes or a separator is a value, such as a guest that is named `limit`.
    const nextText = tokens[index + 1]?.token.text ?? ''
    const isSeparatorNext = rest === '' && /^[:=]/.test(nextText)
    if (dashes === '' && rest === '' && !isSeparatorNext) return []

    const isValueApart = withoutInvisible(isSeparatorNext ? nextText : rest).length <= 1
    const last = tokens[index + Number(isSeparatorNext) + Number(isValueApart)] ?? tokens.at(-1)!
    const keyStart = start + dashes.length
    return { key: normalizeWord(key), start, keyStart, keyEnd: keyStart + key.length, end: last.end }
  })
}
