/**
 * Changes the configuration of HA (high availability), and can wait until HA has applied it to a guest.
 *
 * The configuration has sections: resources (managed guests, with an id or `sid` such as `vm:100`), and groups or,
 * since Proxmox VE 9, rules that say where they run. Each change has the settings that the plan saw (`was`) and the
 * wanted ones (`to`). A section that matches `to` is skipped, and one that matches neither is refused, because somebody
 * else has changed it.
 *
 * Each change is a stored step, so after a crash the job continues with the first unfinished one. The drafts, which are
 * Quorum's own records of groups, are saved or deleted again.
 */
import { z } from 'zod'
import { titleOfSid, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { formatRankedNodes } from '../../src/cluster/ha/affinity.ts'
import {
  areEqual,
  type GroupChange,
  GroupSettings,
  groupSettings,
  HaChange,
  type ResourceChange,
  type RuleChange,
  ruleSettings,
  toResourceSettings,
} from '../../src/cluster/ha/changes.ts'
import { UserError } from '../../src/core/errors.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { observe } from '../../src/core/observed.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** The HA manager works in rounds of 10 s, and a guest may take a minute to stop. */
const applyTimeoutMs = 180_000

const payloadSchema = z.object({
  changes: z.array(HaChange),
  /** What Quorum stores of HA groups on Proxmox VE 9 once the changes are made. */
  savedDrafts: z.array(GroupSettings.extend({ name: z.string() })).optional(),
  deletedDrafts: z.array(z.string()).optional(),
  /** The job waits until HA has brought this guest into this state. */
  awaits: z
    .object({
      sid: z.string(),
      name: z.string(),
      state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored', 'gone']),
    })
    .optional(),
})
export type HaConfigPayload = z.infer<typeof payloadSchema>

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
      steps: { change: 'Change the configuration', taken: 'Wait until HA applies it' },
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
        node: 'Node',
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
      steps: { change: 'Cambiar la configuración', taken: 'Esperar a que HA la aplique' },
      done: '{what}: {now}',
      strings: {
        written: 'guardado en la configuración de HA',
        deleted: 'se eliminó de la configuración de HA',
        started: 'en ejecución, con HA',
        enabled: 'en ejecución, con HA',
        stopped: 'sin ejecutar, con HA',
        disabled: 'HA desactivada',
        ignored: 'HA no hace nada',
        gone: 'ya no tiene HA',
        node: 'Nodo',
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
  async run({ payload, job, proxmox, drafts, applyOnce, runStep, pollUntil, translate, strings, userError }) {
    const { changes, awaits, savedDrafts = [], deletedDrafts = [] } = payload

    for (const [index, haChange] of changes.entries()) {
      const request = {
        call: `${chooseHttpMethod(haChange)} /cluster/ha/${haChange.what}s`,
        id: haChange.id,
        isDone: () => isWritten(proxmox, haChange),
        send: () => writeSection(proxmox, haChange),
      }
      await applyOnce('change', request, index + 1)
    }

    const notSavedError = userError('ha-not-saved', { what: changes.map(({ id }) => id).join(', ') })
    const verified = await confirmChange(
      { runStep, pollUntil },
      'change',
      () => areAllWritten(proxmox, changes),
      notSavedError,
    )

    for (const draft of savedDrafts) await drafts.keep(job.cluster, draft)
    for (const name of deletedDrafts) await drafts.forget(job.cluster, name)
    if (deletedDrafts.length > 0)
      return { verified, values: { what: deletedDrafts.join(', '), now: translate('deleted') } }

    const changedIds =
      changes.length > 0 ? [...new Set(changes.map(({ id }) => id))] : savedDrafts.map(({ name }) => name)
    const writtenValues = { what: changedIds.join(', '), now: translate('written') }
    if (!awaits || !verified.isKnown) return { verified, values: writtenValues }

    return runStep('taken', async () => {
      const { sid, name, state: requestedState } = awaits
      const wasInError = (await readService(proxmox, sid))?.state === 'error'

      const findOutcome = () => readOutcome(proxmox, { sid, requestedState, wasInError })
      const applied = await observe(pollUntil(findOutcome, { intervalMs: 1000, timeoutMs: applyTimeoutMs }))
      if (!applied.isKnown) return { verified: applied }

      const outcome = applied.value
      if (!outcome) {
        const service = await readService(proxmox, sid)
        const warning = translate('notYet', { state: service?.state ?? '?', guest: vmidOfSid(sid) })
        return { verified, values: writtenValues, warnings: [warning] }
      }
      if (outcome.state === 'error') throw userError('in-error', { name, guest: vmidOfSid(sid) })

      // HA reports `started` for every guest that has a process, even if it does not work.
      const startedGuests = outcome.state === 'started' ? [{ name, vmid: vmidOfSid(sid) }] : []
      const warnings = await warnUnlessWorking({ proxmox, job, pollUntil, strings }, startedGuests)
      return {
        verified: applied,
        values: { what: titleOfSid(sid, name), now: translate(warnings.length > 0 ? 'written' : requestedState) },
        warnings,
        fields: outcome.node ? [{ name: translate('node'), value: outcome.node }] : [],
      }
    })
  },
  async leftovers({ payload: { changes }, proxmox, translate }) {
    const areWritten = await Promise.all(changes.map((change) => isWritten(proxmox, change)))
    return changes.filter((_, index) => areWritten[index]).map(({ what, id }) => translate('left', { what, id }))
  },
})

