import { z } from 'zod'
import { describeArg, findArg } from './args.ts'
import { closestMatches } from './closest-matches.ts'
import type { Command } from './command.ts'
import { Refused, refuseAll } from './errors.ts'

export interface Token {
  text: string
  /** It was in quotes from its first character: never read as `key:value`. */
  quoted: boolean
}

/** For each opening quote the characters that can close it. */
const closing: Record<string, string> = {
  '"': '"',
  "'": "'",
  '“': '”',
  '”': '”',
  '„': '“”',
  '‘': '’',
  '«': '»',
  '`': '`',
}

/** Longest line that is read; longer ones are refused before anything looks at them. */
export const longestLine = 4000

/**
 * Splits a line as a shell would: spaces separate, quotes keep them (also the curly ones that chat clients make), a
 * quote in the middle of a word is a plain character unless it follows `:` or `=`.
 * @throws Refused `open-quote`, `too-long`
 */
export function tokenize(line: string): Token[] {
  if (line.length > longestLine) throw new Refused('too-long', { length: line.length, most: longestLine })
  const tokens: Token[] = []
  const characters = [...line.normalize('NFC')]
  let i = 0
  while (i < characters.length) {
    if (/\s/u.test(characters[i]!)) {
      i += 1
      continue
    }
    let text = ''
    const quoted = closing[characters[i]!] !== undefined
    while (i < characters.length && !/\s/u.test(characters[i]!)) {
      const close = text === '' || /[:=]$/.test(text) ? closing[characters[i]!] : undefined
      if (close === undefined) {
        text += characters[i]
        i += 1
        continue
      }
      const end = characters.findIndex((character, j) => j > i && close.includes(character))
      if (end < 0) throw new Refused('open-quote', { quote: characters[i]! })
      text += characters.slice(i + 1, end).join('')
      i = end + 1
    }
    tokens.push({ text, quoted })
  }
  return tokens
}

/** Arguments that every command takes. */
const common = ['cluster', 'explain'] as const

/** What was typed behind a command's name. */
export interface GivenArguments {
  /** Argument → text as typed. */
  values: Record<string, string>
  cluster?: string
  explain: boolean
}

/**
 * Assigns the tokens after a command's name to its arguments. `key:value`, `key=value`, `--key value` and `--key=value`
 * are the same; a token is `key<sep>value` only when the text before its first `:` or `=` is an argument of this command,
 * so that `vm:100`, URLs and volume ids stay whole.
 * @throws Refused `unknown-argument`, `twice`, `no-value`, `left-over`, with everything else that is wrong in the line
 */
export function assignArguments(tokens: readonly Token[], command: Command): GivenArguments {
  const { given, faults } = new Assignment(command).read(tokens)
  if (faults.length > 0) {
    // An argument with a mistyped name was given: it is not missing as well.
    const meant = faults.map(({ values }) => values.near)
    const lacking = missingFaults(given, command).filter(({ values }) => !meant.includes(values.arg))
    refuseAll([...faults, ...valueFaults(given, command), ...lacking])
  }
  // A form may still ask for what is missing; `convert` checks the values.
  return given
}

/** `--key=value` or `--key`; chat clients turn two hyphens into a dash. */
const optionPattern = /^(?:--|—|–)([a-z][\w-]*)(?:[:=]([\s\S]*))?$/iu
const isOption = ({ text, quoted }: Token): boolean => !quoted && optionPattern.test(text)

/** One line's arguments while they are read. A fault is noted and reading goes on, so that all faults are found. */
class Assignment {
  readonly #command: Command
  readonly #known: ReadonlySet<string>
  readonly #positionals: readonly string[]
  /** The last positional argument, if it is text or a command, takes all remaining words, as in `help vm create`. */
  readonly #greedy: string | undefined
  readonly #values: Record<string, string> = {}
  readonly #faults: Refused[] = []
  /** The last word went to the positional that takes all words that are left. */
  #isInGreedy = false

  constructor(command: Command) {
    this.#command = command
    this.#known = new Set([...Object.keys(command.args.shape), ...common])
    this.#positionals = command.positionals ?? []
    const last = this.#positionals.at(-1)
    this.#greedy = last !== undefined && ['text', 'command'].includes(this.#kindOf(last)) ? last : undefined
  }

