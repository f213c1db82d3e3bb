import type { VNode } from 'preact'
import type { AttachedFile } from '../../../core/message.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'

/** An attached file: its name and size, a preview that unfolds, and the download. */
export function FilePart({ file: { name, text, base64 } }: { file: AttachedFile }): VNode {
  const { strings, language } = usePage()
  const content = new Blob([base64 ? Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)) : text])
  const size = content.size / 1024
  const sizeText = size.toLocaleString(language, { style: 'unit', unit: 'kilobyte', maximumFractionDigits: 1 })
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
