/**
 * The `incident take` command, which lets a user take over an incident that a colleague has acknowledged. The timeline
 * records both of them.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { arg } from '../../src/core/values/args.ts'
import { acknowledgedAnswer, describeState } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { changeIncident, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'
import { examples, phrases, text } from './take.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({ incident: arg.incident().optional() }),
  positionals: ['incident'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, channel, caller, translate, services } = context
    const incident = await findIncidentToChange(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { fields, pressButton, takeOver } = renderContext.strings.incidents
    return planAction({
      title: translate('title', { title: incidentTitle(incident, renderContext) }),
      fields: [{ name: fields.state, value: describeState(incident, renderContext) }],
      explain: { shell: [], clicks: [interpolate(pressButton, { label: takeOver })] },
      async act(once) {
        const action = { kind: 'take', by: caller.identity, once } as const
        const changed = await changeIncident(incident.id, action, { target: channel }, caller, services)
        return acknowledgedAnswer(changed, renderContext)
      },
    })
  },
})
