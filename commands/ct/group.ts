/** Defines the name and help text of the `ct` command group, which holds the commands for containers. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['contenedor'] },
  text: {
    en: { summary: 'Containers' },
    es: { summary: 'Contenedores' },
  },
})
