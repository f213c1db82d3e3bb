/**
 * Renders the form with which a card in the web chat asks for a command's missing arguments.
 *
 * The server defines the fields and validates the values. Validation errors come back with the next revision of the
 * message, and are shown next to their fields.
 */
import type { VNode } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { type Action, type Form, type FormField, joinChosen, listChosen } from '../../../core/message.ts'
import type { Clicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

type Values = Record<string, string>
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
  const [edits, setEdits] = useState<Values>({})
  const isSent = clicks.isSent('form.submit') || clicks.isSent('form.cancel')
  // Focus the first invalid field whenever the set of invalid fields changes.
  const faultyFieldNames = Object.keys(faults).join()
  useEffect(() => element.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(), [faultyFieldNames])

  function submit(event: Event): void {
    event.preventDefault()
    clicks.click('form.submit', getFilledValues(form, edits))
    setEdits(withoutSecrets(form, edits))
  }

  const renderField = (field: FormField) =>
    html`<${Field} key=${field.name} field=${field} value=${getValue(field, edits) ?? ''} fault=${faults[field.name]}
      onChange=${(value: string) => setEdits((before) => ({ ...before, [field.name]: value }))} />`
  // Collapse the advanced fields unless they are required, because the browser can't focus a hidden invalid field.
  const collapsedFields = form.fields.filter(({ isAdvanced, required }) => isAdvanced && !required)
  return html`<form class="form" ref=${element} onSubmit=${submit} autocomplete="off">
    <fieldset disabled=${isSent}>
      ${form.fields.filter((field) => !collapsedFields.includes(field)).map(renderField)}
      ${
        collapsedFields.length > 0 &&
        html`<details class="more" open=${collapsedFields.some(({ name }) => faults[name])}>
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

interface FieldProps {
  field: FormField
  value: string
  fault: string | undefined
  onChange: (value: string) => void
}

function Field({ field, value, fault, onChange }: FieldProps): VNode {
  const { strings } = usePage()
  const id = useId()
  const label = html`<label for=${id}>${field.label}${field.required && field.type !== 'boolean' && html`<span class="required">${strings.required}</span>`}</label>`
  // Show the error in place of the hint, since the error already explains what is allowed.
  const noteText = fault ?? field.hint
  const note = noteText && html`<p class=${fault ? 'fault' : 'help'} id="${id}-note">${noteText}</p>`
  const aria = { 'aria-invalid': fault && 'true', 'aria-describedby': noteText && `${id}-note` }
  if (field.isMultiple) {
    return html`<div class="field" role="group" aria-label=${field.label} ...${aria}>${label}<${CheckboxGroup} field=${field} value=${value} onChange=${onChange} />${note}</div>`
  }
  if (isCheckbox(field)) {
    const toggle = (event: Event) => onChange(String((event.currentTarget as HTMLInputElement).checked))
    return html`<div class="field box"><input id=${id} name=${field.name} type="checkbox" checked=${value === 'true'} onChange=${toggle} ...${aria} />${label}${note}</div>`
  }
  return html`<div class="field">${label}<${Control} field=${field} value=${value} onChange=${onChange} aria=${{ id, ...aria }} />${note}</div>`
}

function CheckboxGroup({ field, value, onChange }: Omit<FieldProps, 'fault'>): VNode {
  const chosen = listChosen({ ...field, value })
  const toggle = (option: string) =>
    onChange((chosen.includes(option) ? chosen.filter((other) => other !== option) : [...chosen, option]).join())
  const boxes = field.options?.map(
    (option) =>
      html`<label class="field box"><input type="checkbox" name=${field.name} value=${option.value} checked=${chosen.includes(option.value)} onChange=${() => toggle(option.value)} />${option.label}</label>`,
  )
  return html`<div class="boxes">${boxes}</div>`
}

interface ControlProps extends Omit<FieldProps, 'fault'> {
  aria: Record<string, string | undefined>
}

function Control({ field, value, onChange, aria }: ControlProps): VNode {
  const { strings } = usePage()
  const change = (event: Event) => onChange((event.currentTarget as HTMLInputElement).value)
  const commonProps = { ...aria, name: field.name, required: field.required, value }
  if (field.type !== 'select' && field.type !== 'boolean') {
    const type = field.type === 'secret' ? 'password' : field.type
    const autocompleteProps = field.type === 'secret' ? { autocomplete: 'new-password' } : { autocomplete: 'off' }
    return html`<input ...${commonProps} ...${autocompleteProps} type=${type} step=${type === 'number' ? 'any' : undefined} onInput=${change} />`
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

/** Returns the values to submit. A field that the user cleared is included, or the server would keep its old value. */
function getFilledValues(form: Form, edits: Values): Values {
  const values: Values = {}
  for (const field of form.fields) {
    const value = getValue(field, edits)
    // For a multi-select, this keeps only the highest priority per name, so `pve1,pve1:2` becomes `pve1:2`.
    if (value !== undefined) values[field.name] = joinChosen(listChosen({ ...field, value }))
  }
  return values
}

function withoutSecrets(form: Form, edits: Values): Values {
  const kept = { ...edits }
  for (const { name, type } of form.fields) if (type === 'secret') delete kept[name]
  return kept
}
