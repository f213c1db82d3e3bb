import type { VNode } from 'preact'
import type { Field } from '../../../core/message.ts'
import { html } from './html.ts'
import { MarkedValue } from './marked-value.ts'
import { RichText } from './rich-text.ts'

/** Short values are side by side, longer ones are two columns wide, and sentences have a line of their own. */
export function FieldsPart({
  fields,
  kind = 'fields',
}: {
  fields: Field[]
  kind?: 'fields' | 'details'
}): VNode | null {
  if (fields.length === 0) return null
  return html`<dl class=${kind}>${fields.map((field) => html`<${FieldRow} field=${field} />`)}</dl>`
}

function FieldRow({ field }: { field: Field }): VNode {
  const { name, value, url } = field
  const body = url?.startsWith('https://')
    ? html`<a href=${url} target="_blank">${value}</a>`
    : RichText({ text: value })
  return html`<div class=${widthOf(field)}>
    <dt>${name}</dt><dd><${MarkedValue} mark=${field} name=${name} text=${value}>${body}<//></dd>
  </div>`
}

function widthOf({ name, value, short = value }: Field): 'long' | 'wide' | '' {
  const length = Math.max(name.length, short.length)
  if (length > 50 || short.includes('\n')) return 'long'
  return length > 22 ? 'wide' : ''
}
