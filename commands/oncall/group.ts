/** Defines the name and help text of the `oncall` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['guardia'] },
  text: {
    en: { summary: 'On-call: who is alerted, and maintenance windows' },
    es: { summary: 'Guardia: a quién se alerta, y ventanas de mantenimiento' },
  },
})
