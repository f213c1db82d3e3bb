/**
 * Tells whether the guest that a line would create exists already, so that a pasted block need not create it twice.
 * `vm create`, `ct create` and `vm clone` use it as their `describeExisting`.
 *
 * The name alone proves nothing. The guest counts if the same line has created it, or if it matches every typed
 * argument.
 */
import { isDeepStrictEqual } from 'node:util'
import type { CommandStrings, PlanContext } from '../../../core/command.ts'
import { findVmidsByName, type Guest, readResources } from '../../../core/guests/find.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import type { Order } from '../../../core/order.ts'
import { timestampMarkup } from '../../../core/time.ts'
import { formatSize } from '../../../core/values/args.ts'
import { describeStatus } from '../describe-guest.ts'
import { guestTitle } from '../guest.ts'

const texts = defineTexts({
  en: {
    exists: '{guest} exists on {node} ({status}; cores: {cores}; memory: {memory}).',
    created: 'The same command created it on {time}.',
  },
  es: {
    exists: '{guest} ya existe en {node} ({status}; núcleos: {cores}; memoria: {memory}).',
    created: 'El mismo comando lo creó el {time}.',
  },
})

interface ComparedArguments {
  name: string
  vmid?: number | undefined
  node?: string | undefined
  pool?: string | undefined
  cores?: number | undefined
  memory?: number | undefined
  disk?: { bytes: number; storage?: string | undefined } | undefined
  start?: boolean | undefined
}

type Context = Omit<PlanContext<ComparedArguments, CommandStrings>, 'translate' | 'userError'>

/** @param kind absent for a clone, which has the kind of its source */
export async function describeExistingGuest(
  context: Context,
  typed: Order['values'],
  kind?: Guest['kind'],
): Promise<string | undefined> {
  const { args, proxmox, services, caller, signal } = context
  const { guests } = await readResources(proxmox, signal)
  const vmids = findVmidsByName(guests, args.name)
  const guest = vmids.length === 1 ? guests.find(({ vmid }) => vmid === vmids[0]) : undefined
  if (!guest || guest.lock !== undefined || guest.kind !== (kind ?? guest.kind)) return undefined
  if (caller.pools !== undefined && !caller.pools.includes(guest.pool ?? '')) return undefined

  const createdAtMs = await findCreationTime(context, typed)
  if (createdAtMs === undefined && !matchesTypedArguments(guest, args, typed)) return undefined

  const { exists, created } = texts[caller.language]
  const facts = interpolate(exists, {
    guest: guestTitle(guest),
    node: guest.node,
    status: describeStatus(guest.status, services.strings[caller.language]),
    cores: guest.cpus,
    memory: formatSize(guest.maxMemory),
  })
  if (createdAtMs === undefined) return facts
  return `${facts} ${interpolate(created, { time: timestampMarkup(createdAtMs, caller) })}`
}

/** Returns when the same line has succeeded, if that was the last of the recent jobs that gave a guest this name. */
async function findCreationTime(context: Context, typed: Order['values']): Promise<number | undefined> {
  const { args, path, cluster, services } = context
  const [newest] = await services.work.listEnded(
    cluster,
    (job) =>
      job.values.name?.toLowerCase() === args.name.toLowerCase() && / (?:create|clone|set|restore)$/.test(job.path),
  )
  const hasSucceeded = newest?.state === 'ok' || newest?.state === 'warning'
  return hasSucceeded && newest.path === path && isDeepStrictEqual(newest.values, typed) ? newest.endedAt : undefined
}

/** An argument that the cluster's list of guests does not show, such as `template`, never matches. */
function matchesTypedArguments(guest: Guest, args: ComparedArguments, typed: Order['values']): boolean {
  const matches: Record<string, boolean> = {
    name: !guest.template,
    vmid: args.vmid === guest.vmid,
    node: args.node?.toLowerCase() === guest.node.toLowerCase(),
    pool: args.pool === guest.pool,
    cores: args.cores === guest.cpus,
    memory: args.memory === guest.maxMemory,
    disk: args.disk?.storage === undefined && args.disk?.bytes === guest.maxDisk,
    start: args.start !== true || guest.status === 'running',
  }
  return Object.keys(typed).every((name) => matches[name] === true)
}
