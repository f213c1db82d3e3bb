/**
 * Labels the button of a command that an error suggests, in a few words.
 *
 * If the command corrects the rejected one, the label names only the difference, such as "Use Debian 13 instead" or
 * "Without day". Any other command gets its own title, such as "Shut down web1".
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { findArg } from '../../core/values/args.ts'
import type { Catalogue, Entry } from '../catalogue.ts'
import { type Difference, type Suggestion, writeArguments } from '../repair-hint.ts'
import { formatValue, isShortLabel, labelBriefly, type ShortLabel, toLowerInitial } from './buttons.ts'
import { labelField } from './field-labels.ts'
import { capitalize } from './wording.ts'

const texts = defineTexts({
  en: {
    use: 'use {values}',
    useInstead: 'use {values} instead',
    without: 'without {names}',
    change: 'change {names}',
    now: 'do it now',
    corrected: 'Use the correction',
  },
  es: {
    use: 'usar {values}',
    useInstead: 'mejor usar {values}',
    without: 'sin {names}',
    change: 'cambiar {names}',
    now: 'hacerlo ahora',
    corrected: 'Usar la corrección',
  },
})

export function labelSuggestion(suggestion: Suggestion, language: Language, catalogue: Catalogue): ShortLabel {
  const { entry, values, difference } = suggestion
  if (difference) return labelDifference(entry, difference, language)
  return labelBriefly(writeArguments(entry, values), language, catalogue)
}

/** Returns the most exact wording of a difference that is short enough. */
function labelDifference(entry: Entry, difference: Difference, language: Language): ShortLabel {
  const { changed, removed, isReplacement } = difference
  const strings = texts[language]
  const nameField = (name: string): string => toLowerInitial(labelField(entry, name, language))
  const isSetFlag = (name: string): boolean => findArg(entry.command.args, name)?.safeParse(changed[name]).data === true

  // A flag that is set needs no verb, because its label reads like "Do it anyway" or "Copy local disks".
  const flags = Object.keys(changed).filter(isSetFlag).map(nameField)
  const names = Object.keys(changed).filter((name) => !isSetFlag(name))
  const removals = removed.map((name) =>
    name === 'at' ? strings.now : interpolate(strings.without, { names: nameField(name) }),
  )
  const join = (change: string): string =>
    capitalize([...(names.length > 0 ? [change] : []), ...flags, ...removals].join(', '))

  const describeValue = (name: string): string => {
    const value = formatValue(entry, name, changed[name]!, language)
    // A number, or the "No" of a flag, means nothing without its field.
    return /^(?:[+\d]|No$)/.test(value) && value.length <= maxNumberLength ? `${nameField(name)} ${value}` : value
  }
  const values = names.map(describeValue).join(', ')
  const wordings = isReplacement ? [strings.useInstead, strings.use] : [strings.use]
  const exact = wordings.map((wording) => join(interpolate(wording, { values }))).find(isShortLabel)
  if (exact !== undefined) return { label: exact, isWhole: true }

  const byField = join(interpolate(strings.change, { names: names.map(nameField).join(', ') }))
  return { label: isShortLabel(byField) ? byField : strings.corrected, isWhole: false }
}

/** A longer value that starts with a digit is an address or a date, which needs no explanation. */
const maxNumberLength = 6
