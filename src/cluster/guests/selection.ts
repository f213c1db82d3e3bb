/**
 * Lets a command work on many guests, selected by filters: `vm stop tag:lab node:pve1` stops the guests that match
 * both.
 *
 * The selection is resolved to a list when the command is planned, so that people confirm the very guests that will be
 * touched. The result is one job of the worker `guest-bulk`, which runs the single-guest worker for each of them, a few
 * at a time.
 */

import { z } from 'zod'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import { type CommonPlanContext, type DependentArguments, type Plan, planJob } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { requireWholeLists } from '../../core/evidence/hidden-lists.ts'
import { pickClockNode } from '../../core/evidence/node-liveness.ts'
import { findAnyNode, readResources, spellNodeName } from '../../core/guests/find.ts'
import { getLanguage, interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Guest, Resources } from '../../proxmox/port.ts'
import { parseList } from './config/grammar.ts'
import { guestTitle } from './guest.ts'
import {
  type GuestPlan,
  guestCommandDefaults,
  mergeValues,
  type PlanDetails,
  type PlanTextKey,
  type WithStrings,
} from './guest-command.ts'
import { GuestId, toGuestId } from './guest-job.ts'

export const selectionArgs = {
  guest: arg.guest().optional(),
  tag: arg.tag().optional(),
  node: arg.node().optional(),
  pool: arg.pool().optional(),
  vmids: arg.text().optional(),
  parallel: arg.integer({ min: 1, max: 50 }).optional(),
  // This alias is an argument of its own, so that Discord offers both names.
  limit: arg.integer({ min: 1, max: 50 }).optional(),
}
export type SelectionArgs = z.output<z.ZodObject<typeof selectionArgs>>

const defaultParallelCount = 5

const filters = ['tag', 'node', 'pool', 'vmids'] as const

/** The filters as they are typed: `tag:lab node:pve1`. Empty if there is none. */
export const filterText = (values: { [Name in (typeof filters)[number]]?: string | undefined }): string =>
  filters.flatMap((name) => (values[name] === undefined ? [] : `${name}:${values[name]}`)).join(' ')

/** What such commands have in common. A role that is limited to pools must name a guest or a pool. */
export const bulkCommandDefaults = {
  ...guestCommandDefaults,
  pools: ['guest', 'pool'],
  dependentArguments: (values: Readonly<Record<string, string>>): DependentArguments<keyof SelectionArgs> =>
    filterText(values) === ''
      ? { required: ['guest'], hidden: [...filters, 'parallel', 'limit'] }
      : { required: [], hidden: ['guest', 'limit'] },
} as const

/** The guest that was named; undefined if filters select the guests. @throws UserError `guest-and-filter` */
export function singleGuest(args: SelectionArgs): string | undefined {
  const filter = filterText(args)
  if (args.guest !== undefined && filter !== '') throw new UserError('guest-and-filter', { guest: args.guest, filter })
  return args.guest
}

/**
 * The guests that match all filters, in one request. `vm` commands select containers too, `ct` commands only those. Power
 * states are not looked at, since this list is up to 10 s old: the job skips the guests for which there is nothing to do.
 * @throws UserError `nothing-selected`, `unknown-node`, `unknown-vmids`, `template-in-vmids`
 */
export async function selectGuests({
  args,
  caller,
  proxmox,
  cluster,
  path,
  signal,
}: CommonPlanContext<SelectionArgs>): Promise<Resources> {
  const resources = await readResources(proxmox, signal)
  const node = args.node && findAnyNode(resources.nodes, args.node, cluster).name
  const group = path.startsWith('ct ') ? 'ct' : 'vm'

  const candidates = resources.guests.filter(({ kind }) => kind === 'lxc' || group === 'vm')
  // For somebody who is limited to pools, guests outside of them do not exist.
  const visible = candidates.filter(({ pool = '' }) => caller.pools?.includes(pool) ?? true)
  refuseUnselectable(parseList(args.vmids), visible, group)
  await refuseHiddenPool({ proxmox, signal }, resources.guests, args.pool)

  const guests = candidates.filter((guest) => !guest.template && matchesFilters(guest, { ...args, node }))
  if (guests.length === 0) throw new UserError('nothing-selected', { filter: filterText(args) })
  return { ...resources, guests }
}

