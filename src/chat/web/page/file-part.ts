/** Renders a file that is attached to a card in the web chat. */
import type { VNode } from 'preact'
import type { AttachedFile } from '../../../core/message.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'

/**
 * Shows the file's name and size, a collapsible preview and a download button. For a binary file, `base64` is the
 * content and `text` is only the preview.
 */
export function FilePart({ file: { name, text, base64 } }: { file: AttachedFile }): VNode {
  const { strings, language } = usePage()
  const content = new Blob([base64 ? Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)) : text])
  const sizeKb = content.size / 1024
  const sizeText = sizeKb.toLocaleString(language, { style: 'unit', unit: 'kilobyte', maximumFractionDigits: 1 })
  return html`<div class="file">
    <details>
      <summary><${Icon} name="chevron" /><span class="file-name">${name}</span><span class="file-size">${sizeText}</span></summary>
      <pre class="log" role="group" aria-label=${name} tabindex="0">${text}</pre>
    </details>
    <button type="button" class="button small" aria-label="${strings.download}: ${name}" onClick=${() => download(name, content)}><${Icon} name="down" /><span class="file-action">${strings.download}</span></button>
  </div>`
}

function download(name: string, content: Blob): void {
  const link = document.createElement('a')
  link.download = name
  link.href = URL.createObjectURL(content)
  link.click()
  URL.revokeObjectURL(link.href)
}
