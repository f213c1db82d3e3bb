/**
 * Renders the value of a field or table cell with its decorations (`Mark`): a status icon, a usage bar or a short form.
 */
import type { ComponentChildren, VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { Mark } from '../../../core/message.ts'
import { Meter } from './bar.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'

interface MarkedValueProps {
  mark: Mark
  /** The value's heading, which labels the usage bar for screen readers. */
  name: string
  text: string
  /** The rendered full value. */
  children: ComponentChildren
}

/** Renders the value with its status icon and usage bar. A shortened value expands when it is clicked. */
export function MarkedValue({ mark: { tone, percent, short }, name, text, children }: MarkedValueProps): VNode {
  const { strings } = usePage()
  const [isExpanded, setExpanded] = useState(false)
  const isShortened = short !== undefined && short !== text && !isExpanded
  const value = isShortened
    ? html`<button type="button" class="short" title=${text} onClick=${() => setExpanded(true)}>${short}</button>`
    : children
  if (tone === undefined && percent === undefined) return html`${value}`

  return html`<div class="marked tone-${tone ?? 'none'}">
    ${tone && html`<span class="tone" role="img" aria-label=${strings.tones[tone]}><${Icon} name=${tone} /></span>`}
    ${percent !== undefined && html`<${Meter} label=${name} percent=${percent} />`}
    <div>${value}</div>
  </div>`
}
