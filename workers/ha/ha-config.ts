/**
 * Changes the configuration of HA (high availability), and can wait until HA has applied it to some guests.
 *
 * The configuration has sections: resources (managed guests, with an id or `sid` such as `vm:100`), and groups or,
 * since Proxmox VE 9, rules that say where they run. Each change has the settings that the plan saw (`was`) and the
 * wanted ones (`to`). A section that matches `to` is skipped, and one that matches neither is refused, because somebody
 * else has changed it.
 *
 * A change can make HA migrate guests. The job waits for that too, so that the next command finds them where they stay.
 *
 * Each change is a stored step, so after a crash the job continues with the first unfinished one. The drafts, which are
 * Quorum's own records of groups, are saved or deleted again.
 */
import { z } from 'zod'
import { titleOfSid, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { GroupSettings, HaChange } from '../../src/cluster/ha/changes.ts'
import { followMoves, type Move, moveTimeoutMs, readDueMoves } from '../../src/cluster/ha/follow-moves.ts'
import { areAllWritten, isWritten, writeChange } from '../../src/cluster/ha/write-changes.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { optionalField } from '../../src/core/message.ts'
import { observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { expectMoves } from '../../src/features/incidents/separate-expected.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'

/** The HA manager works in rounds of 10 s, and a guest may take a minute to stop. */
const applyTimeoutMs = 180_000

const AwaitedGuest = z.object({
  sid: z.string(),
  name: z.string(),
  state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored', 'gone']),
})
type AwaitedGuest = z.infer<typeof AwaitedGuest>

const payloadSchema = z.object({
  changes: z.array(HaChange),
  /** What Quorum stores of HA groups on Proxmox VE 9 once the changes are made. */
  savedDrafts: z.array(GroupSettings.extend({ name: z.string() })).optional(),
  deletedDrafts: z.array(z.string()).optional(),
  /** The job waits until HA has brought this guest into this state. */
  awaits: AwaitedGuest.optional(),
  /** Further guests that must reach the same state. */
  alsoAwaits: z.array(AwaitedGuest.omit({ state: true })).optional(),
  /** The group for which the awaited guests were added to HA. */
  group: z.string().optional(),
})
export type HaConfigPayload = z.infer<typeof payloadSchema>

/** A single guest gets no `alsoAwaits`: a job that an earlier release has queued must be planned again with the same payload. */
export function awaitGuests(
  guests: readonly Omit<AwaitedGuest, 'state'>[],
  state: AwaitedGuest['state'],
): Pick<HaConfigPayload, 'awaits' | 'alsoAwaits'> {
  const [first, ...alsoAwaits] = guests.map(({ sid, name }) => ({ sid, name }))
  if (!first) return {}
  return { awaits: { ...first, state }, ...(alsoAwaits.length > 0 && { alsoAwaits }) }
}

export default defineWorker({
  payload: payloadSchema,
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Console'] }],
  interrupts: ({ changes }) =>
    changes
      .filter(({ what, to }) => what === 'resource' && (to?.state === 'stopped' || to?.state === 'disabled'))
      .map(({ id }) => ({ vmid: vmidOfSid(id), effect: 'stops' })),
  locks: () => ['ha'],
  text: {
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
      },
      errors: {
        'ha-not-saved': {
          says: 'Proxmox aceptó el cambio de {what}, pero la configuración de HA no lo muestra.',
          hint: 'ha status',
        },
        'in-error': { says: 'HA no pudo hacerlo: {name} está en el estado «error» de HA.', hint: 'why {guest}' },
      },
    },
  },
  async run(context) {
    const { payload, job, proxmox, drafts, applyOnce, runStep, pollUntil, translate, strings, userError } = context
    const { changes, awaits, alsoAwaits = [], group, savedDrafts = [], deletedDrafts = [] } = payload

    for (const [index, haChange] of changes.entries()) {
      const request = {
        call: `${chooseHttpMethod(haChange)} /cluster/ha/${haChange.what}s`,
        id: haChange.id,
        isDone: () => isWritten(context, haChange),
        send: () => writeChange(context, haChange),
      }
      await applyOnce('change', request, index + 1)
    }

    const notSavedError = userError('ha-not-saved', { what: changes.map(({ id }) => id).join(', ') })
    const verified = await confirmChange(
      { runStep, pollUntil },
      'change',
      () => areAllWritten(context, changes),
      notSavedError,
    )

    for (const draft of savedDrafts) await drafts.keep(job.cluster, draft)
    for (const name of deletedDrafts) await drafts.forget(job.cluster, name)
    if (deletedDrafts.length > 0)
      return { verified, values: { what: deletedDrafts.join(', '), now: translate('deleted') } }

    const changedIds =
      changes.length > 0 ? [...new Set(changes.map(({ id }) => id))] : savedDrafts.map(({ name }) => name)
    const writtenValues = { what: changedIds.join(', '), now: translate('written') }
    if (!verified.isKnown) return { verified, values: writtenValues }

    const due = await runStep('taken', () => observe(readDueMoves(proxmox, changes)), 2)
    let moves: Move[] = []
    if (due.isKnown && due.value.length > 0) {
      await context.expectChanges(expectMoves(due.value.map(({ sid }) => sid)), { forMs: moveTimeoutMs })
      const followed = await runStep('moved', () => observe(followMoves(context, changes, due.value)))
      if (!followed.isKnown) return { verified: followed, values: writtenValues }
      moves = followed.value
    }

    const moveLines = moves
      .filter(({ from, node }) => from !== node)
      .map(({ name, from, node }) => translate('move', { name, from, node }))
    const moveFields = optionalField(translate('migrated'), moveLines.join('\n'))
    const moveWarnings = moves
      .filter(({ isDue }) => isDue)
      .map(({ sid, name, node }) => translate('notMoved', { name, node, guest: vmidOfSid(sid) }))
    // While HA tries a migration again and again, the guest never reaches the awaited state.
    if (!awaits || moveWarnings.length > 0)
      return {
        verified: due.isKnown ? verified : due,
        values: writtenValues,
        fields: moveFields,
        warnings: moveWarnings,
      }

    return runStep('taken', async () => {
      const guests = [awaits, ...alsoAwaits]
      const before = await readServices(proxmox, guests)
      // To Proxmox, "enabled" is an alias of "started".
      const isApplied = ({ state }: Service): boolean =>
        state === (awaits.state === 'enabled' ? 'started' : awaits.state)
      const hasFailed = ({ state }: Service, index: number): boolean =>
        state === 'error' && before[index]?.state !== 'error'

      async function findOutcome(): Promise<Service[] | undefined> {
        const services = await readServices(proxmox, guests)
        return services.every((service, index) => isApplied(service) || hasFailed(service, index))
          ? services
          : undefined
      }
      const applied = await observe(pollUntil(findOutcome, { intervalMs: 1000, timeoutMs: applyTimeoutMs }))
      if (!applied.isKnown) return { verified: applied }

      const services = applied.value ?? (await readServices(proxmox, guests))
      const failed = services.find(hasFailed)
      if (failed) {
        const { name, vmid, node } = failed
        const raw = node && (await readStartError(proxmox, { node, vmid }, job.ordered.at))
        throw userError('in-error', { name, guest: vmid }, { raw })
      }

      // HA reports `started` for every guest that has a process, even if it does not work.
      const startedGuests = services.filter((service) => isApplied(service) && service.state === 'started')
      const warnings = await warnUnlessWorking({ proxmox, job, pollUntil, strings }, startedGuests)
      for (const { state, vmid } of services.filter((service) => !isApplied(service)))
        warnings.push(translate('notYet', { state: state === 'gone' ? '?' : state, guest: vmid }))

      const titles = guests.map(({ sid, name }) => titleOfSid(sid, name)).join(', ')
      const what = group === undefined ? titles : translate('inGroup', { guests: titles, group })
      const places = services.filter(isApplied).flatMap(({ name, node }) => {
        if (!node) return []
        return guests.length > 1 ? `${node} (${name})` : node
      })
      return {
        verified: applied.value ? applied : verified,
        values: { what, now: translate(warnings.length > 0 ? 'written' : awaits.state) },
        warnings,
        fields: [...optionalField(translate('node'), places.join(', ')), ...moveFields],
      }
    })
  },
  async leftovers({ payload: { changes }, proxmox, translate }) {
    const areWritten = await Promise.all(changes.map((change) => isWritten({ payload: { changes }, proxmox }, change)))
    return changes.filter((_, index) => areWritten[index]).map(({ what, id }) => translate('left', { what, id }))
  },
})

function chooseHttpMethod(change: HaChange): 'POST' | 'PUT' | 'DELETE' {
  if (!change.to) return 'DELETE'
  return change.was ? 'PUT' : 'POST'
}

/** A guest as the status of HA shows it. One that HA does not list has the state `gone`. */
interface Service {
  name: string
  vmid: number
  state: string
  node: string | undefined
}

async function readServices(
  proxmox: ProxmoxWriterPort,
  guests: readonly Omit<AwaitedGuest, 'state'>[],
): Promise<Service[]> {
  const entries = await proxmox.haStatus()
  return guests.map(({ sid, name }) => {
    const service = entries.find((entry) => entry.type === 'service' && entry.sid === sid)
    return { name, vmid: vmidOfSid(sid), state: service?.state ?? 'gone', node: service?.node }
  })
}
