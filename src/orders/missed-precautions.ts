/**
 * Finds the precautions, such as a backup or a snapshot, that were tried for an order's guests and didn't succeed. A
 * user may be relying on one, so the order asks before it goes on.
 *
 * A refused command leaves no job behind, so we read the audit trail, which records both refusals and the ends of jobs.
 */

import type { AuditRecord } from '../core/audit.ts'
import { quoteLine } from '../core/cards/rest-of-block.ts'
import { UserError } from '../core/errors.ts'
import { type Resources, readResources } from '../core/guests/find.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Order } from '../core/order.ts'
import { canReplacePrecaution, isPrecaution } from '../core/work/precautions.ts'
import { resolveSubjects } from '../core/work/resolve-subjects.ts'
import { listLineSubjects, type Subjects } from '../core/work/subjects.ts'
import { assignArguments } from '../syntax/parse.ts'
import type { DispatchServices } from './events.ts'
import { getPlanClusters } from './read-once.ts'
import { readLine, tryReadLine } from './read-order.ts'
import { hideOthersArguments } from './request.ts'
import { openCluster } from './rights.ts'

const texts = defineTexts({
  en: {
    failed: '`{line}` has failed.',
    refused: '`{line}` was refused.',
    cancelled: '`{line}` was cancelled.',
    open: '`{line}` has not run yet.',
    decide: 'Decide whether to go on without it.',
  },
  es: {
    failed: '`{line}` falló.',
    refused: '`{line}` fue rechazado.',
    cancelled: '`{line}` se canceló.',
    open: '`{line}` todavía no se ejecutó.',
    decide: 'Decide si quieres seguir sin eso.',
  },
})

/** Earlier work that hasn't succeeded. */
interface Setback {
  state: 'open' | 'refused' | 'failed' | 'cancelled'
  line: string
}

/** The most commands that a remark lists. */
const maxListedCommands = 3

/** Returns the remark that a question begins with, or `undefined` if there are no setbacks. */
export function describeSetbacks(setbacks: readonly Setback[], { language }: Order): string | undefined {
  if (setbacks.length === 0) return undefined

  const localized = texts[language]
  const sentences = new Set(setbacks.map(({ state, line }) => interpolate(localized[state], { line })))
  return [...[...sentences].slice(-maxListedCommands), localized.decide].join(' ')
}

/**
 * Returns whether the requester has recently typed a precaution in the order's channel. This is much faster than
 * `listMissedPrecautions`, which the first answer to a command can therefore usually skip.
 */
export async function hasTriedPrecaution({ requester, target }: Order, services: DispatchServices): Promise<boolean> {
  const turns = await services.conversations.list({ identity: requester, target })
  const lines = new Set(turns.flatMap(({ line }) => line ?? []))
  return [...lines].some((line) => isPrecaution(tryReadLine(line, services.catalogue)?.entry))
}

interface MissedPrecaution extends Setback {
  path: string
  /** Whether later precautions have succeeded for all of its guests that the order changes. */
  isSettled: boolean
}

/** One use of a precaution. `saved` and `missed` are the VMIDs for which it did and didn't succeed. */
interface Attempt extends Setback {
  path: string
  requester: string
  saved: number[]
  missed: number[]
}

