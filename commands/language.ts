/** The `language` command, which shows or changes the language that Quorum uses to reply to this user. */
import { z } from 'zod'
import { answer, defineCommand, planAction } from '../src/core/command.ts'
import { languages } from '../src/core/language.ts'
import { arg } from '../src/core/values/args.ts'

export default defineCommand({
  aliases: { es: ['idioma'] },
  role: 'anyone',
  // It only changes the user's own preference, so it is treated like a read-only command.
  risk: 'reads',
  cluster: false,
  args: z.object({ language: arg.choice(languages).optional() }),
  positionals: ['language'],
  text: {
    en: {
      summary: 'Show or change the language of your answers',
      act: 'Choose a language',
      args: { language: 'en or es. Default: show the current language' },
      strings: {
        english: 'I answer you in English',
        spanish: 'Te respondo en español',
        other: 'Para español: `language es`',
        will: 'Change your language to {language}',
      },
    },
    es: {
      summary: 'Mostrar o cambiar el idioma de tus respuestas',
      act: 'Elegir el idioma',
      args: { language: 'en o es. Por defecto: mostrar el idioma actual' },
      strings: {
        english: 'I answer you in English',
        spanish: 'Te respondo en español',
        other: 'For English: `language en`',
        will: 'Cambiar tu idioma a {language}',
      },
    },
  },
  phrases: {
    en: [
      ['(|speak|switch to|answer in) english', 'language:en'],
      ['(|speak|switch to|answer in) spanish', 'language:es'],
      'change language',
    ],
    es: [
      ['(|habla en|háblame en|hablas|responde en|cambia a) español', 'language:es'],
      ['(|habla en|háblame en|responde en|cambia a) inglés', 'language:en'],
    ],
  },
  examples: [
    { input: 'language', answers: true },
    { input: 'language es', answers: true },
    { input: 'language fr', refuses: 'bad-argument' },
  ],
  plan({ args, caller, translate, services }) {
    // Each title is written in its own language, so that a change is confirmed in the new one.
    const titles = { en: translate('english'), es: translate('spanish') }

    const { language } = args
    if (language === undefined) return answer({ title: titles[caller.language], text: translate('other') })

    return planAction({
      title: translate('will', { language }),
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        await services.preferences.setLanguage(caller.identity, language)
        return { state: 'ok', title: titles[language] }
      },
    })
  },
})
