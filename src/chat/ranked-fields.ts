/**
 * Adapts a form's list fields to the dialogs of Slack and Discord. Those have no input for a number beside a checkbox,
 * and can't lock a selected option.
 */
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import { type FormField, type FormOption, readPriorities, withPriority } from '../core/message.ts'

const texts = defineTexts({
  en: { priority: '{name}, priority {priority}', absent: 'Not in the group', fixed: 'Already in: {names}' },
  es: { priority: '{name}, prioridad {priority}', absent: 'Fuera del grupo', fixed: 'Ya están: {names}' },
})

/** The highest priority that is always offered. */
const minTopPriority = 3

/** The label for leaving an option of a ranked field unselected. */
export const labelAbsent = (language: Language): string => texts[language].absent

/**
 * Returns a choice for each priority that one option of a ranked field can get, such as `pve1:2`. There are enough to
 * rank all the options, and one that outranks the current priorities.
 */
export function listRankedChoices({ value, options = [] }: FormField, name: string, language: Language): FormOption[] {
  const current = [...readPriorities(value).values()]
  const usual = Array.from({ length: Math.max(minTopPriority + 1, options.length) }, (_, priority) => priority)
  const priorities = new Set([...usual, ...current, Math.max(0, ...current) + 1])

  return [...priorities]
    .sort((a, b) => a - b)
    .map((priority) => ({
      value: withPriority(name, priority),
      label: interpolate(texts[language].priority, { name, priority }),
    }))
}

/** Returns the items of a ranked field's value as `listRankedChoices` writes them, so `pve1:0` becomes `pve1`. */
export const listRankedItems = ({ value }: FormField): string[] =>
  [...readPriorities(value)].map(([name, priority]) => withPriority(name, priority))

/** Moves a field's fixed options from its menu into its hint, since deselecting one would have no effect. */
export function withoutFixedOptions(field: FormField, language: Language): FormField {
  const { options = [], value = '', hint } = field
  const fixed = options.filter(({ isFixed }) => isFixed)
  if (fixed.length === 0) return field

  // A guest's label is its name followed by details in parentheses.
  const names = fixed.map(({ label }) => label.replace(/ \(.*/, '')).join(', ')
  const chosen = value.split(',').filter((item) => !fixed.some((option) => option.value === item))
  const open = options.filter(({ isFixed }) => !isFixed)
  return {
    ...field,
    hint: [hint, interpolate(texts[language].fixed, { names })].filter(Boolean).join('. '),
    options: open,
    // Neither platform accepts an empty menu.
    isMultiple: open.length > 0,
    value: chosen.join(','),
  }
}
