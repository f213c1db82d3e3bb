/**
 * The worker of every command that changes the configuration of HA (high availability): its resources (managed guests,
 * with a `sid` such as `vm:100`), and the groups or rules that say where they run.
 *
 * 1. Write each change and read it back. A change has the settings that the plan saw (`was`) and the wanted ones (`to`).
 *    It is skipped if the cluster matches `to`, and refused if it matches neither: somebody else has changed it.
 *    A guest that joins a rule gets its requested state only after the rule (stage-changes.ts).
 * 2. Save or delete the drafts, Quorum's own records of groups. Proxmox VE 9 cannot store a group without guests.
 * 3. Wait for the migrations that the changes cause, so that the next command finds the guests where they stay.
 * 4. If the payload has `awaits`, wait until HA has brought those guests into that state.
 * 5. Read where the guests are now, and warn of those that could not fail over.
 *
 * After a crash the job continues with the first unfinished step. The drafts are written again, which is idempotent.
 */
import { z } from 'zod'
import { readHa, titleOfSid, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { GroupSettings, HaChange } from '../../src/cluster/ha/changes.ts'
import { describeDrainEffects } from '../../src/cluster/ha/drain/drain-holds.ts'
import { checkWrittenChanges } from '../../src/cluster/ha/failover/check-change.ts'
import { type FollowedMove, followMoves, followTimeoutMs, readDueMoves } from '../../src/cluster/ha/follow-moves.ts'
import { describeGroupResult } from '../../src/cluster/ha/group-result.ts'
import { listStagedChanges, type StagedChange, stageChanges } from '../../src/cluster/ha/stage-changes.ts'
import { areAllWritten, isWritten, writeChange } from '../../src/cluster/ha/write-changes.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { defineTexts } from '../../src/core/language.ts'
import { type Field, optionalField } from '../../src/core/message.ts'
import { known, type Observed, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type Outcome, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'

/** The HA manager works in rounds of 10 s, and a guest may take a minute to stop. */
const applyTimeoutMs = 180_000
/** Iteration 1 of the step `taken` stores the job's outcome, so the list of due migrations needs another number. */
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
  /** The job waits until HA has brought this guest into this state. `gone`: HA no longer lists it. */
  awaits: AwaitedGuest.optional(),
  /** Further guests that must reach the same state. */
  alsoAwaits: z.array(AwaitedGuest.omit({ state: true })).optional(),
  /** The group for which the awaited guests were added to HA. Only the title of the result uses it. */
  group: z.string().optional(),
})
export type HaConfigPayload = z.infer<typeof payloadSchema>

const text = defineTexts({
  en: {
    steps: {
      change: 'Change the configuration',
      taken: 'Wait until HA applies it',
      moved: 'Wait until HA has migrated the guests',
    },
    done: '{what}: {now}',
    strings: {
      written: 'saved in the HA configuration',
      deleted: 'deleted from the HA configuration',
      started: 'running, managed by HA',
      enabled: 'running, managed by HA',
      stopped: 'stopped, managed by HA',
      disabled: 'disabled in HA',
      ignored: 'ignored by HA',
      gone: 'removed from HA',
      inGroup: '{guests} in group {group}',
      node: 'Node',
      migrated: 'Migrated by HA',
      move: '{name} from {from} to {node}',
      notMoved: 'HA is to migrate {name}, which is still on {node}. See: why {guest}',
      notYet: 'HA has not applied it yet (state: {state}). See: why {guest}',
      left: '{what} {id} is changed',
      leftStaged:
        '{id} still has the HA state "{state}", so HA does not run it. To finish: ha set {guest} state:{wanted} group:{group}',
    },
    errors: {
      'ha-not-saved': {
        says: 'Proxmox accepted the change of {what}, but the HA configuration does not show it.',
        hint: 'ha status',
      },
      'in-error': { says: 'HA could not do it: {name} is in the HA state "error".', hint: 'why {guest}' },
    },
  },
  es: {
    steps: {
      change: 'Cambiar la configuración',
      taken: 'Esperar a que HA la aplique',
      moved: 'Esperar a que HA migre los guests',
    },
    done: '{what}: {now}',
    strings: {
      written: 'guardado en la configuración de HA',
      deleted: 'se eliminó de la configuración de HA',
      started: 'en ejecución, con HA',
      enabled: 'en ejecución, con HA',
      stopped: 'sin ejecutar, con HA',
      disabled: 'HA desactivada',
      ignored: 'HA no hace nada',
      gone: 'ya sin HA',
      inGroup: '{guests} en el grupo {group}',
      node: 'Nodo',
      migrated: 'HA migró',
      move: '{name} de {from} a {node}',
      notMoved: 'HA debe migrar {name}, que sigue en {node}. Mira: why {guest}',
      notYet: 'HA todavía no lo aplicó (estado: {state}). Mira: why {guest}',
      left: '{what} {id} cambió',
      leftStaged:
        '{id} sigue en el estado «{state}» de HA, así que HA no lo ejecuta. Para terminar: ha set {guest} state:{wanted} group:{group}',
    },
    errors: {
      'ha-not-saved': {
        says: 'Proxmox aceptó el cambio de {what}, pero la configuración de HA no lo muestra.',
        hint: 'ha status',
      },
      'in-error': { says: 'HA no pudo hacerlo: {name} está en el estado «error» de HA.', hint: 'why {guest}' },
    },
  },
})

