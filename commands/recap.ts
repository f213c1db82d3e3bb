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
import type { Locale } from '../src/core/language.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { buildRecap } from '../src/features/recap/build-recap.ts'
import { type ClusterNow, readClusterNow, readSources } from '../src/features/recap/read-sources.ts'
import { recapCard } from '../src/features/recap/recap-card.ts'
import { maxDays, parseSince } from '../src/features/recap/since.ts'
import { examples, phrases, text } from './recap.text.ts'

const dayMs = 86_400_000

const userError = createErrorFactory(text.en.errors)

export default defineCommand({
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
  phrases,
  examples,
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
