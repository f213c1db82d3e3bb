/** The `--language` option, which several CLI commands share. */
import { Option } from 'commander'
import { type Language, pickLanguage } from '../../core/language.ts'

/** Creates the option. It defaults to the shell's language. Anything but English or Spanish falls back to English. */
export const languageOption = () =>
  new Option('--language <language>', 'en or es')
    .argParser((text): Language => pickLanguage(text) ?? 'en')
    // Any `Intl` class can report the locale. We use `Collator` because `DateTimeFormat` is much slower to load.
    .default(pickLanguage(Intl.Collator().resolvedOptions().locale) ?? 'en', 'the language of the shell')
