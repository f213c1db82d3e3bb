/** The `class say` command, which lets a teacher send a message to every student. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { requireTeacher, teacherErrors } from '../../src/features/course/classroom/teaching.ts'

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
      act: 'Message the class',
      args: { text: 'The message, up to 500 characters' },
      strings: {
        will: 'Send a message to every student',
        sent: 'Message sent to {count} students',
        nobody: 'Not sent: nobody has started the course yet',
      },
      errors: teacherErrors.en,
    },
    es: {
      summary: 'Enviar un mensaje a todos los estudiantes',
      act: 'Escribir a la clase',
      args: { text: 'El mensaje, de hasta 500 caracteres' },
      strings: {
        will: 'Enviar un mensaje a todos los estudiantes',
        sent: 'Mensaje enviado a {count} estudiantes',
        nobody: 'No se envió: nadie ha empezado el curso todavía',
      },
      errors: teacherErrors.es,
    },
  },
  examples: [{ input: 'class say Five minutes left', refuses: 'no-class' }],
  async plan({ args: { text }, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    return planAction({
      title: translate('will'),
      fields: [],
      explain: { shell: [], clicks: [] },
      // `once` is an idempotency key, so that the message isn't sent twice if `act` is called again after a crash.
      async act(once) {
        const count = await teaching.announce(text, { teacher: caller.identity, once })
        if (count === 0) return { title: translate('nobody'), state: 'warning' }
        return { state: 'ok', title: translate('sent', { count }), quote: text }
      },
    })
  },
})
