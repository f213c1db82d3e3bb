/**
 * Builds the buttons shown under a rejected command or a failed job. Each button offers one of the commands that the
 * error suggests, after repair-hint.ts has merged in the user's arguments.
 *
 * A button only runs its command immediately if its label says everything that it changes. Otherwise it shows the plan
 * and asks first. A command with a placeholder opens its form.
 */
import { defineTexts, getLanguage } from '../../core/language.ts'
import {
  type Action,
  commandButton,
  formButton,
  type MessageError,
  maxButtons,
  proposalButton,
} from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Catalogue } from '../catalogue.ts'
import { findErrorText, type OwnErrors } from '../error-message.ts'
import { type RepairedHint, type Suggestion, withoutPrefix, writeArguments } from '../repair-hint.ts'
import { changesUnasked } from './buttons.ts'
import { labelSuggestion } from './fix-labels.ts'

const texts = defineTexts({ en: { edit: 'Edit' }, es: { edit: 'Editar' } })

interface Context {
  strings: Strings
  /** The command's or worker's own error texts, which take precedence over the shared ones. */
  own: OwnErrors
  catalogue: Catalogue
}

/** Returns a button for each suggested command, in the same order. */
export function fixButtons({ error, suggestions }: RepairedHint, context: Context): Action[] {
  // An error text can define a custom label for the first command in its hint. That command is missing from
  // `suggestions` if the user isn't allowed to run it.
  const { button: customLabel } = findErrorText(context.strings, context.own, error.code)
  const firstInHint = /`([^`\n]+)`/.exec(error.hint)?.[1] ?? error.commands?.[0]

  return suggestions.map((suggestion) =>
    createButton(suggestion, suggestion.line === firstInHint ? customLabel : undefined, context),
  )
}

function createButton(suggestion: Suggestion, customLabel: string | undefined, context: Context): Action {
  const { entry, values, opens } = suggestion
  const language = getLanguage(context.strings)
  if (opens === 'form') return formButton(writeArguments(entry, values), texts[language].edit)

  const line = withoutPrefix(suggestion.line)
  if (customLabel !== undefined) return (opens === 'confirmation' ? proposalButton : commandButton)(line, customLabel)

  const { label, isWhole } = labelSuggestion(suggestion, language, context.catalogue)
  const mayHideChanges = changesUnasked(entry) && (!isWhole || suggestion.dropsArguments === true)
  return (opens === 'confirmation' || mayHideChanges ? proposalButton : commandButton)(line, label)
}

/**
 * Returns the first buttons that fit on an error's card, with one of them highlighted. That is the first one that has a
 * `style`, or else the very first. A button is left out if an earlier one has the same label or ID.
 */
export function chooseErrorButtons(candidates: readonly Action[]): Action[] {
  const isFirstOfItsKind = (action: Action, index: number): boolean =>
    candidates.findIndex(({ id, label }) => id === action.id || label === action.label) === index
  const buttons = candidates.filter(isFirstOfItsKind).slice(0, maxButtons)

  const main = buttons.find(({ style }) => style !== undefined) ?? buttons[0]
  return buttons.map((button) => {
    const { style = 'primary', ...plain } = button
    return button === main ? { ...plain, style } : plain
  })
}

/** Marks the error if its hint is only a command that one of the buttons runs, so that chats don't print it too. */
export function markHintOnButton(error: MessageError, buttons: readonly Action[]): MessageError {
  const isOnButton = buttons.some(({ line }) => line === withoutPrefix(error.hint))
  return isOnButton ? { ...error, isHintOnButton: true } : error
}
