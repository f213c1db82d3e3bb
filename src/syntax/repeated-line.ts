/**
 * Keeps a line of a pasted block from adding the same thing twice. If `vm disk resize web1 scsi0 +10G` has succeeded
 * and a later line fails, the user corrects that line and pastes the block again. The disk must not grow again.
 *
 * We can't recognize the block as a whole, because users correct, add and remove its lines. So we record the card of
 * each line that adds something under a hash of that line, and look at how the earlier cards have ended:
 * - If the line has recently succeeded in a block that then stopped, it counts as done.
 * - If it has run in any other block, the user may want it again, so we ask.
 *
 * already-done.ts calls this for every plan of a block's line, including the one just before its job runs.
 */
import { firstCardOfBlock, laterCardOfBlock } from '../core/cards/card-keys.ts'
import type { ChangePlan, CommonPlanContext, Services } from '../core/command.ts'
import { findVmidsByName, readResources } from '../core/guests/find.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import { bestEffort } from '../core/observed.ts'
import { jobIdOf, type Order } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import { findChosenGuest } from '../core/work/chosen-guest.ts'
import { nextVmid } from '../core/work/subjects.ts'
import { maxBlockLines } from './pasted-block.ts'

const texts = defineTexts({
  en: {
    skipped: 'It succeeded in an earlier paste{when}. To repeat it, send this line alone.',
    repeats: 'An earlier paste already had this line{when}. Confirming adds the same again.',
  },
  es: {
    skipped: 'Ya se completó en un pegado anterior{when}. Para repetirla, envía esta línea sola.',
    repeats: 'Un pegado anterior ya tenía esta línea{when}. Si confirmas, se agrega lo mismo otra vez.',
  },
})

/** The commands that add a message each time, without a job. */
const messageCommands = ['incident note', 'class say']

/** For how long a stopped block is assumed to be the one that the user is pasting again. */
const recentMs = 12 * 3600_000

/** An earlier run of the same line, which has succeeded or may still succeed. */
interface EarlierRun {
  card: string
  /** When it was ordered, in milliseconds since the epoch. A line without a job has no time, and counts as recent. */
  atMs: number
  hasSucceeded: boolean
  /** Undefined if the line acted without a job. */
  jobId?: string
}

/** What a second run would add once more. A `guest` and a `backup` are copies of the state at their time. */
type Addition = 'guest' | 'backup' | 'other'

type Context = Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'services'>

/** The existing guest that a line acts on, and the argument that names it. */
interface NamedGuest {
  argument: string
  vmid: number
  name: string
}

/**
 * Returns what to do with a line that would add something that an earlier paste has added, with a sentence for its
 * card. Returns `undefined` for any other line.
 * @param needsFreshCopy whether a later line destroys data, which an old backup or clone would not protect
 */
export async function findRepeat(
  order: Order,
  plan: ChangePlan,
  context: Context,
  { needsFreshCopy }: { needsFreshCopy: boolean },
): Promise<{ verdict: 'done' | 'ask'; says: string } | undefined> {
  const { services } = context
  // A line that was completed in a form is a new decision of the user.
  if (order.explain || order.formLine !== undefined) return undefined
  const addition = classifyAddition(order, plan, services)
  if (!addition) return undefined

  const { card, cluster, path, values, language } = order
  const named = await findNamedGuest(order, context)
  // Identify the guest by its VMID, because a later plan of the same order gets that in place of the typed name.
  const lineValues = named ? { ...values, [named.argument]: String(named.vmid) } : values
  const line = [cluster, services.catalogue.get(path)!.file, Object.entries(lineValues).sort()]
  const earlierCards = await services.pastedLines.record(line, card)
  const ownCards = earlierCards.filter((key) => isInSameBlock(key, order))
  const otherCards = earlierCards.filter((key) => !ownCards.includes(key))

  const earlierRuns = await Promise.all(otherCards.map((key) => readRun(key, plan, services)))
  const runs = await selectLastingRuns(earlierRuns.flat(), addition, named, context)
  // Each earlier run accounts for one of the block's equal lines, so a second equal line still runs the first time.
  if (runs.length <= ownCards.length) return undefined

  const when = plan.kind === 'job' ? ` (${timestampMarkup(runs.at(-1)!.atMs, order)})` : ''
  const maySkip = addition === 'other' || !needsFreshCopy
  if (maySkip && (await isPastedAfterStop(runs, services))) {
    return { verdict: 'done', says: interpolate(texts[language].skipped, { when }) }
  }
  return { verdict: 'ask', says: interpolate(texts[language].repeats, { when }) }
}

