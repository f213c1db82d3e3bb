/**
 * Shows one of Quorum's forms as a modal dialog of Discord, and reads the submitted values.
 *
 * A modal has at most five fields and no buttons, and sending it cannot open another. So it shows the main fields, and
 * the others are picked beforehand, in the menu "More options" on the form's card. A field with over 25 options becomes a
 * text input.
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
import { interpolate, type Language } from '../../core/language.ts'
import { type FormField, joinChosen, listChosen } from '../../core/message.ts'
import { listOptions } from '../cards.ts'
import { translate } from '../texts.ts'
import { cut, plain } from './texts.ts'

const maxFields = 5
const maxOptions = 25
const limits = { title: 45, label: 45, description: 100, option: 100, value: 2000 }

/** A form as a dialog of Discord. `wantedNames`: fields to show before other optional ones, also if they are advanced. */
export function modal(
  title: string,
  customId: string,
  fields: readonly FormField[],
  wantedNames: readonly string[] = [],
): APIModalInteractionResponseCallbackData {
  return {
    custom_id: customId,
    title: cut(plain(title), limits.title),
    components: selectFields(fields, wantedNames).map(buildLabelledInput),
  }
}

/** A phone shows the form that it first got under an id, so each opening adds the id of its interaction. */
export const withOpeningId = (customId: string, { id }: { id: string }): string =>
  `${customId}#${BigInt(id).toString(36)}`

export const withoutOpeningId = (customId: string): string => customId.replace(/#\w+$/, '')

/** Discord could read a secret, so it is entered elsewhere. */
const isAsked = ({ type }: FormField): boolean => type !== 'secret'

function selectFields(fields: readonly FormField[], wantedNames: readonly string[]): FormField[] {
  const asked = fields.filter(isAsked)
  const shown = asked.filter(({ name, isAdvanced }) => !isAdvanced || wantedNames.includes(name))
  // Discord refuses an empty modal.
  if (shown.length === 0) return asked.slice(0, maxFields)
  if (shown.length <= maxFields) return shown

  const byUrgency = new Set([
    ...shown.filter(({ required, value }) => required && !value),
    ...shown.filter(({ name }) => wantedNames.includes(name)),
    ...shown.filter(({ required }) => required),
    ...shown.filter(({ value }) => value),
    ...shown,
  ])
  return [...byUrgency].slice(0, maxFields)
}

/** The menu of the fields that the dialog leaves out. Undefined if there are none, or the missing values fill the dialog. */
export function buildMoreMenu(
  customId: string,
  fields: readonly FormField[],
  language: Language,
): APIStringSelectComponent | undefined {
  const shown = selectFields(fields, [])
  const others = fields.filter((field) => isAsked(field) && !shown.includes(field)).slice(0, maxOptions)
  const room = maxFields - shown.filter(({ required, value }) => required && !value).length
  if (others.length === 0 || room === 0) return undefined

  return {
    type: ComponentType.StringSelect,
    custom_id: customId,
    placeholder: interpolate(translate('moreOptions', [language]), { count: others.length }),
    max_values: Math.min(room, others.length),
    options: others.map((field) => ({ value: field.name, ...describeField(field) })),
  }
}

const buildLabelledInput = (field: FormField): APILabelComponent => ({
  type: ComponentType.Label,
  ...describeField(field),
  component: isMenu(field) ? buildMenu(field) : buildTextInput(field),
})

/** A label that is cut is repeated as the description, unless the field has a hint. */
function describeField(field: FormField): { label: string; description?: string } {
  const text = plain(field.label).trim() || field.name
  const label = cut(text, limits.label)
  const description = cut(plain(field.hint ?? '').trim() || text, limits.description)
  return description === label ? { label } : { label, description }
}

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
  // Without this, the phone apps keep one option chosen.
  if (!field.required) menu.min_values = 0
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
