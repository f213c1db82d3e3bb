import { UserError } from '../core/errors.ts'
import type { Language } from '../core/language.ts'
import type { Strings } from '../core/ports.ts'
import { toMessageError } from '../syntax/error-message.ts'
import { explainLine } from './explain.ts'
import { knownErrors } from './known-errors.ts'

const pageHeadings = {
  en: `# Errors of Proxmox

\`npm run docs\` makes this page from \`src/proxmox/known-errors.ts\`. A card shows the cause, the next step and Proxmox's own line. Other errors are shown with that line alone.

| Proxmox says | Cause | Next step |`,
  es: `# Errores de Proxmox

\`npm run docs\` genera esta página a partir de \`src/proxmox/known-errors.ts\`. Una tarjeta muestra la causa, el siguiente paso y la línea original de Proxmox. Los demás errores se muestran solo con esa línea.

| Proxmox dice | Causa | Siguiente paso |`,
}

/** The known errors of Proxmox as a page of Markdown. */
export function errorReference(language: Language, strings: Strings): string {
  const rows = knownErrors.map(([, code, example]) => {
    const { says, hint } = toMessageError(strings, undefined, UserError.unchecked(code, explainLine(example)?.values))
    return `| \`${example}\` | ${says} | ${hint} |`.replace(/\{(\w+)\}/g, (_, name: string) => name.toUpperCase())
  })
  return `${[pageHeadings[language], '|---|---|---|', ...rows].join('\n')}\n`
}
