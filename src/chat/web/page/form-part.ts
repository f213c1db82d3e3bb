/**
 * Renders the form with which a card in the web chat asks for a command's missing arguments.
 *
 * The server defines the fields, sends new ones whenever a value changes, and validates the values. Validation errors
 * come back with the next revision of the message, and are shown next to their fields.
 */
import type { VNode } from 'preact'
import { useEffect, useId, useRef } from 'preact/hooks'
import {
  type Action,
  type Form,
  type FormField,
  listChosen,
  readPriorities,
  withPriority,
} from '../../../core/message.ts'
import type { Clicks } from './hooks/use-clicks.ts'
import { useFormDraft, type Values } from './hooks/use-form-draft.ts'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

/** Validation errors, keyed by field name. */
type FieldErrors = Readonly<Record<string, string>>

interface FormPartProps {
  form: Form
  actions: readonly Action[]
  faults: FieldErrors | undefined
  clicks: Clicks
  getButtonClass(action: Pick<Action, 'id' | 'style'>): string
}

/**
 * Renders the form, keeping the user's input when the message is edited. Values are submitted as strings (`true` or
 * `false` for a checkbox). Untouched empty fields are left out, and secrets are cleared once they have been sent.
 */
export function FormPart({ form, actions, faults = {}, clicks, getButtonClass }: FormPartProps): VNode {
  const { strings } = usePage()
  const element = useRef<HTMLFormElement>(null)
  const findAction = (id: string) => actions.find((action) => action.id === id)
  const label = (id: string, fallback: string) => findAction(id)?.label ?? fallback
  const draft = useFormDraft(form, findAction('form.submit')?.plan)
  const { fields, edits } = draft
  const isSent = clicks.isSent('form.submit') || clicks.isSent('form.cancel')
  // Focus the first invalid field whenever the set of invalid fields changes.
  const faultyFieldNames = Object.keys(faults).join()
  useEffect(() => element.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(), [faultyFieldNames])

  function submit(event: Event): void {
    event.preventDefault()
    clicks.click('form.submit', getFilledValues(form, fields, edits))
    draft.forgetSecrets()
  }

  function findFault(field: FormField): string | undefined {
    // An error is about the value that was sent, and a missing value is no error once the field isn't required.
    const sent = form.fields.find(({ name }) => name === field.name)
    const isCorrected = sent?.required && !field.required
    return isCorrected ? undefined : faults[field.name]
  }

  const renderField = (field: FormField) =>
    html`<${Field} key=${field.name} field=${field} value=${getValue(field, edits) ?? ''} fault=${findFault(field)}
      onChange=${(value: string) => draft.edit(field.name, value)} />`
  const collapsedNames = useCollapsedNames(form, fields, { edits, faults })
  const collapsedFields = fields.filter(({ name }) => collapsedNames.has(name))
  return html`<form class="form" ref=${element} onSubmit=${submit} onChange=${draft.refresh} autocomplete="off">
    <fieldset disabled=${isSent}>
      ${fields.filter((field) => !collapsedFields.includes(field)).map(renderField)}
      ${
        collapsedFields.length > 0 &&
        html`<details class="more">
          <summary>${strings.moreFields(collapsedFields.length)}</summary><div class="more-fields">${collapsedFields.map(renderField)}</div>
        </details>`
      }
      <div class="actions">
        <button type="submit" class=${getButtonClass(findAction('form.submit') ?? { id: 'form.submit' })}>${label('form.submit', strings.submit)}</button>
        <button type="button" class="button" onClick=${() => clicks.click('form.cancel')}>${label('form.cancel', strings.cancel)}</button>
      </div>
    </fieldset>
  </form>`
}

/**
 * Returns the names of the fields behind "more options". A field never moves there, and one that the user has just
 * filled in stays there until the form is sent, so that it keeps the focus.
 */
function useCollapsedNames(
  form: Form,
  fields: readonly FormField[],
  { edits, faults }: { edits: Values; faults: FieldErrors },
): ReadonlySet<string> {
  const isCollapsedByName = useRef(new Map<string, boolean>()).current
  for (const { name, isAdvanced = false, required } of fields) {
    const isMainOnCard = form.fields.some((field) => field.name === name && !field.isAdvanced)
    // The browser can't focus an invalid field that is collapsed.
    if (required || name in faults || isMainOnCard) isCollapsedByName.set(name, false)
    else if (!isCollapsedByName.has(name)) isCollapsedByName.set(name, isAdvanced && !edits[name])
  }
  return new Set(isCollapsedByName.keys().filter((name) => isCollapsedByName.get(name)))
}

interface FieldProps {
  field: FormField
  value: string
  fault: string | undefined
  onChange: (value: string) => void
}

function Field({ field, value, fault, onChange }: FieldProps): VNode {
  const { strings } = usePage()
  const id = useId()
  // Keep the first kind of control, because a choice in a boolean's dropdown gives the field a value.
  const hasCheckbox = useRef(isCheckbox(field)).current
  const label = html`<label for=${id}>${field.label}${field.required && field.type !== 'boolean' && html`<span class="required">${strings.required}</span>`}</label>`
  // Show the error in place of the hint, since the error already explains what is allowed.
  const noteText = fault ?? field.hint
  const note = noteText && html`<p class=${fault ? 'fault' : 'help'} id="${id}-note">${noteText}</p>`
  const aria = { 'aria-invalid': fault && 'true', 'aria-describedby': noteText && `${id}-note` }
  if (field.isMultiple) {
    const List = field.isRanked ? RankedList : CheckboxGroup
    return html`<div class="field" role="group" aria-label=${field.label} ...${aria}>${label}<${List} field=${field} value=${value} onChange=${onChange} />${note}</div>`
  }
  if (hasCheckbox) {
    const toggle = (event: Event) => onChange(String((event.currentTarget as HTMLInputElement).checked))
    return html`<div class="field box"><input id=${id} name=${field.name} type="checkbox" checked=${value === 'true'} onChange=${toggle} ...${aria} />${label}${note}</div>`
  }
  return html`<div class="field single">${label}<${Control} field=${field} value=${value} onChange=${onChange} aria=${{ id, ...aria }} />${note}</div>`
}

