/** The `learn speed` command, which shows or changes how fast time passes in the student's simulated cluster. */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'
import { examples, phrases, text } from './speed.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ speed: arg.integer({ min: 1, max: 50 }).optional() }),
  positionals: ['speed'],
  text,
  phrases,
  examples,
  plan({ args: { speed }, translate, services }) {
    const { cluster } = requireStudent(services)
    const card = { title: translate('title', { speed: speed ?? cluster.speed() }), text: translate('usage') }
    if (speed === undefined) return answer(card)
    return changeLab(card.title, async () => {
      cluster.setSpeed(speed)
      return { ...card, state: 'ok' }
    })
  },
})