  read(tokens: readonly Token[]): { given: GivenArguments; faults: Refused[] } {
    for (let i = 0; i < tokens.length; ) {
      const token = tokens[i]!
      const taken = this.#readOption(token, tokens[i + 1])
      if (taken === 0 && !this.#readPair(token)) this.#readWord(token)
      i += Math.max(1, taken)
    }
    const { cluster, explain, ...values } = this.#values
    const given = {
      values,
      ...(cluster === undefined ? {} : { cluster }),
      explain: explain !== undefined && !/^(false|no|off)$/i.test(explain),
    }
    return { given, faults: this.#faults }
  }

  /** `--key=value`, `--key value`, `--flag`. Returns how many tokens it took; 0 for anything else. */
  #readOption({ text, quoted }: Token, next: Token | undefined): number {
    const option = quoted ? undefined : optionPattern.exec(text)
    if (!option) return 0
    const key = option[1]!.toLowerCase()
    const value = option[2]
    if (!this.#known.has(key)) {
      const fault = unknownArgument(key, this.#known)
      this.#faults.push(fault)
      const isFlag = fault.values.near !== undefined && this.#kindOf(String(fault.values.near)) === 'boolean'
      // The next word is the value of the unknown argument, unless it is clearly something else.
      const hasOwnValue = value === undefined && !isFlag && next && !isOption(next) && !/[:=]/.test(next.text)
      return hasOwnValue ? 2 : 1
    }
    const isBare = this.#kindOf(key) === 'boolean' && !/^(?:true|false|yes|no|on|off|s[ií])$/i.test(next?.text ?? '')
    if (value !== undefined || isBare) {
      this.#put(key, value ?? 'true')
      return 1
    }
    // `--description --start`: the description is missing.
    const isMissing = next === undefined || isOption(next)
    this.#put(key, isMissing ? '' : next.text)
    return isMissing ? 1 : 2
  }

  /** `key:value`, `key=value`. False for anything else. */
  #readPair({ text, quoted }: Token): boolean {
    const pair = quoted ? undefined : /^([a-z][\w-]*)[:=]([\s\S]*)$/iu.exec(text)
    if (!pair) return false
    const key = pair[1]!.toLowerCase()
    if (this.#known.has(key)) {
      this.#put(key, pair[2]!)
      return true
    }
    // `memry:4G` is a typing error, not a guest's name; `vm:100` and `https://…` are values.
    const isMistyped = key.length >= 4 && !/^[a-z]+:\/\//i.test(text) && closestMatches(key, this.#known, 1).length > 0
    if (!isMistyped && this.#hasRoom()) return false
    this.#faults.push(unknownArgument(key, this.#known))
    return true
  }

  /** A value without its argument's name. */
  #readWord({ text }: Token): void {
    if (this.#isInGreedy) {
      this.#values[this.#greedy!] += ` ${text}`
      return
    }
    const name = this.#positionals.find(
      (positional) => !(positional in this.#values) && this.#accepts(positional, text),
    )
    if (name === undefined) this.#faults.push(new Refused('left-over', { given: text.slice(0, 80) }))
    else this.#values[name] = text
    this.#isInGreedy = name !== undefined && name === this.#greedy
  }

  /** A required argument takes any word, so that people read what is wrong with it. */
  #accepts(positional: string, text: string): boolean {
    const { required, looks } = describeArg(this.#command.args.shape[positional] as z.ZodType)
    return required || looks === undefined || looks.test(text)
  }

  #hasRoom(): boolean {
    return this.#isInGreedy || this.#positionals.some((positional) => !(positional in this.#values))
  }

  #put(key: string, value: string): void {
    if (value === '') this.#faults.push(new Refused('no-value', { arg: key }))
    else if (key in this.#values) this.#faults.push(new Refused('twice', { arg: key }))
    else this.#values[key] = value
  }

  #kindOf(name: string): string {
    if (name === 'explain') return 'boolean'
    return name === 'cluster' ? 'text' : describeArg(this.#command.args.shape[name] as z.ZodType).kind
  }
}

function unknownArgument(given: string, known: Iterable<string>): Refused {
  const [close] = closestMatches(given, known, 1)
  return close === undefined
    ? new Refused('unknown-argument', { given: given.slice(0, 80), known: [...known].join(', ') })
    : new Refused('unknown-argument-near', { given: given.slice(0, 80), near: close })
}

/** An order, or what was read of a line. */
type WithValues = Pick<GivenArguments, 'values'>

/** Required arguments without a value, those included that others make necessary. */
export function missing(given: WithValues, command: Command): string[] {
  const required = command.dependentArguments?.(given.values).required ?? []
  return Object.entries(command.args.shape)
    .filter(([name, schema]) => required.includes(name) || describeArg(schema as z.ZodType).required)
    .filter(([name]) => !(name in given.values))
    .map(([name]) => name)
}

const missingFaults = (given: WithValues, command: Command): Refused[] =>
  missing(given, command).map((arg) => new Refused('missing-argument', { arg }))

/** What is wrong with each value: `long-argument`, or `bad-argument` with the expected kind, which the message names. */
function valueFaults({ values }: WithValues, command: Command): Refused[] {
  return Object.entries(values).flatMap(([arg, given]) => {
    const schema = findArg(command.args, arg)
    if (!schema) return unknownArgument(arg, Object.keys(command.args.shape))
    if (schema.safeParse(given).success) return []
    const { kind, longest, min, max, options } = describeArg(schema)
    const typed = given.trim()
    if (typed.length > longest) return new Refused('long-argument', { arg, length: typed.length, most: longest })
    const wants = {
      kind,
      ...(min === undefined ? {} : { min }),
      ...(max === undefined ? {} : { max }),
      ...(options === undefined ? {} : { options: options.join(', ') }),
    }
    return new Refused('bad-argument', { arg, given: typed.slice(0, 80), ...wants })
  })
}

/** Everything that is wrong with the arguments, each fault with its argument: what a form shows at its fields. */
export const argumentFaults = (given: WithValues, command: Command): Refused[] => [
  ...valueFaults(given, command),
  ...missingFaults(given, command),
]

/**
 * Turns typed text into values.
 * @throws Refused `bad-argument`, `missing-argument`, all faults at once
 */
export function convert(given: WithValues, command: Command): Record<string, unknown> {
  refuseAll(argumentFaults(given, command))
  return z.strictObject(command.args.shape).parse(given.values)
}