type Context = RunContext<HaConfigPayload, typeof text.en>
/** A guest as the status of HA shows it. */
type Service = { name: string; vmid: number; state: string; node: string | undefined }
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
  // Lets the plan warn if Quorum itself runs in a guest that HA will stop.
  interrupts: ({ changes }) =>
    changes
      .filter(({ what, to }) => what === 'resource' && (to?.state === 'stopped' || to?.state === 'disabled'))
      .map(({ id }) => ({ vmid: vmidOfSid(id), effect: 'stops' })),
  // Another change of HA, or a drill, waits until this job has ended, its migrations included.
  locks: () => ['ha'],
  text,
  async run(context) {
    const { payload, job, proxmox, drafts, runStep } = context
    const { changes, awaits, savedDrafts = [], deletedDrafts = [] } = payload

    // Proxmox comes first, so that a refused change leaves the drafts as they were.
    const verified = await writeChanges(context)
    for (const draft of savedDrafts) await drafts.keep(job.cluster, draft)
    for (const name of deletedDrafts) await drafts.forget(job.cluster, name)

    // There is nothing to wait for after deleting a group, which moves no guest, or if the cluster cannot be read.
    const values = describeWrites(context)
    if (deletedDrafts.length > 0 || !verified.isKnown) return { verified, values }

    // `observe` turns a failed read into "unknown". Returned as `verified`, that ends the job with a warning, not a failure.
    const due = await runStep('taken', () => observe(readDueMoves(proxmox, changes)), dueMovesIteration)
    const moves = await waitForMoves(context, due.isKnown ? due.value : [])
    if (!moves.isKnown) return { verified: moves, values }
    const { fields, warnings } = describeMoves(context, moves.value)

    // HA retries a failed migration without end, and meanwhile the guest never reaches the awaited state.
    const hasStuckGuest = moves.value.some(({ isDue }) => isDue)
    const outcome =
      !awaits || hasStuckGuest
        ? { verified: due.isKnown ? verified : due, values, fields, warnings }
        : await runStep('taken', () => waitForState(context, awaits, { verified, fields }))
    return addGuestResults(context, outcome, moves.value)
  },
  // A new plan would take a guest that this job has added as `ignored` for one that is to stay so.
  canResume: async (context) => (await listHalfWritten(context)).length > 0,
  // A failed job rolls nothing back, so its card lists the changes that are in effect.
  async leftovers({ payload, proxmox, translate }) {
    const { changes } = payload
    const areWritten = await Promise.all(changes.map((change) => isWritten({ payload, proxmox }, change)))
    const lines = changes.filter((_, index) => areWritten[index]).map(({ what, id }) => translate('left', { what, id }))

    for (const { last, group } of await listHalfWritten({ payload, proxmox })) {
      const states = { state: last.was!.state, wanted: last.to!.state }
      lines.push(translate('leftStaged', { id: last.id, guest: vmidOfSid(last.id), group, ...states }))
    }
    return lines
  },
})

