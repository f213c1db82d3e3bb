/** Words the yes-or-no fields of a form. An argument's description explains what to type, and in a form nothing is typed. */
import { defineTexts, type Language } from '../core/language.ts'
import type { FormField } from '../core/message.ts'

const texts = defineTexts({ en: { yes: 'Yes', no: 'No' }, es: { yes: 'Sí', no: 'No' } })

/** `true: erase the LUN` becomes `Erase the LUN`. A description that also explains `false` keeps both halves. */
export function withYesAndNo(field: FormField, language: Language): FormField {
  const { yes, no } = texts[language]
  const label = field.label.includes('false: ')
    ? field.label.replace('true: ', `${yes}: `).replace('false: ', `${no}: `)
    : field.label.replace(/^(?:true|yes): (.)/, (_, first: string) => first.toUpperCase())

  const options = [
    { value: 'true', label: yes },
    { value: 'false', label: no },
  ]
  return { ...field, label, options }
}