function CheckboxGroup({ field, value, onChange }: Omit<FieldProps, 'fault'>): VNode {
  const chosen = listChosen({ ...field, value })
  const toggle = (option: string) =>
    onChange((chosen.includes(option) ? chosen.filter((other) => other !== option) : [...chosen, option]).join())
  const boxes = field.options?.map(
    (option) =>
      html`<label class="field box"><input type="checkbox" name=${field.name} value=${option.value} checked=${option.isFixed || chosen.includes(option.value)} disabled=${option.isFixed} onChange=${() => toggle(option.value)} />${option.label}</label>`,
  )
  return html`<div class="boxes">${boxes}</div>`
}

const priorityLabels = { en: 'Priority', es: 'Prioridad' }

/** Renders a row for each option, with a checkbox and a priority. Entering a priority also selects the option. */
function RankedList({ field, value, onChange }: Omit<FieldProps, 'fault'>): VNode {
  const priorityLabel = priorityLabels[usePage().language]
  const priorities = readPriorities(value)

  function change(name: string, priority: number | undefined): void {
    const items = field.options?.flatMap((option) => {
      const rank = option.value === name ? priority : priorities.get(option.value)
      return rank === undefined ? [] : withPriority(option.value, rank)
    })
    onChange(items?.join() ?? '')
  }

  const rows = field.options?.map(({ value: name, label }) => {
    const priority = priorities.get(name)
    const toggle = () => change(name, priority === undefined ? 0 : undefined)
    const rank = (event: Event) => change(name, Number((event.currentTarget as HTMLInputElement).value))
    return html`<div class="rank" key=${name}>
      <label class="field box"><input type="checkbox" name=${field.name} value=${name} checked=${priority !== undefined} onChange=${toggle} />${label}</label>
      <label>${priorityLabel}<input type="number" name="${field.name}.${name}" min="0" placeholder=${priority === undefined ? '–' : '0'} aria-label="${label}: ${priorityLabel}" value=${priority || ''} onInput=${rank} /></label>
    </div>`
  })
  return html`<div class="ranks">${rows}</div>`
}

interface ControlProps extends Omit<FieldProps, 'fault'> {
  aria: Record<string, string | undefined>
}

function Control({ field, value, onChange, aria }: ControlProps): VNode {
  const { strings } = usePage()
  const change = (event: Event) => onChange((event.currentTarget as HTMLInputElement).value)
  // Leave a conditional field to the server, because the request that would release it may fail or still be under way.
  const required = field.required && !field.isConditional
  const commonProps = { ...aria, name: field.name, required, 'aria-required': field.required, value }
  if (field.isMultiline) return html`<textarea ...${commonProps} rows="3" onInput=${change} />`
  if (field.type !== 'select' && field.type !== 'boolean') {
    const type = field.type === 'secret' ? 'password' : field.type
    const autocompleteProps = field.type === 'secret' ? { autocomplete: 'new-password' } : { autocomplete: 'off' }
    return html`<input ...${commonProps} ...${autocompleteProps} type=${type} step=${type === 'number' ? 'any' : undefined} placeholder=${field.default} onInput=${change} />`
  }
  const yesOrNo = [
    { value: 'true', label: strings.yes },
    { value: 'false', label: strings.no },
  ]
  const options = field.type === 'boolean' ? yesOrNo : field.options
  return html`<select ...${commonProps} onChange=${change}>
    ${(value === '' || !field.required) && html`<option value="">${field.required ? strings.choose : strings.byDefault}</option>`}
    ${options?.map((option) => html`<option value=${option.value} selected=${option.value === value}>${option.label}</option>`)}
  </select>`
}

/**
 * Returns whether to use a checkbox. A checkbox can't be left unset, so an optional boolean without a value is a
 * dropdown instead, with the options default, yes and no.
 */
const isCheckbox = ({ type, required, value }: FormField): boolean =>
  type === 'boolean' && (required || value !== undefined)

const getValue = (field: FormField, edits: Values): string | undefined =>
  edits[field.name] ?? field.value ?? (isCheckbox(field) ? 'false' : undefined)

/**
 * Returns the values to submit. A field that the user has cleared or that no longer applies is sent empty, or the
 * server would keep its old value.
 */
function getFilledValues(form: Form, fields: readonly FormField[], edits: Values): Values {
  const values: Values = {}
  for (const { name, value } of form.fields) if (value !== undefined) values[name] = ''

  for (const field of fields) {
    const value = getValue(field, edits)
    const isFixed = (item: string) => field.options?.some((option) => option.value === item && option.isFixed)
    if (value !== undefined)
      values[field.name] = listChosen({ ...field, value })
        .filter((item) => !isFixed(item))
        .join()
  }
  return values
}
