/**
 * The `incident show` command, which shows an incident with its timeline and its buttons. Unlike the original alert
 * message, this one isn't updated later.
 */
import { z } from 'zod'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { tableOf } from '../../src/core/table.ts'
import { arg } from '../../src/core/values/args.ts'
import { listCommandButtons } from '../../src/features/incidents/cards/incident-buttons.ts'
import { wholeIncidentCard } from '../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext, entryText } from '../../src/features/incidents/cards/incident-lines.ts'
import { findIncident } from '../../src/features/incidents/incident-commands.ts'
import { nameClusterInTitle } from '../../src/orders/name-cluster.ts'
import { examples, phrases, text } from './show.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ incident: arg.incident().optional() }),
  positionals: ['incident'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, caller, services } = context
    const incident = await findIncident(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    const { event: _event, ...card } = wholeIncidentCard(incident, renderContext)

    const { time, event, omitted } = renderContext.strings.incidents.timeline
    const timesMs = incident.timeline.map(({ at }) => Date.parse(at))
    const times = timeCells(timesMs, caller, 'second')
    const rows = incident.timeline.map((entry, i) => [times[i]!, entryText(entry, incident, renderContext)])
    // `left` is the number of entries that were dropped from a very long timeline.
    if (incident.left) rows.push(['', interpolate(omitted, { count: incident.left })])

    const { clusterNames } = services
    return answer({
      ...card,
      title: nameClusterInTitle(card.title, incident.cluster, clusterNames),
      table: tableOf([time, event], rows),
      actions: listCommandButtons(incident, renderContext, clusterNames),
    })
  },
})
