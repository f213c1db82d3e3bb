/**
 * Renders one of Quorum's forms as a Slack modal, and reads the submitted values. `dialogs.ts` handles the events.
 *
 * A form asks for a command's arguments, and belongs to a chat card. At first, the modal only has the main fields and a
 * button that reveals the advanced ones. It stores the card's key in `private_metadata`, and each input uses its
 * field's name as `block_id`, so any bot process can handle the submission.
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

/** Slack's limits (docs.slack.dev/reference/views and /block-kit). `fields` is ours: no command has more arguments. */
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
/** The prefix of a field's `action_id`. The field's name follows it. */
export const fieldAction = 'field.'

/** The `block_id` and the `action_id` of the button that shows the advanced fields. */
export const moreOptions = 'more-options'
const noteBlock = 'more-options-note'

/** Stands in for an empty value, which Slack doesn't allow in an option. */
const notSetValue = '(not set)'

/** Builds the "Not set" choice for an optional field. We need it because Slack on iOS can't clear a selection. */
export const notSetChoice = (locales: readonly string[]): { value: string; label: string } => ({
  value: notSetValue,
  label: translate('notSet', locales),
})

// Leave out secrets. They are entered elsewhere, because Slack could read them here.
const listModalFields = ({ fields }: OpenForm): FormField[] =>
  fields.filter(({ type }) => type !== 'secret').slice(0, limits.fields)

/** Builds a form's modal, with a button for its advanced fields. `private_metadata` has its card, channel and plan. */
export function modal(form: OpenForm, target: string): ModalView {
  const fields = listModalFields(form)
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

/** An open modal, as Slack sends it back with a click or submission. */
export type OpenView = Pick<ViewOutput, 'callback_id' | 'private_metadata' | 'title' | 'submit' | 'close' | 'blocks'>

/** Returns the form's fields that the modal doesn't show yet. */
export const listHiddenFields = ({ blocks }: OpenView, form: OpenForm): FormField[] =>
  listModalFields(form).filter(({ name }) => !blocks.some(({ block_id }) => block_id === name))

/**
 * Returns the modal with the given hidden fields added. We leave the existing inputs alone, because Slack only keeps
 * what the user has typed if their IDs stay the same.
 */
export function withFields(view: OpenView, form: OpenForm, fields: readonly FormField[]): ModalView {
  const blocks = view.blocks.filter(({ block_id }) => block_id !== moreOptions && block_id !== noteBlock)
  blocks.push(...fields.map((field) => inputBlock(field, form)))

  const hiddenCount = listHiddenFields(view, form).length - fields.length
  if (hiddenCount > 0) blocks.push(moreButton(hiddenCount, form))
  return withBlocks(view, blocks)
}

/** Returns the modal with a note at the end, replacing any earlier note. */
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

/** Builds the kind of input that suits the field: a multi-select, radio buttons, a select or a text input. */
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

  // Slack fills an `external_select` by asking us for options as the user types. `selectOptions` builds the reply.
  const hasSuggestions = form.completes.includes(field.name)
  if (hasSuggestions || options.length > limits.options) {
    const select: ExternalSelect = { type: 'external_select', action_id, min_query_length: 0 }
    const { value } = field
    if (value && isValidOption({ value })) select.initial_option = toOption({ value, label: value })
    return select
  }

  // If the current value isn't one of the options, show it in a text input so that the user can correct it.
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

/** Builds the autocomplete options. They include the typed text itself, because our lists may be out of date. */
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

/** Returns a submitted modal's values by field name. An empty field yields an empty string. */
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

/** Parses a modal's `private_metadata`. Returns `undefined` if it isn't in our format. */
export function readMetadata(metadata: string): { card: string; target: string; plan?: string } | undefined {
  try {
    const { card, target, plan } = JSON.parse(metadata) as Record<string, unknown>
    if (typeof card !== 'string' || typeof target !== 'string') return undefined
    return typeof plan === 'string' ? { card, target, plan } : { card, target }
  } catch {
    return undefined
  }
}