function chooseHttpMethod(change: HaChange): 'POST' | 'PUT' | 'DELETE' {
  if (!change.to) return 'DELETE'
  return change.was ? 'PUT' : 'POST'
}

/** Returns the guest's state and node once HA has applied the request, or has failed to. */
async function readOutcome(
  proxmox: ProxmoxWriterPort,
  { sid, requestedState, wasInError }: { sid: string; requestedState: string; wasInError: boolean },
) {
  const service = await readService(proxmox, sid)

  const state = service?.state ?? 'gone'
  // To Proxmox, "enabled" is an alias of "started".
  const isApplied = state === (requestedState === 'enabled' ? 'started' : requestedState)
  const hasFailed = state === 'error' && !wasInError
  return isApplied || hasFailed ? { state, node: service?.node } : undefined
}

async function readService(proxmox: ProxmoxWriterPort, sid: string) {
  const entries = await proxmox.haStatus()
  return entries.find((entry) => entry.type === 'service' && entry.sid === sid)
}

async function isWritten(proxmox: ProxmoxWriterPort, change: HaChange): Promise<boolean> {
  const { settings } = await readSection(proxmox, change)
  return areEqual(settings, change.to)
}

/** Of several changes of one section, only the last still shows. */
async function areAllWritten(proxmox: ProxmoxWriterPort, changes: readonly HaChange[]): Promise<boolean> {
  const lastChanges = new Map(changes.map((change) => [`${change.what}/${change.id}`, change]))
  const areWritten = await requestEach([...lastChanges.values()], (change) => isWritten(proxmox, change))
  return areWritten.every(Boolean)
}

/** Reads the current settings of a section, and the digest with which Proxmox detects concurrent changes. */
async function readSection(
  proxmox: ProxmoxWriterPort,
  { what, id }: HaChange,
): Promise<{ settings: HaChange['to']; digest?: string | undefined }> {
  if (what === 'resource') {
    const { haRules } = await proxmox.capabilities()
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { settings: resource ? toResourceSettings(resource, haRules) : null, digest: resource?.digest }
  }

  if (what === 'rule') {
    const rule = (await proxmox.haRules()).find((candidate) => candidate.rule === id)
    return { settings: rule ? ruleSettings(rule) : null, digest: rule?.digest }
  }

  const group = (await proxmox.haGroups()).find((candidate) => candidate.group === id)
  return { settings: group ? groupSettings(group) : null, digest: group?.digest }
}

/** @throws UserError `ha-changed-meanwhile` if the section has changed since the plan */
async function writeSection(proxmox: ProxmoxWriterPort, change: HaChange): Promise<void> {
  const { settings, digest } = await readSection(proxmox, change)
  if (!areEqual(settings, change.was)) throw new UserError('ha-changed-meanwhile', { what: change.id })

  if (change.what === 'resource') return writeResource(proxmox, change, digest)
  if (change.what === 'rule') return writeRule(proxmox, change, digest)
  return writeGroup(proxmox, change, digest)
}

function writeResource(proxmox: ProxmoxWriterPort, change: ResourceChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaResource(id)

  const { state, maxRestart, maxRelocate, failback, group, comment } = after
  const params = { state, max_restart: maxRestart, max_relocate: maxRelocate, failback, group, comment }
  if (!before) return proxmox.createHaResource({ sid: id, ...params })

  const optionalKeys = ['group', 'comment'] as const
  const deletedKeys = optionalKeys.filter((key) => before[key] !== undefined && after[key] === undefined)
  return proxmox.updateHaResource(id, { ...params, delete: deletedKeys.join(',') || undefined, digest })
}

function writeRule(proxmox: ProxmoxWriterPort, change: RuleChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaRule(id)

  const resources = after.sids.join(',')
  const affinity = after.kind === 'apart' ? 'negative' : 'positive'
  const params =
    after.kind === 'prefer'
      ? { type: 'node-affinity', nodes: formatRankedNodes(after.nodes), strict: after.strict, resources }
      : { type: 'resource-affinity', affinity, resources }

  if (!before) return proxmox.createHaRule({ rule: id, ...params })
  return proxmox.updateHaRule(id, { ...params, digest })
}

function writeGroup(proxmox: ProxmoxWriterPort, change: GroupChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaGroup(id)

  const params = { nodes: formatRankedNodes(after.nodes), restricted: after.strict, nofailback: after.nofailback }
  if (!before) return proxmox.createHaGroup({ group: id, ...params })
  return proxmox.updateHaGroup(id, { ...params, digest })
}
