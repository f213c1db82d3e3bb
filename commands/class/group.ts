import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['clase'] },
  text: {
    en: { summary: 'For teachers: progress, results, and failures for the whole class' },
    es: { summary: 'Para docentes: progreso, resultados y fallas para toda la clase' },
  },
})
