/** The texts, phrases and examples of `language`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show or change the language of your answers',
    act: 'Choose a language',
    aliases: [],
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
    aliases: ['idioma'],
    args: { language: 'en o es. Por defecto: mostrar el idioma actual' },
    strings: {
      english: 'I answer you in English',
      spanish: 'Te respondo en español',
      other: 'For English: `language en`',
      will: 'Cambiar tu idioma a {language}',
    },
  },
})

export const phrases: Phrases = {
  en: [
    ['(|speak|switch to|answer in) english', 'language:en'],
    ['(|speak|switch to|answer in) spanish', 'language:es'],
    'change language',
  ],
  es: [
    ['(|habla en|háblame en|hablas|responde en|cambia a) español', 'language:es'],
    ['(|habla en|háblame en|responde en|cambia a) inglés', 'language:en'],
  ],
}

export const examples: Example[] = [
  { input: 'language', answers: true },
  { input: 'language es', answers: true },
  { input: 'language fr', refuses: 'bad-argument' },
]
