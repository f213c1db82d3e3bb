/** The `incident note` command, which adds a note to the timeline of an open or resolved incident. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { changeIncident, explainButton, findIncidentToChange } from '../../src/features/incidents/incident-commands.ts'
import { examples, phrases, text } from './note.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({ incident: arg.incident().optional(), text: arg.text() }),
  positionals: ['incident', 'text'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { channel, caller, translate, services } = context
    // A note with an unclosed quote is read as a sentence, which leaves the incident's ID at the start of the text.
    const [, leadingId, rest = ''] = /^(i-[a-f0-9]{3,})\s+(.+)/is.exec(context.args.text) ?? []
    const args = context.args.incident === undefined && leadingId ? { incident: leadingId, text: rest } : context.args
    const incident = await findIncidentToChange(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const title = translate('title', { title: incidentTitle(incident, renderContext) })
    return planAction({
      title,
      fields: [{ name: renderContext.strings.incidents.note, value: args.text }],
      explain: explainButton('note', renderContext),
      // `once` identifies this command. It is stored with the note, so that a replay after a crash doesn't add it
      // twice.
      async act(once) {
        const action = { kind: 'note', by: caller.identity, once, text: args.text } as const
        await changeIncident(incident.id, action, { target: channel }, caller, services)
        return { state: 'ok', title: translate('done', { id: incident.id }), incident: incident.id }
      },
    })
  },
})
