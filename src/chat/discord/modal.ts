import {
  type APILabelComponent,
  type APIModalInteractionResponseCallbackData,
  ComponentType,
  type ModalSubmitInteraction,
  TextInputStyle,
} from 'discord.js'
import type { FormField } from '../../core/message.ts'
import { cut, plain } from './texts.ts'

const mostFields = 5
const mostOptions = 25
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
    components: shownFields(fields).map(labelledInput),
  }
}

/** Secrets are left out: Discord could read them, so they are entered elsewhere. */
function shownFields(fields: readonly FormField[]): FormField[] {
  const all = fields.filter(({ type }) => type !== 'secret')
  if (all.length <= mostFields) return all

  const main = all.filter(({ isAdvanced }) => !isAdvanced)
  if (main.length <= mostFields) return main

  const empty = ({ value }: FormField) => Number(value === undefined || value === '')
  return main
    .filter(({ required }) => required)
    .sort((a, b) => empty(b) - empty(a))
    .slice(0, mostFields)
}

/** A label that is too long becomes the description, below the name of the field. */
function labelledInput(field: FormField): APILabelComponent {
  const text = plain(field.label).trim() || field.name
  const isLong = text.length > limits.label
  return {
    type: ComponentType.Label,
    label: isLong ? cut(field.name, limits.label) : text,
    ...(isLong ? { description: cut(text, limits.description) } : {}),
    component: isMenu(field) ? menu(field) : input(field),
  }
}

const optionsOf = ({ type, options }: FormField) =>
  type === 'boolean' && !options ? ['true', 'false'].map((value) => ({ value, label: value })) : (options ?? [])

const isMenu = (field: FormField): boolean => {
  const options = optionsOf(field)
  return (
    options.length > 0 &&
    options.length <= mostOptions &&
    options.every(({ value }) => value !== '' && value.length <= limits.option)
  )
}

function menu(field: FormField): APILabelComponent['component'] {
  const unique = optionsOf(field).filter(({ value }, i, all) => all.findIndex((other) => other.value === value) === i)
  return {
    type: ComponentType.StringSelect,
    custom_id: field.name,
    required: field.required,
    options: unique.map(({ value, label }) => ({
      value,
      label: cut(plain(label), limits.option) || value,
      ...(value === field.value ? { default: true } : {}),
    })),
  }
}

const input = ({ name, required, value }: FormField): APILabelComponent['component'] => ({
  type: ComponentType.TextInput,
  custom_id: name,
  style: TextInputStyle.Short,
  required,
  max_length: limits.value,
  ...(value === undefined || value === '' ? {} : { value: cut(plain(value), limits.value) }),
})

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
      customId === undefined ? [] : [[customId, String(values?.[0] ?? value ?? '')]],
    ),
  )
}
