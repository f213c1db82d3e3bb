/**
 * The `incident resolve` command, which closes an incident by hand. Its problems then send no more alerts, but a new
 * problem opens a new incident.
 *
 * An incident normally resolves automatically when its problems are over. Resolving it while something is still broken
 * would silence a real problem, so in that case we ask for a confirmation.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeState } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'
import { isOngoing } from '../../src/features/incidents/incidents.ts'
import { examples, phrases, text } from './resolve.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({ incident: arg.incident().optional(), why: arg.text().optional() }),
  positionals: ['incident', 'why'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, channel, caller, translate, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { fields, resolveBroken } = renderContext.strings.incidents

    const plan: Parameters<typeof planAction>[0] = {
      title: translate('title', { title: incidentTitle(incident, renderContext) }),
      fields: [{ name: fields.state, value: describeState(incident, renderContext) }],
      defaults: { incident: incident.id },
      explain: explainButton('resolve', renderContext),
      async act(once) {
        const action = { kind: 'resolve', by: caller.identity, once, text: args.why } as const
        const changed = await changeIncident(incident.id, action, { target: channel }, caller, services)
        return {
          state: 'ok',
          title: incidentTitle(changed, renderContext),
          text: describeState(changed, renderContext),
          incident: changed.id,
        }
      },
    }

    if (!isOngoing(incident)) return planAction(plan)
    // `endangers` asks for the confirmation, which is only valid while `state` (the number of problems) stays the same.
    return planAction({ ...plan, risk: 'endangers', warnings: [resolveBroken], state: incident.problems.length })
  },
})
