/**
 * Generates the command reference in docs/ from the command definitions, so that it stays in sync with the code. Run by
 * `npm run docs`, once per language.
 */
import type { z } from 'zod'
import { interpolate, type Language } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { type ArgFacts, describeArg, listAcceptedOptions } from '../../core/values/args.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { describeExpectedValue } from '../../syntax/error-message.ts'
import { spellKey, spellOption } from '../../syntax/spanish-arguments.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import { referenceTexts } from './reference-texts.ts'
import { findEffect, findRequesterRole } from './requirements.ts'

/** Returns the reference as Markdown: an introduction, a table of argument types, and a section for every command. */
export function reference(catalogue: Catalogue, language: Language, strings: Strings): string {
  const { introduction, aboutTypes, types, groups } = referenceTexts[language]

  const typeRows = Object.entries(types)
    .filter(([kind]) => kind !== 'text')
    .map(([kind, name]) => `| ${name} | ${describeExpectedValue(strings, { kind })} |`)

  const groupAliases = [...catalogue.groups].flatMap(([name, { aliases = {} }]) => {
    const words = Object.values(aliases).flat()
    return words.length === 0 ? [] : `\`${name}\` (${listAsCode(words)})`
  })

  const parts = [
    introduction,
    [aboutTypes, ...typeRows].join('\n'),
    interpolate(groups, { groups: groupAliases.join(', ') }),
    ...catalogue.entries.map((entry) => writeSection(entry, catalogue, language)),
  ]
  return `${parts.join('\n\n')}\n`
}

const listAsCode = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(', ')

/** Renders one command's section: summary, required role, risk, aliases, syntax, arguments and examples. */
function writeSection(entry: Entry, catalogue: Catalogue, language: Language): string {
  const { path, command, file } = entry
  const texts = referenceTexts[language]
  const { summary } = command.text[language]

  // A command such as `ct start` shares its implementation with `vm start`, so just link to that section.
  if (file !== path) return `## ${path}\n\n${summary}: [${file}](#${file.replaceAll(' ', '-')}).`

  const introSentences = [`${summary}.`, ...describeRequirements(entry, language)]
  if (takesAt(command)) introSentences.push(texts.later)
  const aliases = catalogue.aliasesOf(entry)
  if (aliases.length > 0) introSentences.push(interpolate(texts.aliases, { aliases: listAsCode(aliases) }))
  const parts = [`## ${path}`, introSentences.join(' ')]

  const positionals = listPositionals(entry, language)
  if (positionals.length > 0) {
    parts.push(interpolate(texts.syntax, { syntax: [spellLine(path, language, catalogue), ...positionals].join(' ') }))
  }

  const rows = listArgumentRows(entry, language)
  if (rows.length > 0) parts.push([texts.columns, '|---|---|---|---|', ...rows].join('\n'))

  const examples = command.examples
    .filter(({ refuses }) => refuses === undefined)
    .map(({ input }) => `/pve ${spellLine(input, language, catalogue)}`)
  if (examples.length > 0) parts.push(['```', ...examples, '```'].join('\n'))

  return parts.join('\n\n')
}

function describeRequirements(entry: Entry, language: Language): string[] {
  const { facts, members, effects, somePlansNeed } = referenceTexts[language]
  const requester = findRequesterRole(entry)
  const role = requester === 'student' || requester === 'teacher' ? members[requester] : requester
  const risk = interpolate(effects[findEffect(entry)], { risk: entry.command.risk })

  const sentences = [interpolate(facts, { role, risk })]
  const { alsoNeeds = [] } = entry.command
  if (alsoNeeds.includes('approval-for-some-plans')) sentences.push(somePlansNeed.approval)
  if (alsoNeeds.includes('admin-for-some-plans')) sentences.push(somePlansNeed.admin)
  return sentences
}

/** Returns placeholders for the positional arguments, such as `GUEST`, or `[GUEST]` if it is optional. */
function listPositionals({ command: { positionals = [], args } }: Entry, language: Language): string[] {
  return positionals.map((name) => {
    const placeholder = spellKey(name, language).toUpperCase()
    return describeArg(args.shape[name] as z.ZodType).required ? placeholder : `[${placeholder}]`
  })
}

function listArgumentRows({ command }: Entry, language: Language): string[] {
  return Object.entries(command.args.shape).map(([name, schema]) => {
    const facts = describeArg(schema as z.ZodType)
    const keys = listAsCode([...new Set([spellKey(name, language), name])])
    const ifOmitted = facts.required ? referenceTexts[language].required : (facts.default ?? '')
    return `| ${keys} | ${formatType(facts, language)} | ${ifOmitted} | ${command.text[language].args[name] ?? ''} |`
  })
}

/** Formats an argument's type for the table: its options, its numeric range, or the name of its kind. */
function formatType(facts: ArgFacts, language: Language): string {
  const { kind, min, max } = facts
  const { range, types } = referenceTexts[language]
  if (kind === 'choice') return listAsCode(listAcceptedOptions(facts).map((option) => spellOption(option, language)))
  if (kind === 'integer' || kind === 'vmid') return interpolate(range, { min: min!, max: max! })
  return types[kind]
}
