/**
 * The `recap` command, which summarizes what happened recently: incidents, changes and who made them, and failed
 * backups. For example, `recap web1 since:yesterday` covers one guest, and `recap` alone covers the whole cluster for
 * the last 24 hours.
 *
 * Viewers can use it because `incident list`, `job list` and `task list` already show them the same information. Like
 * two of those commands, it isn't available to roles that are limited to pools.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../src/core/command.ts'
import { createErrorFactory } from '../src/core/errors.ts'
import { defineTexts, type Locale } from '../src/core/language.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { buildRecap } from '../src/features/recap/build-recap.ts'
import { type ClusterNow, readClusterNow, readSources } from '../src/features/recap/read-sources.ts'
import { recapCard } from '../src/features/recap/recap-card.ts'
import { maxDays, parseSince } from '../src/features/recap/since.ts'

const dayMs = 86_400_000

const text = defineTexts({
  en: {
    summary: 'Tell what happened: incidents, who changed what, and failed backups',
    act: 'Show what happened',
    args: {
      guest: 'Only this VM, container or node',
      since: 'Such as 8h, 2d, yesterday, 22:00, mon or 2026-12-24. Default: 24h. At most 30 days',
      all: 'Attach every line as a file',
    },
    errors: {
      'bad-since': {
        says: '"{given}" is no time. Give one such as 8h, 2d, yesterday, 22:00, mon or 2026-12-24.',
        hint: 'recap {subject}since:yesterday',
      },
      'since-in-future': { says: '"{given}" is in the future.', hint: 'recap {subject}since:24h' },
      'since-too-early': { says: 'A recap goes back {days} days at most.', hint: 'recap {subject}since:{days}d' },
    },
  },
  es: {
    summary: 'Contar qué pasó: incidentes, quién cambió qué y respaldos fallidos',
    act: 'Ver qué pasó',
    args: {
      guest: 'Solo esta VM, este contenedor o este nodo',
      since: 'Como 8h, 2d, ayer, 22:00, lunes o 2026-12-24. Por defecto: 24h. Máximo 30 días',
      all: 'Adjuntar todas las líneas en un archivo',
    },
    errors: {
      'bad-since': {
        says: '«{given}» no es un momento. Indica uno como 8h, 2d, ayer, 22:00, lunes o 2026-12-24.',
        hint: 'recap {subject}since:ayer',
      },
      'since-in-future': '«{given}» está en el futuro.',
      'since-too-early': 'Un recuento abarca {days} días como máximo.',
    },
  },
})

const userError = createErrorFactory(text.en.errors)

export default defineCommand({
  aliases: { es: ['recuento'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({
    guest: arg.guest().optional(),
    since: arg.text({ longest: 60 }).optional(),
    all: arg.boolean().prefault('false'),
  }),
  positionals: ['guest', 'since'],
  text,
  phrases: {
    en: [
      '(what happened|what did I miss) (|last night|over the weekend)',
      '(catch me up|tldr)',
      'summary of (last night|the weekend)',
      ['summary of the last {duration}', 'since:{duration}'],
      'what (changed|was changed)',
      'who changed (stuff|anything) today',
      '(what happened to|did something happen to|who did) {guest}',
      ['(what happened to|did something happen to|who did) {node}', 'guest:{node}'],
      'who (|rebooted|stopped|started|shut down|deleted|migrated|changed) {guest}',
      ['who (|rebooted|shut down|updated|drained) {node}', 'guest:{node}'],
      'who (changed|messed with|raised) (|the memory of|the cores of|the disk of) {guest}',
      'did anyone (reboot|stop|start|shut down|migrate|change) {guest}?',
      ['did anyone (reboot|shut down|update|drain) {node}?', 'guest:{node}'],
      'who (deleted|stopped|rebooted|migrated) a vm',
      '(any|were there) problems last night',
      'did anything (break|happen) while I was (asleep|away|out)',
      '(handover|shift) (notes|report|handover)',
    ],
    es: [
      'qué pasó (|anoche|el fin de semana)',
      '(qué me perdí|novedades|qué cambió|ponme al día|entrega de turno)',
      'qué cambios hubo (|hoy|ayer)',
      'resumen de (anoche|el fin de semana)',
      ['resumen de las últimas {duration}', 'since:{duration}'],
      'qué (pasó|hubo) con {guest}',
      ['qué (pasó|hubo) con {node}', 'guest:{node}'],
      'quién (apagó|reinició|detuvo|eliminó|migró) {guest}',
      ['quién (apagó|reinició) {node}', 'guest:{node}'],
    ],
  },
  examples: [
    { input: 'recap', answers: true },
    { input: 'recap web1 since:yesterday', answers: true },
    { input: 'recap pve2 since:8h', answers: true },
    { input: 'recap since:90d', refuses: 'since-too-early' },
  ],
  async plan({ args, proxmox, cluster, caller, services }) {
    const context = { proxmox, services, cluster }
    const clusterNow = await readClusterNow(context)
    const request = disambiguateArgs(args, clusterNow, caller)
    const sinceMs = requireSince(request, clusterNow.nowMs, caller)

    // We need the cluster to look up a name. If it didn't respond above, query it again so that the user sees the
    // error.
    if (request.guest !== undefined) clusterNow.resources ??= await proxmox.resources()

    const recap = buildRecap(await readSources(context, clusterNow, sinceMs), request.guest)
    const renderContext = createRenderContext(services.strings, services.access, caller)
    return answer(recapCard(recap, renderContext, { hasFile: args.all }))
  },
})

interface RecapArgs {
  guest?: string | undefined
  since?: string | undefined
}

/**
 * Corrects the arguments when the word parsed as the guest is really part of the time, as in `recap yesterday` or
 * `recap last night`. The name of an existing guest or node is never reinterpreted.
 */
function disambiguateArgs(request: RecapArgs, { resources, nowMs }: ClusterNow, locale: Locale): RecapArgs {
  const { guest, since = '' } = request
  if (guest === undefined) return request

  const hasTypedName = ({ name }: { name: string }): boolean => name.toLowerCase() === guest.toLowerCase()
  if (resources?.guests.some(hasTypedName) || resources?.nodes.some(hasTypedName)) return request

  // Try both word orders, because an unquoted `since:last night` leaves "night" as the guest. A number with three or
  // more digits is a VMID, so we don't try it as a time.
  const candidates = /^\d{3,}$/.test(guest) ? [] : [`${guest} ${since}`.trim(), `${since} ${guest}`.trim()]
  const time = candidates.find((text) => parseSince(text, nowMs, locale) !== undefined)
  return time === undefined ? request : { since: time }
}

/**
 * Parses `since` and returns the start of the period, in epoch milliseconds.
 * @throws UserError `bad-since`, `since-in-future`, `since-too-early`
 */
function requireSince({ guest, since = '24h' }: RecapArgs, nowMs: number, locale: Locale): number {
  // Repeat the guest in the error's suggested command, provided that it's a simple name.
  const subject = guest !== undefined && /^[\w.-]+$/.test(guest) ? `${guest} ` : ''
  const values = { arg: 'since', given: since, subject, days: maxDays }

  const sinceMs = parseSince(since, nowMs, locale)
  if (sinceMs === undefined) throw userError('bad-since', values)
  if (sinceMs > nowMs) throw userError('since-in-future', values)

  // Allow one extra day, so that the date 30 days ago is accepted even though it starts at midnight.
  if (sinceMs < nowMs - (maxDays + 1) * dayMs) throw userError('since-too-early', values)
  return sinceMs
}