/** Lists the guests that have yet to get their requested state. */
async function listHalfWritten({ payload, proxmox }: Pick<Context, 'payload' | 'proxmox'>): Promise<StagedChange[]> {
  const staged = listStagedChanges(payload.changes)
  const areHalfWritten = await Promise.all(staged.map(({ first }) => isWritten({ payload, proxmox }, first)))
  return staged.filter((_, index) => areHalfWritten[index])
}

/** Says where the guests of a changed group run, and which of the affected guests could not fail over. */
async function addGuestResults(context: Context, outcome: Result, moves: readonly FollowedMove[]): Promise<Result> {
  const { payload, proxmox, strings } = context
  const onlyDeletes = payload.changes.every(({ to }) => !to) && !payload.savedDrafts?.length
  // An outcome that an earlier release has stored can lack `verified`.
  if (onlyDeletes || outcome.verified?.isKnown === false) return outcome

  const snapshot = await observe(readHa(proxmox, proxmox.pace.signal('plan')))
  if (!snapshot.isKnown) return { ...outcome, verified: snapshot }

  const { warnings, actions } = await checkWrittenChanges(context, snapshot.value, payload.changes)
  const groupResult = describeGroupResult(snapshot.value, payload, moves, strings)

  // A summary replaces the fields of the plan, so it repeats what the change means for a drained node.
  const drains = moves.length > 0 ? await context.drains.list(context.job.cluster) : []
  const reachedNodes = moves.filter(({ from, node }) => from !== node).map(({ node }) => node)
  groupResult.summary?.fields?.push(
    ...describeDrainEffects(snapshot.value, payload.changes, drains, strings, reachedNodes),
  )
  return { ...outcome, ...groupResult, warnings: [...(outcome.warnings ?? []), ...warnings], actions }
}

/** The result is unknown if the read-back fails. @throws UserError if Proxmox refuses a change or does not show it */
async function writeChanges(context: Context): Promise<Observed<'shown'>> {
  const { changes } = context.payload
  const staged = listStagedChanges(changes)

  /**
   * The first part of a staged change is also done if the guest has its requested state, as after an earlier attempt.
   */
  async function isDone(change: HaChange, index: number): Promise<boolean> {
    const whole = staged.find(({ planned }) => planned === changes[index])?.planned
    if (await isWritten(context, change)) return true
    return whole !== undefined && isWritten(context, whole)
  }

  for (const [index, change] of stageChanges(changes).entries()) {
    const request = {
      call: `${chooseHttpMethod(change)} /cluster/ha/${change.what}s`,
      id: change.id,
      isDone: () => isDone(change, index),
      send: () => writeChange(context, change),
    }
    // Under a shared iteration, every change but the first would be skipped as finished. The read-back has iteration 0.
    await context.applyOnce('change', request, index + 1)
  }

  const refusal = context.userError('ha-not-saved', { what: changes.map(({ id }) => id).join(', ') })
  return confirmChange(context, 'change', () => areAllWritten(context, changes), refusal)
}

/** The method only labels the write, as in the audit trail. `writeChange` chooses the real request. */
function chooseHttpMethod(change: HaChange): 'POST' | 'PUT' | 'DELETE' {
  if (!change.to) return 'DELETE'
  return change.was ? 'PUT' : 'POST'
}

function describeWrites({ payload: { changes, savedDrafts = [], deletedDrafts = [] }, translate }: Context) {
  if (deletedDrafts.length > 0) return { what: deletedDrafts.join(', '), now: translate('deleted') }
  const ids = changes.length > 0 ? [...new Set(changes.map(({ id }) => id))] : savedDrafts.map(({ name }) => name)
  return { what: ids.join(', '), now: translate('written') }
}

async function waitForMoves(context: Context, due: Omit<FollowedMove, 'from'>[]): Promise<Observed<FollowedMove[]>> {
  if (due.length === 0) return known([])
  // Declared as expected, these migrations are shown in the job's thread and alert nobody.
  await context.expectChanges(expectMoves(due.map(({ sid }) => sid)), { forMs: followTimeoutMs })
  return context.runStep('moved', () => observe(followMoves(context, context.payload.changes, due)))
}