/** Returns the unsuccessful precautions since `sinceMs` for the guests that the order changes, oldest first. */
export async function listMissedPrecautions(
  order: Order,
  sinceMs: number,
  services: DispatchServices,
): Promise<MissedPrecaution[]> {
  const { catalogue, trail } = services
  const { changes } = listLineSubjects(catalogue.commandAt(order.path), order.values)
  // A precaution is often itself the second try of one that was refused.
  if (changes.length === 0 || isPrecaution(catalogue.get(order.path))) return []

  const { records } = await trail.since(sinceMs, Number.POSITIVE_INFINITY)
  const ends = records.filter(
    ({ kind, path = '' }) => (kind === 'refused' || kind === 'ended') && isPrecaution(catalogue.get(path)),
  )
  if (ends.every(({ result }) => result === 'ok')) return []

  const { proxmox } = await openCluster(order, services, getPlanClusters(services))
  const resources = await readResources(proxmox)
  const orderVmids = listVmids({ changes, uses: [] }, resources)
  const scope = { order, orderVmids, resources }
  const readAttempt = (record: AuditRecord) =>
    record.kind === 'ended' ? readJobAttempt(record, scope, services) : readRefusedAttempt(record, scope, services)
  const attempts = (await Promise.all(ends.map(readAttempt))).filter((attempt) => attempt !== undefined)

  const shownAttempts = await hideOthersArguments(attempts, order, services)
  return shownAttempts.flatMap(({ state, line, path, missed }, index) => {
    const missedVmids = missed.filter((vmid) => orderVmids.includes(vmid))
    if (missedVmids.length === 0) return []

    const replacements = attempts
      .slice(index + 1)
      .filter((later) => canReplacePrecaution(catalogue.get(later.path)!, catalogue.get(path)!))
    const savedVmids = new Set(replacements.flatMap(({ saved }) => saved))
    return { state, line, path, isSettled: missedVmids.every((vmid) => savedVmids.has(vmid)) }
  })
}

interface Scope {
  order: Order
  orderVmids: number[]
  resources: Resources
}

/** Returns the existing guests that the subjects change or use. A clone only uses its source. */
function listVmids(subjects: Subjects, resources: Resources): number[] {
  const { changes, uses } = resolveSubjects(subjects, resources)
  const resolved = new Set([...changes, ...uses])
  return resources.guests.map(({ vmid }) => vmid).filter((vmid) => resolved.has(`guest:${vmid}`))
}

/** Returns the attempt of a job that has ended, or `undefined` if it doesn't count. */
async function readJobAttempt(
  { job: id = '', cluster, result }: AuditRecord,
  { order, resources }: Scope,
  { work, outbox }: DispatchServices,
): Promise<Attempt | undefined> {
  // A job whose plan has changed goes on as another job or as a question.
  if (cluster !== order.cluster || result === 'plan-changed') return undefined
  const job = await work.find(id)
  if (!job) return undefined

  const vmids = listVmids(job.subjects, resources)
  const hasFinished = result === 'ok' || result === 'warning'
  // A job on many guests finishes even if it has failed for some.
  const missed = hasFinished ? vmids.filter((vmid) => job.guestProgress?.failed.includes(`guest:${vmid}`)) : vmids
  const card = await outbox.find(job.card)
  return {
    state: result === 'cancelled' ? 'cancelled' : 'failed',
    line: quoteLine(card?.message.request?.line ?? job.title),
    path: job.path,
    requester: job.requester,
    saved: vmids.filter((vmid) => !missed.includes(vmid)),
    missed,
  }
}

/** Returns the attempt of a refused line, or `undefined` if it doesn't count. */
function readRefusedAttempt(
  { line = '', path = '', who, target = '' }: AuditRecord,
  { order, orderVmids, resources }: Scope,
  { access, catalogue, channels }: DispatchServices,
): Attempt | undefined {
  const typed = tryAssignArguments(line, catalogue)
  const cluster = typed?.cluster ?? channels.clusterOf(target) ?? order.cluster
  if (typed?.explain || cluster.toLowerCase() !== order.cluster.toLowerCase()) return undefined

  const vmids = listVmids(listLineSubjects(catalogue.commandAt(path), typed?.values ?? {}), resources)
  // If the requester has mistyped an argument or the guest's name, assume that they meant the order's guests.
  const isUnclearOwnLine = vmids.length === 0 && who !== undefined && access.samePerson(who.identity, order.requester)
  const missed = isUnclearOwnLine ? orderVmids : vmids
  return { state: 'refused', line: quoteLine(line), path, requester: who?.identity ?? '', saved: [], missed }
}

/** Returns the arguments of a line, or `undefined` if they can't be parsed. */
function tryAssignArguments(line: string, catalogue: DispatchServices['catalogue']) {
  try {
    const { entry, rest } = readLine(line, catalogue)
    return assignArguments(rest, entry.command)
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}
