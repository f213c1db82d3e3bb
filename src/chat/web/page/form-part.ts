/**
 * The form with which a message of the web chat asks for the missing arguments of a command. The server describes the
 * fields and validates the values; its faults come back with the next revision of the message and are shown at their
 * fields.
 */
import type { VNode } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { type Action, type Form, type FormField, joinChosen, listChosen } from '../../../core/message.ts'
import type { Clicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

type Values = Record<string, string>
/** What is wrong with each field, by its name. */
type Faults = Readonly<Record<string, string>>

/** In a form without advanced fields, more optional fields are folded, so that the required ones and the button are visible together. */
const maxUnfoldedOptionalFields = 4

interface FormPartProps {
  form: Form
  actions: readonly Action[]
  faults: Faults | undefined
  clicks: Clicks
}

/**
 * A form of a message. What was typed stays through revisions of the message. Values go out as strings (`true` and
 * `false` for a box), an optional field left empty does not go out, and a secret is forgotten once sent.
 */
export function FormPart({ form, actions, faults = {}, clicks }: FormPartProps): VNode {
  const { strings } = usePage()
  const element = useRef<HTMLFormElement>(null)
  const findAction = (id: string) => actions.find((action) => action.id === id)
  const label = (id: string, fallback: string) => findAction(id)?.label ?? fallback
  const [values, setValues] = useState(() => getInitialValues(form))
  const isSent = clicks.isSent('form.submit') || clicks.isSent('form.cancel')
  const faultyFieldNames = Object.keys(faults).join()
  useEffect(() => element.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(), [faultyFieldNames])

  function submit(event: Event): void {
    event.preventDefault()
    clicks.click('form.submit', getFilledValues(form, values))
    setValues(withoutSecrets(form, values))
  }

  const renderField = (field: FormField) =>
    html`<${Field} key=${field.name} field=${field} value=${values[field.name] ?? ''} fault=${faults[field.name]}
      onChange=${(value: string) => setValues((before) => ({ ...before, [field.name]: value }))} />`
  const folded = selectFoldedFields(form)
  return html`<form class="form" ref=${element} onSubmit=${submit} autocomplete="off">
    <fieldset disabled=${isSent}>
      ${form.fields.filter((field) => !folded.includes(field)).map(renderField)}
      ${
        folded.length > 0 &&
        html`<details class="more" open=${folded.some(({ name }) => faults[name])}>
          <summary>${strings.moreFields(folded.length)}</summary><div class="more-fields">${folded.map(renderField)}</div>
        </details>`
      }
      <div class="actions">
        <button type="submit" class="button ${findAction('form.submit')?.style ?? 'primary'}">${label('form.submit', strings.submit)}</button>
        <button type="button" class="button" onClick=${() => clicks.click('form.cancel')}>${label('form.cancel', strings.cancel)}</button>
      </div>
    </fieldset>
  </form>`
}

/** A required field is never folded: a browser cannot point at a hidden field that is empty. */
function selectFoldedFields({ fields }: Form): FormField[] {
  const optional = fields.filter(({ required }) => !required)
  if (fields.some(({ isAdvanced }) => isAdvanced)) return optional.filter(({ isAdvanced }) => isAdvanced)
  return optional.length > maxUnfoldedOptionalFields && optional.length < fields.length ? optional : []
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
  // `Memory. Default: 2G` is a name and an explanation.
  const [name, help] = field.label.split(/[;.] (.*)/s)
  const label = html`<label for=${id}><span>${name}${help && html` <span class="help">${help}</span>`}</span>${field.required && field.type !== 'boolean' && html`<span class="required">${strings.required}</span>`}</label>`
  const faultMessage = fault && html`<p class="fault" id=${`${id}-fault`}>${fault}</p>`
  const aria = fault ? { 'aria-invalid': 'true', 'aria-describedby': `${id}-fault` } : {}
  if (field.isMultiple) {
    return html`<div class="field" role="group" aria-label=${name} ...${aria}>${label}<${Boxes} field=${field} value=${value} onChange=${onChange} />${faultMessage}</div>`
  }
  if (isCheckbox(field)) {
    const toggle = (event: Event) => onChange(String((event.currentTarget as HTMLInputElement).checked))
    return html`<div class="field box"><input id=${id} name=${field.name} type="checkbox" checked=${value === 'true'} onChange=${toggle} ...${aria} />${label}${faultMessage}</div>`
  }
  return html`<div class="field">${label}<${Control} field=${field} value=${value} onChange=${onChange} aria=${{ id, ...aria }} />${faultMessage}</div>`
}

function Boxes({ field, value, onChange }: Omit<FieldProps, 'fault'>): VNode {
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
  aria: Record<string, string>
}

function Control({ field, value, onChange, aria }: ControlProps): VNode {
  const { strings } = usePage()
  const change = (event: Event) => onChange((event.currentTarget as HTMLInputElement).value)
  const commonProps = { ...aria, name: field.name, required: field.required, value }
  if (field.type !== 'select' && field.type !== 'boolean') {
    const type = field.type === 'secret' ? 'password' : field.type
    const secret = field.type === 'secret' ? { autocomplete: 'new-password' } : { autocomplete: 'off' }
    return html`<input ...${commonProps} ...${secret} type=${type} step=${type === 'number' ? 'any' : undefined} onInput=${change} />`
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

/** A box cannot be left empty, so an optional choice without a value is a list: default, yes or no. */
const isCheckbox = ({ type, required, value }: FormField): boolean =>
  type === 'boolean' && (required || value !== undefined)

function getInitialValues(form: Form): Values {
  return Object.fromEntries(form.fields.map((field) => [field.name, field.value ?? (isCheckbox(field) ? 'false' : '')]))
}

function getFilledValues(form: Form, values: Values): Values {
  // A field that was emptied goes out, or the server would keep its value.
  const sent = form.fields.filter(({ name, value }) => values[name] !== '' || value)
  const read = (field: FormField) => joinChosen(listChosen({ ...field, value: values[field.name] ?? '' }))
  return Object.fromEntries(sent.map((field) => [field.name, read(field)]))
}

function withoutSecrets(form: Form, values: Values): Values {
  const secrets = form.fields.filter(({ type }) => type === 'secret')
  return { ...values, ...Object.fromEntries(secrets.map(({ name }) => [name, ''])) }
}
