import { z } from 'zod'
import { numberOf, titleOfSid } from '../../src/cluster/guests/ha-state.ts'
import { nodesText } from '../../src/cluster/ha/affinity.ts'
import {
  areEqual,
  GroupSettings,
  groupSettings,
  HaChange,
  ruleSettings,
  settingsOf,
} from '../../src/cluster/ha/changes.ts'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** The HA manager works in rounds of 10 s, and a guest may take a minute to stop. */
const appliedWithinMs = 180_000

/**
 * Changes sections of the HA configuration, in the given order. A section that already is as requested is skipped, and one
 * that somebody else has changed since the plan is refused. Then waits until HA has applied the change.
 */
export default defineWorker({
  payload: z.object({
    changes: z.array(HaChange),
    /** What Quorum stores of HA groups on Proxmox VE 9 once the changes are made. */
    savedDrafts: z.array(GroupSettings.extend({ name: z.string() })).optional(),
    deletedDrafts: z.array(z.string()).optional(),
    /** Wait until HA has brought this guest into this state. */
    awaits: z
      .object({
        sid: z.string(),
        name: z.string(),
        state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored', 'gone']),
      })
      .optional(),
  }),
  needs: [reads.cluster, { path: '/', privileges: ['Sys.Console'] }],
  locks: () => ['ha'],
  text: {
    en: {
      steps: { change: 'Change the configuration', taken: 'Wait until HA applies it' },
      done: '{what}: {now}',
      words: {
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
      refusals: {
        'in-error': { says: 'HA could not do it: {name} is in the HA state "error".', hint: 'why {guest}' },
      },
    },
    es: {
      steps: { change: 'Cambiar la configuración', taken: 'Esperar a que HA la aplique' },
      done: '{what}: {now}',
      words: {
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
      refusals: {
        'in-error': { says: 'HA no pudo hacerlo: {name} está en el estado «error» de HA.', hint: 'why {guest}' },
      },
    },
  },
  async run({ payload, job, proxmox, drafts, change, step, until, say }) {
    const { changes, awaits, savedDrafts = [], deletedDrafts = [] } = payload
    for (const [i, one] of changes.entries()) {
      const verb = one.to ? (one.was ? 'PUT' : 'POST') : 'DELETE'
      const section = {
        call: `${verb} /cluster/ha/${one.what}s`,
        id: one.id,
        isDone: async () => areEqual((await read(proxmox, one)).settings, one.to),
        send: () => write(proxmox, one),
      }
      await change('change', section, i + 1)
    }
    for (const draft of savedDrafts) await drafts.keep(job.cluster, draft)
    for (const name of deletedDrafts) await drafts.forget(job.cluster, name)
    if (deletedDrafts.length > 0) return { values: { what: deletedDrafts.join(', '), now: say('deleted') } }
    const written = { what: idsOf(changes) || savedDrafts.map(({ name }) => name).join(', '), now: say('written') }
    if (!awaits) return { values: written }
    return step('taken', async () => {
      const { sid, name, state: wanted } = awaits
      const wasInError = (await serviceOf(proxmox, sid))?.state === 'error'
      const look = async () => {
        const service = await serviceOf(proxmox, sid).catch(() => 'unknown' as const)
        if (service === 'unknown') return undefined
        const state = service?.state ?? 'gone'
        const isDone = state === (wanted === 'enabled' ? 'started' : wanted) || (state === 'error' && !wasInError)
        return isDone ? { state, node: service?.node } : undefined
      }
      const end = await until(look, { everyMs: 1000, withinMs: appliedWithinMs })
      if (!end) {
        const state = (await serviceOf(proxmox, sid).catch(() => undefined))?.state ?? '?'
        return { values: written, warnings: [say('notYet', { state, guest: numberOf(sid) })] }
      }
      if (end.state === 'error') throw new Refused('in-error', { name, guest: numberOf(sid) })
      return {
        values: { what: titleOfSid(sid, name), now: say(wanted) },
        fields: end.node ? [{ name: say('node'), value: end.node }] : [],
      }
    })
  },
  async leftovers({ payload, proxmox, say }) {
    const lines = payload.changes.map(async (one) =>
      areEqual((await read(proxmox, one)).settings, one.to) ? [say('left', { what: one.what, id: one.id })] : [],
    )
    return (await Promise.all(lines)).flat()
  },
})

const idsOf = (changes: readonly HaChange[]) => [...new Set(changes.map(({ id }) => id))].join(', ')

async function serviceOf(proxmox: ProxmoxWriterPort, sid: string) {
  const entries = await proxmox.haStatus()
  return entries.find((entry) => entry.type === 'service' && entry.sid === sid)
}

/** The current settings of a section, and the digest with which Proxmox detects concurrent changes. */
async function read(
  proxmox: ProxmoxWriterPort,
  { what, id }: HaChange,
): Promise<{ settings: HaChange['to']; digest?: string | undefined }> {
  if (what === 'resource') {
    const { haRules } = await proxmox.capabilities()
    const found = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { settings: found ? settingsOf(found, haRules) : null, digest: found?.digest }
  }
  if (what === 'rule') {
    const found = (await proxmox.haRules()).find((one) => one.rule === id)
    return { settings: found ? ruleSettings(found) : null, digest: found?.digest }
  }
  const found = (await proxmox.haGroups()).find((one) => one.group === id)
  return { settings: found ? groupSettings(found) : null, digest: found?.digest }
}

/** @throws Refused `ha-changed-meanwhile` if the section has changed since the plan */
async function write(proxmox: ProxmoxWriterPort, change: HaChange): Promise<void> {
  const { settings, digest } = await read(proxmox, change)
  if (!areEqual(settings, change.was)) throw new Refused('ha-changed-meanwhile', { what: change.id })
  if (change.what === 'resource') return writeResource(proxmox, change, digest)
  if (change.what === 'rule') return writeRule(proxmox, change, digest)
  const { id, was, to } = change
  if (!to) return proxmox.deleteHaGroup(id)
  const params = { nodes: nodesText(to.nodes), restricted: to.strict, nofailback: to.nofailback }
  return was ? proxmox.updateHaGroup(id, { ...params, digest }) : proxmox.createHaGroup({ group: id, ...params })
}

function writeResource(
  proxmox: ProxmoxWriterPort,
  { id, was, to }: HaChange & { what: 'resource' },
  digest: string | undefined,
): Promise<void> {
  if (!to) return proxmox.deleteHaResource(id)
  const { state, maxRestart, maxRelocate, failback, group, comment } = to
  const params = { state, max_restart: maxRestart, max_relocate: maxRelocate, failback, group, comment }
  if (!was) return proxmox.createHaResource({ sid: id, ...params })
  const gone = (['group', 'comment'] as const).filter((key) => was[key] !== undefined && to[key] === undefined)
  return proxmox.updateHaResource(id, { ...params, delete: gone.length > 0 ? gone.join(',') : undefined, digest })
}

function writeRule(
  proxmox: ProxmoxWriterPort,
  { id, was, to }: HaChange & { what: 'rule' },
  digest: string | undefined,
): Promise<void> {
  if (!to) return proxmox.deleteHaRule(id)
  const own =
    to.kind === 'prefer'
      ? { type: 'node-affinity', nodes: nodesText(to.nodes), strict: to.strict }
      : { type: 'resource-affinity', affinity: to.kind === 'apart' ? 'negative' : 'positive' }
  const params = { ...own, resources: to.sids.join(',') }
  return was ? proxmox.updateHaRule(id, { ...params, digest }) : proxmox.createHaRule({ rule: id, ...params })
}
