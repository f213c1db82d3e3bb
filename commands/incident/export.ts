/**
 * The `incident export` command, which exports an incident as a Markdown or JSON file. The export includes the
 * timeline, the time to acknowledge (`mtta`) and the time to resolve (`mttr`).
 */
import { z } from 'zod'
import { exportedAs } from '../../src/core/cards/export.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { formatDuration, formatTime, timestampsAsText } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { measureResponseTimes } from '../../src/features/incidents/cards/incident-card.ts'
import {
  createRenderContext,
  entryText,
  type RenderContext,
} from '../../src/features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../src/features/incidents/cards/incident-title.ts'
import { findIncident } from '../../src/features/incidents/incident-commands.ts'
import type { Incident } from '../../src/features/incidents/incidents.ts'
import { examples, phrases, text } from './export.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({
    incident: arg.incident().optional(),
    format: arg.choice(['markdown', 'json']).prefault('markdown'),
  }),
  positionals: ['incident', 'format'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, caller, translate, services } = context
    const incident = await findIncident(context, args.incident)
    const renderContext = createRenderContext(services.strings, services.access, caller)

    const exported =
      args.format === 'json'
        ? exportedAs(`${incident.id}.json`, asJson(incident, renderContext))
        : exportedAs(`${incident.id}.md`, asMarkdown(incident, renderContext))
    return answer({ title: translate('title', { incident: incident.id }), incident: incident.id, ...exported })
  },
})

/** Returns the lines of a single JSON document, formatted with one line per timeline entry. */
function asJson(incident: Incident, context: RenderContext): string[] {
  // Leave out the internal bookkeeping (`version`, `alerts` and `alertedAt`).
  const { timeline, version: _, alerts: __, alertedAt: ___, ...details } = incident
  const summary = {
    ...details,
    title: timestampsAsText(incidentTitle(incident, context)),
    ...measureResponseTimes(incident),
  }

  // Cut off the summary's closing brace, so that we can append the timeline as its last property.
  const firstLine = `${JSON.stringify(summary).slice(0, -1)},"timeline":[`
  // An entry is a cluster `event`, an `act` such as an acknowledgement or a note, or a notification (`told`).
  const entryLines = timeline.map(({ at, event, act, told }, index) => {
    const separator = index < timeline.length - 1 ? ',' : ''
    return JSON.stringify({ at, event, act, told }) + separator
  })
  return [firstLine, ...entryLines, ']}']
}

function asMarkdown(incident: Incident, context: RenderContext): string[] {
  const { fields, severities, states, timeline } = context.strings.incidents
  const { mtta, mttr } = measureResponseTimes(incident)
  const formatTimestamp = (at: string) => formatTime(Date.parse(at), context, 'second')

  const lines = [
    `# ${incident.id}: ${escapeMarkdown(incidentTitle(incident, context))}`,
    listItem(fields.cluster, incident.cluster),
    listItem(fields.severity, severities[incident.severity]),
    listItem(fields.state, states[incident.state]),
    listItem(fields.since, formatTimestamp(incident.openedAt)),
  ]
  if (mtta !== undefined) lines.push(listItem(fields.mtta, formatDuration(mtta)))
  if (mttr !== undefined) lines.push(listItem(fields.mttr, formatDuration(mttr)))

  lines.push(tableRow([timeline.time, timeline.event]), '| --- | --- |')
  for (const entry of incident.timeline) {
    lines.push(tableRow([formatTimestamp(entry.at), entryText(entry, incident, context)]))
  }
  // `left` is the number of entries that were dropped from a very long timeline.
  if (incident.left) lines.push(interpolate(timeline.omitted, { count: incident.left }))

  return lines
}

const listItem = (name: string, value: string): string => `- ${name}: ${escapeMarkdown(value)}`

const tableRow = (cells: string[]): string => `| ${cells.map(escapeMarkdown).join(' | ')} |`

const maxCellLength = 500

/** Makes text safe for a Markdown table cell: joins it into one line, escapes markup and truncates it. */
const escapeMarkdown = (text: string): string =>
  timestampsAsText(text)
    .replace(/\s+/g, ' ')
    .replace(/[\\|`<>[\]*_]/g, '\\$&')
    .slice(0, maxCellLength)
