/**
 * The `drill done` command, which tells a drill to stop waiting for its node, either because the user has dealt with
 * the node or because it won't come back today.
 *
 * A drill (workers/drills/drill.ts) makes a node fail on purpose. If it can't bring the node back automatically, it
 * asks for help in the chat and waits. This command stores the reply that the drill is waiting for, and fails if the
 * drill hasn't asked.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { findRunningDrill } from '../../src/features/drills/find.ts'
import { examples, phrases, text } from './done.text.ts'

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

    const { id, job } = runningDrill
    return planAction({
      title: translate('title', { id }),
      fields: [],
      warnings: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.drills.markHandled(id, caller.identity)
        if (result === 'not-asked') throw userError('not-waiting', { id, job: job.id })
        return { state: 'ok', title: translate('done', { id }), text: translate('text') }
      },
    })
  },
})
