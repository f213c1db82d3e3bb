/**
 * Draws one of Quorum's forms as a modal dialog of Slack, and reads the submitted values. dialogs.ts handles the
 * events.
 *
 * A form asks for the arguments of a command, and belongs to a card. The dialog first has only the main fields and a
 * button for the advanced ones. It carries the card's key in `private_metadata`, and each input has the name of its
 * field as `block_id`, so any bot process can handle the submission.
 */
import type { ViewOutput } from '@slack/bolt'
import type {
  ExternalSelect,
  InputBlock,
  KnownBlock,
  ModalView,
  MultiStaticSelect,
  PlainTextInput,
  PlainTextOption,
  RadioButtons,
  StaticSelect,
} from '@slack/types'
import { interpolate } from '../../core/language.ts'
import { type FormField, joinChosen, listChosen } from '../../core/message.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import { listOptions } from '../cards.ts'
import { translate } from '../texts.ts'
import { section } from './budget.ts'
import { cutEscaped, plainText } from './texts.ts'

/** Slack's limits (docs.slack.dev/reference/views and /block-kit), except `fields`: no command has more arguments. */
const limits = {
  title: 24,
  button: 24,
  label: 150,
  hint: 300,
  option: 75,
  value: 150,
  options: 100,
  text: 3000,
  fields: 40,
}

export const formCallback = 'form.submit'
export const noteCallback = 'note'
/** The `action_id` of a field is this and its name. */
export const fieldAction = 'field.'

/** The `block_id` and the `action_id` of the button that shows the advanced fields. */
export const moreOptions = 'more-options'
const noteBlock = 'more-options-note'

/** Slack takes no option with an empty value, so this stands for it. */
const notSetValue = '(not set)'

/** Slack on iOS cannot clear a single choice, so an optional one has an entry for that. */
export const notSetChoice = (locales: readonly string[]): { value: string; label: string } => ({
  value: notSetValue,
  label: translate('notSet', locales),
})

// Secrets are entered elsewhere, because Slack could read them here.
const listAskedFields = ({ fields }: OpenForm): FormField[] =>
  fields.filter(({ type }) => type !== 'secret').slice(0, limits.fields)

/** A form as a dialog of Slack, with a button for its advanced fields. `private_metadata` has its card, channel and plan. */
export function modal(form: OpenForm, target: string): ModalView {
  const fields = listAskedFields(form)
  const mainFields = fields.filter(({ isAdvanced }) => !isAdvanced)
  const blocks = [
    section(cutEscaped(form.text, limits.text) || '–'),
    ...mainFields.map((field) => inputBlock(field, form)),
  ]
  if (mainFields.length < fields.length) blocks.push(moreButton(fields.length - mainFields.length, form))

  return {
    type: 'modal',
    callback_id: form.action === 'note' ? noteCallback : formCallback,
    private_metadata: JSON.stringify({ card: form.card, target, plan: form.plan }),
    notify_on_close: true,
    title: plainText(form.title, limits.title),
    submit: plainText(form.labels.submit, limits.button),
    close: plainText(form.labels.cancel, limits.button),
    blocks,
  }
}

function moreButton(count: number, { language = 'en' }: OpenForm): KnownBlock {
  const text = plainText(interpolate(translate('moreOptions', [language]), { count }), limits.option)
  return { type: 'actions', block_id: moreOptions, elements: [{ type: 'button', action_id: moreOptions, text }] }
}

/** A dialog as Slack hands it back with a click. */
export type OpenView = Pick<ViewOutput, 'callback_id' | 'private_metadata' | 'title' | 'submit' | 'close' | 'blocks'>

/** The fields of a form that its dialog does not show yet. */
export const listHiddenFields = ({ blocks }: OpenView, form: OpenForm): FormField[] =>
  listAskedFields(form).filter(({ name }) => !blocks.some(({ block_id }) => block_id === name))

/** The dialog with these hidden fields too. Slack keeps what was typed into inputs whose ids stay, so those are left as they are. */
export function withFields(view: OpenView, form: OpenForm, fields: readonly FormField[]): ModalView {
  const blocks = view.blocks.filter(({ block_id }) => block_id !== moreOptions && block_id !== noteBlock)
  blocks.push(...fields.map((field) => inputBlock(field, form)))

  const hiddenCount = listHiddenFields(view, form).length - fields.length
  if (hiddenCount > 0) blocks.push(moreButton(hiddenCount, form))
  return withBlocks(view, blocks)
}

