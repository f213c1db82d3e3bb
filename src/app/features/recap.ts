/** Posts a handover message, which summarizes the last shift, whenever the person on call changes. */
import { Handovers } from '../../features/recap/handovers.ts'
import { openIncidents } from './incidents/incidents.ts'
import { openRecipients } from './oncall/contacts.ts'
import type { Feature, ProcessContext, Running } from './types.ts'

const checkIntervalMs = 3000

export const recapFeature = {
  startInWorkerProcess: startHandovers,
} satisfies Feature

function startHandovers({ runtime, services, clusters, lab }: ProcessContext): Running {
  const { queueRedis, prefix, recordCrypto, loops } = runtime
  const { renderContextOf } = openRecipients(runtime)
  const handovers = new Handovers({
    redis: queueRedis,
    prefix,
    recordCrypto,
    services,
    clusters,
    posts: openIncidents(runtime, lab).posts,
    renderContextOf,
  })

  loops.start({ name: 'handovers', intervalMs: checkIntervalMs }, () => handovers.postIfDue())
  return {}
}
