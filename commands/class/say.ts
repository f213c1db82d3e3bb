import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { requireTeacher, teacherRefusals } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['decir', 'avisar'] },
  role: 'anyone',
  risk: 'changes',
  cluster: false,
  args: z.object({ text: arg.text({ longest: 500 }) }),
  positionals: ['text'],
  text: {
    en: {
      summary: 'Send a message to every student',
      args: { text: 'The message, up to 500 characters' },
      words: {
        will: 'Send a message to every student',
        sent: 'Message sent to {count} students',
        nobody: 'Not sent: nobody has started the course yet',
      },
      refusals: teacherRefusals.en,
    },
    es: {
      summary: 'Enviar un mensaje a todos los estudiantes',
      args: { text: 'El mensaje, de hasta 500 caracteres' },
      words: {
        will: 'Enviar un mensaje a todos los estudiantes',
        sent: 'Mensaje enviado a {count} estudiantes',
        nobody: 'No se envió: nadie ha empezado el curso todavía',
      },
      refusals: teacherRefusals.es,
    },
  },
  examples: [{ say: 'class say Five minutes left', refuses: 'no-class' }],
  async plan({ args: { text }, asker, say, services }) {
    const teaching = await requireTeacher(services, asker)
    return act({
      title: say('will'),
      shows: [],
      explain: { shell: [], clicks: [] },
      async act(once) {
        const count = await teaching.announce(text, { teacher: asker.identity, once })
        if (count === 0) return { title: say('nobody'), state: 'warning' }
        return { state: 'ok', title: say('sent', { count }), quote: text }
      },
    })
  },
})
