import { Option } from 'commander'
import { type Language, pickLanguage } from '../../core/language.ts'

/** Without the option the language of the shell is used, and English where that is neither English nor Spanish. */
export const languageOption = () =>
  new Option('--language <language>', 'en or es')
    .argParser((text): Language => pickLanguage(text) ?? 'en')
    // Every class of Intl knows the locale, and DateTimeFormat takes much longer to load.
    .default(pickLanguage(Intl.Collator().resolvedOptions().locale) ?? 'en', 'the language of the shell')
