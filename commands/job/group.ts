/** Defines the name and help text of the `job` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['trabajo'] },
  text: {
    en: { summary: 'Jobs: list, show, cancel, retry' },
    es: { summary: 'Trabajos: listar, ver, cancelar, reintentar' },
  },
})
