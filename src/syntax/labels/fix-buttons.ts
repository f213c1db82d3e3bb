/**
 * Builds the buttons of a refusal or a failed job from the lines of its hint (repair-hint.ts).
 *
 * A button runs at once only if its label says all that it does. So the label names the typed arguments that are left
 * out, and a line with a placeholder opens the form.
 */
import { defineTexts, getLanguage, interpolate, type Language } from '../../core/language.ts'
import { type Action, commandButton, formButton, proposalButton } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Catalogue } from '../catalogue.ts'
import { findErrorText, type OwnErrors } from '../error-message.ts'
import { type RefusedLine, type RepairedHint, type Suggestion, withoutPrefix, writeArguments } from '../repair-hint.ts'
import { labelLine, toLowerInitial } from './buttons.ts'
import { labelField } from './field-labels.ts'

const texts = defineTexts({
  en: { edit: 'Edit', without: 'Without {names}: {act}' },
  es: { edit: 'Editar', without: 'Sin {names}: {act}' },
})

const maxButtons = 3

interface Context {
  refused: RefusedLine | undefined
  strings: Strings
  own: OwnErrors
  catalogue: Catalogue
}

export function fixButtons({ error, suggestions }: RepairedHint, context: Context): Action[] {
  const { button } = findErrorText(context.strings, context.own, error.code)
  const firstInHint = /`([^`\n]+)`/.exec(error.hint)?.[1]

  return suggestions.slice(0, maxButtons).map((suggestion, index) => {
    // The text's own label belongs to the hint's first line, which is missing here if the reader may not run it.
    const hasOwnLabel = index === 0 && (firstInHint ?? suggestion.line) === suggestion.line
    return createButton(suggestion, hasOwnLabel ? button : undefined, context)
  })
}

function createButton(suggestion: Suggestion, ownLabel: string | undefined, context: Context): Action {
  const { entry, written, values, removed, opens } = suggestion
  const language = getLanguage(context.strings)
  if (opens === 'form') return formButton(writeArguments(entry, values), texts[language].edit)

  const line = withoutPrefix(suggestion.line)
  const label = ownLabel ?? labelSuggestion(suggestion, language, context)
  // Another command can differ in more than the arguments that it lacks, so the person checks its plan.
  const isOtherCommand = entry.file !== context.refused?.entry.file
  const isUnannounced = isOtherCommand && removed.length > 0 && ownLabel === undefined
  if (opens === 'confirmation' || isUnannounced) return proposalButton(line, label)

  // Programs press a button by its id, so the id does not depend on the added arguments.
  return { ...commandButton(withoutPrefix(written), label), line }
}

/** Names the correction before the typed arguments, because chats cut off a long label. */
function labelSuggestion(suggestion: Suggestion, language: Language, { refused, catalogue }: Context): string {
  const { entry, written, line, values, removed } = suggestion
  // A label that equals its line is put into words on the way to the chat.
  if (line === written && removed.length === 0) return withoutPrefix(line)

  const act = labelLine(writeArguments(entry, values), language, catalogue)
  if (!refused || removed.length === 0) return act

  const names = removed.map((name) => toLowerInitial(labelField(refused.entry, name, language))).join(', ')
  return interpolate(texts[language].without, { names, act })
}
