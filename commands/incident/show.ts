/**
 * The `incident show` command, which shows an incident with its timeline. Unlike the original alert message, this one
 * has no buttons and isn't updated later.
 */
import { z } from 'zod'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { tableOf } from '../../src/core/table.ts'
import { arg } from '../../src/core/values/args.ts'
import { wholeIncidentCard } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext, entryText } from '../../src/features/incidents/cards/incident-lines.ts'
import { findIncident } from '../../src/features/incidents/incident-commands.ts'

export default defineCommand({
  aliases: { es: ['ver', 'mostrar'] },
  role: 'viewer',
  risk: 'reads',
  cluster: false,
  args: z.object({ incident: arg.incident().optional() }),
  positionals: ['incident'],
  text: {
    en: {
      summary: 'Show an incident and its timeline',
      act: 'Show the incident',
      args: { incident: 'Id. Default: the newest open incident' },
    },
    es: {
      summary: 'Mostrar un incidente y su historia',
      act: 'Ver el incidente',
      args: { incident: 'Id. Por defecto: el incidente abierto más reciente' },
    },
  },
  phrases: {
    en: ['{incident}', '(why|what is) (this alert|was I paged)', 'incident (details|timeline)'],
    es: ['por qué me llegó esta alerta'],
  },
  examples: [
    { input: 'incident show', answers: true },
    { input: 'incident show i-4f2a9c', answers: true },
    { input: 'incident show i-nothing', refuses: 'unknown-incident' },
  ],
  async plan(context) {
    const { args, caller, services } = context
    const incident = await findIncident(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { actions: _, event: __, ...card } = wholeIncidentCard(incident, renderContext)

    const { time, event, omitted } = renderContext.strings.incidents.timeline
    const timesMs = incident.timeline.map(({ at }) => Date.parse(at))
    const times = timeCells(timesMs, caller, 'second')
    const rows = incident.timeline.map((entry, i) => [times[i]!, entryText(entry, incident, renderContext)])
    // `left` is the number of entries that were dropped from a very long timeline.
    if (incident.left) rows.push(['', interpolate(omitted, { count: incident.left })])

    return answer({ ...card, table: tableOf([time, event], rows) })
  },
})
