/** Renders an error in the web chat, whether it is part of a card or comes from a failed request. */
import type { VNode } from 'preact'
import { html } from './html.ts'
import { usePage } from './page-context.ts'
import { Hint, RichText } from './rich-text.ts'
import type { ApiError } from './wire.ts'

/**
 * Shows the error's description and hint, with Proxmox's original message in a collapsed section. `alert` makes screen
 * readers announce the error immediately.
 */
export function ErrorPart({ error, alert }: { error: ApiError; alert?: boolean }): VNode | null {
  const { strings } = usePage()
  const unreachable = error.code === 'unreachable'
  const says = unreachable ? strings.unreachable : error.says
  const hint = unreachable ? strings.unreachableHint : error.hint
  if (!says && !hint && !error.raw) return null

  return html`<div class="error" role=${alert ? 'alert' : undefined} data-code=${error.code}>
    ${says && html`<${RichText} text=${says} />`}
    <${Hint} text=${hint} commands=${error.commands} />
    ${error.raw && html`<details class="raw"><summary>${strings.raw}</summary><pre>${error.raw}</pre></details>`}
  </div>`
}
