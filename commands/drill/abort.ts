/**
 * The `drill abort` command, which ends the running drill (a deliberate node or storage failure) early.
 *
 * A drill runs as a job (workers/drills/drill.ts), so this command only has to cancel that job. The job undoes the
 * failure before it exits.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { findRunningDrill } from '../../src/features/drills/find.ts'
import { examples, phrases, text } from './abort.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ cluster, translate, services, caller, userError }) {
    const runningDrill = await findRunningDrill(services, cluster)
    if (!runningDrill) throw userError('no-drill', { cluster })

    const { job, id } = runningDrill
    return planAction({
      title: translate('title', { id }),
      fields: [],
      warnings: [translate('cannot')],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.jobs.cancel(job.id, caller.identity)
        // The drill may have finished since we looked it up.
        if (result === 'ended') throw userError('no-drill', { cluster })
        return {
          state: 'ok',
          title: translate('done', { id }),
          text: translate(result === 'left-queue' ? 'nothing' : 'cannot'),
        }
      },
    })
  },
})