/** The dialog with a sentence at its end, in place of an earlier one. */
export function withModalNote(view: OpenView, note: string): ModalView {
  const blocks = view.blocks.filter(({ block_id }) => block_id !== noteBlock)
  return withBlocks(view, [...blocks, { ...section(`⚠️ ${note}`), block_id: noteBlock }])
}

const withBlocks = (view: OpenView, blocks: ModalView['blocks']): ModalView => ({
  type: 'modal',
  callback_id: view.callback_id,
  private_metadata: view.private_metadata,
  notify_on_close: true,
  title: view.title,
  submit: plainText(view.submit?.text ?? '', limits.button),
  close: plainText(view.close?.text ?? '', limits.button),
  blocks,
})

function inputBlock(field: FormField, form: OpenForm): InputBlock {
  const block: InputBlock = {
    type: 'input',
    block_id: field.name,
    label: plainText(field.label, limits.label),
    optional: !field.required,
    element: inputElement(field, form),
  }
  if (field.hint) block.hint = plainText(field.hint, limits.hint)
  return block
}

/** The kind of input that suits a field. */
function inputElement(field: FormField, form: OpenForm): InputBlock['element'] {
  const action_id = fieldAction + field.name
  const options = listOptions(field).map(toOption).filter(isValidOption)
  const selectedOption = options.find(({ value }) => value === field.value)

  if (field.isMultiple) {
    const select: MultiStaticSelect = { type: 'multi_static_select', action_id, options }
    const chosen = options.filter(({ value }) => listChosen(field).includes(value))
    if (chosen.length > 0) select.initial_options = chosen
    return select
  }

  if (!field.required && options.length > 0) options.unshift(toOption(notSetChoice([form.language ?? 'en'])))

  if (field.type === 'boolean') {
    const buttons: RadioButtons = { type: 'radio_buttons', action_id, options }
    if (selectedOption) buttons.initial_option = selectedOption
    return buttons
  }

  const hasSuggestions = form.completes.includes(field.name)
  if (hasSuggestions || options.length > limits.options) {
    const select: ExternalSelect = { type: 'external_select', action_id, min_query_length: 0 }
    const { value } = field
    if (value && isValidOption({ value })) select.initial_option = toOption({ value, label: value })
    return select
  }

  // A value that is none of the options stays as it was typed, so that it can be corrected.
  const hasOtherValue = field.value !== undefined && !selectedOption
  if (options.length > 0 && !hasOtherValue) {
    const select: StaticSelect = { type: 'static_select', action_id, options }
    if (selectedOption) select.initial_option = selectedOption
    return select
  }

  const input: PlainTextInput = { type: 'plain_text_input', action_id, max_length: limits.text }
  if (field.value) input.initial_value = field.value.slice(0, limits.text)
  return input
}

const toOption = ({ value, label }: { value: string; label: string }): PlainTextOption & { value: string } => ({
  text: plainText(label, limits.option),
  value,
})

const isValidOption = ({ value }: { value: string }) => value.length > 0 && value.length <= limits.value

/** The options for what is typed so far. They include the typed text itself, since lists may be old. */
export function selectOptions(
  choices: readonly { value: string; label: string }[],
  typed: string,
): (PlainTextOption & { value: string })[] {
  const text = typed.trim()
  const others = choices.filter(({ value }) => value !== text)
  const typedChoice = choices.find(({ value }) => value === text) ?? { value: text, label: text }

  const shown = others.slice(0, text === '' ? limits.options : limits.options - 1)
  if (text !== '') shown.push(typedChoice)
  return shown.map(toOption).filter(isValidOption)
}

/** The values of a dialog by field; that of an empty field is an empty text. */
export function submittedValues(values: ViewOutput['state']['values']): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).map(([name, block]) => {
      const [inputState] = Object.values(block)
      if (inputState?.selected_options) return [name, joinChosen(inputState.selected_options.map(({ value }) => value))]
      if (inputState?.selected_option?.value === notSetValue) return [name, '']
      return [name, inputState?.selected_option?.value ?? inputState?.value ?? '']
    }),
  )
}

/** The `private_metadata` of a dialog. Undefined if it is not one of ours. */
export function readMetadata(metadata: string): { card: string; target: string; plan?: string } | undefined {
  try {
    const { card, target, plan } = JSON.parse(metadata) as Record<string, unknown>
    if (typeof card !== 'string' || typeof target !== 'string') return undefined
    return typeof plan === 'string' ? { card, target, plan } : { card, target }
  } catch {
    return undefined
  }
}
