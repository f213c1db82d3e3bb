/**
 * Detects whether the guest that a command would create already exists, so that pasting the same block of commands
 * again doesn't create it twice. `vm create`, `ct create` and `vm clone` use this for their `describeExisting` hook.
 *
 * A matching name isn't enough. The guest must either have been created by the same command with the same arguments, or
 * match every argument that the user typed.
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

/**
 * Returns a description of the existing guest, or `undefined` if no guest matches the command.
 * @param typed the arguments that the user typed, as text
 * @param kind omitted for a clone, which has the same kind as its source
 */
export async function describeExistingGuest(
  context: Context,
  typed: Order['values'],
  kind?: Guest['kind'],
): Promise<string | undefined> {
  const { args, proxmox, strings, caller, signal } = context
  const { guests } = await readResources(proxmox, signal)
  const vmids = findVmidsByName(guests, args.name)
  const guest = vmids.length === 1 ? guests.find(({ vmid }) => vmid === vmids[0]) : undefined
  if (!guest || guest.lock !== undefined || guest.kind !== (kind ?? guest.kind)) return undefined
  // Ignore a guest outside the pools that this user is restricted to.
  if (caller.pools !== undefined && !caller.pools.includes(guest.pool ?? '')) return undefined

  const createdAtMs = await findCreationTime(context, typed)
  if (createdAtMs === undefined && !matchesTypedArguments(guest, args, typed)) return undefined

  const { exists, created } = texts[caller.language]
  const summary = interpolate(exists, {
    guest: guestTitle(guest),
    node: guest.node,
    status: describeStatus(guest.status, strings),
    cores: guest.cpus,
    memory: formatSize(guest.maxMemory),
  })
  if (createdAtMs === undefined) return summary
  return `${summary} ${interpolate(created, { time: timestampMarkup(createdAtMs, caller) })}`
}

/**
 * Returns when an identical command finished successfully. Only the most recent job that gave a guest this name is
 * considered, and the result is `undefined` if that job failed or ran a different command.
 */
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

/**
 * Returns whether the guest matches every argument that the user typed. An argument that we can't verify from the
 * cluster's guest list, such as `template`, counts as a mismatch.
 */
function matchesTypedArguments(guest: Guest, args: ComparedArguments, typed: Order['values']): boolean {
  const matches: Record<string, boolean> = {
    // The caller found the guest by its name, so it only remains to rule out a template.
    name: !guest.template,
    vmid: args.vmid === guest.vmid,
    node: args.node?.toLowerCase() === guest.node.toLowerCase(),
    pool: args.pool === guest.pool,
    cores: args.cores === guest.cpus,
    memory: args.memory === guest.maxMemory,
    // The guest list doesn't say which storage a disk is on.
    disk: args.disk?.storage === undefined && args.disk?.bytes === guest.maxDisk,
    start: args.start !== true || guest.status === 'running',
  }
  return Object.keys(typed).every((name) => matches[name] === true)
}
