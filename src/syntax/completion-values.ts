/**
 * Looks up the values with which to autocomplete one argument of a command. Guests, nodes and storages come from the
 * cluster, while jobs, incidents and configured hosts come from Quorum itself.
 *
 * Chat clients only show the first few choices, so the order of each list matters.
 */
import { type Choice, choices, type OwnNames } from '../core/cards/choices.ts'
import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'

import type { ProxmoxPort } from '../core/ports.ts'
import type { Services } from '../core/services.ts'
import { type ArgFacts, describeArg, findArg } from '../core/values/args.ts'
import { parseLaterTime } from '../core/values/later-time.ts'
import { atStrings } from './at-texts.ts'
import type { Entry } from './catalogue.ts'

/** Where a user's values come from. Each source only returns what their role covers. See orders/value-sources.ts. */
export interface ValueSources {
  proxmox: ProxmoxPort | undefined
  cluster?: string | undefined
  ownNames?: OwnNames | undefined
  listJobs?: Services['jobs']['list']
  listIncidents?: Services['incidents']['list']
}

/** The arguments that hold a list, and the kind of their items. An argument's name means the same in every command. */
const itemKinds: ReadonlyMap<string, 'guest' | 'node'> = new Map([
  ['accept', 'guest'],
  ['guests', 'guest'],
  ['vmids', 'guest'],
  ['nodes', 'node'],
])
const completedKinds = ['guest', 'node', 'storage', 'iso', 'pool', 'tag', 'template', 'job', 'incident', 'command']
const maxListed = 50
/** How many scheduled jobs are listed before the recent ones. */
const maxScheduledFirst = 5

/** Returns whether an argument's values are looked up dynamically as the user types. */
export const isCompleted = (name: string, { kind, names }: ArgFacts): boolean =>
  completedKinds.includes(kind) || itemKinds.has(name) || name === 'host' || names !== undefined

/**
 * Returns the argument's possible values that contain the typed text. For a list such as `pve1:2,pv`, this completes
 * the last item, and each returned value is the whole list.
 */
export async function completeValue(
  entry: Entry,
  name: string,
  typed: string,
  sources: ValueSources,
): Promise<Choice[]> {
  const schema = findArg(entry.command.args, name)
  if (!schema) return []
  const facts = describeArg(schema)

  const kind = itemKinds.get(name)
  if (kind === undefined) return filterByText(typed, await listValues(entry, name, facts, sources))

  const items = typed.trimStart().split(/[,\s]+/)
  const last = items.pop()!
  // Don't suggest items that are already in the list. Ignore a priority such as `:2` when comparing.
  const listed = items.map((item) => item.replace(/:\d+$/, ''))
  const before = items.map((item) => `${item},`).join('')
  return filterByText(last, await choices({ ...facts, kind, only: 'no-templates' }, sources.proxmox))
    .filter(({ value, typed = value }) => !listed.includes(value) && !listed.includes(typed))
    .map(({ value, label, typed = value }) => ({ value: before + value, label: before + label, typed: before + typed }))
}

/**
 * Returns example times for `at:`. If the typed text is a valid time, it comes first, because the chat client may
 * select the first choice automatically.
 */
export function completeTime(typed: string, language: Language): Choice[] {
  const typedTime = parseLaterTime(typed) ? [typed.trim()] : []
  const times = new Set([...typedTime, ...atStrings[language].examples])
  return filterByText(
    typed,
    [...times].map((value) => ({ value, label: value })),
  )
}

function filterByText(typed: string, all: readonly Choice[]): Choice[] {
  const part = normalizeWord(typed.trim())
  return all.filter(({ value, label }) => normalizeWord(`${value} ${label}`).includes(part))
}

async function listValues(entry: Entry, name: string, facts: ArgFacts, sources: ValueSources): Promise<Choice[]> {
  if (name === 'host' && sources.ownNames) {
    const hosts = sources.ownNames.hosts.filter(({ cluster }) => cluster === undefined || cluster === sources.cluster)
    return choices({ ...facts, names: 'host' }, sources.proxmox, { hosts, drafts: sources.ownNames.drafts })
  }
  if (facts.kind === 'job') return listJobChoices(sources)
  if (facts.kind === 'incident') return listIncidentChoices(entry, sources)
  return choices(facts, sources.proxmox, sources.ownNames)
}

async function listJobChoices({ listJobs, cluster }: ValueSources): Promise<Choice[]> {
  if (!listJobs) return []

  const filter = toListFilter(cluster)
  const [recent, scheduled] = await Promise.all([listJobs(filter), listJobs({ ...filter, scheduled: true })])

  // Only the first few choices are visible, so don't let scheduled jobs crowd out recent ones, or vice versa.
  const jobs = [...scheduled.slice(0, maxScheduledFirst), ...recent, ...scheduled.slice(maxScheduledFirst)]
  return jobs.map(({ id, title }) => ({ value: id, label: `${id} ${title}` }))
}

/** Lists the incidents to suggest. Resolved ones are only included for read-only commands. */
async function listIncidentChoices({ command }: Entry, { listIncidents, cluster }: ValueSources): Promise<Choice[]> {
  const incidents = (await listIncidents?.({ ...toListFilter(cluster), live: command.risk !== 'reads' })) ?? []
  return incidents.map(({ id, subject }) => ({ value: id, label: `${id} ${subject}` }))
}

const toListFilter = (cluster: string | undefined): { cluster?: string; limit: number } =>
  cluster === undefined ? { limit: maxListed } : { cluster, limit: maxListed }
