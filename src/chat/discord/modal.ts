/**
 * Shows one of Quorum's forms as a modal dialog of Discord, and reads the submitted values.
 *
 * A modal has at most five fields, and a menu at most 25 options. So a long form is reduced to its main fields: first the
 * required ones, then those with a value. A field with too many options becomes a text input.
 */
import {
  type APILabelComponent,
  type APIModalInteractionResponseCallbackData,
  type APIStringSelectComponent,
  type APITextInputComponent,
  ComponentType,
  type ModalSubmitInteraction,
  TextInputStyle,
} from 'discord.js'
import { type FormField, joinChosen, listChosen } from '../../core/message.ts'
import { cut, plain } from './texts.ts'

const maxFields = 5
const maxOptions = 25
const limits = { title: 45, label: 45, description: 100, option: 100, value: 2000 }

/** A form as a dialog of Discord. It has room for five fields, so a longer form leaves out the advanced ones. */
export function modal(
  title: string,
  customId: string,
  fields: readonly FormField[],
): APIModalInteractionResponseCallbackData {
  return {
    custom_id: customId,
    title: cut(plain(title), limits.title),
    components: selectFields(fields).map(buildLabelledInput),
  }
}

/** Secrets are left out: Discord could read them, so they are entered elsewhere. */
function selectFields(fields: readonly FormField[]): FormField[] {
  const all = fields.filter(({ type }) => type !== 'secret')
  if (all.length <= maxFields) return all

  const mainFields = all.filter(({ isAdvanced }) => !isAdvanced)
  if (mainFields.length <= maxFields) return mainFields

  const rank = ({ required, value }: FormField): number => (required ? Number(!!value) : 2 + Number(!value))
  return mainFields.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxFields)
}

/** A label that is too long becomes the description, below the name of the field. */
function buildLabelledInput(field: FormField): APILabelComponent {
  const text = plain(field.label).trim() || field.name
  const component = isMenu(field) ? buildMenu(field) : buildTextInput(field)
  if (text.length <= limits.label) return { type: ComponentType.Label, label: text, component }

  return {
    type: ComponentType.Label,
    label: cut(field.name, limits.label),
    description: cut(text, limits.description),
    component,
  }
}

const listOptions = ({ type, options }: FormField) =>
  type === 'boolean' && !options ? ['true', 'false'].map((value) => ({ value, label: value })) : (options ?? [])

const isMenu = (field: FormField): boolean => {
  const options = listOptions(field)
  return (
    options.length > 0 &&
    options.length <= maxOptions &&
    options.every(({ value }) => value !== '' && value.length <= limits.option)
  )
}

function buildMenu(field: FormField): APILabelComponent['component'] {
  const unique = listOptions(field).filter(({ value }, i, all) => all.findIndex((other) => other.value === value) === i)
  const menu: APIStringSelectComponent = {
    type: ComponentType.StringSelect,
    custom_id: field.name,
    required: field.required,
    options: unique.map(({ value, label }) => {
      const option = { value, label: cut(plain(label), limits.option) || value }
      return listChosen(field).includes(value) ? { ...option, default: true } : option
    }),
  }
  if (field.isMultiple) menu.max_values = unique.length
  return menu
}

function buildTextInput({ name, required, value }: FormField): APITextInputComponent {
  const component: APITextInputComponent = {
    type: ComponentType.TextInput,
    custom_id: name,
    style: TextInputStyle.Short,
    required,
    max_length: limits.value,
  }
  if (value) component.value = cut(plain(value), limits.value)
  return component
}

interface Input {
  customId?: string
  value?: unknown
  values?: readonly string[]
}

/** The values of a dialog by field; that of an empty field is an empty text. */
export function submittedValues({ components }: Pick<ModalSubmitInteraction, 'components'>): Record<string, string> {
  const inputs = components.flatMap((part): readonly Input[] => {
    if ('component' in part) return [part.component]
    return 'components' in part ? part.components : []
  })
  return Object.fromEntries(
    inputs.flatMap(({ customId, value, values }) =>
      customId === undefined ? [] : [[customId, values ? joinChosen(values) : String(value ?? '')]],
    ),
  )
}
