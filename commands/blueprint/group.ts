/** Defines the name and help text of the `blueprint` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['plano'] },
  text: {
    en: { summary: 'Blueprints: a whole cluster described in one file' },
    es: { summary: 'Planos: un clúster entero descrito en un archivo' },
  },
})
