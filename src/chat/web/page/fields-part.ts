/** Renders the name/value fields of a card in the web chat. */
import type { VNode } from 'preact'
import type { Field } from '../../../core/message.ts'
import { html } from './html.ts'
import { MarkedValue } from './marked-value.ts'
import { RichText } from './rich-text.ts'
import { hrefOf } from './route.ts'

const maxInlineValueLength = 50

/** Renders the fields. Short values appear side by side, and long or multi-line values get their own row. */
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
  // Measure the short form, if there is one, because that is what's shown until the user expands it.
  const { name, value, short = value } = field
  const isLong = short.length > maxInlineValueLength || short.includes('\n')
  const body = FieldValue(field)
  return html`<div class=${isLong ? 'long' : ''}>
    <dt>${name}</dt><dd><${MarkedValue} mark=${field} name=${name} text=${value}>${body}<//></dd>
  </div>`
}

/** Renders the value as an external link, a link to a thread of the web chat, or plain rich text. */
function FieldValue({ value, url, link }: Field): ReturnType<typeof RichText> {
  if (url?.startsWith('https://')) return html`<a href=${url} target="_blank">${value}</a>`
  if (!link?.target.startsWith('web:')) return RichText({ text: value })

  const channel = link.target.slice('web:'.length)
  return html`<a href=${hrefOf(channel, link.thread ?? link.card)}>${value}</a>`
}
