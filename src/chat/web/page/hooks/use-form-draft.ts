/**
 * Holds what the user has entered in a form, and asks the server which fields follow from it.
 *
 * Drafts are kept outside the components, which are replaced when the user opens a thread or another channel.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Form, FormField } from '../../../../core/message.ts'
import { readFormFields, toApiError } from '../api.ts'
import { usePage } from '../page-context.ts'

export type Values = Record<string, string>

interface Draft {
  /** The values that the user has changed, including those of fields that no longer apply. */
  edits: Values
  /** The fields for the newest values. They only apply while the card still has the fields `cardFields`, as JSON. */
  refreshed?: { fields: FormField[]; cardFields: string }
}

export interface FormDraft {
  fields: FormField[]
  edits: Values
  edit(name: string, value: string): void
  /** Requests the fields for the current values. If that fails, the form stays as it is. */
  refresh(): void
  forgetSecrets(): void
}

/** The drafts by form ID and plan. */
const drafts = new Map<string, Draft>()

/**
 * Returns the draft of a card's form.
 * @param plan the plan that the form confirms, if any. A confirmation by name must not inherit an earlier form's input.
 */
export function useFormDraft(form: Form, plan = ''): FormDraft {
  const key = `${form.id} ${plan}`
  const cardFields = JSON.stringify(form.fields)
  const { speaker } = usePage()
  const [, setRenderCount] = useState(0)
  const requestCount = useRef(0)
  const read = (): Draft => drafts.get(key) ?? { edits: {} }

  function update(change: Partial<Draft>): void {
    drafts.set(key, { ...read(), ...change })
    setRenderCount((count) => count + 1)
  }

  async function refresh(): Promise<void> {
    const hasSecret = form.fields.some(({ type }) => type === 'secret')
    if (!speaker || hasSecret) return

    const request = ++requestCount.current
    // The card has the values of a rejected submission, which the server doesn't store with the request.
    const onCard = Object.fromEntries(form.fields.flatMap(({ name, value }) => (value ? [[name, value]] : [])))
    const response = await readFormFields(speaker, form.id, { ...onCard, ...read().edits }).catch(toApiError)
    if (request === requestCount.current && 'fields' in response && Array.isArray(response.fields))
      update({ refreshed: { fields: response.fields, cardFields } })
  }

  const forgetSecrets = () => update({ edits: withoutSecrets(form, read().edits) })
  useEffect(() => forgetSecrets, [])

  const { edits, refreshed } = read()
  return {
    fields: refreshed?.cardFields === cardFields ? refreshed.fields : form.fields,
    edits,
    edit: (name, value) => update({ edits: { ...read().edits, [name]: value } }),
    refresh: () => void refresh(),
    forgetSecrets,
  }
}

function withoutSecrets(form: Form, edits: Values): Values {
  const kept = { ...edits }
  for (const { name, type } of form.fields) if (type === 'secret') delete kept[name]
  return kept
}
