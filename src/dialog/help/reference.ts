/** Generates the command reference in docs/ from the commands' own definitions, for `npm run docs`. */
import type { z } from 'zod'
import type { Language } from '../../core/language.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { describeArg } from '../../core/values/args.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { describeExpectedValue } from '../../syntax/error-message.ts'
import { spellKey } from '../../syntax/spanish-arguments.ts'
import { spellLine } from '../../syntax/spell-line.ts'

const headings = {
  en: {
    title: '# Commands',
    intro:
      'Made from the commands themselves by `npm run docs`. In Slack and the web chat a line begins with `/pve`; in Discord with the first word, as in `/vm create`. A command for which `/vm` has no room has a hyphen: `/vm-replicate`.',
    columns: ['argument', 'wanted', 'default', ''],
    required: 'required',
    aliases: 'Also: {aliases}.',
    groups: 'Groups have other names too: {groups}.',
    later: 'Takes `at:`.',
    aboutLater:
      '`at:` orders a job for later, in your time zone: `at:02:00`, `at:sat 22:00`, `at:in 2h`, `at:tonight`, `at:2027-01-03 02:00`. A plan that needs a password or a pasted line is refused with it.',
    facts: 'Role: {role}. Risk: {risk}.',
    risks: {
      reads: 'reads, answers at once',
      changes: 'changes something, shows the plan and runs',
      endangers: 'endangers, wants a confirmation',
      destroys: 'destroys, wants a confirmation and the approval of another person',
    },
  },
  es: {
    title: '# Comandos',
    intro:
      'Se genera a partir de los propios comandos con `npm run docs`. En Slack y en el chat web la línea empieza con `/pve`; en Discord con la primera palabra, como en `/vm create`. Un comando que no cabe en `/vm` lleva un guion: `/vm-replicate`.',
    columns: ['argumento', 'se espera', 'por defecto', ''],
    required: 'obligatorio',
    aliases: 'También: {aliases}.',
    groups: 'Los grupos también tienen otros nombres: {groups}.',
    later: 'Acepta `hora:`.',
    aboutLater:
      '`hora:` programa un trabajo para más tarde, en tu zona horaria: `hora:02:00`, `hora:sáb 22:00`, `hora:en 2h`, `hora:esta noche`, `hora:2027-01-03 02:00`. Un plan que necesita una contraseña o una línea pegada se rechaza con ella.',
    facts: 'Rol: {role}. Riesgo: {risk}.',
    risks: {
      reads: 'lee y responde al instante',
      changes: 'cambia algo, muestra el plan y lo ejecuta',
      endangers: 'pone algo en riesgo, pide confirmación',
      destroys: 'destruye, pide confirmación y la aprobación de otra persona',
    },
  },
} as const

/** The command reference as Markdown: every command with its words, arguments and examples. */
export function reference(catalogue: Catalogue, language: Language, strings: Strings): string {
  const { title, intro, aboutLater, groups } = headings[language]
  const renamed = [...catalogue.groups].flatMap(([name, { aliases = {} }]) => {
    const words = Object.values(aliases).flat()
    return words.length === 0 ? [] : `\`${name}\` (${words.map((word) => `\`${word}\``).join(', ')})`
  })
  const sections = catalogue.entries.map((entry) => commandSection(entry, catalogue, language, strings))
  return `${[title, intro, aboutLater, interpolate(groups, { groups: renamed.join(', ') }), ...sections].join('\n\n')}\n`
}

function commandSection(entry: Entry, catalogue: Catalogue, language: Language, strings: Strings): string {
  const { path, command, file } = entry
  const { columns, facts, risks, aliases } = headings[language]
  const { summary } = command.text[language]

  // `ct start` runs the file of `vm start`, so it only links there.
  if (file !== path) return `## ${path}\n\n${summary}: [${file}](#${file.replaceAll(' ', '-')}).`

  const about = [`${summary}.`, interpolate(facts, { role: command.role, risk: risks[command.risk] })]
  if (takesAt(command)) about.push(headings[language].later)
  const otherNames = catalogue.aliasesOf(entry).map((name) => `\`${name}\``)
  if (otherNames.length > 0) about.push(interpolate(aliases, { aliases: otherNames.join(', ') }))
  const parts = [`## ${path}`, about.join(' ')]

  const rows = argumentRows(entry, language, strings)
  if (rows.length > 0) parts.push([`| ${columns.join(' | ')} |`, '|---|---|---|---|', ...rows].join('\n'))

  const examples = command.examples
    .filter(({ refuses }) => refuses === undefined)
    .map(({ input }) => `/pve ${spellLine(input, language, catalogue)}`)
  if (examples.length > 0) parts.push(['```', ...examples, '```'].join('\n'))

  return parts.join('\n\n')
}

function argumentRows({ command }: Entry, language: Language, strings: Strings): string[] {
  const labels = command.text[language].args as Record<string, string>

  return Object.entries(command.args.shape).map(([name, schema]) => {
    const { kind, min, max, options, required, default: defaultValue = '' } = describeArg(schema as z.ZodType)
    const keys = [...new Set([spellKey(name, language), name])].map((key) => `\`${key}\``)
    const wanted = describeExpectedValue(strings, { kind, min, max, options: options?.join(', ') })
    const ifOmitted = required ? headings[language].required : defaultValue
    return `| ${keys.join(', ')} | ${wanted} | ${ifOmitted} | ${labels[name] ?? ''} |`
  })
}
