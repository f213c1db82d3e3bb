/**
 * Translates the commands mentioned in a Spanish chat message, such as `vm start web1` in a hint or on a button.
 *
 * Messages are written and stored with English commands, so that every text refers to a command in the same way. This
 * final pass finds commands and argument keys, both in backticks and in plain sentences, and translates ("spells")
 * them. It must leave lookalikes alone: shell commands, YAML, volume IDs, and records of what a user typed.
 */
import { withRewordedError } from '../core/cards/error-card.ts'
import type { Language } from '../core/language.ts'
import type { Action, Field, Message, MessageError } from '../core/message.ts'
import { isShellLine } from '../core/shell.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { Catalogue } from './catalogue.ts'
import { findLinesInProse, type ProseKind } from './lines-in-prose.ts'
import { spellKey, spellValue } from './spanish-arguments.ts'
import { spellLine } from './spell-line.ts'

/** Matches code, «quoted input» and inline YAML. Splitting on it leaves the prose at the even indexes. */
const quotedPattern = /(```[\s\S]*?```|`[^`\n]+`|«[^»\n]*»|\{ [^\n]*\})/
/**
 * Matches an argument such as `wipe:true` in a sentence, but not a volume ID such as `backup:iso/a.iso` or
 * `backup:vm-100-disk-0`.
 */
const pairPattern =
  /(?<=^|[\s(])([a-z]+\d?):(?!(?:iso|vztmpl|backup|import|snippets|\d+)\/|(?:vm|base|subvol)-\d)([^\s.,;)]+)/g
/** Matches a key without a value after certain Spanish words, as in `Omite disk:` or `con image: o template:`. */
const keyPattern = /(?<=(?:\b(?:agrega|omite|con|sin|ni|o|y|en|pero|para|lleva)|:,|;) )[a-z]+\d?(?=:(?:[\s.,]|$))/gi
/**
 * The codes of syntax errors. An error lists all problems in a command under the code of the first, so the text for any
 * of these codes can include the others.
 */
const syntaxCodes = ['unknown-argument', 'unknown-argument-near', 'left-over', 'twice', 'no-value']
/** The errors whose text can start with a command name. */
const codesWithCommand = [...syntaxCodes, 'not-allowed', 'no-roles']
/** The errors whose text can start with an argument key. */
const codesWithKey = ['unknown-vmids', 'template-in-vmids', 'bad-path', 'storage-of-kind', 'two-storages']
const placeholders: Readonly<Record<string, string>> = {
  NAME: 'NOMBRE',
  NODE: 'NODO',
  ADDRESS: 'DIRECCIÓN',
  SIZE: 'TAMAÑO',
}

/**
 * Returns the message with its commands translated. Logs, action IDs, error codes and titles other than an error's are
 * left alone, and an English message is returned unchanged.
 */
export function spellMessage(message: Message, language: Language, catalogue: Catalogue): Message {
  return language === 'en' ? message : new Speller(language, catalogue).spellMessage(message)
}

class Speller {
  readonly #language: Language
  readonly #catalogue: Catalogue

  constructor(language: Language, catalogue: Catalogue) {
    this.#language = language
    this.#catalogue = catalogue
  }

  spellMessage(message: Message): Message {
    const { text, fields, table, error, actions } = message
    const spelled = { ...message }

    if (text) spelled.text = this.#spellText(text)
    if (fields) spelled.fields = fields.map((field) => this.#spellField(field))
    if (table) spelled.table = { ...table, rows: table.rows.map((row) => this.#spellRow(row)) }
    if (actions) spelled.actions = actions.map((action) => this.#spellAction(action))
    return error ? withRewordedError(spelled, this.#spellError(error)) : spelled
  }

  #spellField(field: Field): Field {
    return isShellLine(field.value) ? field : { ...field, value: this.#spellText(field.value) }
  }

  /** Translates a table row except for its first cell, which names the row and may only look like a command. */
  #spellRow(row: readonly string[]): string[] {
    return row.map((cell, index) => (index === 0 ? cell : this.#spellCell(cell)))
  }

  /**
   * Translates a table cell, unless it starts with a command group such as `vm`. Such a cell is a record of what a user
   * typed, as in the audit trail.
   */
  #spellCell(cell: string): string {
    const isRecord = this.#catalogue.groups.has(cell.replace(/^\/(?:pve )?/, '').split(' ')[0]!)
    return isRecord ? cell : this.#spellText(cell)
  }

  #spellError(error: MessageError): MessageError {
    const { code, says, hint, commands, fields } = error
    const spelled = {
      ...error,
      says: this.#spellSentence(says, code),
      hint: this.#spellHintIfCommand(error) ?? this.#spellText(hint, 'hint'),
    }

    if (commands) spelled.commands = commands.map((line) => this.#spellLine(line))
    if (fields) {
      const entries = Object.entries(fields).map(([key, text]) => [key, this.#spellSentence(text, code)])
      spelled.fields = Object.fromEntries(entries)
    }
    return spelled
  }

  #spellHintIfCommand({ hint, commands = [] }: MessageError): string | undefined {
    return commands.includes(hint) ? this.#spellLine(hint) : undefined
  }

  /**
   * Translates an error's text. A bare command name or key at the start of a line looks like prose, so we rely on the
   * error code to recognize it.
   */
  #spellSentence(says: string, code: string): string {
    const spelled = this.#spellText(says)
    if (codesWithCommand.includes(code)) return spelled.replace(/^[a-z]+(?= )/gm, (word) => this.#spellWord(word))
    if (codesWithKey.includes(code)) return spelled.replace(/^[a-z]+(?=: )/gm, (key) => spellKey(key, this.#language))
    return spelled
  }

  /**
   * Translates a one-word command. A longer command has already been translated, and its first word could be mistaken
   * for a shortcut.
   */
  #spellWord(word: string): string {
    return this.#catalogue.get(word)?.path === word ? this.#spellLine(word) : word
  }

  #spellAction(action: Action): Action {
    return action.line === undefined ? action : { ...action, line: this.#spellLine(action.line) }
  }

  #spellText(text: string, kind: ProseKind = 'text'): string {
    // In a text about a YAML file or a blueprint (`plano`), a `key:` is a YAML key and must stay in English.
    const isAboutYaml = /\.yaml|\bplano\b/.test(text)
    return text
      .split(quotedPattern)
      .map((part, i) => (i % 2 === 0 ? this.#spellProse(part, kind) : this.#spellCode(part, { isAboutYaml })))
      .join('')
  }

  /** Translates a command, `key:` or `key:value` in backticks. Other quoted text is returned unchanged. */
  #spellCode(quoted: string, { isAboutYaml }: { isAboutYaml: boolean }): string {
    const code = /^`([^`]+)`$/.exec(quoted)?.[1]
    if (code === undefined) return quoted

    if (code === '--explain') return `\`--${spellKey('explain', this.#language)}\``

    const key = /^([a-z]+):$/.exec(code)?.[1]
    if (key !== undefined && !isAboutYaml) return `\`${spellKey(key, this.#language)}:\``

    const isPair = /^[a-z]+\d?:\S+$/.test(code)
    return `\`${isPair ? this.#spellKeys(code) : this.#spellSuggestion(code)}\``
  }

  #spellProse(prose: string, kind: ProseKind): string {
    const spellRow = (row: string): string => {
      if (isShellLine(row)) return row

      let spelled = ''
      let from = 0
      for (const { line, start } of findLinesInProse(row, kind, this.#catalogue)) {
        spelled += this.#spellKeys(row.slice(from, start)) + this.#spellSuggestion(line)
        from = start + line.length
      }
      return spelled + this.#spellKeys(row.slice(from))
    }

    return prose.split('\n').map(spellRow).join('\n')
  }

  #spellKeys(prose: string): string {
    if (!prose.includes(':')) return prose
    return prose
      .replace(pairPattern, (pair, key: string, value: string) => this.#spellPair(key, value) ?? pair)
      .replace(keyPattern, (key) => spellKey(key, this.#language))
  }

  /** Translates `key:value`. Returns `undefined` if no command has this key. */
  #spellPair(name: string, value: string): string | undefined {
    const schemas = this.#catalogue.entries.flatMap(({ command }) => findArg(command.args, name) ?? [])
    // A sentence doesn't say which command the key belongs to, so prefer one that has this value as an option.
    const option = value === 'yes' ? 'true' : value
    const schema = schemas.find((candidate) => describeArg(candidate).options?.includes(option)) ?? schemas[0]
    return schema && `${spellKey(name, this.#language)}:${spellValue({ name, schema }, option, this.#language)}`
  }

  /** Translates a suggested command, including placeholders such as `NODE`. */
  #spellSuggestion(line: string): string {
    // Keep this command in English, because it is meant for users who can't read Spanish.
    if (line.endsWith('language en')) return line

    const spelled = this.#spellLine(line)
    if (spelled === line) return line
    return spelled.replace(/(?<=[\s:])[A-Z]+(?=\s|$)/g, (word) => placeholders[word] ?? word)
  }

  #spellLine(line: string): string {
    return spellLine(line, this.#language, this.#catalogue)
  }
}
