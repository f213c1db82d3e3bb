/**
 * Lets a command act on many guests, selected by filters. For example, `vm stop tag:lab node:pve1` stops the guests
 * that match both filters.
 *
 * We resolve the filters to a list of guests while planning the command, so the user confirms exactly the guests that
 * will be changed. The result is a single job for the `guest-bulk` worker, which runs the single-guest worker for each
 * guest, a few at a time.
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

/** The longest list of VMIDs. It leaves room for the rest of a command line, and holds 600 VMIDs of five digits. */
export const maxVmidsLength = 3800

export const selectionArgs = {
  guest: arg.guest().optional(),
  tag: arg.tag().optional(),
  node: arg.node().optional(),
  pool: arg.pool().optional(),
  vmids: arg.text({ longest: maxVmidsLength }).optional(),
  parallel: arg.integer({ min: 1, max: 50 }).optional(),
}
export type SelectionArgs = z.output<z.ZodObject<typeof selectionArgs>>

const defaultParallelCount = 5
const maxFilterInTitle = 40

const filters = ['tag', 'node', 'pool', 'vmids'] as const

/** Formats the filters as a user would type them, such as `tag:lab node:pve1`. Returns `''` if there are none. */
export const filterText = (values: { [Name in (typeof filters)[number]]?: string | undefined }): string =>
  filters.flatMap((name) => (values[name] === undefined ? [] : `${name}:${values[name]}`)).join(' ')

/**
 * Defaults for the commands that accept filters. A user whose role is limited to pools must specify a guest or a pool.
 */
export const bulkCommandDefaults = {
  ...guestCommandDefaults,
  pools: ['guest', 'pool'],
  // `guest` is required unless there is a filter, in which case it doesn't apply.
  dependentArguments: (values: Readonly<Record<string, string>>): DependentArguments<keyof SelectionArgs> =>
    filterText(values) === ''
      ? { required: ['guest'], hidden: [...filters, 'parallel'] }
      : { required: [], hidden: ['guest'] },
} as const

/**
 * Returns the guest that the user named, or `undefined` if they used filters. Throws `guest-and-filter` if they gave
 * both.
 */
export function singleGuest(args: SelectionArgs): string | undefined {
  const filter = filterText(args)
  if (args.guest !== undefined && filter !== '') throw new UserError('guest-and-filter', { guest: args.guest, filter })
  return args.guest
}

/**
 * Returns the cluster's resources with only the guests that match all filters. `vm` commands also select containers,
 * while `ct` commands select only containers.
 *
 * We don't filter by power state, because the list is up to 10 s old. The job skips guests that need no action.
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
  // If the user is limited to pools, treat VMIDs outside those pools as nonexistent.
  const visible = candidates.filter(({ pool = '' }) => caller.pools?.includes(pool) ?? true)
  refuseUnselectable(parseList(args.vmids), visible, group)
  await refuseHiddenPool({ proxmox, signal }, resources.guests, args.pool)

  const guests = candidates.filter((guest) => !guest.template && matchesFilters(guest, { ...args, node }))
  if (guests.length === 0) throw new UserError('nothing-selected', { filter: filterText(args) })
  return { ...resources, guests }
}

/**
 * Throws `list-hidden` if the pool looks empty and our token is missing `Pool.Audit`. Without that privilege, Proxmox
 * lists a pool's members as if they were in no pool.
 */
export async function refuseHiddenPool(
  { proxmox, signal }: Pick<CommonPlanContext, 'proxmox' | 'signal'>,
  guests: readonly Guest[],
  pool: string | undefined,
): Promise<void> {
  const looksEmpty = pool !== undefined && guests.every((guest) => guest.pool !== pool)
  if (looksEmpty) await requireWholeLists(proxmox, ['pools'], signal)
}

/**
 * Throws if a VMID is unknown or is a template. If we silently skipped a typo, we'd report that everything was done.
 */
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

/** The job payload of the `guest-bulk` worker. */
export const BulkPayload = z.object({
  /** The worker to run for each guest. Its payload is the guest merged with `options`. */
  worker: z.enum(['guest-power', 'guest-keep', 'snapshot-create', 'snapshot-delete', 'backup-run']),
  options: z.record(z.string(), z.unknown()),
  guests: z.array(GuestId).min(1),
  /** How many guests to process at a time. */
  limit: z.int().min(1),
  title: z.string(),
})
export type BulkPayload = z.output<typeof BulkPayload>

/**
 * Plans a bulk job that runs the same worker on each selected guest.
 * @param bulk the `guest-bulk` worker
 */
export function planBulkJob<Name extends string = never>(
  { args, translate, strings }: WithStrings<PlanTextKey, 'guest' | NoInfer<Name>, SelectionArgs>,
  selected: Resources,
  bulk: { job(order: BulkPayload): JobRequest },
  plan: Pick<BulkPayload, 'worker' | 'options'> & Omit<GuestPlan<Name>, 'shell'> & { shell(guest: Guest): string },
): Plan {
  const { guests } = selected
  const { worker, options, fields = [], warnings = [] } = plan

  // Use the node's own spelling, whatever case the user typed.
  const node = args.node && spellNodeName(selected.nodes, args.node)
  // Leave filters that are too long, such as many VMIDs, out of the title. The field below it names the guests.
  const filter = filterText({ ...args, node })
  const template = filter.length > maxFilterInTitle ? strings.ha.outlook.guestCount : strings.guests.selected
  const selectionTitle = interpolate(template, { count: guests.length, filter })
  const subject = guests.length === 1 ? guestTitle(guests[0]!) : selectionTitle
  const values = mergeValues<'guest', Name>({ guest: subject }, plan.values)
  const title = translate('title', values)

  const parallelCount = args.parallel ?? defaultParallelCount
  const job = bulk.job({ worker, options, guests: guests.map(toGuestId), limit: parallelCount, title })

  const details: PlanDetails = {
    title,
    running: translate('running', values),
    // The job isn't tied to a node, so this only picks the one whose clock timestamps it.
    node: pickClockNode(selected),
    fields: [
      { name: strings.labels.guests, value: joinGuestNames(guests, strings) },
      { name: strings.guests.atOnce, value: String(parallelCount) },
      ...fields,
    ],
    warnings,
    defaults: plan.defaults,
    explain: {
      shell: guests.slice(0, maxNamedGuests).map((guest) => `${plan.shell(guest)}   # ${guest.node}`),
      clicks: [strings.guests.clickEach, translate('click', values)],
    },
  }
  if (plan.risk) details.risk = plan.risk
  return planJob(job, details)
}

const maxNamedGuests = 30

/** Joins the guests' names, and ends a long list with a count such as `and 12 more`. */
export function joinGuestNames(guests: readonly { name: string }[], strings: Strings): string {
  const names = guests.map(({ name }) => name)
  return joinFirstNames(names, getLanguage(strings), maxNamedGuests)
}
