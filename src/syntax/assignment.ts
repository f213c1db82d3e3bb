/**
 * Assigns the tokens of a typed command line to the command's arguments. For example, `vm set web1 memory: 4 GB`
 * results in `{ guest: 'web1', memory: '4 GB' }`. The values remain text, and parse.ts converts them later.
 *
 * Users can write an argument as `memory:4G`, `memory=4G` or `--memory 4G`, with a Spanish key, or by position. The
 * hard part is that values can contain colons too (`vm:100`, `local:iso/a.iso`, a URL), and that a value can span
 * several tokens (`4 GB`). So we only treat a token as `key:value` if the key is one of the command's arguments or a
 * likely typo of one.
 */
import type { z } from 'zod'
import { closestMatches } from '../core/closest-matches.ts'
import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { arg, describeArg } from '../core/values/args.ts'
import { parseBoolean } from '../core/values/boolean.ts'
import { listOtherArgumentNames, toMainNames } from '../core/values/other-names.ts'
import { atArgument, isNameWithValue, readsAt, takesAt } from './at-argument.ts'
import { withoutPunctuation } from './pasted.ts'
import { readSpanishKey, readSpanishValue, spellKey } from './spanish-arguments.ts'
import type { Token } from './tokenize.ts'
import { type Argument, cleanValue, isFreeText, join, readValue } from './typed-value.ts'

/** The maximum number of characters of the user's input to quote in an error. */
const maxQuotedLength = 80

/** The arguments that every command accepts. */
const commonArguments = { cluster: arg.word(), explain: arg.boolean() }

/** The arguments that were typed after a command's name. */
export interface GivenArguments {
  /** Maps each argument's name to its text. */
  values: Record<string, string>
  cluster?: string
  /**
   * The time for which the job is scheduled. If the command declares its own `at` argument, that is in `values`
   * instead.
   */
  at?: string
  explain: boolean
}

/**
 * The argument that a token belongs to. `hasKey` is `true` if the token has the argument's name, with or without a
 * value.
 */
export interface TokenUse {
  argument: Argument
  hasKey: boolean
}

export interface ReadArguments {
  given: GivenArguments
  faults: UserError[]
  uses: ReadonlyMap<Token, TokenUse>
}

/** Matches `--key=value` or `--key`. It also accepts a dash, because chat clients often convert `--` to one. */
const optionPattern = /^(?:--|—|–)([a-záéíóú][\wáéíóúüñ-]*)(?:[:=]([\s\S]*)|[.,])?$/iu
const isOption = ({ text, quoted }: Token): boolean => !quoted && optionPattern.test(text)

/** Matches `key:value` or `key=value`, allowing invisible formatting characters before the separator. */
const pairPattern = /^([a-záéíóú][\wáéíóúüñ-]*)\p{Cf}*[:=]([\s\S]*)$/iu
/**
 * Matches a volume ID. In `almacenamiento:iso/a.iso`, the first word is a storage's name and not the Spanish key for
 * `storage`.
 */
const volumePattern = /^[^:]+:(?:iso|vztmpl|backup|import|snippets|\d{3,})\//

/**
 * Parses the arguments of one command line. Errors are collected rather than thrown, so that we can report them all at
 * once.
 */
export class Assignment {
  readonly #command: Command
  readonly #schemas: ReadonlyMap<string, z.ZodType>
  readonly #positionals: readonly string[]
  /** The last positional argument, if it is text or a command. It takes all remaining words, as in `help vm create`. */
  readonly #greedyName: string | undefined
  readonly #greedyWords: Token[] = []
  readonly #values: Record<string, string> = {}
  readonly #faults: UserError[] = []
  readonly #uses = new Map<Token, TokenUse>()
  readonly #unread: Token[]

  constructor(command: Command, tokens: readonly Token[]) {
    const schemas = new Map<string, z.ZodType>(Object.entries({ ...command.args.shape, ...commonArguments }))
    if (readsAt(command)) schemas.set(atArgument.name, atArgument.schema)
    for (const { name, mainName } of listOtherArgumentNames(command.args)) schemas.set(name, schemas.get(mainName)!)

    this.#command = command
    this.#schemas = schemas
    this.#positionals = command.positionals ?? []
    this.#unread = [...tokens]

    const last = this.#positionals.at(-1)
    this.#greedyName = last !== undefined && ['text', 'command'].includes(this.#getKind(last)) ? last : undefined
  }

