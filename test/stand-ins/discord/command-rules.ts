/**
 * Validates the slash commands that a bot registers with the fake Discord server. It covers the rules that Discord's
 * OpenAPI specification doesn't express, such as unique names, required options before optional ones, and the total
 * length.
 *
 * Each `…Problems` function returns the violations as messages, such as `/pve vm: two options have one name`.
 */
import { type Fields, fields, list, string } from '../slack/fields.ts'

// Discord's option types for a subcommand and a subcommand group.
const SUBCOMMAND = 1
const GROUP = 2
const MAX_SLASH_COMMANDS = 100
const MAX_CHARACTERS_PER_COMMAND = 8000

/** The locales that Discord supports (see reference#locales in its docs). */
const LOCALES = new Set(
  `id da de en-GB en-US es-ES es-419 fr hr it lt hu nl no pl pt-BR ro fi sv-SE vi tr cs el bg ru uk hi th zh-CN ja zh-TW ko ar`.split(
    ' ',
  ),
)

const isValidName = (name: string) =>
  /^[-_'\p{L}\p{N}\p{sc=Deva}\p{sc=Thai}]{1,32}$/u.test(name) && name === name.toLowerCase()

const longestLength = (text: unknown, localized: unknown): number =>
  Math.max(string(text).length, ...Object.values(fields(localized)).map((other) => string(other).length))

/**
 * Counts the characters in the names, descriptions and choice values of a command and its options. For a localized
 * text, the longest translation counts.
 */
function countCharacters(part: Fields): number {
  const inTexts =
    longestLength(part.name, part.name_localizations) + longestLength(part.description, part.description_localizations)
  const inChoices = list(part.choices)
    .map(fields)
    .reduce(
      (sum, choice) => sum + longestLength(choice.name, choice.name_localizations) + String(choice.value).length,
      0,
    )
  const inOptions = list(part.options).reduce((sum: number, option) => sum + countCharacters(fields(option)), 0)
  return inTexts + inChoices + inOptions
}

function namingProblems(part: Fields, path: string): string[] {
  const problems: string[] = []
  if (!isValidName(string(part.name))) problems.push(`${path}: the name must be 1 to 32 lower-case characters`)
  for (const [locale, name] of Object.entries(fields(part.name_localizations)))
    if (!isValidName(string(name)))
      problems.push(`${path}: the name in ${locale} must be 1 to 32 lower-case characters`)
  if (string(part.description) === '') problems.push(`${path}: the description is required`)
  const localized = [part.name_localizations, part.description_localizations].flatMap((texts) =>
    Object.keys(fields(texts)),
  )
  for (const locale of localized)
    if (!LOCALES.has(locale)) problems.push(`${path}: "${locale}" is not a locale of Discord`)
  return problems
}

function valueProblems(option: Fields, path: string): string[] {
  const problems: string[] = []
  const choices = list(option.choices).map(fields)
  if (option.autocomplete === true && choices.length > 0) problems.push(`${path}: either choices or autocomplete`)
  const names = choices.map(({ name }) => name)
  if (new Set(names).size < names.length) problems.push(`${path}: two choices have one name`)
  for (const [low, high] of [
    [option.min_value, option.max_value],
    [option.min_length, option.max_length],
  ])
    if (typeof low === 'number' && typeof high === 'number' && low > high)
      problems.push(`${path}: ${low} is more than ${high}`)
  return problems
}

function orderProblems(options: Fields[], path: string): string[] {
  const problems: string[] = []
  const plain = options.filter(({ type }) => type !== SUBCOMMAND && type !== GROUP)
  if (plain.length > 0 && plain.length < options.length) problems.push(`${path}: subcommands and options do not mix`)
  const firstOptional = plain.findIndex(({ required }) => required !== true)
  if (firstOptional >= 0 && plain.slice(firstOptional).some(({ required }) => required === true))
    problems.push(`${path}: required options must stand before optional ones`)
  const names = options.map(({ name }) => name)
  if (new Set(names).size < names.length) problems.push(`${path}: two options have one name`)
  return problems
}

/**
 * Checks options recursively. `parentType` is the option type of `part`, or `undefined` if `part` is the command
 * itself.
 */
function optionProblems(part: Fields, path: string, parentType?: number): string[] {
  const options = list(part.options).map(fields)
  return [
    ...orderProblems(options, path),
    ...options.flatMap((option) => {
      const optionPath = `${path} ${string(option.name)}`
      const type = Number(option.type)
      const isTooDeep =
        (type === GROUP && parentType !== undefined) || (type === SUBCOMMAND && parentType === SUBCOMMAND)
      return [
        ...(isTooDeep ? [`${optionPath}: command, group, subcommand is the deepest`] : []),
        ...namingProblems(option, optionPath),
        ...valueProblems(option, optionPath),
        ...optionProblems(option, optionPath, type),
      ]
    }),
  ]
}

/** Checks all the commands of one scope (global, or a guild), and returns the violations. */
export function commandProblems(value: unknown): string[] {
  const commands = list(value).map(fields)
  // Only check slash commands, which have type 1, the default.
  const slashCommands = commands.filter(({ type }) => (type ?? 1) === 1)
  const problems =
    slashCommands.length > MAX_SLASH_COMMANDS ? [`${slashCommands.length} commands, at most ${MAX_SLASH_COMMANDS}`] : []
  const names = slashCommands.map(({ name }) => name)
  if (new Set(names).size < names.length) problems.push('two commands have one name')
  for (const command of slashCommands) {
    const path = `/${string(command.name)}`
    problems.push(...namingProblems(command, path), ...optionProblems(command, path))
    const sum = countCharacters(command)
    if (sum > MAX_CHARACTERS_PER_COMMAND)
      problems.push(`${path}: ${sum} characters in all, at most ${MAX_CHARACTERS_PER_COMMAND}`)
  }
  return problems
}
