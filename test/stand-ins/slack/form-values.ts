/**
 * Converts what a test "enters" into a Slack modal or menu into the payload that Slack would send to the app. For
 * example, choosing `pve1` in a `static_select` becomes `{ selected_option: { text: …, value: 'pve1' } }`.
 */
import { findOption } from './elements.ts'
import { type Block, type Fields, fields, list, string } from './fields.ts'

/** What a user enters in one field: text, an option's value or label, several of those, or a complete option object. */
export type FieldValue = string | number | string[] | Fields

function option(element: Fields, value: FieldValue): Fields {
  return typeof value === 'object' && !Array.isArray(value) ? value : findOption(element, String(value))
}

const singleChoice = (element: Fields, value: FieldValue): Fields => ({ selected_option: option(element, value) })
const multipleChoice = (element: Fields, value: FieldValue): Fields => ({
  selected_options: (Array.isArray(value) ? value : [value]).map((item) => option(element, item)),
})
const valueUnder =
  (key: string) =>
  (_: Fields, value: FieldValue): Fields => ({ [key]: value })

/**
 * Builds the state for each type of element (docs.slack.dev, view_submission payload). Other types just have `value`.
 */
const STATES: Record<string, (element: Fields, value: FieldValue) => Fields> = {
  static_select: singleChoice,
  external_select: singleChoice,
  radio_buttons: singleChoice,
  overflow: singleChoice,
  checkboxes: multipleChoice,
  multi_static_select: multipleChoice,
  multi_external_select: multipleChoice,
  users_select: valueUnder('selected_user'),
  conversations_select: valueUnder('selected_conversation'),
  channels_select: valueUnder('selected_channel'),
  multi_users_select: valueUnder('selected_users'),
  datepicker: valueUnder('selected_date'),
  timepicker: valueUnder('selected_time'),
  datetimepicker: valueUnder('selected_date_time'),
}

/** Returns the element's state in an interaction payload after the user has chosen `value`. */
export function chosen(element: Fields, value: FieldValue): Fields {
  const state = STATES[string(element.type)]
  return state ? state(element, value) : { value: String(value) }
}

/** Returns the state of a field that the user hasn't touched. */
function initialState(element: Fields): Fields {
  if (element.initial_option) return { selected_option: element.initial_option }
  if (element.initial_options) return { selected_options: element.initial_options }
  if (element.initial_value !== undefined) return { value: String(element.initial_value) }
  const state = STATES[string(element.type)]
  if (state === multipleChoice) return { selected_options: [] }
  return state === singleChoice ? { selected_option: null } : { value: null }
}

function isEmpty(state: Fields): boolean {
  return Object.values(state).every(
    (value) => value === null || value === '' || (Array.isArray(value) && !value.length),
  )
}

/**
 * Throws if Slack's client would block the submission: a required field is empty, or a text is too long or too short.
 */
function assertSubmittable(block: Block, element: Fields, state: Fields): void {
  const label = string(fields(block.label).text)
  if (block.optional !== true && isEmpty(state)) throw new Error(`"${label}" must be filled in before submitting`)
  const length = string(state.value).length
  if (typeof element.max_length === 'number' && length > element.max_length) throw new Error(`"${label}" is too long`)
  if (typeof element.min_length === 'number' && length && length < element.min_length)
    throw new Error(`"${label}" is too short`)
}

/** Returns the `state.values` that Slack sends with an action in a modal, whose inputs may still be incomplete. */
export function draftState(blocks: Block[], typed: Record<string, FieldValue>): Record<string, Fields> {
  const inputs = blocks.filter(({ type }) => type === 'input')
  const entries = inputs.map((block) => {
    const element = fields(block.element)
    const value = typed[string(block.block_id)]
    const state = value === undefined ? initialState(element) : chosen(element, value)
    return [block.block_id, { [string(element.action_id)]: { type: element.type, ...state } }]
  })
  return Object.fromEntries(entries)
}

/**
 * Returns a modal's `state.values` after filling in `values`, which is keyed by `block_id` or `action_id`. Other fields
 * keep their initial values. Throws if Slack's client wouldn't let the user submit, or if a key matches no field.
 */
export function formState(blocks: Block[], values: Record<string, FieldValue>): Record<string, Fields> {
  const unused = new Set(Object.keys(values))
  const state: Record<string, Fields> = {}
  for (const block of blocks) {
    const elements = block.type === 'input' ? [block.element] : [block.accessory, ...list(block.elements)]
    for (const element of elements.map(fields).filter(({ action_id }) => typeof action_id === 'string')) {
      if (element.type === 'button') continue
      const blockId = string(block.block_id)
      const actionId = string(element.action_id)
      const key = [blockId, actionId].find((name) => name in values)
      const fieldState = key === undefined ? initialState(element) : chosen(element, values[key]!)
      if (key !== undefined) unused.delete(key)
      if (block.type === 'input') assertSubmittable(block, element, fieldState)
      state[blockId] = { ...state[blockId], [actionId]: { type: element.type, ...fieldState } }
    }
  }
  if (unused.size > 0) throw new Error(`the form has no field ${[...unused].join(', ')}`)
  return state
}
