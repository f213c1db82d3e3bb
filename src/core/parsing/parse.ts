import { z } from 'zod'
import { arg, describeArg, findArg } from '../args.ts'
import type { Command } from '../command.ts'
import { Refused, refuseAll } from '../errors.ts'
import { readSpanishKey, readSpanishValue, spellKey } from '../spanish/spanish-arguments.ts'
import { closestMatches } from './closest-matches.ts'
import { withoutPunctuation } from './pasted.ts'
import type { Token } from './tokenize.ts'
import { type Argument, cleanValue, isFreeText, join, readValue } from './typed-value.ts'
import { parseBoolean } from './values/boolean.ts'
import { findAmbiguousNumber } from './values/number.ts'

export { longestLine, type Token, tokenize } from './tokenize.ts'

/** Arguments that every command takes. */
const common = { cluster: arg.word(), explain: arg.boolean() }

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
  const { given, faults } = readArguments(tokens, command)
  if (faults.length > 0) {
    // An argument with a mistyped name was given: it is not missing as well.
    const meant = faults.map(({ values }) => values.near)
    const lacking = missingFaults(given, command).filter(({ values }) => !meant.includes(values.arg))
    refuseAll([...faults, ...valueFaults(given, command), ...lacking])
  }
  // A form may still ask for what is missing; `convert` checks the values.
  return given
}

/** What a token is to its line: the key of an argument, perhaps with its value, or the value alone. */
export interface TokenUse {
  argument: Argument
  hasKey: boolean
}

interface ReadArguments {
  given: GivenArguments
  faults: Refused[]
  uses: ReadonlyMap<Token, TokenUse>
}

/** `assignArguments` without refusing, for lines that are incomplete or have placeholders. */
export const readArguments = (tokens: readonly Token[], command: Command): ReadArguments =>
  new Assignment(command, tokens).read()

/** `--key=value` or `--key`; chat clients turn two hyphens into a dash. */
const optionPattern = /^(?:--|—|–)([a-záéíóú][\wáéíóúñ-]*)(?:[:=]([\s\S]*)|[.,])?$/iu
const isOption = ({ text, quoted }: Token): boolean => !quoted && optionPattern.test(text)

const pairPattern = /^([a-záéíóú][\wáéíóúñ-]*)\p{Cf}*[:=]([\s\S]*)$/iu
/** In `almacenamiento:iso/a.iso`, the Spanish word is the name of a storage. */
const volumePattern = /^[^:]+:(?:iso|vztmpl|backup|import|snippets|\d+)\//

/** One line's arguments while they are read. A fault is noted and reading goes on, so that all faults are found. */
class Assignment {
  readonly #schemas: ReadonlyMap<string, z.ZodType>
  readonly #positionals: readonly string[]
  /** The last positional argument, if it is text or a command, takes all remaining words, as in `help vm create`. */
  readonly #greedy: string | undefined
  readonly #greedyWords: Token[] = []
  readonly #values: Record<string, string> = {}
  readonly #faults: Refused[] = []
  readonly #uses = new Map<Token, TokenUse>()
  readonly #unread: Token[]

  constructor(command: Command, tokens: readonly Token[]) {
    this.#schemas = new Map(Object.entries({ ...command.args.shape, ...common }))
    this.#positionals = command.positionals ?? []
    this.#unread = [...tokens]
    const last = this.#positionals.at(-1)
    this.#greedy = last !== undefined && ['text', 'command'].includes(this.#kindOf(last)) ? last : undefined
  }

