/** The texts and examples of `audit verify`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check that nobody has modified the audit trail',
    act: 'Verify the audit trail',
    aliases: [],
    args: { head: 'A head hash from the log or an earlier check. Default: those stored on this machine' },
  },
  es: {
    summary: 'Revisar que nadie haya modificado la auditoría',
    act: 'Verificar la auditoría',
    aliases: ['verificar'],
    args: { head: 'Un hash del log o de una revisión anterior. Por defecto: los guardados en esta máquina' },
  },
})

export const examples: Example[] = [
  { input: 'audit verify', answers: true },
  { input: 'audit verify head:41.abc', refuses: 'bad-head' },
]
