/**
 * Converts a job's record from format 1, the first layout of Quorum's data, so that a job queued before an upgrade
 * still runs afterwards. The `host-*` workers become `node-*`, and some payload keys are renamed. The job's progress is
 * converted in `steps.ts`.
 */
import { z } from 'zod'
import { type Fields, parseFields, rename } from './fields.ts'
import { upgradePath } from './orders.ts'

export const oldJob = z.looseObject({
  worker: z.string(),
  path: z.string(),
  payload: z.looseObject({}),
  orderBase: z.number(),
  createdAt: z.number(),
})
export type OldJob = z.output<typeof oldJob>

/** Format 1 stored the run number as `orderBase`, which increased by this amount with each retry. */
const orderBasePerRun = 100

/** Converts a job's record. It gets no plan hash, so it runs as requested and approved, as it did in format 1. */
export function upgradeJob({ orderBase, ...job }: OldJob, tz: string): Fields {
  return {
    run: orderBase / orderBasePerRun,
    ...job,
    worker: job.worker.replace(/^host-/, 'node-'),
    path: upgradePath(job.path),
    payload: payloadUpgrades[job.worker]?.(job.payload) ?? job.payload,
    values: {},
    askedAt: job.createdAt,
    tz,
  }
}

/** Renames the predictions that were approved with a drill schedule, which format 1 called `fates`. */
export const upgradeApprovedEffects = (schedule: Fields): Fields => ({
  ...schedule,
  approved: rename(schedule.approved, { fates: 'predictions' }),
})

/** Payload conversions, keyed by the worker's name in format 1. Other workers' payloads are unchanged. */
const payloadUpgrades: Readonly<Record<string, (payload: Fields) => Fields>> = {
  'drill-schedule': upgradeApprovedEffects,
  'host-drain': (payload) => rename(payload, { aside: 'failbacks' }),
  'host-undrain': (payload) => rename(payload, { aside: 'failbacks' }),
  'storage-remove': (payload) => rename(payload, { storage: 'id' }),
  'host-network': ({ hosts, wish, remove }) => ({
    nodes: hosts,
    remove,
    change: rename(wish, {
      ports: parseFields(wish).type === 'bond' ? 'slaves' : 'ports',
      mode: 'bondMode',
      vlan: 'vlanId',
      on: 'rawDevice',
      address: 'cidr',
      comment: 'comments',
    }),
  }),
}
