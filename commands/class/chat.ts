/** The `class chat` command, which privately shows a teacher the latest messages in one student's course chat. */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { summarizeChat } from '../../src/features/course/classroom/chat-summary.ts'
import { findStudent, studentErrors } from '../../src/features/course/classroom/find-student.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'

export default defineCommand({
  aliases: { es: ['conversación'] },
  // Teachers aren't a role, so `requireTeacher` checks the caller instead.
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ student: arg.text({ longest: 100 }) }),
  positionals: ['student'],
  text: {
    en: {
      summary: 'Show the latest lines and cards of the course of one student',
      act: "Show a student's chat",
      args: { student: 'Name or account of the student' },
      strings: {
        title: 'Chat of {name}',
        none: 'Quorum has no message of this student.',
        note: 'The newest is last. Long cards are shortened.',
      },
      errors: studentErrors.en,
    },
    es: {
      summary: 'Mostrar las últimas líneas y tarjetas del curso de un estudiante',
      act: 'Ver chat de estudiante',
      args: { student: 'Nombre o cuenta del estudiante' },
      strings: {
        title: 'Chat de {name}',
        none: 'Quorum no tiene ningún mensaje de este estudiante.',
        note: 'Lo más reciente está al final. Las tarjetas largas están acortadas.',
      },
      errors: studentErrors.es,
    },
  },
  examples: [{ input: 'class chat ana', refuses: 'no-class' }],
  async plan({ args, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const { name, identity } = findStudent(teaching, args.student)
    const title = translate('title', { name })

    const messages = await teaching.readChat(identity, 0)
    if (messages.length === 0) return answerPrivately({ title, text: translate('none') })
    return answerPrivately({ title, text: translate('note'), quote: summarizeChat(messages, name, caller) })
  },
})
