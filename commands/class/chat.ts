/** The `class chat` command, which privately shows a teacher the latest messages in one student's course chat. */
import { z } from 'zod'
import { answerPrivately, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { summarizeChat } from '../../src/features/course/classroom/chat-summary.ts'
import { findStudent } from '../../src/features/course/classroom/find-student.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { examples, text } from './chat.text.ts'

export default defineCommand({
  // Teachers aren't a role, so `requireTeacher` checks the caller instead.
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ student: arg.text({ longest: 100 }) }),
  positionals: ['student'],
  text,
  examples,
  async plan({ args, caller, translate, services }) {
    const teaching = await requireTeacher(services, caller)
    const { name, identity } = findStudent(teaching, args.student)
    const title = translate('title', { name })

    const messages = await teaching.readChat(identity, 0)
    if (messages.length === 0) return answerPrivately({ title, text: translate('none') })
    return answerPrivately({ title, text: translate('note'), quote: summarizeChat(messages, name, caller) })
  },
})