/** Without `Pool.Audit`, Proxmox lists the members of a pool as if they were in none. @throws UserError `list-hidden` */
export async function refuseHiddenPool(
  { proxmox, signal }: Pick<CommonPlanContext, 'proxmox' | 'signal'>,
  guests: readonly Guest[],
  pool: string | undefined,
): Promise<void> {
  const looksEmpty = pool !== undefined && guests.every((guest) => guest.pool !== pool)
  if (looksEmpty) await requireWholeLists(proxmox, ['pools'], signal)
}

/** A mistyped VMID must not be skipped silently: the card would say that everything was done. */
function refuseUnselectable(vmids: readonly string[], guests: readonly Guest[], group: 'vm' | 'ct'): void {
  const byVmid = new Map(guests.map((guest) => [String(guest.vmid), guest]))
  const unknownVmids = vmids.filter((vmid) => !byVmid.has(vmid))
  if (unknownVmids.length > 0) throw new UserError('unknown-vmids', { vmids: unknownVmids.join(', '), group })
  const templates = vmids.filter((vmid) => byVmid.get(vmid)?.template)
  if (templates.length > 0) throw new UserError('template-in-vmids', { vmids: templates.join(', '), group })
}

export const matchesFilters = (
  guest: Guest,
  { tag, node, pool, vmids }: Pick<SelectionArgs, (typeof filters)[number]>,
): boolean =>
  (node === undefined || guest.node === node) &&
  (vmids === undefined || parseList(vmids).includes(String(guest.vmid))) &&
  (pool === undefined || guest.pool === pool) &&
  (tag === undefined || guest.tags.some((guestTag) => guestTag.toLowerCase() === tag.toLowerCase()))

/** The payload of the worker `guest-bulk`. */
export const BulkPayload = z.object({
  /** The worker for each guest. Its payload is the guest together with `options`. */
  worker: z.enum(['guest-power', 'guest-keep', 'snapshot-create', 'snapshot-delete', 'backup-run']),
  options: z.record(z.string(), z.unknown()),
  guests: z.array(GuestId).min(1),
  limit: z.int().min(1),
  title: z.string(),
})
export type BulkPayload = z.output<typeof BulkPayload>

/** The plan of the same job on each selected guest. @param bulk the worker `guest-bulk` */
export function planBulkJob<Name extends string = never>(
  { args, translate, services, caller }: WithStrings<PlanTextKey, 'guest' | NoInfer<Name>, SelectionArgs>,
  selected: Resources,
  bulk: { job(order: BulkPayload): JobRequest },
  plan: Pick<BulkPayload, 'worker' | 'options'> & Omit<GuestPlan<Name>, 'shell'> & { shell(guest: Guest): string },
): Plan {
  const { guests } = selected
  const { worker, options, fields = [], warnings = [] } = plan
  const strings = services.strings[caller.language]

  const node = args.node && spellNodeName(selected.nodes, args.node)
  const shortFilter = filterText({ ...args, node }).replace(/^(.{60}).+/, '$1…')
  const selectionTitle = interpolate(strings.guests.selected, { count: guests.length, filter: shortFilter })
  const subject = guests.length === 1 ? guestTitle(guests[0]!) : selectionTitle
  const values = mergeValues<'guest', Name>({ guest: subject }, plan.values)
  const title = translate('title', values)

  const parallelCount = args.parallel ?? args.limit ?? defaultParallelCount
  const job = bulk.job({ worker, options, guests: guests.map(toGuestId), limit: parallelCount, title })

  const details: PlanDetails = {
    title,
    running: translate('running', values),
    node: pickClockNode(selected),
    fields: [
      { name: strings.labels.guests, value: joinGuestNames(guests, strings) },
      { name: strings.guests.atOnce, value: String(parallelCount) },
      ...fields,
    ],
    warnings,
    explain: {
      shell: guests.slice(0, maxNamedGuests).map((guest) => `${plan.shell(guest)}   # ${guest.node}`),
      clicks: [strings.guests.clickEach, translate('click', values)],
    },
  }
  if (plan.risk) details.risk = plan.risk
  return planJob(job, details)
}

const maxNamedGuests = 30

/** `web1, web2 and 12 more` */
export function joinGuestNames(guests: readonly { name: string }[], strings: Strings): string {
  const names = guests.map(({ name }) => name)
  return joinFirstNames(names, getLanguage(strings), maxNamedGuests)
}