  read(): ReadArguments {
    while (this.#unread.length > 0) {
      const token = this.#takeToken()
      if (isOption(token)) this.#readOption(token)
      else if (this.#tryReadPair(token) === 'no-pair') this.#readWord(token)
    }

    // Join the words that the last positional argument has collected, and separate out the arguments common to all
    // commands.
    if (this.#isInGreedy()) {
      const argument = this.#getArgument(this.#greedyName!)
      this.#values[argument.name] = readSpanishValue(argument, cleanValue(argument, join(this.#greedyWords, ' ')))
    }

    for (const { name, mainName } of listOtherArgumentNames(this.#command.args)) {
      if (name in this.#values && mainName in this.#values) this.#faults.push(new UserError('twice', { arg: mainName }))
    }

    const { cluster, explain = 'false', ...values } = toMainNames(this.#values, this.#command.args)
    const given: GivenArguments = { values, explain: parseBoolean(explain) !== false }
    if (cluster !== undefined) given.cluster = cluster
    if (values.at !== undefined && readsAt(this.#command)) {
      given.at = values.at
      delete values.at
    }
    return { given, faults: this.#faults, uses: this.#uses }
  }

  /** Returns the English argument name for a typed key. If there is none, returns the key in lower case. */
  #resolveKey(word: string, token: Token): string {
    const typed = word.toLowerCase()
    if (this.#schemas.has(typed) || volumePattern.test(token.text)) return typed

    // Don't translate keys in free text. In a note, `motivo: falló el disco` and `motivo:calor` are part of the
    // sentence.
    const hasFreeText = this.#greedyName !== undefined && isFreeText(this.#greedyName)
    const isSentence = hasFreeText && (this.#isInGreedy() || !/[:=]./.test(token.text))
    if (isSentence && !isOption(token)) return typed

    return readSpanishKey(typed, this.#schemas.keys()) ?? typed
  }

  /**
   * Consumes the next token. Joins a key with a separator that follows it, so that `memory = 4G` is read like
   * `memory= 4G`.
   */
  #takeToken(): Token {
    const token = this.#unread.shift()!
    const isName = !token.quoted && this.#schemas.has(this.#resolveKey(token.text, token)) && !this.#isInFreeText()
    if (!isName || !/^[:=]/.test(this.#unread[0]?.text ?? '')) return token

    return join([token, this.#unread.shift()!], '')
  }

  /** Reads `--key=value`, `--key value` or `--flag`. */
  #readOption(token: Token): void {
    const [, name = '', inlineValue] = optionPattern.exec(token.text)!
    const key = this.#resolveKey(name, token)
    if (!this.#schemas.has(key)) {
      this.#skipUnknownOption(key, inlineValue)
      return
    }

    this.#uses.set(token, { argument: this.#getArgument(key), hasKey: true })

    const [next] = this.#unread
    const isFlag = this.#getKind(key) === 'boolean' && !isBooleanWord(next?.text ?? '')
    if (inlineValue !== undefined) this.#setValue(key, { ...token, text: inlineValue })
    else if (isFlag) this.#setValue(key, { ...token, text: 'true' })
    else if (next && !isOption(next)) this.#setValue(key, this.#unread.shift()!)
    else this.#faults.push(new UserError('no-value', { arg: key }))
  }

  /** Records an error for an unknown `--option`, and skips its value so that it doesn't cause a second error. */
  #skipUnknownOption(key: string, inlineValue: string | undefined): void {
    const fault = this.#describeUnknownKey(key)
    this.#faults.push(fault)

    const { near } = fault.values
    const isMistypedFlag = near !== undefined && this.#getKind(String(near)) === 'boolean'
    if (inlineValue !== undefined || isMistypedFlag) return

    // Assume that the next word is the option's value, unless it is clearly another argument.
    const [next] = this.#unread
    if (next && !isOption(next) && !/[:=]/.test(next.text)) this.#unread.shift()
  }

  /** Reads `key:value`, `key=value` or `key: value`. */
  #tryReadPair(token: Token): 'read' | 'no-pair' {
    const pair = token.quoted ? undefined : pairPattern.exec(token.text)
    if (!pair || this.#onlyLooksLikeKey(token)) return 'no-pair'

    const key = this.#resolveKey(pair[1]!, token)
    const endsAtSeparator = pair[2] === '' && !token.endsQuoted

    // In a note, `cluster: it is back` is part of the sentence.
    if (endsAtSeparator && this.#isInFreeText()) return 'no-pair'

    if (this.#schemas.has(key)) {
      this.#uses.set(token, { argument: this.#getArgument(key), hasKey: true })
      const isValueNext = endsAtSeparator && this.#isValueNext(key)
      this.#setValue(key, isValueNext ? this.#unread.shift()! : { ...token, text: pair[2]! })
      return 'read'
    }

    // The key is unknown. Unless it looks like a typo, let a positional argument take the token as its value.
    if (!this.#isNamed(token) && this.#hasFreePositional() && !this.#wouldBeImpossibleGuest(key)) return 'no-pair'
    this.#faults.push(this.#describeUnknownKey(key))
    return 'read'
  }

  /**
   * Returns whether the token after `key:` is its value. Free text of several words must be quoted, since we couldn't
   * tell where `description: before upgrade` ends.
   */
  #isValueNext(key: string): boolean {
    const words = this.#followingWords()
    if (words.length > 1 && isFreeText(key)) return words[0]!.quoted

    // In `description: at:noon`, use `at:noon` as the text, because the key would otherwise have no value.
    if (words.length === 0 && isFreeText(key)) return this.#isAt(this.#unread[0])
    return words.length > 0
  }

  /** Assigns a value without a key to the first unfilled positional argument that accepts it. */
  #readWord(token: Token): void {
    if (this.#isInGreedy()) {
      this.#greedyWords.push(token)
      return
    }

    const name = this.#positionals.find(
      (positional) => !(positional in this.#values) && this.#accepts(positional, token),
    )
    if (name === undefined) {
      this.#faults.push(new UserError('left-over', { given: token.text.slice(0, maxQuotedLength) }))
    } else if (name === this.#greedyName) {
      this.#uses.set(token, { argument: this.#getArgument(name), hasKey: false })
      this.#values[name] = token.text
      this.#greedyWords.push(token)
    } else {
      this.#values[name] = this.#takeValue(name, token)
    }
  }

  /**
   * Returns whether a positional argument takes this token. A required one takes anything, so that the user is told
   * what is wrong with the value. An optional one with a `looks` pattern is skipped unless the token matches, as an
   * incident ID must start with `i-`.
   */
  #accepts(positional: string, token: Token): boolean {
    const argument = this.#getArgument(positional)
    const { required, looks } = describeArg(argument.schema)
    return required || looks === undefined || looks.test(cleanValue(argument, token))
  }

  /**
   * Returns whether a token starts a named argument, even a mistyped one such as `memry:4G`. Tokens such as `vm:100`,
   * `node1:2` and `https://…` are values.
   */
  #isNamed(token: Token): boolean {
    if (token.quoted || this.#onlyLooksLikeKey(token)) return false
    const key = this.#resolveKey(pairPattern.exec(token.text)?.[1] ?? '', token)
    if (isOption(token) || this.#schemas.has(key)) return true

    // The key is unknown. Check whether it is a typo, unless the token is clearly a value, such as a node with a
    // priority (`pve1:2`).
    const isLongEnough = /^[\w-]{4,}$/.test(key)
    const isRankedNode = /\d:\d{1,4}(?:,|$)/.test(token.text)
    const isUrl = /^[a-z]+:\/\//i.test(token.text)
    if (!isLongEnough || isRankedNode || isUrl || volumePattern.test(token.text)) return false

    return closestMatches(key, this.#schemas.keys(), 1).length > 0
  }

  #isAt(token: Token | undefined): boolean {
    const key = readSpanishKey(pairPattern.exec(token?.text ?? '')?.[1] ?? '', this.#schemas.keys())
    return key === atArgument.name && readsAt(this.#command)
  }

  /**
   * Returns whether a token's apparent key is really a storage or node that happens to be called `at`, `hora` or `day`.
   */
  #onlyLooksLikeKey(token: Token): boolean {
    return /^day:backup\//i.test(token.text) || (this.#isAt(token) && isNameWithValue(token.text, this.#command))
  }

  /** Builds the error for an unknown key. It omits `at` if the command only parses it in order to reject it. */
  #describeUnknownKey(typed: string): UserError {
    const isAtRefused = readsAt(this.#command) && !takesAt(this.#command)
    const otherNames = listOtherArgumentNames(this.#command.args).map(({ name }) => name)
    const keys = [...this.#schemas.keys()].filter((key) => key !== atArgument.name || !isAtRefused)
    const mainKeys = keys.filter((key) => !otherNames.includes(key))
    return unknownArgument(typed, mainKeys, otherNames)
  }

  /** Returns the unread tokens up to the next named argument. */
  #followingWords(): Token[] {
    // In `disk: Storage:32G`, the second token is the disk's value, even though `storage` may also be an argument.
    const end = this.#unread.findIndex(
      (token) => this.#isNamed(token) && !/^(?:storage|almacenamiento):\d/i.test(token.text),
    )
    return end === -1 ? [...this.#unread] : this.#unread.slice(0, end)
  }

  /** Reads an argument's value starting at `first`, and consumes any further tokens that belong to it, as in `4 GB`. */
  #takeValue(name: string, first: Token): string {
    const argument = this.#getArgument(name)
    const { value, extraCount } = readValue(argument, first, this.#followingWords())
    this.#unread.splice(0, extraCount)
    this.#uses.set(first, { argument, hasKey: false })
    return readSpanishValue(argument, value)
  }

  #setValue(key: string, first: Token): void {
    if (first.text === '') this.#faults.push(new UserError('no-value', { arg: key }))
    else if (key in this.#values) this.#faults.push(new UserError('twice', { arg: key }))
    else this.#values[key] = this.#takeValue(key, first)
  }

  #isInGreedy(): boolean {
    return this.#greedyWords.length > 0
  }

  #isInFreeText(): boolean {
    return this.#isInGreedy() && isFreeText(this.#greedyName!)
  }

  #hasFreePositional(): boolean {
    return this.#isInGreedy() || this.#positionals.some((positional) => !(positional in this.#values))
  }

  /**
   * Returns whether a token with this key would become the optional guest, although it can't name one: only `vm:100`
   * and `ct:100` have a separator. In `vm stop tag:lab limit:1`, the last token is therefore an unknown argument.
   */
  #wouldBeImpossibleGuest(key: string): boolean {
    const next = this.#positionals.find((positional) => !(positional in this.#values))
    return next === 'guest' && !describeArg(this.#getArgument(next).schema).required && key !== 'vm' && key !== 'ct'
  }

  #getArgument(name: string): Argument {
    return { name, schema: this.#schemas.get(name)! }
  }

  #getKind(name: string): string {
    return describeArg(this.#getArgument(name).schema).kind
  }
}

const isBooleanWord = (text: string): boolean => parseBoolean(withoutPunctuation(text)) !== undefined

/**
 * Builds the error for an unknown key, suggesting the closest English or Spanish key if there is one.
 * @param unlisted keys that are only suggested for a typo. `nofailbak` must not be corrected to `failback`.
 */
export function unknownArgument(given: string, known: readonly string[], unlisted: readonly string[] = []): UserError {
  const keys = [...known, ...unlisted]
  const [word] = closestMatches(given, [...keys, ...keys.map((key) => spellKey(key, 'es'))], 1)
  const nearestKey = word === undefined || keys.includes(word) ? word : readSpanishKey(word, keys)
  return nearestKey === undefined
    ? new UserError('unknown-argument', { given: given.slice(0, maxQuotedLength), known: known.join(', ') })
    : new UserError('unknown-argument-near', { given: given.slice(0, maxQuotedLength), near: nearestKey })
}
