import type { VNode } from 'preact'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import { hrefOf } from './route.ts'
import type { Thread } from './timeline.ts'

/** Links to the open incidents of the channel, which stay in view however many messages follow. */
export function OpenIncidents({ threads }: { threads: readonly Thread[] }): VNode | null {
  const { words, channel } = usePage()
  // Only the incident's own card is kept up to date; an answer to `incident show` is not.
  const open = threads
    .map(({ card }) => card)
    .filter(({ id, message }) => id.startsWith('i-') && message.actions?.length)
  if (open.length === 0) return null
  return html`<nav class="open-incidents" aria-label=${words.openIncidents}>${open.map(
    ({ id, message }) =>
      html`<a class="open-incident" href=${hrefOf(channel, id)}><${Icon} name="warning" />${message.title}</a>`,
  )}</nav>`
}
