/** The `class say` command, which lets a teacher send a message to every student. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { examples, text } from './say.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({ text: arg.text({ longest: 500 }) }),
  positionals: ['text'],
  text,
  examples,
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
