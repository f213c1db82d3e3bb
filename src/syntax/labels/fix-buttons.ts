/**
 * Builds the buttons shown under a rejected command or a failed job. Each button offers one of the commands that the
 * error's hint suggests, after repair-hint.ts has merged in the user's arguments.
 *
 * A button only runs its command immediately if its label says everything that it does. So the label lists any typed
 * arguments that the suggestion drops, and a command with a placeholder opens its form instead.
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
  /** The command that was rejected, if known. */
  refused: RefusedLine | undefined
  strings: Strings
  /** The command's or worker's own error texts, which take precedence over the shared ones. */
  own: OwnErrors
  catalogue: Catalogue
}

/** Returns a button for each of the first `maxButtons` suggested commands. */
export function fixButtons({ error, suggestions }: RepairedHint, context: Context): Action[] {
  const { button } = findErrorText(context.strings, context.own, error.code)
  const firstInHint = /`([^`\n]+)`/.exec(error.hint)?.[1]

  return suggestions.slice(0, maxButtons).map((suggestion, index) => {
    // An error text can define a custom label for the first command in its hint. That command is missing from
    // `suggestions` if the user isn't allowed to run it.
    const usesCustomLabel = index === 0 && (firstInHint ?? suggestion.line) === suggestion.line
    return createButton(suggestion, usesCustomLabel ? button : undefined, context)
  })
}

function createButton(suggestion: Suggestion, customLabel: string | undefined, context: Context): Action {
  const { entry, values, removed, opens } = suggestion
  const language = getLanguage(context.strings)
  if (opens === 'form') return formButton(writeArguments(entry, values), texts[language].edit)

  const line = withoutPrefix(suggestion.line)
  const label = customLabel ?? labelSuggestion(suggestion, language, context)
  // A different command can differ in more than the dropped arguments, so show its plan and ask the user to confirm.
  const isOtherCommand = entry.file !== context.refused?.entry.file
  const mayHideChanges = isOtherCommand && removed.length > 0 && customLabel === undefined
  if (opens === 'confirmation' || mayHideChanges) return proposalButton(line, label)

  return commandButton(line, label)
}

/**
 * Returns a suggestion's label. The correction comes before the typed arguments, because chats truncate long labels.
 */
function labelSuggestion(suggestion: Suggestion, language: Language, { refused, catalogue }: Context): string {
  const { entry, written, line, values, removed } = suggestion
  // Use the command line itself as the label. buttons.ts makes such labels readable on the way to the chat.
  if (line === written && removed.length === 0) return withoutPrefix(line)

  const act = labelLine(writeArguments(entry, values), language, catalogue)
  if (!refused || removed.length === 0) return act

  const names = removed.map((name) => toLowerInitial(labelField(refused.entry, name, language))).join(', ')
  return interpolate(texts[language].without, { names, act })
}
