/** Defines the name and help text of the `vm` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['máquina'] },
  text: {
    en: { summary: 'Virtual machines' },
    es: { summary: 'Máquinas virtuales' },
  },
})
