/**
 * The `incident ack` command, with which a user says that they are working on an incident. The incident sends no more
 * alerts until the chosen time has passed, and running the command again extends that time.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { acknowledgedAnswer, describeState } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'
import { examples, phrases, text } from './ack.text.ts'

const hoursByChoice = { '15m': 0.25, '1h': 1, '4h': 4, '8h': 8, '24h': 24 }

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({
    incident: arg.incident().optional(),
    for: arg.choice(['15m', '1h', '4h', '8h', '24h']).prefault('1h'),
  }),
  positionals: ['incident'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, channel, caller, translate, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    return planAction({
      title: translate('title', { title: incidentTitle(incident, renderContext) }),
      fields: [
        { name: renderContext.strings.incidents.fields.state, value: describeState(incident, renderContext) },
        { name: translate('for'), value: args.for },
      ],
      explain: explainButton('ack', renderContext),
      // `once` identifies this command. It is stored in the timeline, so that a replay after a crash isn't applied
      // twice.
      async act(once) {
        const action = { kind: 'ack', by: caller.identity, once, forMs: hoursByChoice[args.for] * 3_600_000 } as const
        const changed = await changeIncident(incident.id, action, { target: channel }, caller, services)
        return acknowledgedAnswer(changed, renderContext)
      },
    })
  },
})