  read(): ReadArguments {
    while (this.#unread.length > 0) {
      const token = this.#takeToken()
      if (!this.#readOption(token) && !this.#readPair(token)) this.#readWord(token)
    }
    if (this.#isInGreedy()) {
      const argument = this.#argument(this.#greedy!)
      this.#values[argument.name] = readSpanishValue(argument, cleanValue(argument, join(this.#greedyWords, ' ')))
    }
    const { cluster, explain = 'false', ...values } = this.#values
    const given: GivenArguments = { values, explain: parseBoolean(explain) !== false }
    if (cluster !== undefined) given.cluster = cluster
    return { given, faults: this.#faults, uses: this.#uses }
  }

  /** The key that a word of this token stands for, in English. An unknown word is returned in lower case. */
  #keyOf(word: string, token: Token): string {
    const typed = word.toLowerCase()
    if (this.#schemas.has(typed) || volumePattern.test(token.text)) return typed
    // In a note, `motivo: falló el disco` and `motivo:calor` are parts of the sentence.
    const hasFreeText = this.#greedy !== undefined && isFreeText(this.#greedy)
    const isSentence = hasFreeText && (this.#isInGreedy() || !/[:=]./.test(token.text))
    if (isSentence && !isOption(token)) return typed
    return readSpanishKey(typed, this.#schemas.keys()) ?? typed
  }

  /** `memory = 4G` is read like `memory= 4G`. */
  #takeToken(): Token {
    const token = this.#unread.shift()!
    const isName = !token.quoted && this.#schemas.has(this.#keyOf(token.text, token)) && !this.#isInFreeText()
    if (!isName || !/^[:=]/.test(this.#unread[0]?.text ?? '')) return token
    return join([token, this.#unread.shift()!], '')
  }

  /** `--key=value`, `--key value`, `--flag`. False for anything else. */
  #readOption(token: Token): boolean {
    if (!isOption(token)) return false
    const [, name = '', value] = optionPattern.exec(token.text)!
    const key = this.#keyOf(name, token)
    const [next] = this.#unread
    const hasNext = next !== undefined && !isOption(next)
    if (!this.#schemas.has(key)) {
      const fault = unknownArgument(key, [...this.#schemas.keys()])
      this.#faults.push(fault)
      const isFlag = fault.values.near !== undefined && this.#kindOf(String(fault.values.near)) === 'boolean'
      // The next word is the value of the unknown argument, unless it is clearly something else.
      if (value === undefined && !isFlag && hasNext && !/[:=]/.test(next.text)) this.#unread.shift()
      return true
    }
    this.#uses.set(token, { argument: this.#argument(key), hasKey: true })
    const isFlag = this.#kindOf(key) === 'boolean' && !isBooleanWord(next?.text ?? '')
    if (value !== undefined) this.#put(key, { ...token, text: value })
    else if (isFlag) this.#put(key, { ...token, text: 'true' })
    else if (hasNext) this.#put(key, this.#unread.shift()!)
    else this.#faults.push(new Refused('no-value', { arg: key }))
    return true
  }

  /** `key:value`, `key=value`, `key: value`. False for anything else. */
  #readPair(token: Token): boolean {
    const pair = token.quoted ? undefined : pairPattern.exec(token.text)
    if (!pair) return false
    const key = this.#keyOf(pair[1]!, token)
    const endsAtSeparator = pair[2] === '' && !token.endsQuoted
    // In a note, `cluster: it is back` is a part of the sentence.
    if (endsAtSeparator && this.#isInFreeText()) return false
    if (this.#schemas.has(key)) {
      this.#uses.set(token, { argument: this.#argument(key), hasKey: true })
      const isValueNext = endsAtSeparator && this.#isValueNext(key)
      this.#put(key, isValueNext ? this.#unread.shift()! : { ...token, text: pair[2]! })
      return true
    }
    if (!this.#isNamed(token) && this.#hasRoom()) return false
    this.#faults.push(unknownArgument(key, [...this.#schemas.keys()]))
    return true
  }

  /** Nothing tells where the free text of `description: before upgrade` ends, so it needs quotes. */
  #isValueNext(key: string): boolean {
    const words = this.#followingWords()
    if (words.length > 1 && isFreeText(key)) return words[0]!.quoted
    return words.length > 0
  }

  /** A value without its argument's name. */
  #readWord(token: Token): void {
    if (this.#isInGreedy()) {
      this.#greedyWords.push(token)
      return
    }
    const name = this.#positionals.find(
      (positional) => !(positional in this.#values) && this.#accepts(positional, token),
    )
    if (name === undefined) this.#faults.push(new Refused('left-over', { given: token.text.slice(0, 80) }))
    else if (name !== this.#greedy) this.#values[name] = this.#takeValue(name, token)
    else {
      this.#uses.set(token, { argument: this.#argument(name), hasKey: false })
      this.#values[name] = token.text
      this.#greedyWords.push(token)
    }
  }

  /** A required argument takes any word, so that people read what is wrong with it. */
  #accepts(positional: string, token: Token): boolean {
    const argument = this.#argument(positional)
    const { required, looks } = describeArg(argument.schema)
    return required || looks === undefined || looks.test(cleanValue(argument, token))
  }

  /** Whether a token names an argument. `memry:4G` does, with a typing error; `vm:100`, `node1:2` and `https://…` are values. */
  #isNamed(token: Token): boolean {
    if (token.quoted) return false
    const key = this.#keyOf(pairPattern.exec(token.text)?.[1] ?? '', token)
    if (isOption(token) || this.#schemas.has(key)) return true
    return (
      /^[\w-]{4,}$/.test(key) &&
      !/\d:\d{1,4}(?:,|$)/.test(token.text) &&
      !/^[a-z]+:\/\//i.test(token.text) &&
      closestMatches(key, this.#schemas.keys(), 1).length > 0
    )
  }

  /** The unread tokens before the next named argument. */
  #followingWords(): Token[] {
    // `disk: Storage:32G` has one value, although `storage` can be an argument too.
    const end = this.#unread.findIndex(
      (token) => this.#isNamed(token) && !/^(?:storage|almacenamiento):\d/i.test(token.text),
    )
    return end === -1 ? [...this.#unread] : this.#unread.slice(0, end)
  }

  #takeValue(name: string, first: Token): string {
    const argument = this.#argument(name)
    const { value, extraCount } = readValue(argument, first, this.#followingWords())
    this.#unread.splice(0, extraCount)
    this.#uses.set(first, { argument, hasKey: false })
    return readSpanishValue(argument, value)
  }

  #put(key: string, first: Token): void {
    if (first.text === '') this.#faults.push(new Refused('no-value', { arg: key }))
    else if (key in this.#values) this.#faults.push(new Refused('twice', { arg: key }))
    else this.#values[key] = this.#takeValue(key, first)
  }

  #isInGreedy(): boolean {
    return this.#greedyWords.length > 0
  }

  #isInFreeText(): boolean {
    return this.#isInGreedy() && isFreeText(this.#greedy!)
  }

  #hasRoom(): boolean {
    return this.#isInGreedy() || this.#positionals.some((positional) => !(positional in this.#values))
  }

  #argument(name: string): Argument {
    return { name, schema: this.#schemas.get(name)! }
  }

  #kindOf(name: string): string {
    return describeArg(this.#argument(name).schema).kind
  }
}

const isBooleanWord = (text: string): boolean => parseBoolean(withoutPunctuation(text)) !== undefined

function unknownArgument(given: string, known: readonly string[]): Refused {
  const [word] = closestMatches(given, [...known, ...known.map((key) => spellKey(key, 'es'))], 1)
  const close = word === undefined || known.includes(word) ? word : readSpanishKey(word, known)
  return close === undefined
    ? new Refused('unknown-argument', { given: given.slice(0, 80), known: known.join(', ') })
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
    const number = findAmbiguousNumber(typed)
    if (number && schema.safeParse(typed.replace(number, '1')).success) {
      const whole = typed.replace(number, number.replace(/\D/, ''))
      return new Refused('ambiguous-number', { arg, number, whole })
    }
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
