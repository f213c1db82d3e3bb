import type { VNode } from 'preact'
import type { Field } from '../../../core/message.ts'
import { html } from './html.ts'
import { MarkedValue } from './marked-value.ts'
import { RichText } from './rich-text.ts'

const longestInRow = 50

/** Short values are side by side, and sentences have a line of their own. */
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
  const { name, value, url, short = value } = field
  const isLong = short.length > longestInRow || short.includes('\n')
  const body = url?.startsWith('https://')
    ? html`<a href=${url} target="_blank">${value}</a>`
    : RichText({ text: value })
  return html`<div class=${isLong ? 'long' : ''}>
    <dt>${name}</dt><dd><${MarkedValue} mark=${field} name=${name} text=${value}>${body}<//></dd>
  </div>`
}
