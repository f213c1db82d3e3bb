import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { resultsCsv } from '../../src/features/course/classroom/results.ts'
import { requireTeacher, teacherRefusals } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['exportar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Export the results of the class as CSV',
      args: {},
      words: { title: 'Results of the class', file: 'results.csv' },
      refusals: teacherRefusals.en,
    },
    es: {
      summary: 'Exportar los resultados de la clase en CSV',
      args: {},
      words: { title: 'Resultados de la clase', file: 'resultados.csv' },
      refusals: teacherRefusals.es,
    },
  },
  examples: [{ say: 'class export', refuses: 'no-class' }],
  async plan({ asker, say, services }) {
    const teaching = await requireTeacher(services, asker)
    const text = resultsCsv(teaching.students(), teaching.lessons, asker.language)
    return answer({ title: say('title'), files: [{ name: say('file'), text }] })
  },
})
