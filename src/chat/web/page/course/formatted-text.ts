/** Renders the formatted text of a course lesson. */
import { h, type VNode } from 'preact'
import type { TextNode } from '../../../../core/text-node.ts'
import { html } from '../html.ts'
import { Command, RichText } from '../rich-text.ts'

/** Renders the Markdown `nodes` that the server has parsed, or `text` if there are none. Nothing is parsed as HTML. */
export function FormattedText({ text, nodes }: { text: string; nodes: TextNode[] | undefined }): VNode {
  if (!nodes) return html`<${RichText} text=${text} />`
  return html`<div class="formatted">${nodes.map(toElement)}</div>`
}

function toElement(node: TextNode): VNode | string {
  if (typeof node === 'string') return node

  const [first] = node.children
  const isCommand = node.tag === 'code' && typeof first === 'string' && first.startsWith('/pve ')
  if (isCommand) return html`<${Command} text=${first} />`

  const children = node.children.map(toElement)
  if (node.tag === 'a') return html`<a href=${node.href} target="_blank" rel="noreferrer">${children}</a>`
  return node.tag === 'pre' ? html`<pre class="block">${children}</pre>` : h(node.tag, null, children)
}