/** Returns `undefined` if a second run of the plan would add nothing. */
function classifyAddition({ path }: Order, plan: ChangePlan, { catalogue }: Services): Addition | undefined {
  const { file, command } = catalogue.get(path)!
  if (plan.kind === 'action') return messageCommands.includes(file) ? 'other' : undefined
  if (plan.isCumulative) return 'other'
  if (file === 'backup run') return 'backup'
  // A restore over the original also uses `nextVmid`, but places no new guest.
  return command.subjects?.uses?.includes(nextVmid) && plan.placement ? 'guest' : undefined
}

async function findNamedGuest(
  { path, values }: Order,
  { proxmox, services }: Context,
): Promise<NamedGuest | undefined> {
  const { args } = services.catalogue.commandAt(path)
  const argument = Object.keys(values).find((name) => describeArg(findArg(args, name)!).kind === 'guest')
  if (argument === undefined) return undefined

  const { guests } = await readResources(proxmox)
  const reference = values[argument]!.trim().replace(/^(?:vm|ct):/i, '')
  const vmids = [Number(reference), ...findVmidsByName(guests, reference)]
  const guest = guests.find(({ vmid }) => vmids.includes(vmid))
  return guest && { argument, vmid: guest.vmid, name: guest.name }
}

/** Returns whether the card belongs to the order's block, or to the block that it continues. */
const isInSameBlock = (key: string, { card, follows = [] }: Order): boolean =>
  firstCardOfBlock(key) === firstCardOfBlock(card) || follows.includes(key)

/** Returns the card's run as a list of one, or an empty list if its line was refused, skipped, cancelled or failed. */
async function readRun(card: string, plan: ChangePlan, services: Services): Promise<EarlierRun[]> {
  if (plan.kind === 'action') {
    const state = await services.pastedLines.readState(card)
    return state === 'ok' ? [{ card, atMs: Date.now(), hasSucceeded: true }] : []
  }

  const job = await services.jobs.ofCard(card)
  if (!job || job.state === 'failed' || job.state === 'cancelled') return []
  const hasSucceeded = job.state === 'ok' || job.state === 'warning' || job.isScheduled === true
  return [{ card, atMs: job.createdAt, hasSucceeded, jobId: job.id }]
}

/** Leaves out the runs that are no reason to hold the line back, because what they added is gone or out of date. */
async function selectLastingRuns(
  runs: EarlierRun[],
  addition: Addition,
  named: NamedGuest | undefined,
  context: Context,
): Promise<EarlierRun[]> {
  if (runs.length === 0) return runs

  if (addition === 'guest') {
    const isGone = await Promise.all(runs.map((run) => isGuestGone(run, context)))
    return runs.filter((_, index) => !isGone[index])
  }

  // A run that is older than the guest acted on a deleted guest with the same VMID.
  const createdAtMs = named ? await findCreationTime(named, context) : 0
  const sinceMs = addition === 'backup' ? Math.max(createdAtMs, Date.now() - recentMs) : createdAtMs
  return runs.filter(({ atMs }) => atMs >= sinceMs)
}

/** Returns whether the guest that the run created has been deleted. */
async function isGuestGone({ card, jobId }: EarlierRun, { proxmox, services }: Context): Promise<boolean> {
  const chosen = findChosenGuest(await services.work.readSteps(jobId!))
  if (!chosen) return false

  const guest = (await proxmox.resources()).guests.find(({ vmid }) => vmid === chosen.vmid)
  if (!guest) return true

  // Another guest may have the VMID by now. The job's own has the job's ID in its description.
  const config = await bestEffort(proxmox.guestConfig(guest), 'the guest is then assumed to be the same')
  return config !== undefined && config.lock === undefined && !config.description?.includes(jobIdOf({ card }))
}

/** Returns when Quorum created this guest, or 0 if it hasn't done so recently. */
async function findCreationTime({ vmid, name }: NamedGuest, { cluster, services }: Context): Promise<number> {
  const isThisGuest = (values: Order['values']): boolean => values.name === name || Number(values.vmid) === vmid
  const creations = await services.work.listEnded(
    cluster,
    (job) => job.subjects.uses.includes(nextVmid) && isThisGuest(job.values),
  )
  return creations.find(({ state }) => state === 'ok' || state === 'warning')?.createdAt ?? 0
}

/** Returns whether the line has recently succeeded in a block that stopped at a later line. */
async function isPastedAfterStop(runs: readonly EarlierRun[], services: Services): Promise<boolean> {
  const recentRuns = runs.filter(({ hasSucceeded, atMs }) => hasSucceeded && atMs > Date.now() - recentMs)
  const laterKeys = recentRuns.flatMap(({ card }) =>
    Array.from({ length: maxBlockLines - 1 }, (_, index) => laterCardOfBlock(card, index + 1)),
  )
  const states = await Promise.all(laterKeys.map((key) => services.pastedLines.readState(key)))
  return states.some((state) => state === 'refused' || state === 'failed')
}
