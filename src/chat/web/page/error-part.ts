import type { VNode } from 'preact'
import { html } from './html.ts'
import { usePage } from './page-context.ts'
import { Hint, RichText } from './rich-text.ts'
import type { ApiError } from './wire.ts'

/** What went wrong and the next step, with Proxmox's own message to unfold. `alert`: screen readers read it at once. */
export function ErrorPart({ error, title, alert }: { error: ApiError; title?: string; alert?: boolean }): VNode {
  const { strings } = usePage()
  const unreachable = error.code === 'unreachable'
  const says = unreachable ? strings.unreachable : error.says
  const hint = unreachable ? strings.unreachableHint : error.hint
  return html`<div class="error" role=${alert ? 'alert' : undefined} data-code=${error.code}>
    ${says !== title && html`<${RichText} text=${says || error.code} />`}
    <${Hint} text=${hint} commands=${error.commands} />
    ${error.raw && html`<details class="raw"><summary>${strings.raw}</summary><pre>${error.raw}</pre></details>`}
  </div>`
}
