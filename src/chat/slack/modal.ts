/**
 * Renders one of Quorum's forms as a Slack modal, and reads the submitted values. `dialogs.ts` handles the events.
 *
 * A form asks for a command's arguments, and belongs to a chat card. At first, the modal only has the main fields and a
 * button that reveals the advanced ones. It stores the card's key in `private_metadata`, and each input uses its
 * field's name as `block_id`, so any bot process can handle the submission. A ranked field has one input for each of
 * its options, such as `nodes.pve1`.
 */
import type { ViewOutput, ViewStateValue } from '@slack/bolt'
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
import { z } from 'zod'
import { interpolate } from '../../core/language.ts'
import { type FormField, joinChosen, listChosen } from '../../core/message.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import { listOptions, withFaultAsHint } from '../cards.ts'
import { labelAbsent, listRankedChoices, listRankedItems, withoutFixedOptions } from '../ranked-fields.ts'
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
  metadata: 3000,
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
  const fields = listModalFields(form).filter(({ isAdvanced }) => !isAdvanced)
  return {
    type: 'modal',
    callback_id: form.action === 'note' ? noteCallback : formCallback,
    private_metadata: JSON.stringify({ card: form.card, target, plan: form.plan }),
    notify_on_close: true,
    title: plainText(form.title, limits.title),
    submit: plainText(form.labels.submit, limits.button),
    close: plainText(form.labels.cancel, limits.button),
    blocks: formBlocks(form, fields),
  }
}

function formBlocks(form: OpenForm, shownFields: readonly FormField[]): KnownBlock[] {
  const blocks = [
    section(cutEscaped(form.text, limits.text) || '–'),
    ...shownFields.flatMap((field) => inputBlocks(withFaultAsHint(field, form.faults ?? {}), form)),
  ]
  const hiddenCount = listModalFields(form).length - shownFields.length
  return hiddenCount > 0 ? [...blocks, moreButton(hiddenCount, form)] : blocks
}

function moreButton(count: number, { language = 'en' }: OpenForm): KnownBlock {
  const text = plainText(interpolate(translate('moreOptions', [language]), { count }), limits.option)
  return { type: 'actions', block_id: moreOptions, elements: [{ type: 'button', action_id: moreOptions, text }] }
}

/** An open modal, as Slack sends it back with a click or submission. */
export type OpenView = Pick<ViewOutput, 'callback_id' | 'private_metadata' | 'title' | 'submit' | 'close' | 'blocks'>

/** Returns the name of the field that an input block belongs to. */
const fieldOfBlock = (blockId = ''): string => blockId.split('.')[0]!

/** Returns the ID of the first input that the modal has for a field, or `undefined` if it doesn't show the field. */
export const findBlockId = ({ blocks }: Pick<ModalView, 'blocks'>, name: string): string | undefined =>
  blocks.find(({ type, block_id }) => type === 'input' && fieldOfBlock(block_id) === name)?.block_id

/**
 * Returns the modal with the form's current fields. Those that it already shows keep their order, and Slack keeps what
 * the user has typed in them because their IDs stay the same.
 * @param reach `all` adds the advanced fields
 */
export function withCurrentFields(view: OpenView, form: OpenForm, reach: 'main' | 'all'): ModalView {
  const fields = listModalFields(form)
  const shownNames = new Set(
    view.blocks.flatMap(({ type, block_id }) => (type === 'input' ? fieldOfBlock(block_id) : [])),
  )
  const kept = [...shownNames].flatMap((name) => fields.filter((field) => field.name === name))
  const added = fields
    .filter((field) => !kept.includes(field))
    .filter(({ name, isAdvanced }) => reach === 'all' || !isAdvanced || form.faults?.[name] !== undefined)
  return withBlocks(view, formBlocks(form, [...kept, ...added]))
}

/** Returns the values that the user has entered in the modal, including those of inputs that it no longer shows. */
export function readDraft(view: OpenView & Pick<ViewOutput, 'state'>): Record<string, string> {
  return { ...readSetAside(view), ...submittedValues(view.state?.values ?? {}) }
}

const SetAside = z.object({ setAside: z.record(z.string(), z.string()) })

const readSetAside = ({ private_metadata }: OpenView): Record<string, string> =>
  SetAside.safeParse(JSON.parse(private_metadata)).data?.setAside ?? {}

/**
 * Stores the draft's values for which the modal has no input any more, so that they return with their fields. Slack
 * forgets an input that is removed.
 */
export function withSetAside(view: ModalView, form: OpenForm, draft: Record<string, string>): ModalView {
  const setAside = Object.entries(draft).filter(
    ([name, value]) => value !== '' && !form.fields.some((field) => field.name === name),
  )
  const metadata = JSON.stringify({ ...readMetadata(view.private_metadata!), setAside: Object.fromEntries(setAside) })
  return metadata.length <= limits.metadata ? { ...view, private_metadata: metadata } : view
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

function inputBlocks(field: FormField, form: OpenForm): InputBlock[] {
  const { language = 'en' } = form
  if (!field.isRanked) return [inputBlock(withoutFixedOptions(field, language), form)]

  const chosen = listRankedItems(field)
  return listOptions(field).map(({ value: name, label }, index): InputBlock => {
    const choices = listRankedChoices(field, name, language)
    const options = [{ value: notSetValue, label: labelAbsent(language) }, ...choices].map(toOption)
    const id = `${field.name}.${name}`
    const initial_option = options.find(({ value }) => chosen.includes(value)) ?? options[0]!
    const element: StaticSelect = { type: 'static_select', action_id: fieldAction + id, options, initial_option }

    const block: InputBlock = { type: 'input', block_id: id, label: plainText(label, limits.label), element }
    if (index === 0 && field.hint) block.hint = plainText(field.hint, limits.hint)
    return block
  })
}

function inputBlock(field: FormField, form: OpenForm): InputBlock {
  const block: InputBlock = {
    type: 'input',
    block_id: field.name,
    label: plainText(field.label, limits.label),
    optional: !field.required,
    element: inputElement(field, form),
  }
  if (field.hint) block.hint = plainText(field.hint, limits.hint)
  // Have Slack report a choice at once, so that the other fields can follow it.
  if (block.element.type !== 'plain_text_input' && !field.isMultiple) block.dispatch_action = true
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
  const hasOtherValue = Boolean(field.value) && !selectedOption
  if (options.length > 0 && !hasOtherValue) {
    const select: StaticSelect = { type: 'static_select', action_id, options }
    if (selectedOption) select.initial_option = selectedOption
    return select
  }

  const input: PlainTextInput = { type: 'plain_text_input', action_id, max_length: limits.text }
  if (field.isMultiline) input.multiline = true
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
  const inputs = Object.entries(values).filter(([blockId]) => blockId !== moreOptions)
  const inputsByField = Map.groupBy(inputs, ([blockId]) => fieldOfBlock(blockId))
  const entries = [...inputsByField].map(([name, blocks]) => {
    const parts = blocks.map(([, block]) => readInput(Object.values(block)[0]))
    return [name, parts.filter(Boolean).join()]
  })
  return Object.fromEntries(entries)
}

function readInput(state: ViewStateValue | undefined): string {
  if (state?.selected_options) return joinChosen(state.selected_options.map(({ value }) => value))
  if (state?.selected_option?.value === notSetValue) return ''
  return state?.selected_option?.value ?? state?.value ?? ''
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