function describeMoves({ translate }: Context, moves: FollowedMove[]) {
  const moved = moves.filter(({ from, node }) => from !== node)
  const lines = moved.map(({ name, from, node }) => translate('move', { name, from, node }))
  const stuck = moves.filter(({ isDue }) => isDue)
  const warnings = stuck.map(({ sid, name, node }) => translate('notMoved', { name, node, guest: vmidOfSid(sid) }))
  return { fields: optionalField(translate('migrated'), lines.join('\n')), warnings }
}

/** A timeout is only a warning, since the configuration is saved. @throws UserError if HA gives up on a guest */
async function waitForState(context: Context, awaits: AwaitedGuest, saved: Outcome & { fields: Field[] }) {
  const { payload, job, proxmox, pollUntil, translate, userError } = context
  const guests = [awaits, ...(payload.alsoAwaits ?? [])]
  const before = await readServices(context, guests)
  const select = (services: Service[], progress: Progress) =>
    services.filter(({ state }, index) => classifyProgress(awaits.state, before[index]!.state, state) === progress)

  async function readIfSettled(): Promise<Service[] | undefined> {
    const services = await readServices(context, guests)
    return select(services, 'pending').length === 0 ? services : undefined
  }
  const settled = await observe(pollUntil(readIfSettled, { intervalMs: 1000, timeoutMs: applyTimeoutMs }))
  if (!settled.isKnown) return { verified: settled }
  const hasTimedOut = settled.value === undefined
  const services = settled.value ?? (await readServices(context, guests))

  const [failed] = select(services, 'failed')
  if (failed) {
    const { name, vmid, node } = failed
    const raw = node && (await readStartError(proxmox, { node, vmid }, job.ordered.at))
    throw userError('in-error', { name, guest: vmid }, { raw })
  }

  // HA reports `started` for every guest that has a process, even if it does not work.
  const applied = select(services, 'applied')
  const started = applied.filter(({ state }) => state === 'started')
  const warnings = await warnUnlessWorking(context, started)
  for (const { state, vmid } of select(services, 'pending'))
    warnings.push(translate('notYet', { state: state === 'gone' ? '?' : state, guest: vmid }))

  const titles = guests.map(({ sid, name }) => titleOfSid(sid, name)).join(', ')
  const what = payload.group === undefined ? titles : translate('inGroup', { guests: titles, group: payload.group })
  const placed = applied.filter(({ node }) => node)
  const nodes = placed.map(({ name, node }) => (guests.length > 1 ? `${node} (${name})` : node))
  return {
    verified: hasTimedOut ? saved.verified : settled,
    values: { what, now: translate(warnings.length > 0 ? 'written' : awaits.state) },
    warnings,
    fields: [...optionalField(translate('node'), nodes.join(', ')), ...saved.fields],
  }
}

export function classifyProgress(wanted: AwaitedGuest['state'], before: string, now: string): Progress {
  // To Proxmox, `enabled` is an alias of `started`.
  if (now === (wanted === 'enabled' ? 'started' : wanted)) return 'applied'
  // A guest that was in `error` before, and is being disabled to clear that, stays so until HA's next round.
  return now === 'error' && before !== 'error' ? 'failed' : 'pending'
}

async function readServices({ proxmox }: Context, guests: readonly NamedGuest[]): Promise<Service[]> {
  const entries = await proxmox.haStatus()
  return guests.map(({ sid, name }) => {
    const service = entries.find((entry) => entry.type === 'service' && entry.sid === sid)
    return { name, vmid: vmidOfSid(sid), state: service?.state ?? 'gone', node: service?.node }
  })
}

/** For commands: the part of the payload that makes the job wait for these guests. */
export function awaitGuests(guests: readonly NamedGuest[], state: AwaitedGuest['state']) {
  const [first, ...alsoAwaits] = guests.map(({ sid, name }) => ({ sid, name }))
  if (!first) return {}
  // No empty `alsoAwaits`: a job that an earlier release has queued must be planned again with the same payload.
  const awaits = { ...first, state }
  return alsoAwaits.length > 0 ? { awaits, alsoAwaits } : { awaits }
}
