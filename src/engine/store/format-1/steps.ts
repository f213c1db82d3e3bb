/**
 * Converts a job's progress from format 1, the first layout of Quorum's data, so that a job that is interrupted by an
 * upgrade can resume without sending a request twice.
 *
 * A job's hash has three kinds of progress fields:
 * - `step:` holds the result of a finished step.
 * - `intent:` records that a request was about to be sent.
 * - `upid:` holds the ID of the Proxmox task that the request started.
 *
 * The colon is followed by an optional child job number (`3/`), the step's name and an optional iteration (`#2`).
 */
import { z } from 'zod'
import { type Fields, mapValues, parseFields, rename } from './fields.ts'
import type { OldJob } from './jobs.ts'

/** A step's new name and result. `repeat` drops the stored step, because it only reads or is safe to run again. */
type StepUpgrade = 'repeat' | { name?: string; result?(stored: unknown, payload: Fields): unknown }

/** Format 1 stored only the chosen VMID. The result now also includes the node, which we take from the payload. */
const chosenGuest: StepUpgrade = { result: (vmid, { node }) => ({ vmid, node }) }
const nodeStates: Fields = { back: 'back', away: 'still-down', 'never-gone': 'never-down' }

/**
 * The steps whose name or result has changed, keyed by the format 1 names of the worker and step. For example,
 * `step:aside` of `host-drain` becomes `step:failbacks`. A key like `name#2` matches that one iteration, and `name`
 * matches all others. Steps that aren't listed keep their name and result.
 */
const stepUpgrades: Readonly<Record<string, Readonly<Record<string, StepUpgrade>>>> = {
  'vm-create': { choose: chosenGuest, check: 'repeat' },
  'vm-clone': { choose: chosenGuest, check: 'repeat' },
  'vm-cdrom': { check: 'repeat' },
  'guest-power': { check: 'repeat' },
  'guest-delete': { check: 'repeat' },
  'ha-move': { moved: 'repeat' },
  'storage-update': { reach: 'repeat' },
  'host-drain': { aside: { name: 'failbacks' } },
  'host-power': {
    // Use an empty prediction. The node may already be down, so it's too late to make a real one.
    see: { name: 'predict', result: () => ({ changes: [], isOnlyWayIn: false, recovering: [], recoveryMs: 0 }) },
    gone: { name: 'down', result: (gone) => rename(gone, { seen: 'seenBy' }) },
  },
  'cluster-join': { cluster: { result: upgradeJoinTarget } },
  'cluster-remove': { look: { result: (look) => ({ ...parseFields(look), replicationJobs: [] }) } },
  'blueprint-validate': { drills: { result: (verdict) => rename(verdict, { told: 'lines' }) } },
  'drill-schedule': { keep: { result: (schedule) => ({ ...parseFields(schedule), runs: [] }) } },
  drill: {
    steady: { name: 'check', result: upgradeBaseline },
    began: { name: 'announce' },
    measure: { result: upgradeMeasurements },
    'restore#1': {
      name: 'restore#3',
      result: (back) => ({ ...parseFields(back), node: nodeStates[String(parseFields(back).end)] }),
    },
    'restore#4': { name: 'restore' },
    restore: 'repeat',
    again: { name: 'restart' },
    settle: 'repeat',
  },
}

/** Converts a job's progress. The keys of `progress` are hash fields, such as `step:choose#2` or `upid:3/create`. */
export function upgradeProgress(job: OldJob, progress: Fields, nowMs: number): Fields {
  const upgraded: Fields = {}
  for (const [field, value] of Object.entries(progress)) {
    // For example, `upid:3/create#2` splits into `upid`, `3/`, `create` and `#2`.
    const [, type, part = '', name = '', iteration = ''] = /^(\w+):(\d+\/)?(.*?)(#\d+)?$/.exec(field) ?? []
    const { worker, payload } = part === '' ? job : findChildJob(job, Number.parseInt(part, 10))
    // Look for an upgrade of this iteration first. Its `name` is complete, so the old iteration isn't appended to it.
    const iterationUpgrade = stepUpgrades[worker]?.[name + (iteration || '#1')]
    const upgrade = iterationUpgrade ?? stepUpgrades[worker]?.[name] ?? {}
    if (upgrade === 'repeat') continue
    const newField = `${type}:${part}${upgrade.name ?? name}${iterationUpgrade ? '' : iteration}`
    if (type === 'intent') upgraded[newField] = upgradeIntent(value, nowMs)
    else if (type === 'step' && upgrade.result)
      upgraded[newField] = { result: upgrade.result(parseFields(value).result, payload) }
    else upgraded[newField] = value
  }
  return upgraded
}

/** Returns the worker and payload of a child job. Those of `blueprint-validate` are all drills. */
function findChildJob(job: OldJob, partNumber: number): Pick<OldJob, 'worker' | 'payload'> {
  if (job.worker === 'blueprint-validate') return { worker: 'drill', payload: {} }
  const part = z.array(z.unknown()).parse(job.payload.parts)[partNumber - 1]
  return z.object({ worker: z.string(), payload: z.looseObject({}) }).parse(part)
}

/**
 * Converts an intent. Format 1 timed requests by the node's clock, so we treat the request as sent just now, which
 * gives it the longest possible time to take effect.
 */
function upgradeIntent(intent: unknown, nowMs: number): Fields {
  return { sentAt: nowMs, state: parseFields(intent).unanswered ? 'unanswered' : 'sent' }
}

function upgradeJoinTarget(stored: unknown): Fields {
  const { look, joined } = parseFields(stored)
  const { name, member } = parseFields(look)
  return joined ? { name, member } : { name, member, look }
}

/** Converts a drill's baseline. `changes` is empty because format 1 already opened a maintenance window for them. */
function upgradeBaseline(stored: unknown): Fields {
  const { steady, guests, within, observer } = parseFields(stored)
  const baseline = parseFields(steady)
  baseline.impact = rename(baseline.impact, { fates: 'predictions' })
  return { baseline, guests, withinSeconds: within, clockNode: observer, changes: [] }
}

function upgradeMeasurements(stored: unknown): Fields {
  const measurements = parseFields(stored)
  return {
    ...measurements,
    guests: mapValues(measurements.guests, (guest) => rename(guest, { downSlack: 'downUncertainty' })),
  }
}
