import { z } from 'zod'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { fill } from '../../src/core/language.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { arg } from '../../src/core/values/args.ts'
import { incidentCard } from '../../src/features/incidents/cards/incident-card.ts'
import { createReader, entryText } from '../../src/features/incidents/cards/incident-lines.ts'
import { findIncident } from '../../src/features/incidents/incident-commands.ts'

/** Shows an incident with its timeline. This card has no buttons and is not updated; the alert card is. */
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
      args: { incident: 'Id. Default: the newest open incident' },
    },
    es: {
      summary: 'Mostrar un incidente y su historia',
      args: { incident: 'Id. Por defecto: el incidente abierto más reciente' },
    },
  },
  phrases: {
    en: ['{incident}', '(why|what is) (this alert|was I paged)', 'incident (details|timeline)'],
    es: ['por qué me llegó esta alerta'],
  },
  examples: [
    { say: 'incident show', answers: true },
    { say: 'incident show i-4f2a9c', answers: true },
    { say: 'incident show i-nothing', refuses: 'unknown-incident' },
  ],
  async plan(context) {
    const { args, asker, services } = context
    const incident = await findIncident(context, args.incident)
    const reader = createReader(services.words, services.access, asker)
    const { actions: _, event: __, ...card } = incidentCard(incident, reader)

    const { time, event, omitted } = reader.words.incidents.timeline
    const timesMs = incident.timeline.map(({ at }) => Date.parse(at))
    const times = timeCells(timesMs, asker, 'second')
    const rows: (string | Cell)[][] = incident.timeline.map((entry, i) => [
      times[i]!,
      entryText(entry, incident, reader),
    ])
    if (incident.left) rows.push(['', fill(omitted, { count: incident.left })])

    return answer({ ...card, table: tableOf([time, event], rows) })
  },
})
