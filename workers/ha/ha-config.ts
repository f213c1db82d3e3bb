/**
 * The worker for every command that changes the HA configuration: its resources (the guests that HA manages, each
 * identified by a `sid` such as `vm:100`), and the groups or rules that say where they run.
 *
 * 1. Write each change and read it back. A change holds the settings that the plan saw (`was`) and the desired ones
 *    (`to`). We skip it if the cluster already matches `to`, and fail if it matches neither, since someone else must
 *    have edited it. A guest that is being added to a rule may be written in two stages, so that it only gets its
 *    requested state after the rule is saved (see stage-changes.ts).
 * 2. Save or delete drafts. These are groups that Quorum stores itself, because Proxmox VE 9 can't store a group
 *    without guests.
 * 3. Wait for any migrations that the changes cause, so that the next command finds the guests on their final nodes.
 * 4. If the payload has `awaits`, wait until HA has brought those guests into the given state.
 * 5. Read where the guests are now, and warn about any that wouldn't be able to fail over.
 *
 * After a crash, the job resumes at the first unfinished step. The drafts are written again, which is idempotent.
 */
import { z } from 'zod'
import { readHa, titleOfSid, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { describeFailingMove, MoveRetries } from '../../src/cluster/guests/stranded/move-retries.ts'
import { GroupSettings, HaChange } from '../../src/cluster/ha/changes.ts'
import { describeDrainEffects } from '../../src/cluster/ha/drain/drain-holds.ts'
import { checkWrittenChanges } from '../../src/cluster/ha/failover/check-change.ts'
import { type FollowedMove, followMoves, followTimeoutMs, readDueMoves } from '../../src/cluster/ha/follow-moves.ts'
import { describeGroupResult } from '../../src/cluster/ha/group-result.ts'
import { listStagedChanges, type StagedChange, stageChanges } from '../../src/cluster/ha/stage-changes.ts'
import { areAllWritten, isWritten, writeChange } from '../../src/cluster/ha/write-changes.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { isHaMoving } from '../../src/core/evidence/ha-protection.ts'
import { type Field, optionalField } from '../../src/core/message.ts'
import { known, type Observed, observe } from '../../src/core/observed.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type Outcome, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'
import { text } from './ha-config.text.ts'

/** How long to wait for HA to apply a state. The HA manager runs every 10 s, and a guest may take a minute to stop. */
const applyTimeoutMs = 180_000
/** The iteration of the `taken` step that stores the pending migrations. Iteration 1 stores the job's outcome. */
const dueMovesIteration = 2

const AwaitedGuest = z.object({
  sid: z.string(),
  name: z.string(),
  state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored', 'gone']),
})
type AwaitedGuest = z.infer<typeof AwaitedGuest>
type NamedGuest = Omit<AwaitedGuest, 'state'>

const payloadSchema = z.object({
  changes: z.array(HaChange),
  savedDrafts: z.array(GroupSettings.extend({ name: z.string() })).optional(),
  deletedDrafts: z.array(z.string()).optional(),
  /** A guest and the HA state that the job waits for it to reach. `gone` means that HA no longer lists the guest. */
  awaits: AwaitedGuest.optional(),
  /** Additional guests that must reach the same state as `awaits`. */
  alsoAwaits: z.array(AwaitedGuest.omit({ state: true })).optional(),
  /** The group that the awaited guests were added to HA for. It's only used in the title of the result. */
  group: z.string().optional(),
})
export type HaConfigPayload = z.infer<typeof payloadSchema>

type Context = RunContext<HaConfigPayload, typeof text.en>
/**
 * A guest's entry in the HA status, where Proxmox calls it a service. `state` is `gone` if HA doesn't list the guest.
 */
type Service = { sid: string; name: string; vmid: number; state: string; node: string | undefined }
/** The job's outcome. `what` and `now` fill the placeholders in the `done` text. */
type Result = OutcomeWith<'what' | 'now'>
type Progress = 'applied' | 'failed' | 'pending'

export default defineWorker({
  payload: payloadSchema,
  permissions: [
    readPermissions.cluster,
    readPermissions.guests,
    readPermissions.nodes,
    readPermissions.storages,
    { path: '/', privileges: ['Sys.Console'] },
  ],
  // List the guests that HA will stop, so that the plan can warn if Quorum itself runs in one of them.
  interrupts: ({ changes }) =>
    changes
      .filter(({ what, to }) => what === 'resource' && (to?.state === 'stopped' || to?.state === 'disabled'))
      .map(({ id }) => ({ vmid: vmidOfSid(id), effect: 'stops' })),
  // Make other HA changes and drills wait until this job has finished, including its migrations.
  locks: () => ['ha'],
  text,
  steps: ['change', 'taken', 'moved'],
  async run(context) {
    const { payload, job, proxmox, drafts, step } = context
    const { changes, awaits, savedDrafts = [], deletedDrafts = [] } = payload

    // Write to Proxmox first, so that the drafts stay untouched if it rejects a change.
    const verified = await writeChanges(context)
    for (const draft of savedDrafts) await drafts.keep(job.cluster, draft)
    for (const name of deletedDrafts) await drafts.forget(job.cluster, name)

    // Finish here if we deleted a group, which doesn't move any guests, or if we couldn't read the changes back.
    const values = describeWrites(context)
    if (deletedDrafts.length > 0 || !verified.isKnown) return { verified, values }

    // Find the migrations that the changes cause, and wait for them. `observe` turns a failed request into an "unknown"
    // result. Returning that as `verified` makes the job finish with a warning instead of failing.
    const pendingMoves = await step.run('taken', () => observe(readDueMoves(proxmox, changes)), dueMovesIteration)
    const moves = await waitForMoves(context, pendingMoves.isKnown ? pendingMoves.value : [])
    if (!moves.isKnown) return { verified: moves, values }
    const { fields, warnings } = await describeMoves(context, moves.value)

    // Don't wait for the requested state if a migration is still pending. HA retries a failed migration forever, and
    // the guest can't reach that state in the meantime.
    const hasStuckGuest = moves.value.some(({ isDue }) => isDue)
    const outcome =
      !awaits || hasStuckGuest
        ? { verified: pendingMoves.isKnown ? verified : pendingMoves, values, fields, warnings }
        : await step.run('taken', () => waitForState(context, awaits, { verified, fields }))
    return addGuestResults(context, outcome, moves.value)
  },
  // On a retry, keep the original plan if a guest is between its two stages. Planning again would assume that its
  // temporary `ignored` state is intentional.
  canResume: async (context) => (await listHalfWritten(context)).length > 0,
  // A failed job doesn't roll anything back, so list the changes that have taken effect on its card.
  async leftovers({ payload, proxmox, translate }) {
    const { changes } = payload
    const areWritten = await Promise.all(changes.map((change) => isWritten({ payload, proxmox }, change)))
    const lines = changes.filter((_, index) => areWritten[index]).map(({ what, id }) => translate('left', { what, id }))

    // `last` is the stage that is still missing, so its `was` is the guest's current state and its `to` the requested
    // one.
    for (const { last, group } of await listHalfWritten({ payload, proxmox })) {
      const states = { state: last.was!.state, wanted: last.to!.state }
      lines.push(translate('leftStaged', { id: last.id, guest: vmidOfSid(last.id), group, ...states }))
    }
    return lines
  },
})

/**
 * Returns the two-stage changes whose first stage is in effect, so that the guest doesn't have its requested state yet.
 */
async function listHalfWritten({ payload, proxmox }: Pick<Context, 'payload' | 'proxmox'>): Promise<StagedChange[]> {
  const staged = listStagedChanges(payload.changes)
  const areHalfWritten = await Promise.all(staged.map(({ first }) => isWritten({ payload, proxmox }, first)))
  return staged.filter((_, index) => areHalfWritten[index])
}

/**
 * Extends the outcome with where a changed group's guests are running, and with warnings about affected guests that
 * wouldn't be able to fail over.
 */
async function addGuestResults(context: Context, outcome: Result, moves: readonly FollowedMove[]): Promise<Result> {
  const { payload, proxmox, strings } = context
  const onlyDeletes = payload.changes.every(({ to }) => !to) && !payload.savedDrafts?.length
  // `verified` can be missing from an outcome that was stored by an earlier release of Quorum.
  if (onlyDeletes || outcome.verified?.isKnown === false) return outcome

  const snapshot = await observe(readHa(proxmox, proxmox.pace.signal('plan')))
  if (!snapshot.isKnown) return { ...outcome, verified: snapshot }

  const { warnings, actions } = await checkWrittenChanges(context, snapshot.value, payload.changes)
  const groupResult = describeGroupResult(snapshot.value, payload, moves, strings)

  // The summary replaces the plan's fields on the card, so repeat how the change affects any drained nodes.
  const drains = moves.length > 0 ? await context.drains.list(context.job.cluster) : []
  const reachedNodes = moves.filter(({ from, node }) => from !== node).map(({ node }) => node)
  groupResult.summary?.fields?.push(
    ...describeDrainEffects(snapshot.value, payload.changes, drains, strings, reachedNodes),
  )
  return { ...outcome, ...groupResult, warnings: [...(outcome.warnings ?? []), ...warnings], actions }
}

/**
 * Writes all changes in order, then reads them back. Returns an unknown result if they can't be read back.
 * @throws UserError if Proxmox rejects a change, or accepts it but doesn't show it afterwards
 */
async function writeChanges(context: Context): Promise<Observed<'shown'>> {
  const { changes } = context.payload
  const staged = listStagedChanges(changes)

  /**
   * Returns whether a write can be skipped. The first stage of a two-stage change can also be skipped if the guest
   * already has its final settings, for example from an earlier attempt.
   */
  async function isDone(change: HaChange, index: number): Promise<boolean> {
    const completeChange = staged.find(({ planned }) => planned === changes[index])?.planned
    if (await isWritten(context, change)) return true
    return completeChange !== undefined && isWritten(context, completeChange)
  }

  for (const [index, change] of stageChanges(changes).entries()) {
    const request = {
      call: `${chooseHttpMethod(change)} /cluster/ha/${change.what}s`,
      id: change.id,
      isDone: () => isDone(change, index),
      send: () => writeChange(context, change),
    }
    // Give each change its own iteration of the step, or all but the first would be skipped as already done. Start at
    // 1, because `confirmChange` uses iteration 0.
    await context.step.change('change', request, index + 1)
  }

  const notSavedError = context.userError('ha-not-saved', { what: changes.map(({ id }) => id).join(', ') })
  return confirmChange(context, 'change', () => areAllWritten(context, changes), notSavedError)
}

/**
 * Returns the HTTP method that labels the write, such as in the audit trail. `writeChange` picks the actual request.
 */
function chooseHttpMethod(change: HaChange): 'POST' | 'PUT' | 'DELETE' {
  if (!change.to) return 'DELETE'
  return change.was ? 'PUT' : 'POST'
}

/**
 * Returns the values for the result's title: what was changed (`what`), and whether it was saved or deleted (`now`).
 */
function describeWrites({ payload: { changes, savedDrafts = [], deletedDrafts = [] }, translate }: Context) {
  if (deletedDrafts.length > 0) return { what: deletedDrafts.join(', '), now: translate('deleted') }
  const ids = changes.length > 0 ? [...new Set(changes.map(({ id }) => id))] : savedDrafts.map(({ name }) => name)
  return { what: ids.join(', '), now: translate('written') }
}

/** Waits for HA to carry out the pending migrations, and returns where each guest started and ended up. */
async function waitForMoves(
  context: Context,
  pendingMoves: Omit<FollowedMove, 'from'>[],
): Promise<Observed<FollowedMove[]>> {
  if (pendingMoves.length === 0) return known([])
  // Register the migrations as expected, so that they're shown in the job's thread instead of triggering alerts.
  await context.expectChanges(expectMoves(pendingMoves.map(({ sid }) => sid)), { forMs: followTimeoutMs })
  return context.step.run('moved', () => observe(followMoves(context, context.payload.changes, pendingMoves)))
}

async function describeMoves(context: Context, moves: FollowedMove[]) {
  const { translate } = context
  const moved = moves.filter(({ from, node }) => from !== node)
  const lines = moved.map(({ name, from, node }) => translate('move', { name, from, node }))
  const stuck = moves.filter(({ isDue }) => isDue)
  const warnings = await requestEach(stuck, async (move) => {
    const { sid, name, node, isFailing } = move
    return isFailing ? warnOfFailingMove(context, move) : translate('notMoved', { name, node, guest: vmidOfSid(sid) })
  })
  return { fields: optionalField(translate('migrated'), lines.join('\n')), warnings }
}

async function warnOfFailingMove({ proxmox, job, translate }: Context, guest: NamedGuest & { node: string }) {
  const failure = await describeFailingMove(proxmox, guest, job.language)
  return translate('moveFails', { failure, guest: vmidOfSid(guest.sid) })
}

/**
 * Waits until HA has brought the awaited guests into the requested state, and returns the job's outcome. A timeout only
 * produces a warning, because the configuration has already been saved.
 * @throws UserError if a guest enters HA's `error` state
 */
async function waitForState(context: Context, awaits: AwaitedGuest, savedOutcome: Outcome & { fields: Field[] }) {
  const { payload, job, proxmox, pollUntil, translate, userError } = context
  // Poll until HA has either applied the state to each guest or given up on it.
  const guests = [awaits, ...(payload.alsoAwaits ?? [])]
  const initial = await observe(readServices(context, guests))
  if (!initial.isKnown) return { verified: initial }
  const filterByProgress = (services: Service[], progress: Progress) =>
    services.filter(
      ({ state }, index) => classifyProgress(awaits.state, initial.value[index]!.state, state) === progress,
    )

  // HA moves a guest to a preferred node before it starts it. Don't wait for one whose move keeps failing.
  const retries = new MoveRetries()
  const failingSids = new Set<string>()
  async function readIfSettled(): Promise<Service[] | undefined> {
    const services = await readServices(context, guests)
    const pending = filterByProgress(services, 'pending')
    if (awaits.state === 'started' && pending.some(({ state }) => isHaMoving(state))) {
      const manager = await proxmox.managerStatus()
      for (const { sid } of pending) if (retries.isRetrying(sid, manager)) failingSids.add(sid)
    }
    return pending.every(({ sid }) => failingSids.has(sid)) ? services : undefined
  }
  const settled = await observe(pollUntil(readIfSettled, { intervalMs: 1000, timeoutMs: applyTimeoutMs }))
  if (!settled.isKnown) return { verified: settled }
  const hasTimedOut = settled.value === undefined
  const latest = settled.value ? known(settled.value) : await observe(readServices(context, guests))
  if (!latest.isKnown) return { verified: latest }
  const services = latest.value

  const [failed] = filterByProgress(services, 'failed')
  if (failed) {
    const { name, vmid, node } = failed
    const raw = node && (await readStartError(proxmox, { node, vmid }, job.ordered.at))
    throw userError('in-error', { name, guest: vmid }, { raw })
  }

  // HA reports `started` for any guest that has a process, even if the guest doesn't work, so check that separately.
  const applied = filterByProgress(services, 'applied')
  const started = applied.filter(({ state }) => state === 'started')
  const warnings = await warnUnlessWorking(context, started)
  for (const { sid, name, state, vmid, node } of filterByProgress(services, 'pending')) {
    if (node && failingSids.has(sid)) warnings.push(await warnOfFailingMove(context, { sid, name, node }))
    else warnings.push(translate('notYet', { state: state === 'gone' ? '?' : state, guest: vmid }))
  }

  // Build the outcome. If there are warnings, the title only says that the change was saved.
  const titles = guests.map(({ sid, name }) => titleOfSid(sid, name)).join(', ')
  const what = payload.group === undefined ? titles : translate('inGroup', { guests: titles, group: payload.group })
  const placed = applied.filter(({ node }) => node)
  const nodes = placed.map(({ name, node }) => (guests.length > 1 ? `${node} (${name})` : node))
  return {
    verified: hasTimedOut ? savedOutcome.verified : settled,
    values: { what, now: translate(warnings.length > 0 ? 'written' : awaits.state) },
    warnings,
    fields: [...optionalField(translate('node'), nodes.join(', ')), ...savedOutcome.fields],
  }
}

/** Returns whether HA has applied the wanted state, given the guest's HA state at the start of the wait and now. */
export function classifyProgress(wanted: AwaitedGuest['state'], initialState: string, currentState: string): Progress {
  // Proxmox treats `enabled` as an alias for `started`.
  if (currentState === (wanted === 'enabled' ? 'started' : wanted)) return 'applied'
  // Only a new `error` is a failure. A guest that is being disabled to clear an earlier error stays in `error` until
  // the HA manager's next run.
  return currentState === 'error' && initialState !== 'error' ? 'failed' : 'pending'
}

async function readServices({ proxmox }: Context, guests: readonly NamedGuest[]): Promise<Service[]> {
  const entries = await proxmox.haStatus()
  return guests.map(({ sid, name }) => {
    const service = entries.find((entry) => entry.type === 'service' && entry.sid === sid)
    return { sid, name, vmid: vmidOfSid(sid), state: service?.state ?? 'gone', node: service?.node }
  })
}

/**
 * Builds the payload fields that make the job wait until the guests reach `state`. Called by commands when they plan.
 */
export function awaitGuests(guests: readonly NamedGuest[], state: AwaitedGuest['state']) {
  const [first, ...alsoAwaits] = guests.map(({ sid, name }) => ({ sid, name }))
  if (!first) return {}
  // Omit `alsoAwaits` if it's empty, as stored jobs do. A job must get the same payload when it's replanned.
  const awaits = { ...first, state }
  return alsoAwaits.length > 0 ? { awaits, alsoAwaits } : { awaits }
}
